package window

import (
	"cmp"
	"container/heap"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/model/late"
	"github.com/gstorm/gstorm/internal/value/rowkind"
	"github.com/gstorm/gstorm/stream/window/internal/timescale"
)

// With a late.Policy that keeps windows, a pane stays after its last window has closed, until the floor passes that window. A value for
// a closed window has its result emitted again at once, as an early result is.

// paneWindows is for how many windows the memory of a pane itself counts towards late.Policy.Limit.
const paneWindows = 4

// retention is the closed panes of Sliding.
type retention struct {
	policy  *late.Policy // nil: no pane is kept
	guard   *late.Policy // the policy, whether or not it keeps panes; nil: there is none
	kept    int          // number of the first panes, all of whose windows were emitted
	windows int          // their size
	// repeats is set if open windows are emitted when they close, even if the end of an earlier input has emitted them as they are.
	repeats bool
	// flushedTo is the end of the last pane that the end of an earlier input has emitted.
	flushedTo int64
}

func (p *pane) size() int {
	if p.spilled != nil {
		return len(p.keys) + p.spilled.only
	}
	return len(p.keys)
}

// open returns the panes with a window that is not emitted yet.
func (s *Sliding) open() []*pane { return s.panes[s.kept:] }

// firstEnd returns the end of the first window that a pane is in, in units.
func (s *Sliding) firstEnd(pane int64) int64 {
	return timescale.Floor(pane-s.length, s.slide) + s.slide + s.length
}

// admits reports whether a pane takes values. With allowed lateness all its windows must, so that a row is in all results or in none.
func (s *Sliding) admits(pane int64) bool {
	if s.policy.Corrects() {
		first := s.firstEnd(pane)
		return s.scale.Moment(first) > s.policy.At && !s.policy.Splits(s.scale.Moment(first-s.length))
	}
	refusesSplits := s.policy != nil || s.guard != nil && s.guard.Guards
	if s.lastEnd(pane) <= s.closed || refusesSplits && s.guard.Splits(s.openStart(pane)) {
		return false
	}
	if s.firstEnd(pane) <= s.closed {
		s.guard.WarnOfClosedWindows()
	}
	return true
}

// openStart returns when the first open window of a pane starts.
func (s *Sliding) openStart(pane int64) int64 {
	return s.scale.Moment(s.firstEnd(max(pane, s.closed)) - s.length)
}

// enter sets the pane that takes the next values.
func (s *Sliding) enter(from int64) {
	panes := len(s.panes)
	s.recent = s.pane(from)
	switch {
	case s.policy == nil:
	case s.lastEnd(from) > s.closed:
		if mayStay := s.policy.Filtered || !s.repeats; mayStay && s.scale.Moment(s.firstEnd(from)-s.length) < s.flushedTo {
			s.policy.Reopened()
		}
		s.policy.Emitted = min(s.policy.Emitted, s.recent.start)
	case len(s.panes) > panes:
		s.kept, s.windows = s.kept+1, s.windows+paneWindows
	}
}

// wasEmitted reports whether the end of an earlier run's input has emitted the window with an end as it is.
func (s *Sliding) wasEmitted(end int64) bool {
	return s.policy != nil && !s.repeats && s.scale.Moment(end) <= s.policy.Emitted
}

// retains reports whether the first open pane of tumbling windows stays after it has closed. Otherwise no earlier pane is left.
func (s *Sliding) retains(p *pane) bool {
	if s.policy == nil {
		return false
	}
	if !s.policy.Corrects() && timescale.IsTime(s.target) {
		s.policy.Follow(p.end)
	} else if p.size() > s.policy.Limit {
		s.policy.Evict(p.end)
	}
	if p.end > s.policy.At {
		return true
	}
	s.forget(s.kept)
	return false
}

// keepClosed counts the panes as kept whose last window has closed.
func (s *Sliding) keepClosed() {
	for ; s.kept < len(s.panes) && s.lastEnd(s.panes[s.kept].from) <= s.closed; s.kept++ {
		s.windows += s.panes[s.kept].size() + paneWindows
	}
}

// expire raises the floor, and forgets the kept panes below it.
func (s *Sliding) expire() {
	if s.policy == nil {
		s.forget(s.kept)
		return
	}
	s.recent = nil
	if s.target == math.MaxInt64 && len(s.panes) > 0 {
		s.policy.NoteWritten(s.scale.Moment(s.lastEnd(s.panes[len(s.panes)-1].from)))
	}
	switch {
	case timescale.IsTime(s.closed) && (s.policy.Corrects() || timescale.IsTime(s.target)):
		s.policy.Follow(s.scale.Moment(s.closed))
	case s.closed == math.MaxInt64 && !s.behind():
		s.policy.Follow(s.closed)
		s.policy.Emitted = math.MaxInt64
	}
	for s.kept > 0 {
		end := s.scale.Moment(s.lastEnd(s.panes[0].from))
		if s.windows > s.policy.Limit {
			s.policy.Evict(end)
		}
		if end > s.policy.At {
			return
		}
		s.forget(1)
	}
}

