package join

import (
	"cmp"
	"container/heap"
	"encoding/binary"
	"maps"
	"math"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/stream/saved"
)

// rowBytes is the memory of a row besides its key and values: the row, its places in lists, and a group of its own.
const rowBytes = 280

// spilled are the rows of a join that are on disk. They spill one by one, so a key may have more than fit in memory. Of the rows that were
// taken the oldest spill, and never come back: only late rows in memory are older. The methods of a Join that has spilled panic as
// spill.Check does.
type spilled struct {
	disk *spill.Disk
	// The disk's part of the lists of Join, by Join.orderKey. Only waiting has values.
	waiting, taken, due *spill.Queue
	rows                *spill.Space  // the values of taken rows, by rowKey; or the rows of tables, by sideKey, and their former versions, by rowKey
	held                map[Name]*Row // taken rows whose place is on disk, but that are not saved yet, or whose values can't spill
	gone                *spill.Log    // the order keys of saved rows that are not needed any more

	// filters have the side keys of the taken rows on disk, because a scan that finds nothing costs as much as others. The older one
	// is dropped when its rows are gone.
	filters     [2]*spill.Filter
	latest      [2]int64 // the time of the latest row in each
	added       int64    // to the newer one
	filterBytes int64    // of each

	written bool    // a row has spilled
	newest  []int64 // by side, the time of the latest taken row that has spilled
	former  int     // number of their former versions on disk
	tables  int     // number of the rows of tables that are only on disk

	resident, pending int64 // estimated bytes: of the rows in groups, and of Join.changed
	limit             int64 // of resident within the current call
	key, value        []byte
}

// spillTo is called while the join is empty. With checkpoints, a row only leaves memory when it is saved.
func (j *Join) spillTo(d *spill.Disk, checkpointed bool) {
	j.saving = checkpointed
	j.spilled = &spilled{disk: d, waiting: d.NewQueue(), taken: d.NewQueue(), due: d.NewQueue(), rows: d.NewSpace(), gone: d.NewLog(), held: map[Name]*Row{}}
	for range j.rules.Sides {
		j.spilled.newest = append(j.spilled.newest, math.MinInt64)
	}
}

func (s *spilled) used() bool { return s != nil && s.written }

// len returns the number of rows that are only on disk.
func (s *spilled) len() int {
	if s == nil {
		return 0
	}
	return s.waiting.Len() + s.taken.Len() + s.tables + s.former
}

// count accounts for a row that has come into memory.
func (s *spilled) count(r *Row) {
	r.size = int32(min(rowBytes+len(r.group.key)+saved.ListSize(r.Values), math.MaxInt32))
	s.resident += int64(r.size)
}

// orderKey returns a name as a key that sorts as before does. It is valid until the next key is made.
func (j *Join) orderKey(n Name) []byte {
	key := append(spill.AppendInt(j.spilled.key[:0], n.At+n.Delay), byte(j.orderOf(n.Side)))
	key = binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint64(key, n.Number), uint16(n.Side))
	j.spilled.key = append(binary.AppendVarint(key, n.Delay), n.Key...)
	return j.spilled.key
}

// nameIn is the inverse of orderKey.
func nameIn(key []byte) Name {
	delay, n := binary.Varint(key[19:])
	return Name{Key: string(key[19+n:]), Side: int(binary.BigEndian.Uint16(key[17:])), At: spill.Int(key) - delay, Number: binary.BigEndian.Uint64(key[9:]), Delay: delay}
}

// firstTime returns when the first row of a queue is due. There must be one.
func firstTime(q *spill.Queue) int64 {
	key, _ := q.First()
	return spill.Int(key)
}

func (s *spilled) sideKey(key string, side int) []byte {
	s.key = spill.AppendText(binary.BigEndian.AppendUint16(s.key[:0], uint16(side)), key)
	return s.key
}

func (s *spilled) rowKey(n Name) []byte {
	s.key = binary.BigEndian.AppendUint64(spill.AppendInt(s.sideKey(n.Key, n.Side), n.At), n.Number)
	return s.key
}

// encode sets value to some numbers and the values of a row. It reports false if these would come back as others.
func (s *spilled) encode(r *Row, numbers ...int64) bool {
	s.value = s.value[:0]
	for _, n := range numbers {
		s.value = spill.AppendInt(s.value, n)
	}
	if !saved.Exact(r.Values) {
		return false
	}
	var err error
	s.value, err = saved.AppendValue(s.value, r.Values)
	return err == nil
}

var spilledSource = &gstorm.Source{Component: "the spilled state"}

