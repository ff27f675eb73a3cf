package join

import (
	"cmp"
	"container/heap"
	"math"
	"slices"
	"sort"
	"strings"

	"github.com/gstorm/gstorm/internal/model/late"
)

// Rules say which rows belong together. All rows of a result have the same key.
type Rules struct {
	Sides int
	// Tables says which sides are tables, of which each row replaces the one before. Exactly one side is none then: each of its rows comes
	// with the row that each table has at its time. Without tables, rows are joined with those of the first side whose times differ by no
	// more than Within.
	Tables []bool
	Within int64
	// Left says that a row of the first side, or of the one that is no table, is also a result if another side has no row for it.
	Left bool
}

// main returns the side of which every result has a row.
func (r *Rules) main() int { return max(0, slices.Index(r.Tables, false)) }

// Row is a tuple of one side.
type Row struct {
	At     int64
	Values []any

	side   int
	delay  int64  // of a late row in a join with tables: how long after At it takes effect
	number uint64 // in the order in which rows came
	order  int    // among the rows of the same time; tables come first
	group  *group
	saved  bool // the host has it
	gone   bool // it is not needed any more
	synced bool // of a table: the disk has it too
	hot    bool // of a table: it was used since eviction last passed it
	size   int32
}

// due returns when the row is taken.
func (r *Row) due() int64 { return r.At + r.delay }

func (r *Row) name() Name { return Name{r.group.key, r.side, r.At, r.number, r.delay} }

// group has the rows of a key that are in memory.
type group struct {
	key    string
	rows   int
	sides  [][]*Row // those that were taken, by side and time
	former []*Row   // the versions of its tables that are not current; see Join.keepsVersions
	had    uint64   // a bit for each side of which it has had a row
}

// Join keeps rows as long as they can become a part of a result.
type Join struct {
	rules   Rules
	keep    int64 // how long after its time a row is needed
	groups  map[string]*group
	waiting waiting
	taken   []*Row // by time; only without tables
	due     []*Row // of the first side, by time, until it is known whether others have rows for them; only if Left is set
	reached int64  // rows older than this are taken
	number  uint64
	loaded  []*Row // with the saved state, and not yet at their places
	looksUp bool   // all tables are lookup tables, which have no versions that a late row could have missed
	saving  bool
	changed []*Row // since the last save
	result  []*Row // scratch

	keepsVersions  []bool // by side: former versions stay; nil: none do
	operations     []int  // by side: the place of the field that marks a delete, or -1; nil: no side has one
	newestOfTables int64  // the highest time at which a row of a table is due

	onMiss      func(key string, at int64) // is called for a row that is dropped because a table lacks its key; may be nil
	onBackdated func(key string, at int64) // is called for a row of a table that is valid from a time that the join has passed; may be nil

	spilled *spilled // nil: rows stay in memory
	runs

	policy    *late.Policy // nil: there is no allowed lateness
	takenLate waiting      // the taken rows that are not in taken, because they came after their time

	stored []int  // rows by side, also those on disk
	met    uint64 // rows whose group had rows of all sides
}

// New returns a join without rows.
func New(rules Rules) *Join {
	j := &Join{rules: rules, keep: rules.Within, groups: map[string]*group{}, reached: math.MinInt64, result: make([]*Row, rules.Sides)}
	j.stored, j.newestOfTables = make([]int, rules.Sides), math.MinInt64
	if rules.Sides > 2 || rules.Left {
		j.keep *= 2 // a row of the first side may come Within later, and is looked at again Within after its own time
	}
	return j
}

func (j *Join) isTable(side int) bool { return j.rules.Tables != nil && j.rules.Tables[side] }

// Add adds a row. It reports false if the row is too late. A table takes a late row for the results to come, unless it has a newer one.
func (j *Join) Add(side int, key string, at int64, values []any) (inTime bool) {
	return j.AddMarked(side, key, at, math.MinInt64, values)
}