// forget removes so many kept panes.
func (s *Sliding) forget(n int) {
	for _, p := range s.panes[:n] {
		if s.windows -= p.size() + paneWindows; s.saving {
			s.over = append(s.over, p)
		} else {
			s.discard(p, nil)
		}
	}
	clear(s.panes[:n])
	s.panes, s.kept = s.panes[n:], s.kept-n
}

// resumeKept finds the kept panes among the restored ones. If the checkpoint may lack some results of tumbling windows, all are emitted again.
func (s *Sliding) resumeKept(p *late.Policy) {
	if n := len(s.panes); n > 0 {
		s.flushedTo = min(p.Emitted, s.panes[n-1].end)
	}
	if !p.Restored || p.Unemitted && s.length == s.slide {
		return
	}
	if !p.Unemitted && p.At != late.Never {
		s.resume(p.At)
	}
	if s.keepClosed(); s.policy == nil {
		s.forget(s.kept)
	}
}

// lastClosed returns up to which end windows were emitted, in whole or in part.
func (s *Sliding) lastClosed() int64 {
	if s.partial != nil {
		return max(s.closed, s.partial.End)
	}
	return s.closed
}

// A late value can extend or merge emitted sessions, so their results are changes: each is deleted before it takes the value.

// The values of the field rowkind.Operation.
const (
	insert = "insert"
	remove = "delete"
)

// sessionStage says whether the consumers have a result of a session with allowed lateness.
type sessionStage uint8

const (
	unemitted     sessionStage = iota
	restoredStage              // they may: the end of an earlier input also emits open sessions
	kept                       // they have
)

// keptSessions is the closed sessions of Sessions.
type keptSessions struct {
	policy    *late.Policy // nil: none is kept
	kept      int          // their number
	emittedTo int64        // the restored sessions up to this end were emitted as they are
}

// expire removes a kept session below the floor. Any other is due again when the floor would pass it at the pace of the watermark.
func (s *Sessions) expire(o *session) {
	left := o.last + s.gap - s.policy.At
	if left <= 0 {
		s.kept--
		s.remove(o)
		return
	}
	o.end = s.closed + min(left, s.policy.Allowed.Milliseconds()+1, math.MaxInt64-max(s.closed, 0))
	heap.Fix(&s.ends, int(o.at))
}

// reopen calls emit with each emitted session that a value would change.
func (s *Sessions) reopen(key string, at int64, emit func(*Closed)) {
	all := s.of(key)
	for i := sort.Search(len(all), func(i int) bool { return at < all[i].last+s.gap }); i < len(all) && all[i].first-s.gap < at; i++ {
		o := all[i]
		switch o.stage {
		case unemitted:
			continue
		case kept:
			s.kept--
		}
		emit(s.result(o))
		o.stage, o.end = unemitted, o.last+s.gap
		heap.Fix(&s.ends, int(o.at))
	}
}

// addToSessions is add for sessions with allowed lateness.
func (b *bolt) addToSessions(key string, at int64, values []any, out *gstorm.Collector) (inTime bool, err error) {
	s := b.lateSessions
	if err := s.table.check(values); err != nil || at < s.policy.At || s.policy.Splits(at-s.gap+1) {
		return false, err
	}
	b.operation = remove
	err = b.emitAll(false, out, func(emit func(*Closed)) { s.reopen(key, at, emit) })
	if b.operation = insert; err != nil {
		return true, err
	}
	if _, err := s.Add(key, at, values); err != nil {
		return true, err
	}
	if o := s.at(key, at); o.last+s.gap <= s.closed {
		if err := b.emitAll(true, out, func(emit func(*Closed)) { emit(s.result(o)) }); err != nil {
			out.Lost(err) // not returned: the tuple would come again, and be counted twice
		}
		s.policy.Corrected()
		s.close(o)
	}
	return true, nil
}

// SetLateness implements late.Bolt.
func (b *bolt) SetLateness(p *late.Policy) {
	b.policy = p
	if s, is := b.windows.(*Sliding); is {
		s.guard = p
	}
	if s, is := b.windows.(*Sliding); is && p.Keeps() {
		b.revised, s.policy, s.repeats = s, p, b.early.on // a restart emits early results, which the final ones must replace
	}
	if s, is := b.windows.(*Sessions); is && p.Corrects() {
		b.lateSessions, s.policy, s.emittedTo = s, p, math.MinInt64
	}
	p.Explain(&b.late, late.Option)
}