// decode returns the values that encode has written.
func (s *spilled) decode(text []byte) []any {
	t := gstorm.Tuple{JSON: text, Source: spilledSource}
	values, err := t.Decode()
	if err == nil {
		_, err = saved.ValueOf([]any(values)) // it changes the list in place
	}
	spill.Check(s.disk.Fail(err))
	return values
}

// evict moves a share of each kind of rows to disk. With force, a taken row that is not saved does not hold up those behind it.
func (j *Join) evict(share float64, force bool) {
	s := j.spilled
	if j.loaded != nil { // their places are not known yet
		for _, r := range j.loaded {
			j.evictWaiting(r)
		}
		j.loaded = []*Row{}
		return
	}
	part := func(n int) int { return int(math.Ceil(float64(n) * share)) }
	for i, left := len(j.waiting)-1, part(len(j.waiting)); i >= 0 && left > 0; i-- { // the end of a heap has late rows
		if r := j.waiting[i]; r.saved == j.saving && j.evictWaiting(r) {
			heap.Remove(&j.waiting, i)
			left--
		}
	}
	for left := part(len(j.taken) + len(j.takenLate)); left > 0 && (force || j.oldest().saved == j.saving); left-- {
		j.evictOldest()
	}
	if j.rules.Tables == nil {
		return
	}
	left := part(len(j.groups))
	for range 2 { // the first pass may only find hot rows
		for _, g := range j.groups { // from a random place on
			if left <= 0 {
				return
			}
			j.evictFormer(g)
			for side, of := range g.sides {
				if len(of) > 0 && j.evictCurrent(of[0]) {
					g.sides[side], s.tables, left = nil, s.tables+1, left-1
				}
			}
		}
	}
}

// evictWaiting reports whether the row has spilled. The caller then takes it from its list.
func (j *Join) evictWaiting(r *Row) bool {
	s := j.spilled
	if !s.encode(r) {
		return false
	}
	s.waiting.Push(j.orderKey(r.name()), s.value)
	s.written = true
	j.release(r)
	return true
}

// evictCurrent is evictWaiting for the row of a table.
func (j *Join) evictCurrent(r *Row) bool {
	s := j.spilled
	if r.hot || r.saved != j.saving {
		r.hot = false
		return false
	}
	if !r.synced {
		if !s.encode(r, r.At, int64(r.number), r.delay) {
			return false
		}
		spill.Check(s.rows.Set(s.sideKey(r.group.key, r.side), s.value))
	}
	s.written = true
	j.release(r)
	return true
}

// evictOldest moves the first taken row to disk.
func (j *Join) evictOldest() {
	s, r := j.spilled, j.oldest()
	name := r.name()
	if r.synced = s.encode(r); !r.synced {
		s.value = append(s.value[:0], "[]"...)
	}
	if !r.synced || r.saved != j.saving {
		s.held[name] = r
	}
	spill.Check(s.rows.Set(s.rowKey(name), s.value))
	s.filter(name)
	s.taken.Push(j.orderKey(name), nil)
	if len(j.due) > 0 && j.due[0] == r {
		s.due.Push(j.orderKey(name), nil)
		j.due = shorter(j.due)
	}
	s.written, s.newest[r.side] = true, max(s.newest[r.side], r.At)
	j.unlist(r)
	j.release(r)
}

// filter adds a row to the newer filter.
func (s *spilled) filter(n Name) {
	if s.filters[1] == nil || s.filters[0] == nil && s.added > s.filterBytes/8 { // often enough, and rarely enough for the allocation
		s.filterBytes = min(max(s.resident, s.disk.Slack()), s.disk.Resident()) / 8
		s.filters, s.latest, s.added = [2]*spill.Filter{s.filters[1], spill.NewFilter(s.filterBytes)}, [2]int64{s.latest[1], n.At}, 0
	}
	s.filters[1].Add(s.sideKey(n.Key, n.Side))
	s.latest[1], s.added = max(s.latest[1], n.At), s.added+1
}

// begin begins a call that may read more rows than fit in memory.
func (s *spilled) begin() {
	if s != nil {
		s.limit = s.resident + s.disk.Slack()
	}
}

// makeRoom evicts if the current call has read too many rows.
func (j *Join) makeRoom() {
	if s := j.spilled; s.resident > s.limit {
		j.evict(min(1, float64(s.resident-s.limit+s.disk.Slack())/float64(s.resident)), true)
		s.limit = max(s.limit, s.resident+s.disk.Slack()/2)
		s.disk.Pace()
	}
}

