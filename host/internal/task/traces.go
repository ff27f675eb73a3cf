package task

import (
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/tap"
	"github.com/gstorm/gstorm/host/trace"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// longestMessage limits how much of a message's ID a trace shows, in bytes.
const longestMessage = 1 << 10

// TraceBegun records that a tree was opened, if it is traced.
func (t *Task) TraceBegun(m *tree.Message, tuple *gstorm.Tuple, lineages []acker.Lineage) {
	if t.Env.Traces == nil || len(lineages) == 0 || !lineages[0].Traced() {
		return
	}
	b := stats.TraceBegun{Component: tuple.Source.Component, Task: t.ID, Stream: tuple.Source.Stream, Message: messageText(m)}
	shown := gstorm.Tuple{Source: tuple.Source, JSON: tuple.JSON, Packed: tuple.Packed}
	if shown.JSON == nil && shown.Packed == nil {
		shown.JSON = tap.Text(tuple.Values)
	}
	var err error
	if b.Values, b.More, err = tap.Show(&shown, tuple.Source.Fields); err != nil {
		b.Values = []stats.TapValue{}
	}
	for e := range lineages[0].Edges() {
		t.Env.Traces.Begun(time.Now(), e.Root, b)
	}
}

func messageText(m *tree.Message) string {
	text := m.Raw
	if text == nil {
		text = tap.Text(gstorm.Values{m.Value})
		text = text[1 : len(text)-1]
	}
	return trace.Beginning(string(text), longestMessage)
}

// traceEnded records the end of a traced tree.
func (t *Task) traceEnded(o *acker.Outcome[tree.Message]) {
	ended := stats.TraceEnded{Outcome: stats.TraceAcked, Micros: o.Age}
	switch o.Kind {
	case acker.Failed:
		ended.Outcome, ended.Cause = stats.TraceFailed, trace.CauseText(o.Cause)
	case acker.TimedOut:
		ended.Outcome = stats.TraceTimedOut
	}
	t.Env.Traces.Ended(time.Now(), o.Root, ended)
}
