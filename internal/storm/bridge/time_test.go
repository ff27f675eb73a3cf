package bridge

import (
	"context"
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/progress"
)

// TestTuplesHaveATime: it is the last value on Storm, and components don't see it.
func TestTuplesHaveATime(t *testing.T) {
	for _, values := range []string{`[]`, `["a"]`, `["a, ]", [1, 2]]`, `[[["b"]]]`} {
		timed := appendTime([]byte(values), 1234)
		if rest, at := splitTime(timed); string(rest) != values || at != 1234 {
			t.Errorf("%s becomes %s, and that %s with the time %d", values, timed, rest, at)
		}
	}
}

// TestTimeGoesOnWhenResultsAreHandled: a bolt passes on the time up to which nothing is missing, and emits again what has failed.
func TestTimeGoesOnWhenResultsAreHandled(t *testing.T) {
	const spout = 1
	l := NewTimeline([]int{spout})
	mark := func(number, done, low int64) Mark { return Mark{Root: spout, Number: number, Done: done, Low: low} }
	take := func(m Mark, results ...Result) (again []Result) {
		again, _ = l.Take(spout, m)
		if reached, may := l.Advance(m); may {
			since := l.Reached
			l.Reached = reached
			if len(results) > 0 {
				l.Keep(spout, m, since, results)
			}
		}
		return again
	}
	passes := func(want int64) {
		t.Helper()
		if got := l.Pass(Mark{}).Low; got != want {
			t.Errorf("the next bolt may go on to %d, want %d", got, want)
		}
	}
	take(mark(1, 0, 100))
	passes(100)
	take(mark(2, 1, 200), Result{Stream: "late"})
	passes(100)
	if again := take(mark(2, 1, 200)); len(again) != 1 {
		t.Errorf("%d results are emitted again after a failure, want 1", len(again))
	}
	if again := take(mark(9000, 0, 200)); len(again) != 1 {
		t.Errorf("%d results are emitted again after the death of the spout, want 1", len(again))
	}
	passes(100)
	take(mark(9001, 9000, 300))
	passes(300)
}

// TestNothingHangsOnASpoutThatHasFinished: it would say nothing more about that.
func TestNothingHangsOnASpoutThatHasFinished(t *testing.T) {
	l := NewTimeline([]int{1, 2})
	l.Take(1, Mark{Root: 1, Low: 50})
	last := Mark{Root: 2, Low: progress.End, Ending: true}
	l.Take(2, last)
	if _, may := l.Advance(last); may {
		t.Error("the other spout can tell when results are handled")
	}
	last.Root = 1
	l.Take(1, last)
	if reached, may := l.Advance(last); !may || reached != math.MaxInt64 {
		t.Errorf("at the end, time is at %d, and the bolt may emit: %t", reached, may)
	}
}

// timedSpout is what Storm says about a spout with a window behind it.
const timedSpout = `"taskid": 1, "componentid": "lines", "stream->outputfields": {"default": ["line", "gstorm-time"], "gstorm-end": ["end"],
		"gstorm-time": ["root", "number", "done", "low", "idle", "ending"]},
	"stream->target->grouping": {"default": {"up": {"type": "SHUFFLE"}}, "gstorm-end": {"up": {"type": "ALL"}}, "gstorm-time": {"up": {"type": "ALL"}}}`

