package late

import (
	"fmt"
	"math"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
)

// A watermark is a guess: the end of a file, an idle source and a fast clock all advance it. So it only says when a result is first
// emitted. A closed window keeps its accumulators until the floor passes its end, and a row that comes meanwhile corrects the result.
//
// The invariants:
//
//   - Each window that ends after the floor, and starts after Floor.Flushed, has all its rows. Rows of other windows are late, so a part
//     never replaces a whole.
//   - The floor never falls, and is in the same checkpoint as the windows that it deletes.
//   - It follows the time that most rows have reached, and never passes the watermark.

// Never is before all times. Like the others in this file, it is in milliseconds since 1970, and fits in microseconds.
const Never = -1 << 52

// sampleRows is the number of rows of which half must have reached a time before the floor follows.
const sampleRows = 256

// Floor is the stored part of a Policy.
type Floor struct {
	// At is up to which end windows may have been deleted.
	At int64 `json:"at"`
	// Flushed is the latest event time whose open windows a run has deleted at the end of its input.
	Flushed int64 `json:"flushed"`
	// Missed is the latest event time that the sources had emitted before the state began. Windows up to it lack rows, and so are not kept.
	Missed int64 `json:"missed"`
	// Emitted is up to which end the open windows are unchanged since the end of the input has emitted them, for bolts that do not mark them.
	Emitted int64 `json:"emitted"`
	// Written is the latest end of an open window that the end of an input has emitted; 0: there is none.
	Written int64 `json:"written,omitempty"`

	// Reached is the time that most rows have reached. Candidate is that of the current sample's first row, which Ahead of its Rows have.
	Reached   int64 `json:"reached"`
	Candidate int64 `json:"candidate"`
	Rows      int   `json:"rows"`
	Ahead     int   `json:"ahead"`
}

// NewFloor returns the floor of empty state.
func NewFloor() Floor {
	return Floor{At: Never, Flushed: Never, Missed: Never, Emitted: Never, Reached: Never}
}

// Policy decides which closed windows one task keeps. The host makes and stores it, and the task's goroutine uses it.
type Policy struct {
	Floor
	// Revises says that the consumers take a second result for a window in place of the first. Otherwise no closed window is kept.
	Revises bool
	// Guards says that no closed window is kept, although a second result would overwrite the first. Rows for which Splits holds are late.
	Guards bool
	// Allowed is the allowed lateness; 0: only windows that the end of the input closes are kept.
	Allowed time.Duration
	// Declared says that the bolt's own option has set Allowed.
	Declared bool
	// Filtered says that a later step can drop a second result, and leave the first.
	Filtered bool
	// Limit is how many closed windows, one for each key, the task keeps.
	Limit int
	// Restored says that the checkpoint has a floor, and so may have closed windows. Unemitted says that it may lack the results of some.
	Restored, Unemitted bool
	// IsBatch says that the run ends with the input that it finds, whose order says nothing about time. The floor then waits for that end.
	IsBatch bool
	// CatchesUp says that the run has --catch-up. Flushes says that it emits the open windows when its input ends.
	CatchesUp, Flushes bool
	// Paused keeps the floor from following the time, so that a rebuild takes rows of any age. Any goroutine may set it.
	Paused atomic.Bool
	// Moves reports whether a time is not too far ahead of the clock to raise the floor. Rows from a join have no watermark that tells. It may be nil.
	Moves func(at int64) bool
	// Warn logs a warning.
	Warn func(message string)

	before                       *int64 // Reached before the first row of a batch
	latest                       int64
	hasLatest                    bool
	corrections                  uint64
	warnedOfLimit, warnedOfSplit bool
	warnedOfSession              bool
	warnedOfClosed               bool
}

// Bolt is a bolt with windows that follow a Policy.
type Bolt interface {
	// SetLateness is called before Open. The policy is restored by the time of Open.
	SetLateness(p *Policy)
}

// Keeps returns Revises; false for nil.
func (p *Policy) Keeps() bool { return p != nil && p.Revises }

// Corrects reports whether only the floor decides which rows are late; false for nil.
func (p *Policy) Corrects() bool { return p.Keeps() && p.Allowed > 0 }

// Refreshes returns up to which end the run emits the open windows that change, so that the results of an earlier run's end do not
// become stale. It is Never if there are none, and for nil.
func (p *Policy) Refreshes() int64 {
	if !p.Corrects() || p.Flushes || p.Written == 0 {
		return Never
	}
	return p.Written
}

// NoteWritten is called when the end of the input emits the window with an end.
func (p *Policy) NoteWritten(end int64) { p.Written = max(p.Written, end) }

// Note records a row by its event time and its watermark, which is math.MinInt64 if it has none.
func (p *Policy) Note(at, watermark int64) {
	if watermark == math.MinInt64 {
		return
	}
	if p.IsBatch && p.before == nil {
		p.before = new(p.Reached)
	}
	at = min(at, watermark) // a time that is ahead of the clock moves no watermark
	if !p.hasLatest || at > p.latest {
		p.latest, p.hasLatest = at, true
	}
	if p.Rows == 0 {
		p.Candidate = at
	}
	if p.Rows++; at >= p.Candidate {
		p.Ahead++
	}
	if p.Rows >= sampleRows {
		if 2*p.Ahead >= p.Rows && (p.Moves == nil || p.Moves(p.Candidate)) {
			p.Reached = max(p.Reached, p.Candidate)
		}
		p.Rows, p.Ahead = 0, 0
	}
}

