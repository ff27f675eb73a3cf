package connectortest

import (
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm"
)

// backlog is more messages than a spout receives ahead of the calls of Next.
const backlog = 3000

// Retained is a source whose server removes messages by age or size. It is empty at the beginning of a test.
type Retained struct {
	// New returns a spout that was not opened yet. The first value of each tuple is the string that was sent.
	New func() gstorm.Spout
	// Send appends messages, and returns when the server has stored them.
	Send func(texts ...string)
	// Trim removes all messages, as retention does.
	Trim func()
	// Gap is a part of the error about messages that were removed before they were read.
	Gap string
}

// Retention tests a spout with and without stored offsets. Removing unread messages during a run must be an error, unless the loss is
// accepted. Removing only messages that were read must be none, during a run or between two runs.
func Retention(t *testing.T, open func(t *testing.T) Retained) {
	t.Helper()
	WithAndWithoutState(t, func(t *testing.T, p Positions) {
		t.Run("a gap during a run is an error", func(t *testing.T) {
			source := open(t)
			source.overtake(Begin(t, source.New(), p.fresh(), Task(t, 0, 1))).Fails(source.Gap, "--accept-loss")
		})
		t.Run("an accepted gap is skipped", func(t *testing.T) {
			source, task := open(t), Task(t, 0, 1)
			task.Config = gstorm.Config{gstorm.AcceptLoss: true}
			r := source.overtake(Begin(t, source.New(), p.fresh(), task))
			r.Until("last")
			r.End()
			source.Trim()
			source.Send("next")
			r = Begin(t, source.New(), r.positions, Task(t, 0, 1)) // the gap is not reported again
			r.Until("next")
			r.End()
		})
		t.Run("trimming of what was read is no gap", func(t *testing.T) {
			source, p := open(t), p.fresh()
			for _, run := range [][]string{{"a", "b"}, {"c", "d"}} {
				source.Send(run[0])
				r := Begin(t, source.New(), p, Task(t, 0, 1))
				r.Want(run[0])
				source.Trim()
				source.Send(run[1])
				r.Want(run[1])
				r.End()
				source.Trim()
			}
		})
	})
}

// overtake removes messages that a running spout has not received, and then sends "last".
func (source Retained) overtake(r *Running) *Running {
	source.Send("first")
	r.Want("first")
	source.Send(texts("unread", backlog)...)
	source.Trim()
	source.Send("last")
	return r
}

// Change is a source that two runs read with one group and different options.
type Change struct {
	// Before and After are the spouts of the two runs. They were not opened yet.
	Before, After gstorm.Spout
	// SendBefore sends a message that only Before is configured to read, and SendAfter one for After.
	SendBefore, SendAfter func(text string)
	// Refusal is a part of the error of After, which names the fix; "": the change must take effect.
	Refusal string
}

// Changed tests that a changed option takes effect or is refused. p is as for Begin.
func Changed(t *testing.T, p Positions, c Change) {
	t.Helper()
	r := Begin(t, c.Before, p, Task(t, 0, 1))
	r.Connected()
	c.SendBefore("a")
	r.Want("a")
	r.End()
	c.SendBefore("old, between the runs")
	r = Begin(t, c.After, p, Task(t, 0, 1))
	if c.Refusal != "" {
		r.Fails(c.Refusal)
		return
	}
	r.Connected()
	c.SendBefore("old")
	c.SendAfter("new")
	r.Want("new")
	r.End()
}

// WithAndWithoutState runs a test twice: with empty Positions, and with nil for a run that stores none.
func WithAndWithoutState(t *testing.T, test func(t *testing.T, p Positions)) {
	t.Helper()
	t.Run("with state", func(t *testing.T) { test(t, Positions{}) })
	t.Run("without state", func(t *testing.T) { test(t, nil) })
}

// fresh returns empty Positions, or nil if p is nil.
func (p Positions) fresh() Positions {
	if p == nil {
		return nil
	}
	return Positions{}
}

// Running is an open spout that a test drives step by step. It acks each tuple that it takes.
type Running struct {
	Recorder
	t         *testing.T
	spout     gstorm.Spout
	task      *gstorm.TaskContext
	positions Positions
	taken     int
	ended     bool
}

// Begin opens a spout as a task. It resumes after p, and End adds its offsets to p. With nil, the run stores no offsets. The spout is closed at
// the end of the test at the latest.
func Begin(t *testing.T, s gstorm.Spout, p Positions, task *gstorm.TaskContext) *Running {
	t.Helper()
	task.Commits = p != nil
	if err := p.OpenAs(t, s, task); err != nil {
		t.Fatalf("seek: %v", err)
	}
	r := &Running{t: t, spout: s, task: task, positions: p}
	t.Cleanup(r.close)
	return r
}

// run calls Next until done reports true or Next fails.
func (r *Running) run(done func() bool) error {
	r.t.Helper()
	for began := time.Now(); !done(); {
		if time.Since(began) > patience {
			r.t.Fatalf("the spout is still waiting after %v, with %d tuples", patience, len(r.emissions))
		}
		if err := r.spout.Next(r.t.Context(), gstorm.NewSpoutCollector(&r.Recorder)); err != nil {
			return err
		}
	}
	return nil
}

// Await runs the spout until done reports true. An error of the spout ends the test.
func (r *Running) Await(done func() bool) {
	r.t.Helper()
	if err := r.run(done); err != nil {
		r.t.Fatalf("next: %v", err)
	}
}

// Connected runs the spout until its metric connected is true.
func (r *Running) Connected() {
	r.t.Helper()
	r.Await(func() bool { return r.task.Metrics.(*Metrics).Value("connected") == true })
}

// Take returns the next tuple.
func (r *Running) Take() Emission {
	r.t.Helper()
	r.Await(func() bool { return len(r.emissions) > r.taken })
	e := r.emissions[r.taken]
	r.taken++
	r.spout.(gstorm.Acknowledger).Ack(e.ID)
	return e
}

// Want takes one tuple for each string, which must be its first value.
func (r *Running) Want(texts ...string) {
	r.t.Helper()
	for _, text := range texts {
		if got := r.Take().Values[0]; got != text {
			r.t.Fatalf("the spout emits %q, want %q", got, text)
		}
	}
}

// Until takes tuples up to the one whose first value is text.
func (r *Running) Until(text string) {
	r.t.Helper()
	for found := false; !found; {
		found = r.Take().Values[0] == text
	}
}

// Fails runs the spout until it returns an error, which must contain all parts, and closes it.
func (r *Running) Fails(parts ...string) {
	r.t.Helper()
	err := r.run(func() bool { return false })
	for _, part := range parts {
		if !strings.Contains(err.Error(), part) {
			r.t.Errorf("%v, want %q", err, part)
		}
	}
	r.close()
}

// End stores the offsets of the spout and closes it.
func (r *Running) End() {
	r.t.Helper()
	if _, ok := r.spout.(gstorm.Positioned); ok && r.positions != nil {
		r.positions.Add(r.t, r.spout)
	}
	r.close()
}

func (r *Running) close() {
	if !r.ended {
		r.ended = true
		Close(r.t, r.spout)
	}
}
