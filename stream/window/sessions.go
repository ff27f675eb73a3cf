package window

import (
	"cmp"
	"container/heap"
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/stream/saved"
	"github.com/gstorm/gstorm/stream/window/internal/timescale"
)

// Sessions puts values into windows that end when a key has had no value for a while.
type Sessions struct {
	gap    int64
	table  table
	free   []int32 // rows of closed sessions
	rows   int32
	byKey  map[string][]*session // by start
	ends   ends
	closed int64 // sessions that end then or before have closed

	saving  bool                     // sessions are saved
	changed []*session               // since the last save
	over    []*session               // that have ended since then, but are still saved
	loading map[sessionName]*session // parts of them are loaded, but not their times

	aggregates []Aggregate
	spilled    *spilledSessions // nil: they stay in memory
	hasItems   bool             // and these are counted

	held     uint64 // the sum of session.added
	restored int    // open sessions with values of an earlier run

	keptSessions
}

// sessionName says which session is which, because its first and last value can change.
type sessionName struct {
	key string
	id  int64
}

// session is the values of one key that are less than the gap apart.
type session struct {
	key         string
	id          int64 // time of the value that began it
	first, last int64 // times of its values
	end         int64 // by which it is sorted in ends: not after the real end, unless it is kept
	row, at     int32 // its row in the table, and its place in ends
	chunks      int32 // on disk
	mark        mark
	stage       sessionStage
	restored    bool   // it has values of an earlier run
	added       uint64 // values, since it is in memory
}

// NewSessions returns sessions without values.
func NewSessions(gap time.Duration, aggregates []Aggregate) (*Sessions, error) {
	if gap < time.Millisecond || gap%time.Millisecond != 0 {
		return nil, errors.New("the gap must be whole milliseconds, and at least one")
	}
	t, err := newTable(aggregates)
	if err != nil {
		return nil, err
	}
	return &Sessions{gap: gap.Milliseconds(), table: t, aggregates: aggregates, byKey: map[string][]*session{}, closed: math.MinInt64}, nil
}

// Add adds a value for each aggregate to the session of a key and time, as Sliding.Add does. It joins two sessions if the value
// closes the gap between them.
func (s *Sessions) Add(key string, at int64, values []any) (inTime bool, err error) {
	if err := s.table.check(values); err != nil {
		return true, err
	}
	all := s.of(key)
	i, _ := slices.BinarySearchFunc(all, at, func(o *session, at int64) int { // finds the first session that ends after at
		if at < o.last+s.gap {
			return 1
		}
		return -1
	})
	if i == len(all) || at <= all[i].first-s.gap { // no session is near
		if at+s.gap <= s.closed && s.policy == nil {
			return false, nil
		}
		o := &session{key: strings.Clone(key), id: at, first: at, last: at, row: s.take(), end: at + s.gap}
		heap.Push(&s.ends, o)
		all = slices.Insert(all, i, o)
		s.byKey[o.key] = all
	}
	o := all[i]
	items := s.items(o)
	s.table.add(int(o.row), at, values)
	o.added++
	s.held++
	if s.spilled != nil {
		s.spilled.added(o.mark&changed == 0, s.items(o)-items)
	}
	o.first, o.last = min(o.first, at), max(o.last, at)
	if s.saving {
		s.change(o)
	}
	if i+1 < len(all) && all[i+1].first < o.last+s.gap {
		s.join(o, all[i+1])
		s.byKey[o.key] = slices.Delete(all, i+1, i+2)
	}
	return true, nil
}

// join adds a later session to one, and removes it.
func (s *Sessions) join(o, later *session) {
	s.gather(later)
	items := s.items(o)
	s.table.merge(int(o.row), s.table, int(later.row))
	if s.spilled != nil {
		s.spilled.added(false, s.items(o)-items)
	}
	o.last = max(o.last, later.last)
	o.added += later.added
	if o.restored && later.restored {
		s.restored--
	}
	o.restored = o.restored || later.restored
	heap.Remove(&s.ends, int(later.at))
	s.release(later)
}