// Settled returns the time that most rows have reached, not counting those of a batch that is still being read.
func (p *Policy) Settled() int64 {
	if p.before != nil {
		return *p.before
	}
	return p.Reached
}

// DataWatermark returns the latest watermark of this run's rows; ok is false if none had one.
func (p *Policy) DataWatermark() (_ int64, ok bool) { return p.latest, p.hasLatest }

// Follow raises the floor after the results up to a watermark were emitted. math.MaxInt64 is the end of the input.
func (p *Policy) Follow(watermark int64) {
	if watermark == math.MaxInt64 {
		p.before = nil
	}
	switch {
	case !p.Corrects() && watermark != math.MaxInt64:
		p.At = max(p.At, watermark)
	case !p.Paused.Load():
		p.At = max(p.At, min(p.Missed, watermark), max(Never, min(p.Settled(), watermark))-p.Allowed.Milliseconds())
	}
}

// Evict raises the floor to the end of a window, because the task has more than Limit.
func (p *Policy) Evict(end int64) {
	if end <= p.At {
		return
	}
	isEarly := end > p.Reached-p.Allowed.Milliseconds()
	if p.At = end; isEarly && !p.warnedOfLimit {
		p.warnedOfLimit = true
		p.Warn(fmt.Sprintf("the task has more than %d closed windows, so it deletes the oldest before their allowed lateness is over, now up to %s, and their rows become dead letters: "+
			"raise %s to keep more", p.Limit, time.UnixMilli(end).UTC().Format(time.RFC3339), gstorm.TimeLatenessWindows))
	}
}

// Splits reports whether a window with some start may have had rows that an earlier run has deleted; false for nil.
func (p *Policy) Splits(start int64) bool { return p != nil && start <= p.Flushed }

// Split says what a run loses because the end of an earlier run's input has deleted state, and how to avoid that.
type Split string

const (
	orLateness    = ": run the job with --catch-up, which closes nothing, or see the option for allowed lateness in the manual"
	orNoWatermark = ": run the job with --catch-up, which lets rows wait for the watermark, or remove WATERMARK FOR, so that OVER corrects its results; then rebuild the query"
)

// The splits, by operator.
const (
	SplitWindow Split = "this run has rows for a window that the end of an earlier run's input has closed, so the window gets a second, partial result" + orLateness
	SplitJoin   Split = "this run has rows within the join's interval of an earlier run, at whose end the join has deleted its rows, so matches can be missing" + orLateness
	SplitOrder  Split = "this run has older rows than an earlier run, whose end has released its rows, so results in the order of event time can be wrong" + orNoWatermark
	SplitLead   Split = "the end of an earlier run's input has given the last row of each partition no lead, and this run has further rows" + orNoWatermark
	splitStale  Split = "this run has rows for a window that the end of an earlier run's input has emitted, and its row in the table lacks them until the window closes: " +
		"a run that reaches the end of its input without --catch-up writes it again"
	splitFilter Split = "this run has rows for a window that the end of an earlier run's input has emitted, and its row stays in the table if the new result fails the filter" + orLateness
)

// WarnOfSplit is called when a row is taken although Splits holds.
func (p *Policy) WarnOfSplit(s Split) {
	if !p.warnedOfSplit {
		p.warnedOfSplit = true
		p.Warn(string(s))
	}
}

// WarnOfSplitSession is called when a row behind the watermark begins a session, without allowed lateness.
func (p *Policy) WarnOfSplitSession() {
	if !p.warnedOfSession {
		p.warnedOfSession = true
		p.Warn("a row behind the watermark has begun a session, although it may belong to one that has closed: " +
			"the option lateness, or SET 'table.exec.emit.allow-lateness' in SQL, merges such sessions")
	}
}

// WarnOfClosedWindows is called for a row of which only some sliding windows are open. It warns if a table then lacks the row. p may be nil.
func (p *Policy) WarnOfClosedWindows() {
	if p == nil || p.warnedOfClosed || p.Corrects() {
		return
	}
	if p.warnedOfClosed = true; p.Revises || p.Guards {
		p.Warn("a late row is only in those of its sliding windows that were still open, so the table lacks it in the others: " +
			"the option lateness, or SET 'table.exec.emit.allow-lateness' in SQL, corrects them")
	}
}

// Reopened is called when a row changes a window that was emitted.
func (p *Policy) Reopened() {
	if p.Filtered {
		p.WarnOfSplit(splitFilter)
	} else if !p.Corrects() && !p.Flushes {
		p.WarnOfSplit(splitStale)
	}
}

// Corrected counts a result that replaces an earlier one.
func (p *Policy) Corrected() {
	p.corrections++
	p.Reopened()
}

// Corrections returns their number; 0 for nil.
func (p *Policy) Corrections() uint64 {
	if p == nil {
		return 0
	}
	return p.corrections
}

// Option is how a flow declares its lateness, for Explain.
const Option = "the option lateness"

// Explain has the errors about late tuples name the remedy that fits the policy, which may be nil. option is how the bolt declares its lateness.
func (p *Policy) Explain(l *Tuples, option string) {
	if l.Floor = p; !p.Corrects() {
		if l.Option = option; p.Keeps() {
			l.Option += " (gstorm validate says why it is not the default here)"
		}
		return
	}
	if !p.Declared {
		option = gstorm.TimeLateness
	}
	l.After, l.policy = "its allowed lateness had ended", p
	l.Advice = fmt.Sprintf("--rebuild with --since and their day, or with --write, adds such rows if the sink has a key, and a longer time in %s takes further ones", option)
}