// AddMarked is Add for a row with a watermark of its own. If the row is older than that, it reports false. A table still takes it,
// from that watermark on.
func (j *Join) AddMarked(side int, key string, at, watermark int64, values []any) (inTime bool) {
	j.settle()
	due := max(at, watermark)
	if at < max(watermark, j.reached) && !j.isTable(side) {
		if !j.looksUp {
			return false
		}
		due, watermark = max(at, j.reached), at // it waits for the next watermark, because the tables may still be loading
	}
	j.number++
	j.stored[side]++
	r := j.newRow(Name{Key: key, Side: side, At: at, Number: j.number, Delay: due - at}, values)
	isBackdated := due < j.reached && at >= watermark && j.onBackdated != nil && !j.hasVersion(r)
	if due >= j.reached {
		heap.Push(&j.waiting, r)
	} else if !j.replace(r) {
		return false
	} else if isBackdated {
		j.onBackdated(key, at)
	}
	if j.saving {
		j.change(r)
	}
	return at >= watermark
}

func (j *Join) newRow(name Name, values []any) *Row {
	g := j.groups[name.Key]
	if g == nil {
		g = &group{key: strings.Clone(name.Key), sides: make([][]*Row, j.rules.Sides)}
		j.groups[g.key] = g
	}
	g.rows++
	g.had |= 1 << name.Side
	if g.had == 1<<j.rules.Sides-1 {
		j.met++
	}
	r := &Row{At: name.At, Values: values, side: name.Side, delay: name.Delay, number: name.Number, group: g}
	if r.order = j.orderOf(name.Side); j.isTable(name.Side) {
		j.newestOfTables = max(j.newestOfTables, r.due())
	}
	if j.spilled != nil {
		j.spilled.count(r)
	}
	return r
}

func (j *Join) orderOf(side int) int {
	if j.rules.Tables != nil && !j.isTable(side) {
		return 1
	}
	return 0
}

// change notes a row for the next save.
func (j *Join) change(r *Row) {
	if j.changed = append(j.changed, r); j.spilled != nil {
		j.spilled.pending += int64(r.size)
	}
}

// Advance takes the rows that are older than to, and emits their results by time. The rows of a result are by side, nil where there is none.
// They are only valid during the call. emit must not call j.
func (j *Join) Advance(to int64, emit func(at int64, rows []*Row)) { j.advance(to, 0, emit) }

// advance is Advance. If rows have spilled and portion is not 0, it stops between two timestamps once it has handled
// that many rows and results. The join is then as after an Advance to the later timestamp.
func (j *Join) advance(to int64, portion int, emit func(at int64, rows []*Row)) (done bool) {
	j.settle()
	j.spilled.begin()
	if j.policy != nil {
		j.policy.Follow(to)
	}
	emit = j.withoutRepeats(emit)
	j.keepsAll = j.continues && to == math.MaxInt64 && j.policy == nil
	work, last := 0, int64(math.MaxInt64) // the time of the last step
	if portion > 0 {
		each := emit
		emit = func(at int64, rows []*Row) {
			work++
			each(at, rows)
		}
	}
	for ; ; work++ {
		if j.spilled.used() {
			j.fetchNext(to)
		}
		next, due := int64(math.MaxInt64), int64(math.MaxInt64)
		if len(j.waiting) > 0 {
			next = j.waiting[0].due()
		}
		if len(j.due) > 0 {
			due = j.due[0].At + j.rules.Within
		}
		onDisk := j.spilled != nil && j.spilled.due.Len() > 0 && firstTime(j.spilled.due)+j.rules.Within <= due
		if onDisk {
			due = firstTime(j.spilled.due) + j.rules.Within
		}
		now, stops := min(next, due), portion > 0 && j.spilled.used()
		if stops && !j.keepsAll && j.spilled.taken.Len() > 0 { // a checkpoint has the deletions in memory too
			if expires := firstTime(j.spilled.taken) + j.keep; expires < j.floor() {
				now = min(now, expires)
			}
		}
		if now >= to || stops && work >= portion && now > last {
			j.forget(min(now, to))
			j.reached = max(j.reached, min(now, to))
			return now >= to
		}
		switch last = now; {
		case now < min(next, due):
			j.forget(now + 1)
		case next <= due:
			j.take(heap.Pop(&j.waiting).(*Row), emit)
		case onDisk:
			j.lonely(j.popDue(), due, emit)
		default:
			j.lonely(j.due[0], due, emit)
			j.due = shorter(j.due)
		}
	}
}