// TestASpoutTellsTheTime: up to the oldest tuple that was not handled, and at its end often enough for all bolts.
func TestASpoutTellsTheTime(t *testing.T) {
	w := startAs(t, gstorm.Component{ID: "lines", Kind: gstorm.SpoutKind, Implementation: gstorm.Implementation{
		NewSpout: func() gstorm.Spout { return &lines{left: []string{"1000", "2000"}} },
	}}, `{"gstorm.time.field": "line"}`, timedSpout)
	w.say(`{"command": "activate"}`)
	marks, open := 0, map[string]any{}
	for {
		m := w.asked("")
		values, _ := m["tuple"].([]any)
		switch m["stream"] {
		case TimeStream:
			low := values[3].(float64)
			if len(open) > 0 && low > 1000e3 {
				t.Fatalf("the time is %v, and tuples are open: %v", low, open)
			}
			if values[5] == true {
				marks++
			}
			w.say(`{"command": "ack", "id": %v}`, m["id"])
		case EndStream:
			if marks != 3 { // as many as there are components
				t.Errorf("%d marks at the end", marks)
			}
			w.end()
			return
		default:
			if at := fmt.Sprintf("%.0f", values[1]); at != values[0].(string)+"000" {
				t.Errorf("the time of %s is %s", values[0], at)
			}
			open[fmt.Sprint(m["id"])] = values
			if len(open) == 2 {
				for id := range open {
					delete(open, id)
					w.say(`{"command": "ack", "id": %s}`, id)
				}
			}
		}
	}
}

func TestALookupTableHoldsFromTheBeginning(t *testing.T) {
	w := startAs(t, gstorm.Component{ID: "lines", Kind: gstorm.SpoutKind, Implementation: gstorm.Implementation{
		NewSpout: func() gstorm.Spout { return &lines{left: []string{"a"}} },
	}}, `{"gstorm.time.static": true}`, timedSpout)
	w.say(`{"command": "activate"}`)
	for m := w.asked(""); m["stream"] != EndStream; m = w.asked("") {
		if values, _ := m["tuple"].([]any); m["stream"] != TimeStream && values[1] != 1.0 {
			t.Errorf("the row has the time %v", values[1])
		}
		w.say(`{"command": "ack", "id": %v}`, m["id"])
	}
	w.end()
}

// reminder is a bolt that says a word again after some time.
type reminder struct{}

var again = gstorm.Timer{Name: "again"}

func (reminder) Execute(_ context.Context, _ *gstorm.Tuple, out *gstorm.Collector) error {
	again.Set(out, time.Second)
	return nil
}

func (reminder) ExecuteTimer(_ context.Context, name string, key gstorm.Values, out *gstorm.Collector) error {
	out.Emit(fmt.Sprint(name, " ", key[0]))
	return nil
}

// TestTimers: they go by the time of the tuples, and what comes of them hangs on what has told the time.
func TestTimers(t *testing.T) {
	w := startAs(t, gstorm.Component{ID: "up", Kind: gstorm.BoltKind, Implementation: gstorm.Implementation{NewBolt: func() gstorm.Bolt { return reminder{} }}},
		`{"gstorm.state": {}, "gstorm.timers": true}`,
		`"taskid": 2, "componentid": "up", "stream->outputfields": {"default": ["text", "gstorm-time"]}, "stream->target->grouping": {"default": {"out": {"type": "SHUFFLE"}}},
		"source->stream->grouping": {"lines": {"default": {"type": "FIELDS", "fields": ["line"]}, "gstorm-end": {"type": "ALL"}, "gstorm-time": {"type": "ALL"}}},
		"source->stream->fields": {"lines": {"default": ["line", "gstorm-time"], "gstorm-end": ["end"]}}`)
	tuple := func(id, stream, values string) {
		w.say(`{"id": %q, "comp": "lines", "stream": %q, "task": 1, "tuple": [%s]}`, id, stream, values)
	}
	tuple("1", "default", `"a", 5000`)
	w.hear(`"command": "ack", "id": "1"`)
	tuple("2", TimeStream, `1, 1, 0, 5999, false, false`)
	w.hear(`"command": "ack", "id": "2"`)
	tuple("3", TimeStream, `1, 2, 1, 6000, false, false`)
	w.hear(`"command": "emit", "anchors": ["3"], "tuple": ["again a", 6000]`, `"command": "ack", "id": "3"`)
	tuple("4", "default", `"b", 7000`)
	w.hear(`"command": "ack", "id": "4"`)
	tuple("5", EndStream, "true")
	w.hear(`"command": "emit", "anchors": ["5"], "tuple": ["again b", 8000]`, `"command": "ack", "id": "5"`)
	w.end()
}