// lastCorrected returns up to which end the last value has its windows emitted at once.
func (s *Sliding) lastCorrected() int64 {
	if written := s.policy.Refreshes(); s.recent.start < written && !s.policy.CatchesUp && !s.repeats {
		return max(s.lastClosed(), s.scale.Unit(written))
	}
	return s.lastClosed()
}

// refreshWritten emits the open windows again that the end of an earlier input has emitted, if they have changed. It is for the end of a catch-up.
func (b *bolt) refreshWritten(out *gstorm.Collector) error {
	s, written := b.revised, b.policy.Refreshes()
	if s == nil || s.repeats || !b.policy.CatchesUp || b.policy.Emitted >= written {
		return nil
	}
	unchanged := b.policy.Emitted
	b.policy.Emitted, s.recent = written, nil
	return b.previewUpdates(true, func(updates []update) error {
		return b.emitAll(true, out, func(emit func(*Closed)) {
			s.preview(updates, func(c *Closed) {
				if unchanged < c.End && c.End <= written {
					emit(c)
				}
			})
		})
	})
}

// correct emits the windows again to which a value of a key was just added, if they were emitted before.
func (b *bolt) correct(key string, out *gstorm.Collector) error {
	s := b.revised
	if s == nil || !s.policy.Corrects() || s.recent.from >= s.lastCorrected() {
		return nil
	}
	pane := s.recent.from
	first, last := s.firstEnd(pane), min(s.lastEnd(pane), s.lastCorrected())
	if first > last {
		return nil
	}
	return b.emitAll(true, out, func(emit func(*Closed)) {
		s.previewPane(update{key, pane}, first, last, func(c *Closed) {
			s.policy.Corrected()
			emit(c)
		})
	})
}

// warnOfSplit is called when windows have taken a value, and warns if an earlier run has deleted their other values.
func (b *bolt) warnOfSplit(at int64) {
	if b.policy == nil || b.policy.Flushed == late.Never || b.revised != nil {
		return
	}
	start := int64(math.MaxInt64)
	switch w := b.windows.(type) {
	case *Sliding:
		start = w.openStart(w.recent.from)
	case *Sessions:
		start = at - w.gap
	}
	if b.policy.Splits(start) {
		b.policy.WarnOfSplit(late.SplitWindow)
	}
}

func (b *bolt) warnOfSplitSession(key string, at int64) {
	if s, is := b.windows.(*Sessions); is && b.policy != nil && at < s.closed && s.at(key, at).first == at {
		b.policy.WarnOfSplitSession()
	}
}

// reach records a watermark. The next run continues from that of the data, if the end of the input leaves the windows in the state.
func (b *bolt) reach(to time.Time) {
	if to.UnixMilli() == math.MaxInt64 {
		if !b.policy.Keeps() {
			return
		}
		latest, known := b.policy.DataWatermark()
		if to = time.UnixMilli(latest); !known {
			return
		}
	}
	if to.After(b.reached) {
		b.reached = to
	}
}

// calendarDays has the most days of each window by the calendar.
var calendarDays = map[string]time.Duration{"week": 7, "month": 31, "quarter": 92, "year": 366}

// declareRows adds to the outline of a bolt when its results can be revised.
func (b *bolt) declareRows(v catalog.Values, outline *gstorm.Outline) {
	if v.Has("tuples") {
		return
	}
	w := &rowkind.Window{Bounds: []string{startField, endField}, Most: rowkind.WhenLate, Replaces: !v.Has("gap")}
	w.Fixed = slices.Concat(b.by, w.Bounds)
	w.Longest = max(v.Duration("length"), calendarDays[v.Text("calendar")]*24*time.Hour)
	w.DiffersByDay = cmp.Or(v.Duration("slide"), w.Longest) >= 24*time.Hour
	outline.Rows = rowkind.Outline{Table: b.early.on, Window: w}
	if outline.Rows.Key = b.by; !b.grouped {
		outline.Rows.Key = append(slices.Clone(b.by), startField)
	}
	if v.Has("lateness") {
		outline.Config[gstorm.TimeLateness] = v.Duration("lateness").Seconds()
	}
	switch {
	case v.Duration("lateness") > 0:
		w.Most, w.Deletes = rowkind.Always, v.Has("gap")
	case v.Has("gap"):
		w.Most, w.Obstacle, outline.Rows.Key = rowkind.Never, rowkind.HasSessions, nil
	case b.values == nil || slices.ContainsFunc(b.aggregates, Aggregate.keepsRows):
		w.Most, w.Obstacle = rowkind.AfterEnd, "it keeps the values of all rows"
	}
}

func (a Aggregate) keepsRows() bool {
	return slices.Contains([]Kind{List, "array_agg", "string_agg"}, a.Kind)
}