// take takes the next row.
func (j *Join) take(r *Row, emit func(int64, []*Row)) {
	rows := j.result
	clear(rows)
	rows[r.side] = r
	switch {
	case j.isTable(r.side):
		j.replace(r)
		return
	case j.rules.Tables != nil:
		found := true
		for side := range rows {
			if side != r.side {
				rows[side] = j.visible(j.partnerOf(r, side))
			}
			found = found && rows[side] != nil
		}
		if found || j.rules.Left {
			emit(r.At, rows)
		} else if j.onMiss != nil {
			j.onMiss(r.group.key, r.At)
		}
		j.remove(r)
		return
	}
	r.group.sides[r.side] = append(r.group.sides[r.side], r)
	j.taken = append(j.taken, r)
	j.forget(r.At)
	if r.side > 0 {
		for _, first := range j.near(r.group, 0, r.At) {
			rows[0] = first
			j.combine(r.At, rows, 1, false, emit)
		}
		return
	}
	if j.rules.Left {
		j.due = append(j.due, r)
	}
	j.combine(r.At, rows, 1, false, emit)
}

// partnerOf returns the row of a table with which a row is joined; nil: none. A table that keeps no versions has only its current row.
func (j *Join) partnerOf(r *Row, table int) *Row {
	if !j.keepsVersionsOf(table) {
		return j.current(r.group, table)
	}
	version, _ := j.versionAt(r.group, table, r.due())
	return version
}

// lonely emits the results of a row of the first side for which some side has no row.
func (j *Join) lonely(r *Row, at int64, emit func(int64, []*Row)) {
	for side := 1; side < j.rules.Sides; side++ {
		if len(j.near(r.group, side, r.At)) == 0 {
			clear(j.result)
			j.result[0] = r
			j.combine(at, j.result, 1, true, emit)
			return
		}
	}
}

// combine emits every combination of the rows that are set and those of the sides from one on. missing says that a side may have none.
func (j *Join) combine(at int64, rows []*Row, from int, missing bool, emit func(int64, []*Row)) {
	if from == len(rows) {
		emit(at, rows)
		return
	}
	if rows[from] != nil {
		j.combine(at, rows, from+1, missing, emit)
		return
	}
	found := j.near(rows[0].group, from, rows[0].At)
	if len(found) == 0 && missing {
		j.combine(at, rows, from+1, missing, emit)
	}
	for _, r := range found {
		rows[from] = r
		j.combine(at, rows, from+1, missing, emit)
	}
	rows[from] = nil
}

// near returns the rows of a side whose times differ by no more than Within, by time.
func (j *Join) near(g *group, side int, at int64) []*Row {
	rows, within := g.sides[side], j.rules.Within
	from := sort.Search(len(rows), func(i int) bool { return rows[i].At >= at-within })
	to := sort.Search(len(rows), func(i int) bool { return rows[i].At > at+within })
	if j.spilled.used() {
		return append(j.spilled.between(g, side, at-within, at+within), rows[from:to]...)
	}
	return rows[from:to]
}

// current returns the row that a table has for a key; nil: none.
func (j *Join) current(g *group, side int) *Row {
	if len(g.sides[side]) == 0 {
		return j.fetch(g, side)
	}
	r := g.sides[side][0]
	r.hot = true
	return r
}

// replace puts a row into its table, in place of the one before. It reports false if the row is dropped, because the table has a newer one.
func (j *Join) replace(r *Row) bool {
	of, before := &r.group.sides[r.side], j.current(r.group, r.side)
	if before == nil {
		*of = []*Row{r}
		return true
	}
	if before.At > r.At {
		j.supersede(r)
		return j.keepsVersionsOf(r.side)
	}
	(*of)[0] = r
	j.supersede(before)
	return true
}

// forget removes the rows that are not needed any more at a time.
func (j *Join) forget(at int64) {
	if j.keepsAll {
		return
	}
	if at = min(at, j.floor()); j.spilled.used() {
		j.forgetSpilled(at)
	}
	for r := j.oldest(); r != nil && r.At+j.keep < at; r = j.oldest() {
		j.unlist(r)
		j.remove(r)
	}
}

