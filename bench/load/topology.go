package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/bench/measure"
	"github.com/gstorm/gstorm/bench/native"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/stream/window"
)

// The shapes of topologies.
const (
	words = "words" // sentences -> split -> count -> report
	chain = "chain" // sentences -> pass -> pass -> ...
	fan   = "fan"   // sentences -> pass, pass, ...
	// windowed is sentences -> split -> count -> report, where count has windows of event time.
	windowed = "windows"
	// flow is the word count of components/flow.py, whose new counts go to report.
	flow = "flow"
	// keeping is sentences -> latest, where latest keeps the last sentence of each key.
	keeping = "latest"
	// function is a function with three stages, which is called with the sentences.
	function = "function"
)

// flowCount is the ID of the bolt that counts the words of the flow.
const flowCount = "sentences.count_count"

// inProcess stands for a component in Go in this process.
const inProcess = "native"

// topology is the topology that the options describe.
type topology struct {
	options
	tally *tally
	*gstorm.Topology
	text measure.Text
	gate chan struct{} // closed when held bolts may begin

	calls       callTimes
	measuredAll atomic.Bool // slow and failing calls succeed at once, so that the run can end
}

func newTopology(o options) (*topology, error) {
	text, err := measure.ReadText(o.components)
	if err != nil {
		return nil, err
	}
	switch {
	case o.size > 0:
		text = measure.Text{strings.Repeat("x", o.size)}
	case o.keys > 0 && o.shape != keeping:
		text = make(measure.Text, o.keys)
		for i := range text {
			text[i] = "key" + strconv.Itoa(i)
		}
	}
	t := &topology{options: o, tally: newTally(), text: text, gate: make(chan struct{})}
	b := gstorm.NewBuilder("bench")
	for key, value := range o.config {
		b.Set(key, value)
	}
	if o.shape != slowCalls {
		t.declareSpout(b)
	}
	switch o.shape {
	case slowCalls:
		t.declareSlowCalls(b)
	case flow:
	case function:
		distinct(b)
	case keeping:
		b.BoltFunc("latest", keepLatest).State(latest).From("spout", "", gstorm.FieldsGrouping, "key")
	case words, windowed:
		if err := t.wordCount(b); err != nil {
			return nil, err
		}
	case listShape, mapShape:
		if err := t.collectionBolt(b); err != nil {
			return nil, err
		}
	case chain, fan:
		t.passes(b)
	default:
		return nil, fmt.Errorf("there is no shape %q", o.shape)
	}
	t.Topology = b.Topology()
	for i := range t.Components {
		if err := t.implement(&t.Components[i]); err != nil {
			return nil, err
		}
	}
	return t, nil
}

// declareSpout declares the spout, unless the shape has one of its own.
func (t *topology) declareSpout(b *gstorm.Builder) {
	spout := func(make func(*sentences) gstorm.Spout, fields ...string) *gstorm.Declarer {
		return b.Spout("spout", func() gstorm.Spout { return make(newSentences(t.tally, t.text, t.rate)) }).Parallelism(t.spouts).Output(gstorm.DefaultStream, fields...)
	}
	switch {
	case t.shape == flow || t.shape == function:
	case t.shape == windowed:
		spout(func(s *sentences) gstorm.Spout { return &dated{sentences: s, behind: t.behind} }, "sentence", "at").EventTime("at", 0)
	case t.shape == keeping:
		spout(func(s *sentences) gstorm.Spout { return keyed{placed{s}, uint64(t.keys)} }, "key", "sentence")
	case t.updatesCollection():
		spout(func(s *sentences) gstorm.Spout { return names{placed{s}, t.keys} }, "name", "size")
	case t.state != "":
		spout(func(s *sentences) gstorm.Spout { return placed{s} }, "sentence")
	default:
		spout(func(s *sentences) gstorm.Spout { return s }, "sentence")
	}
}

// windowStart is a field of what the count bolt emits for a window.
const windowStart = "window_start"

func (t *topology) wordCount(b *gstorm.Builder) error {
	b.Bolt("split", func() gstorm.Bolt { return native.Split{} }).Parallelism(t.splits).
		Output(gstorm.DefaultStream, "word").From("spout", "", gstorm.Shuffle)
	if t.state != "" {
		count := b.BoltFunc("count", native.KeepCount).Parallelism(t.counts).From("split", "", gstorm.FieldsGrouping, "word")
		if t.count == inProcess {
			count.State(native.Kept)
		}
		return nil
	}
	newCount, fields := func() gstorm.Bolt { return native.NewCount() }, gstorm.Fields{"word", "count"}
	if t.shape == windowed {
		definition := window.Definition()
		made, err := definition.Build(map[string]any{
			"length": t.window.Seconds(), "slide": t.slide.Seconds(), "by": "word", "fields": []any{map[string]any{"count": "count()"}},
		}, nil)
		if err != nil {
			return err
		}
		newCount, fields = made.NewBolt, made.Outputs[gstorm.DefaultStream].Fields
	}
	b.Bolt("count", newCount).Parallelism(t.counts).Set(gstorm.ToldTime, t.shape == windowed).
		Output(gstorm.DefaultStream, fields...).From("split", "", gstorm.FieldsGrouping, "word")
	b.Bolt("report", func() gstorm.Bolt { return report{tally: t.tally} }).From("count", "", gstorm.Global)
	return nil
}