func (s *Sessions) take() int32 {
	if s.spilled != nil {
		s.spilled.all.rows++
	}
	if n := len(s.free); n > 0 {
		row := s.free[n-1]
		s.free = s.free[:n-1]
		return row
	}
	s.rows++
	return s.rows - 1
}

// release ends a session. Its row is free then, or after the next save if the session is saved.
func (s *Sessions) release(o *session) {
	if o.mark |= ended; o.mark&stored != 0 {
		if s.spilled == nil || !s.spilled.written {
			s.over = append(s.over, o)
			return
		}
		s.table.remove(&s.spilled.early, name{key: o.key}.with(o.id), int(o.row)) // one call may close more sessions than fit in memory
	}
	s.freeRow(o)
}

func (s *Sessions) freeRow(o *session) {
	if d := s.spilled; d != nil {
		d.all.rows, d.all.items = d.all.rows-1, d.all.items-s.items(o)
	}
	s.free = append(s.free, o.row)
	s.table.clear(int(o.row))
}

// Advance closes the sessions that end at a time or before it, the earliest first. emit must not call s.
func (s *Sessions) Advance(to int64, emit func(*Closed)) {
	for s.advance(to, emit); s.behind(); {
		s.advance(to, emit)
	}
}

// behind implements windows.
func (s *Sessions) behind() bool {
	return len(s.ends) > 0 && s.ends[0].end <= s.closed || s.spilled != nil && s.spilled.only > 0 && s.spilled.earliest <= s.closed
}

// advance implements windows.
func (s *Sessions) advance(to int64, emit func(*Closed)) {
	portion := math.MaxInt
	if s.spilled != nil && s.spilled.written {
		portion = s.spilled.disk.Portion()
	}
	if s.closed = max(s.closed, to); s.policy != nil {
		s.policy.Follow(s.closed)
		s.closed = min(s.closed, math.MaxInt64-1) // so that kept sessions can be after it
	}
	for s.fetchNext(); portion > 0 && len(s.ends) > 0 && s.ends[0].end <= s.closed; s.fetchNext() {
		portion--
		o := s.ends[0]
		if o.stage == kept {
			s.expire(o)
			continue
		}
		if real := o.last + s.gap; real != o.end { // it has grown since then
			o.end = real
			heap.Fix(&s.ends, 0)
			continue
		}
		if o.stage != restoredStage || o.end > s.emittedTo {
			emit(s.result(o))
		}
		s.close(o)
	}
}

func (s *Sessions) result(o *session) *Closed {
	s.gather(o)
	return &Closed{Key: o.key, Start: o.first, End: o.last + s.gap, Results: s.table.results(int(o.row))}
}

// close is called with a session that was emitted.
func (s *Sessions) close(o *session) {
	if s.held -= o.added; o.restored {
		s.restored--
	}
	if o.added, o.restored = 0, false; s.policy == nil {
		s.remove(o)
		return
	}
	o.stage = kept
	s.kept++
	s.expire(o)
}

func (s *Sessions) remove(o *session) {
	heap.Remove(&s.ends, int(o.at))
	s.gather(o)
	s.release(o)
	switch all := s.byKey[o.key]; {
	case len(all) == 1:
		delete(s.byKey, o.key)
	case all[0] == o: // as usual
		all[0], s.byKey[o.key] = nil, all[1:]
	default:
		s.byKey[o.key] = slices.DeleteFunc(all, func(other *session) bool { return other == o })
	}
}

// Next returns a time before which no session ends. ok is false if there is none.
func (s *Sessions) Next() (end int64, ok bool) {
	if len(s.ends) == 0 {
		return 0, false
	}
	return s.ends[0].end, true
}

// resume implements windows.
func (s *Sessions) resume(to int64) { s.closed = max(s.closed, to) }