// popWaiting moves the first waiting row of the disk into memory.
func (j *Join) popWaiting() *Row {
	key, value := j.spilled.waiting.Pop()
	r := j.newRow(nameIn(key), j.spilled.decode(value))
	r.saved = j.saving
	return r
}

// fetchNext sees to it that the next waiting row is in memory, if it is due before a time.
func (j *Join) fetchNext(to int64) {
	j.makeRoom()
	key, _ := j.spilled.waiting.First()
	if key != nil && spill.Int(key) < to && (len(j.waiting) == 0 || string(key) < string(j.orderKey(j.waiting[0].name()))) {
		heap.Push(&j.waiting, j.popWaiting())
	}
}

// settleSpilled puts the loaded rows at their places, in the order that the disk gives them.
func (j *Join) settleSpilled() {
	s := j.spilled
	j.evict(1, false)
	j.loaded = nil
	s.begin()
	for s.waiting.Len() > 0 && firstTime(s.waiting) < j.reached {
		j.place(j.popWaiting())
		j.makeRoom()
	}
}

// fetch reads the row of a table back into memory; nil: there is none.
func (j *Join) fetch(g *group, side int) *Row {
	s := j.spilled
	if s == nil || s.tables == 0 {
		return nil
	}
	record, err := s.rows.Get(s.sideKey(g.key, side))
	if spill.Check(err); record == nil {
		return nil
	}
	r := j.newRow(Name{g.key, side, spill.Int(record), uint64(spill.Int(record[8:])), spill.Int(record[16:])}, s.decode(record[24:]))
	r.saved, r.synced = j.saving, true
	g.sides[side], s.tables = []*Row{r}, s.tables-1
	return r
}

// between returns copies of the taken rows on disk of a key and side, from one time to another.
func (s *spilled) between(g *group, side int, from, to int64) (rows []*Row) {
	if s.taken.Len() == 0 || from > s.newest[side] {
		return nil
	}
	if key := s.sideKey(g.key, side); !s.filters[1].MayHave(key) && (s.filters[0] == nil || !s.filters[0].MayHave(key)) {
		return nil
	}
	prefix := string(s.key)
	spill.Check(s.rows.Scan(spill.AppendInt([]byte(prefix), from), spill.AppendInt([]byte(prefix), to+1), func(key, value []byte) bool {
		key = key[len(prefix):]
		rows = append(rows, s.copyOf(g, Name{Key: g.key, Side: side, At: spill.Int(key), Number: binary.BigEndian.Uint64(key[8:])}, value))
		return true
	}))
	return rows
}

// copyOf returns a taken row that stays on disk.
func (s *spilled) copyOf(g *group, n Name, value []byte) *Row {
	r := &Row{At: n.At, side: n.Side, number: n.Number, group: g}
	if held := s.held[n]; held != nil {
		r.Values = held.Values
	} else {
		r.Values = s.decode(value)
	}
	return r
}

// popDue takes the first row from the disk's part of due, and returns a copy.
func (j *Join) popDue() *Row {
	s := j.spilled
	key, _ := s.due.Pop()
	name := nameIn(key)
	value, err := s.rows.Get(s.rowKey(name))
	spill.Check(err)
	g := j.groups[name.Key]
	if g == nil {
		g = &group{key: name.Key, sides: make([][]*Row, j.rules.Sides)}
	}
	return s.copyOf(g, name, value)
}

// forgetSpilled is forget for the rows on disk.
func (j *Join) forgetSpilled(at int64) {
	s := j.spilled
	if s.latest[0]+j.keep < at {
		s.filters[0] = nil
	}
	for s.taken.Len() > 0 && firstTime(s.taken)+j.keep < at {
		key, _ := s.taken.Pop()
		name, stored := nameIn(key), j.saving
		j.stored[name.Side]--
		spill.Check(s.rows.Delete(s.rowKey(name)))
		if r := s.held[name]; r != nil {
			r.gone, stored = true, r.saved
			delete(s.held, name)
		}
		if stored {
			s.gone.Add(string(key), nil)
		}
		if s.taken.Len()%1024 == 0 {
			s.disk.Pace()
		}
	}
}

// saveSpilled calls put with the rows in gone.
func (j *Join) saveSpilled(put func(name Name, values []any) error) (err error) {
	if j.spilled != nil {
		j.spilled.gone.Take(func(key string, _ []byte) { err = cmp.Or(err, put(nameIn([]byte(key)), nil)) })
	}
	return err
}

// saved is called after a save.
func (s *spilled) saved() {
	if s != nil {
		s.pending = 0
		maps.DeleteFunc(s.held, func(_ Name, r *Row) bool { return r.saved && r.synced })
	}
}