// remove is called with a row that is at no place any more.
func (j *Join) remove(r *Row) {
	r.gone = true
	j.stored[r.side]--
	switch {
	case !r.saved:
	case j.spilled.used(): // one call may remove more rows than fit in memory
		j.spilled.gone.Add(string(j.orderKey(r.name())), nil)
	default:
		j.change(r)
	}
	j.release(r)
}

// release takes a row from its group.
func (j *Join) release(r *Row) {
	if j.spilled != nil {
		j.spilled.resident -= int64(r.size)
	}
	if r.group.rows--; r.group.rows == 0 {
		delete(j.groups, r.group.key)
	}
}

// shorter returns a list without its first row.
func shorter(rows []*Row) []*Row {
	rows[0] = nil // do not keep it alive
	if len(rows) == 1 {
		return nil
	}
	return rows[1:]
}

// Name says which saved row is which.
type Name struct {
	Key    string
	Side   int
	At     int64
	Number uint64
	Delay  int64 // of a late row of a table: how long after At it takes effect
}

// Save calls put for each row that is new since the last call, and with nil for those that are not needed any more. If put returns an
// error, the next call tries the row again.
func (j *Join) Save(put func(name Name, values []any) error) error {
	j.settle()
	if !j.saving {
		j.saving = true
		j.changed = slices.Clone(j.waiting)
		for _, g := range j.groups {
			j.changed = append(append(j.changed, slices.Concat(g.sides...)...), g.former...)
		}
	}
	first := j.saveSpilled(put)
	failed := j.changed[:0]
	for _, r := range j.changed {
		if r.saved != r.gone {
			continue
		}
		values := r.Values
		if r.gone {
			values = nil
		}
		if err := put(r.name(), values); err != nil {
			first, failed = cmp.Or(first, err), append(failed, r)
			continue
		}
		r.saved = !r.gone
	}
	clear(j.changed[len(failed):])
	j.changed = failed
	j.spilled.saved()
	return first
}

// Load takes a row that Save has given, in any order.
func (j *Join) Load(name Name, values []any) {
	j.saving = true
	j.number = max(j.number, name.Number)
	j.stored[name.Side]++
	r := j.newRow(name, values)
	r.saved = true
	j.loaded = append(j.loaded, r)
}

// Resume says how far time was when the rows were saved.
func (j *Join) Resume(reached int64) { j.reached = max(j.reached, reached) }

// settle puts loaded rows at their places.
func (j *Join) settle() {
	if j.loaded == nil {
		return
	}
	if j.spilled.used() {
		j.settleSpilled()
	}
	slices.SortFunc(j.loaded, before)
	for _, r := range j.loaded {
		j.place(r)
	}
	j.loaded = nil
}

// place puts the next loaded row at its place.
func (j *Join) place(r *Row) {
	switch {
	case r.due() >= j.reached:
		heap.Push(&j.waiting, r)
	case j.isTable(r.side):
		j.replace(r)
	default:
		r.group.sides[r.side] = append(r.group.sides[r.side], r)
		j.taken = append(j.taken, r)
		if j.rules.Left && r.side == 0 && r.At+j.rules.Within >= j.reached {
			j.due = append(j.due, r)
		}
	}
}

// before compares rows by time. Of the same time, tables come first, and then what came first.
func before(a, b *Row) int {
	return cmp.Or(cmp.Compare(a.due(), b.due()), cmp.Compare(a.order, b.order), cmp.Compare(a.number, b.number))
}

// waiting is a heap of the rows whose time has not come, with the oldest at its top.
type waiting []*Row

func (w waiting) Len() int           { return len(w) }
func (w waiting) Less(i, k int) bool { return before(w[i], w[k]) < 0 }
func (w waiting) Swap(i, k int)      { w[i], w[k] = w[k], w[i] }

// Push implements heap.Interface.
func (w *waiting) Push(r any) { *w = append(*w, r.(*Row)) }

// Pop implements heap.Interface.
func (w *waiting) Pop() any {
	last := len(*w) - 1
	r := (*w)[last]
	(*w)[last] = nil
	*w = (*w)[:last]
	return r
}