func (s *Sessions) change(o *session) {
	if o.mark&changed == 0 {
		o.mark |= changed
		s.changed = append(s.changed, o)
	}
}

// save implements windows. A value is saved for each session, under the time of the value that began it.
func (s *Sessions) save(out *saver) error {
	if !s.saving {
		s.saving = true
		for _, o := range s.ends {
			s.change(o)
		}
	}
	for _, o := range s.over {
		s.table.remove(out, name{key: o.key}.with(o.id), int(o.row))
		o.mark &^= stored
		s.release(o)
	}
	s.over = nil
	var errs []error
	all := s.changed
	s.changed = nil
	for _, o := range all {
		if o.mark&ended != 0 {
			continue
		}
		err := s.table.save(out, name{key: o.key}.with(o.id), int(o.row), o.mark&stored != 0, o.first, o.last)
		if o.mark = stored; err != nil {
			errs = append(errs, err)
			s.change(o)
		}
	}
	return errors.Join(errs...)
}

// load implements windows.
func (s *Sessions) load(key string, numbers []int64, in *reader) error {
	if len(numbers) == 0 {
		return saved.ErrMalformed
	}
	s.saving = true
	name := sessionName{key, numbers[0]}
	if len(numbers) > 1 { // a part of an aggregate, which may come before the session
		o := s.loading[name]
		if i := slices.IndexFunc(s.byKey[key], func(o *session) bool { return o.id == name.id }); i >= 0 {
			o = s.byKey[key][i]
		} else if o == nil {
			o = s.begin(name)
		}
		return s.loadRow(o, numbers[1:], in)
	}
	o := s.loading[name]
	if o == nil {
		o = s.begin(name)
	}
	delete(s.loading, name)
	o.first, o.last = in.whole(), in.whole()
	o.end = o.last + s.gap
	all := s.byKey[key]
	i, _ := slices.BinarySearchFunc(all, o.first, func(o *session, first int64) int { return cmp.Compare(o.first, first) })
	if !timescale.IsTime(o.first) || !timescale.IsTime(o.last) || o.first > o.id || o.id > o.last || i > 0 && o.first < all[i-1].last+s.gap || i < len(all) && all[i].first < o.last+s.gap {
		return saved.ErrMalformed
	}
	heap.Push(&s.ends, o)
	s.byKey[key] = slices.Insert(all, i, o)
	return s.loadRow(o, nil, in)
}

func (s *Sessions) loadRow(o *session, numbers []int64, in *reader) error {
	items := s.items(o)
	err := s.table.load(int(o.row), numbers, in)
	if s.spilled != nil {
		s.spilled.all.items += s.items(o) - items
	}
	return err
}

// begin begins to load a session.
func (s *Sessions) begin(name sessionName) *session {
	if s.loading == nil {
		s.loading = map[sessionName]*session{}
	}
	o := &session{key: name.key, id: name.id, row: s.take(), mark: stored, restored: true}
	if s.restored++; s.policy != nil {
		o.stage = restoredStage
	}
	s.loading[name] = o
	return o
}

// ends is a heap of sessions, with the one that ends first at its top.
type ends []*session

func (e ends) Len() int           { return len(e) }
func (e ends) Less(i, j int) bool { return e[i].end < e[j].end }
func (e ends) Swap(i, j int)      { e[i], e[j] = e[j], e[i]; e[i].at, e[j].at = int32(i), int32(j) }

// Push implements heap.Interface.
func (e *ends) Push(o any) {
	o.(*session).at = int32(len(*e))
	*e = append(*e, o.(*session))
}

// Pop implements heap.Interface.
func (e *ends) Pop() any {
	last := len(*e) - 1
	o := (*e)[last]
	(*e)[last] = nil
	*e = (*e)[:last]
	return o
}

func (s *Sessions) groupCount() int {
	if s.spilled != nil {
		return s.spilled.all.rows + s.spilled.only - s.kept
	}
	return int(s.rows) - len(s.free) - s.kept
}