func (t *topology) passes(b *gstorm.Builder) {
	from := "spout"
	for i := range t.length {
		id := passing + strconv.Itoa(i+1)
		b.Bolt(id, func() gstorm.Bolt {
			if t.hold && i == 0 {
				return gate{t.gate}
			}
			return native.Pass{}
		}).Parallelism(t.splits).Output(gstorm.DefaultStream, "sentence").From(from, "", gstorm.Shuffle)
		if t.shape == chain {
			from = id
		}
	}
}

// passing is the prefix of the IDs of bolts in a chain or fan.
const passing = "pass"

// implement replaces the Go implementation of a component by the one that the options name.
func (t *topology) implement(c *gstorm.Component) error {
	kind, name := inProcess, ""
	switch {
	case c.ID == "spout" && t.shape == windowed:
		kind, name = t.spout, "DatedSentences"
	case c.ID == "spout":
		kind, name = t.spout, "Sentences"
	case c.ID == "split":
		kind, name = t.split, "Split"
	case c.ID == "count" && t.state != "":
		kind, name = t.count, "KeptCount"
	case c.ID == "count":
		kind, name = t.count, "Count"
	case c.ID == listShape:
		kind, name = t.count, "UpdateList"
	case c.ID == mapShape:
		kind, name = t.count, "UpdateMap"
	case strings.HasPrefix(c.ID, passing):
		kind, name = t.split, "Pass"
	}
	var file string
	switch kind {
	case inProcess:
		return nil
	case "rb", "py", "go":
		file = filepath.Join(t.components, "word_count."+kind)
	case "js":
		file = filepath.Join(t.components, "word_count.mjs")
	default:
		if custom, component, named := strings.Cut(kind, ":"); named {
			file, name = custom, component
		}
	}
	if file != "" {
		absolute, err := filepath.Abs(file)
		c.Implementation = gstorm.Implementation{Type: gstorm.FileImplementation, File: absolute, Component: name}
		return err
	}
	shell, err := measure.ShellCommand(kind, c.ID, t.options.components, t.libraries)
	if err != nil {
		return fmt.Errorf("component %s: %w", c.ID, err)
	}
	c.Implementation = gstorm.Implementation{Type: gstorm.ShellImplementation, Command: shell.Command, Env: shell.Env}
	return nil
}

// spoutID returns the ID of the spout.
func (t *topology) spoutID() string {
	if t.shape == flow {
		return "sentences"
	}
	return "spout"
}

// check compares the counts with the emitted sentences.
func (t *topology) check(end *stats.Snapshot, k *kept) (counted uint64, err error) {
	emitted := component(end, t.spoutID()).Emitted
	if t.updatesCollection() {
		return emitted, t.checkCollection(emitted, k)
	}
	if k != nil {
		counts, sentences, err := k.conclude()
		switch {
		case err != nil:
			return 0, err
		case t.shape == keeping:
			return t.checkLatest(emitted, sentences)
		}
		return t.checkKept(emitted, counts)
	}
	if t.shape == chain || t.shape == fan {
		for i := range t.length {
			executed := component(end, passing+strconv.Itoa(i+1)).Executed
			if counted += executed; executed != emitted {
				err = fmt.Errorf("%s%d has handled %d sentences of %d", passing, i+1, executed, emitted)
			}
		}
		return counted, err
	}
	spouts := t.tally.spouts
	if t.spout != inProcess || t.shape == flow {
		spouts = []uint64{emitted}
	}
	if sum := total(spouts); sum != emitted {
		return 0, fmt.Errorf("the spouts have emitted %d sentences, the host says %d", sum, emitted)
	}
	want := t.text.Counts(spouts...)
	if t.shape == windowed {
		dated := t.tally.dated
		if t.spout != inProcess {
			dated = map[int64][]uint64{measure.FirstTime: spouts}
		}
		err = t.text.CheckWindows(t.window.Milliseconds(), dated, t.tally.windows)
		for word := range want {
			want[word] *= uint64(t.window / t.slide) // each is in so many windows
		}
	}
	return measure.Sum(t.tally.words), errors.Join(err, measure.Check(want, t.tally.words))
}

func component(s *stats.Snapshot, id string) stats.Component {
	for _, c := range s.Components {
		if c.ID == id {
			return c
		}
	}
	return stats.Component{}
}

func total(numbers []uint64) (sum uint64) {
	for _, n := range numbers {
		sum += n
	}
	return sum
}
