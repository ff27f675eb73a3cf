package operator

import (
	"math"
	"slices"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/sql/budget"
	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/box"
)

// The watermarks before the first row and after the last, in microseconds. Delays can be added to them without an overflow.
const (
	Beginning = math.MinInt64 / 2
	End       = math.MaxInt64 / 2
)

// Micros converts a watermark of the host.
func Micros(millis int64) int64 {
	if millis >= End/value.Millisecond {
		return End
	}
	return max(millis, Beginning/value.Millisecond) * value.Millisecond
}

// Change adds a row to a relation, or retracts it. An update is a retraction and an addition.
type Change struct {
	Row  value.Row
	Sign int // 1 or -1
}

// Operator is a step of a query.
type Operator interface {
	// Apply returns how its result changes when one of its inputs does. It may reuse the slice, but not change the rows.
	// It may keep them, unless Node.inputsAreTransient names it.
	Apply(c *Context, input int, changes []Change) []Change
}

// Emit passes on what compute returns. What can't be computed is undone and reported; see Flow.Rejected.
type Emit func(compute func() []Change)

// Timed is an Operator that emits when time passes.
type Timed interface {
	Operator
	// Advance is called when Context.Watermark or Context.Now has grown.
	Advance(c *Context, emit Emit)
}

// Opener is an Operator whose result has rows before any input.
type Opener interface {
	Operator
	// Open returns them. It is called once in the life of the state.
	Open(c *Context) []Change
}

// Context is what operators know besides their rows. Times are in microseconds.
type Context struct {
	// Now is the processing time.
	Now int64
	// Watermark is that of the query: no row before it will come, but for late ones.
	Watermark int64
	// Mark decides whether rows are late. It is the watermark of the row's partition, or the query's if that is later. While time
	// advances it is the watermark before.
	Mark int64
	// KeepsValues is set if an operator may keep values of rows as they are, and not only in encoded form or as copies.
	KeepsValues bool
	// Values is for the values of rows. After Flow.Borrow, the next step overwrites them.
	Values box.Scratch
	// Budget limits the work of the query; nil: nothing does.
	Budget *budget.Budget
	// OnFirstMiss is called with the key of the first row that a lookup of current rows drops; it may be nil.
	OnFirstMiss func(key value.Row)
	// OnFirstWithoutVersion is called with the key and the time of the first row that a temporal join drops for lack of a version; it may be nil.
	OnFirstWithoutVersion func(key value.Row, at any)
	// OnFirstBackdated is called with the key and the time of the first version that a temporal join gets after it has passed that; it may be nil.
	OnFirstBackdated func(key value.Row, at any)
	// OnFirstEmptyKey is called when a join first pairs rows whose only key is an empty text; it may be nil.
	OnFirstEmptyKey func()

	lateness        Lateness // nil: there is none
	keeps, corrects bool     // as lateness has them
	readsLate       bool     // see Flow.SetReadsLate
	pacer           pacer
	revisited       int64 // how many stored rows the retractions in joins have met

	hasHash   func(uint16) bool // see NewShard; nil: the flow has all partitions
	node      *Node             // whose operator is applied
	errors    []Change          // of error rows, in the current step
	sequence  int64
	fates     []fate // of the current row
	transient bool   // see Node.transient; of the operator that is applied
	rows      scratch[any]
	changes   scratch[Change]
}

// fate says whether an operator has used a row, or only found it late.
type fate struct {
	of   Operator
	used bool
}

// Next returns a number that is higher than all before, for the order of arrival.
func (c *Context) Next() int64 {
	c.sequence++
	return c.sequence
}

// Clock says by which time an operator goes.
type Clock struct {
	// Processing is set for processing time.
	Processing bool
	// Delay is how far the times of its input can be behind the watermark, as they are after an interval join.
	Delay int64

	refreshes bool  // the windows that end up to written are due before the watermark reaches them
	written   int64 // see Lateness.Refreshes
}

// Reached returns up to which time results are due: the watermark or the processing time, less the delay.
func (k Clock) Reached(c *Context) int64 {
	if k.Processing && c.Watermark < End {
		return c.Now - k.Delay
	}
	if k.refreshes {
		return max(c.Watermark-k.Delay, k.written)
	}
	return c.Watermark - k.Delay
}

// Late reports whether a row is late that would be in time up to the watermark until. A row counts as late if an operator has
// found it so and has not used it otherwise, as in a later window.
func (k Clock) Late(c *Context, o Operator, until int64) bool {
	return c.judge(o, !k.Processing && until < c.Mark-k.Delay)
}

// judge records whether an operator finds the current row late, and returns that.
func (c *Context) judge(o Operator, late bool) bool {
	for i := range c.fates {
		if f := &c.fates[i]; f.of == o {
			f.used = f.used || !late
			return late
		}
	}
	c.fates = append(c.fates, fate{o, !late})
	return late
}

// Node is an operator with its inputs. A leaf gets the rows of an input of the query.
type Node struct {
	Operator Operator
	Inputs   []*Node
	Source   int // of a leaf: the number of the query's input; -1: none
	// About describes the node in a line, for EXPLAIN.
	About string
	// Columns returns the names of the columns of its result, with "" for those that are not computed. It may be nil.
	Columns func() []string
	// Operands are what a filter compares, or the left and the right expression of each part of a join's key, in turn.
	Operands []Operand
	// Optional is set for the join that looks up the value of a subquery, for which no partner is a usual answer.
	Optional bool
	// Notes belongs to the planner.
	Notes any
	// Exchange moves the rows of its result to the tasks of their keys; nil: they stay in their task.
	Exchange *Partitioning
	// Unhashed has the places in its operator's key that are no part of the partition.
	Unhashed []int
	// RightFirst has time pass for its right input before its left one.
	RightFirst bool
	// View is the name of the view whose last operator with state this is; "": none.
	View string
	// Replaced is the number of nodes with state that a leaf of ViewRows stands for.
	Replaced int
	// Number is its place in Shard.Nodes.
	Number int
	// Tolerance is nil if a row that it can't compute fails its whole step.
	Tolerance *Tolerance

	figures        *figures // nil: the flow is not observed
	given          []Change // see Shard.Receive
	statefulBefore int      // how many nodes with state have lower numbers
	parent         *Node
	place          int  // among the parent's inputs
	transient      bool // nothing keeps the rows of its result beyond a step
	queues         bool // its results are computed in attempts of their own: see rejected.go
	exact          bool // no changes in its result cancel each other

	removals  removalRole
	rowSource *RowSource // of which it is the leaf
}

// Flow runs a query. It has one goroutine.
type Flow struct {
	// ReplayEnd is stored with the state for the flow's owner: the time up to which a rebuild has read its tables. 0 is not stored.
	ReplayEnd       int64
	storedReplayEnd int64

	// ResultTime is the caller's event time for the results of the current Advance. It is stored while the flow is Behind.
	ResultTime int64

	context  *Context
	store    *Store
	root     *Node
	nodes    []*Node   // each after its inputs
	leaves   [][]*Node // by source
	keyed    []*Lookup // those with RowSource.Primary
	header   *Table    // see Changes; it has an entry if the flow was opened
	opened   bool
	restored bool
	hasClock bool
	next     int // the node at which an Advance has stopped
	queue    []queued
	rejected []error

	revisable   []*Group
	corrections *Table // see Correct
	errors      errorRows
}

// NewFlow returns the flow of a tree whose tables are in store. Its expressions may read c.Now.
func NewFlow(root *Node, store *Store, c *Context) *Flow {
	*c = Context{Watermark: Beginning, Mark: Beginning, Budget: c.Budget}
	f := &Flow{context: c, store: store, root: root, header: store.NewTable()}
	root.transient = true
	f.link(root)
	f.linkRemovals()
	f.corrections = store.NewTable()
	f.errors = errorRows{store.NewTable(), store.NewTable()}
	f.prepareRevisions()
	f.prepareNetChanges()
	f.prepareReloads()
	store.Copies = !c.KeepsValues
	return f
}

// Borrow says that the caller keeps no value of a result beyond its step, so that their memory can be used again.
func (f *Flow) Borrow() { f.context.Values.Reuse = !f.context.KeepsValues }

// tuner is an operator that prepares its tables, before they have entries.
type tuner interface{ tune() }

func (f *Flow) link(n *Node) {
	if t, is := n.Operator.(tuner); is {
		t.tune()
	}
	if l, is := n.Operator.(*Lookup); is && l.Source != nil && l.Source.Primary != nil {
		f.keyed = append(f.keyed, l)
	}
	f.context.KeepsValues = f.context.KeepsValues || n.keepsValues()
	for i, input := range n.Inputs {
		input.parent, input.place, input.transient = n, i, n.inputsAreTransient()
	}
	for i := range n.Inputs {
		if n.RightFirst {
			i = len(n.Inputs) - 1 - i
		}
		f.link(n.Inputs[i])
	}
	switch n.Operator.(type) {
	case *Over, *Lag, *Lead:
		n.queues = true
	case *Filter, *Group:
		n.exact = len(n.Inputs) == 1
	case *CurrentTime:
		f.hasClock = true
	}
	n.Number = len(f.nodes)
	if n.Number > 0 {
		before := f.nodes[n.Number-1]
		n.statefulBefore = before.statefulBefore + before.Replaced
		if before.Kind().Stateful() {
			n.statefulBefore++
		}
	}
	if f.nodes = append(f.nodes, n); len(n.Inputs) == 0 && n.Source >= 0 {
		f.leaves = append(f.leaves, make([][]*Node, max(0, n.Source+1-len(f.leaves)))...)
		f.leaves[n.Source] = append(f.leaves[n.Source], n)
	}
}

// replayEndKey is the key of Flow.ReplayEnd in the table of the header.
const replayEndKey = "replay end"

// Changes calls put for each entry of the state that has changed since the last call, or since it was restored. stored is
// its row as value.AppendRow writes it, or nil if it was deleted. put must not keep it. Entries that are encoded already are returned instead.
func (f *Flow) Changes(put func(table int, key string, stored []byte)) []keyed.Packed {
	c := f.context
	header := value.Row{c.Watermark, c.Now, c.sequence}
	if f.Behind() {
		header = append(header, c.Mark, f.ResultTime)
	}
	if old := f.header.Get(""); f.opened && (len(old) != len(header) || old[0] != header[0] || !slices.Equal(old[2:], header[2:])) {
		f.header.Set("", &keyed.Entry{Row: header})
	}
	if f.ReplayEnd != f.storedReplayEnd {
		f.storedReplayEnd = f.ReplayEnd
		f.header.Set(replayEndKey, &keyed.Entry{Key: replayEndKey, Row: value.Row{f.ReplayEnd}})
	}
	return f.store.Changes(put)
}

// Restore copies an entry that Changes has reported, before the first row. It returns false if it is damaged, or the query has no such table.
// The row is decoded when it is first used, because a run may use few of them.
func (f *Flow) Restore(table int, key, stored string) bool {
	if table < 0 || table >= len(f.store.Tables()) || !value.IsRow(stored) {
		return false
	}
	t, c := f.store.Tables()[table], f.context
	entry := keyed.NewPacked(box.Bytes(key), box.Bytes(stored))
	f.restored = true
	t.Restore(entry)
	if t != f.header {
		return true
	}
	row := entry.Value()
	if key == replayEndKey && len(row) == 1 {
		end, isTime := row[0].(int64)
		f.ReplayEnd, f.storedReplayEnd = end, end
		return isTime
	}
	if f.store.Stopped = len(row) == 5; len(row) != 3 && !f.Behind() {
		return false
	}
	for i, place := range []*int64{&c.Watermark, &c.Now, &c.sequence, &c.Mark, &f.ResultTime}[:len(row)] {
		if *place, f.opened = row[i].(int64); !f.opened {
			return false
		}
	}
	return true
}

// RestoreInPlace is Restore for the other entries of a table that has got one. They are read when they are needed; see keyed.Table.ReadInPlace.
func (f *Flow) RestoreInPlace(table int, share spill.Share, check func(*spill.Entry) error) {
	f.restored = true
	f.store.Tables()[table].ReadInPlace(share, check)
}

// Watermark returns the watermark of the query, in microseconds.
func (f *Flow) Watermark() int64 { return f.context.Watermark }

// Push applies changes of an input. mark is their watermark. It returns the changes of the result, and whether an operator has left
// out a row because it is late. After an error nothing has changed. Without one, Rejected may have rows.
// The flow must not be Behind. The result and its rows are valid until the next call of Push or Advance. Push keeps no reference to changes or their values.
func (f *Flow) Push(source int, changes []Change, now, mark int64) (result []Change, late bool, err error) {
	c := f.context
	c.Now, c.Mark = max(c.Now, now), max(c.Watermark, mark)
	c.fates = c.fates[:0]
	c.pacer.noteInput(c.Now)
	c.beginStep()
	if err := f.attempt(func() { result = f.pass(source, changes) }); err != nil {
		return nil, false, err
	}
	if f.opened = true; len(f.queue) > 0 {
		f.drain(func(more []Change) { result = consolidate(append(result, more...)) })
	}
	for _, fate := range c.fates {
		late = late || !fate.used
	}
	return result, late, nil
}

// pass returns how the result of the query changes. Most tables are read once, and only the nodes above that leaf are concerned.
func (f *Flow) pass(source int, changes []Change) []Change {
	for _, l := range f.keyed {
		if leaf := l.Source.Leaf; leaf.Source == source && changes[0].Sign != 0 {
			l.supersede(func(column int) any { return leaf.Operator.(*Project).Columns[column](changes[0].Row) })
		}
	}
	if !f.opened || uint(source) >= uint(len(f.leaves)) || len(f.leaves[source]) != 1 || len(changes) != 1 {
		return f.pull(f.root, source, changes)
	}
	leaf := f.leaves[source][0]
	return f.climb(leaf, f.apply(leaf, 0, append(f.context.room(1), changes[0])))
}

// pull returns how the result of a node changes.
func (f *Flow) pull(n *Node, source int, changes []Change) []Change {
	if len(n.Inputs) == 0 && n.Source == source && len(changes) > 0 {
		return f.apply(n, 0, append(f.context.room(len(changes)), changes...))
	}
	return f.combine(n, func(input *Node) []Change { return f.pull(input, source, changes) })
}

// combine returns how the result of a node changes, given how those of its inputs do.
func (f *Flow) combine(n *Node, changesOf func(input *Node) []Change) (result []Change) {
	if !f.opened {
		if opener, is := n.Operator.(Opener); is {
			f.context.enter(n)
			result = n.release(func() []Change { return opener.Open(f.context) })
		}
	}
	for i, input := range n.Inputs {
		if in := changesOf(input); len(in) > 0 && result == nil {
			result = f.apply(n, i, in)
		} else if len(in) > 0 {
			result = append(result, f.apply(n, i, in)...)
		}
	}
	if _, filter := n.Operator.(*Filter); filter || len(result) < 2 {
		return result
	}
	return consolidate(result)
}

// Advance moves the watermark and the processing time. It calls out with the changes of the result, in steps, and lost as Rejected does.
// out must not keep the changes or their rows. If state has spilled, or many changes were deferred, Advance may stop early: see Behind.
// After End, the watermark is what it was before, so that a later run can continue.
func (f *Flow) Advance(watermark, now int64, out func([]Change), lost func(error)) {
	if !f.opened {
		result, _, err := f.Push(-1, nil, now, Beginning)
		if f.opened = true; err != nil {
			f.reject(f.root, nil, err)
		} else if len(result) > 0 {
			out(result)
		}
	}
	f.sweep(watermark, now, nil, func(n *Node, timed Timed) { timed.Advance(f.context, f.emitter(n, out, lost)) })
	f.Rejected(lost)
}

// emitter returns the Emit of a node, with the arguments of Advance.
func (f *Flow) emitter(n *Node, out func([]Change), lost func(error)) Emit {
	return func(compute func() []Change) {
		f.context.beginStep()
		f.context.enter(n)
		if err := f.attempt(func() { f.queue = append(f.queue, queued{n, n.release(compute)}) }); err != nil {
			f.reject(n, nil, err)
		}
		f.drain(out)
		f.Rejected(lost)
	}
}

// sweep moves the times, and calls each with the Timed operators, until the flow is Behind.
func (f *Flow) sweep(watermark, now int64, anyTask func(bool) bool, each func(*Node, Timed)) {
	c := f.context
	if !f.Behind() {
		c.Mark = c.Watermark
	}
	if !f.Behind() || watermark > c.Watermark { // no node may get a later time than its inputs have had
		c.Now, c.Watermark, f.next = max(c.Now, now), max(c.Watermark, watermark), 0
	}
	f.beginFlush(anyTask)
	f.store.BeginPortion()
	for ; f.next < len(f.nodes); f.next++ {
		n := f.nodes[f.next]
		if timed, is := n.Operator.(Timed); is {
			each(n, timed)
		}
		if f.Behind() {
			break
		}
	}
	if f.store.Commit(); f.Behind() {
		return
	}
	if c.pacer.endFlush(c.Now); c.Watermark >= End {
		c.Watermark = c.Mark
		f.reportErrors(c.Now, End)
	}
}

// Behind is spill.Advancer.Behind.
func (f *Flow) Behind() bool { return f.store.Stopped }

// climb passes changes of a node's result up to the root.
func (f *Flow) climb(n *Node, changes []Change) []Change {
	for ; n.parent != nil && len(changes) > 0; n = n.parent {
		changes = f.raise(n, changes)
	}
	return changes
}

// raise passes changes of a node's result through its parent.
func (f *Flow) raise(n *Node, changes []Change) []Change {
	if changes = f.apply(n.parent, n.place, changes); len(changes) > 1 && !n.parent.exact {
		return consolidate(changes)
	}
	return changes
}

// added returns the change that adds a row.
func added(row value.Row) []Change { return []Change{{row, 1}} }

// timeAt returns the time in a column. A row without one fails.
func timeAt(row value.Row, column int) int64 {
	if at, is := row[column].(value.Timestamp); is {
		return int64(at)
	}
	if row[column] == nil {
		value.Fail("its time is null")
	}
	return int64(value.ToTimestamp(row[column]))
}

// Due returns a watermark below which Advance changes nothing but the watermark, until the next Push. waits is false if that holds for
// all watermarks. It does not cover what processing time causes. A caller that skips Advance has to pass its watermark to Push as mark.
func (f *Flow) Due() (watermark int64, waits bool) {
	if !f.opened || f.HasStale() {
		return Beginning, true
	}
	watermark, waits = End, f.ErrorsWait()
	for _, n := range f.nodes {
		if t, k, after := n.dueTable(); t != nil {
			key, row := t.First("")
			waits = waits || row != nil
			if row != nil && k.refreshes && value.IntAt(key) <= k.written {
				return Beginning, true
			}
			if row != nil && !k.Processing {
				watermark = min(watermark, value.IntAt(key)+k.Delay+after)
			}
		}
		switch o := n.Operator.(type) {
		case *Match:
			if o.Found.Len() > 0 {
				return Beginning, true
			}
			waits = waits || o.Searches.Len() > 0 // End completes some
		case *Group, *Panes, *Top, *Join, *Sessions, *Sorter, *Over, *Lag, *CurrentTime:
		case Timed: // too little is known of it
			if f.Entries() > 0 {
				return Beginning, true
			}
		}
	}
	return watermark, waits
}

// isDue reports whether Timed.Advance may change anything now.
func (n *Node) isDue(c *Context) bool {
	reaches := func(t *Table, to int64) bool {
		key, row := t.First("")
		return row != nil && value.IntAt(key) <= to
	}
	if t, k, after := n.dueTable(); t != nil && reaches(t, k.Reached(c)-after) {
		return true
	}
	if ttl := n.TTL(); ttl != nil && reaches(ttl.Due, c.Now) {
		return true
	}
	switch o := n.Operator.(type) {
	case *Panes, *Join, *Sessions, *Sorter, *Over, *Lag:
		return false
	case *Group:
		return o.flushes(c)
	case *Top:
		return o.Final || o.flushes(c)
	case *Analytic:
		return o.Stale.Len() > 0
	}
	_, timed := n.Operator.(Timed) // too little is known of the others
	return timed
}

// GoesByTime reports whether the node's operator needs a time attribute.
func (n *Node) GoesByTime() bool {
	switch n.Operator.(type) {
	case *Lag, *Lead:
		return true
	}
	table, _, _ := n.dueTable()
	_, isPanes := n.Operator.(*Panes) // it has no tables before the flow is made
	return table != nil || isPanes
}

// dueTable returns the table of a node whose keys begin with a time; nil: it has none. An entry is due when the clock is so far after that.
func (n *Node) dueTable() (_ *Table, _ Clock, after int64) {
	switch o := n.Operator.(type) {
	case *Group:
		if o.Windowed {
			return o.Groups, o.Clock, 0
		}
	case *Panes:
		return o.open, o.Into.Clock, 0
	case *Top:
		if o.Windowed {
			return o.Rows, o.Clock, 0
		}
	case *Join:
		if o.Bounds != nil {
			return o.Bounds.Ends, o.Bounds.Clock, 1
		}
	case *Sessions:
		return o.Ends, o.Clock, 1
	case *Sorter:
		return o.Rows, o.Clock, 1
	case *Lookup:
		return o.Waiting, o.Clock, 1
	case *Over:
		return o.Ends, o.Clock, 0
	case *Match:
		return o.Ends, o.Clock, 0
	}
	return nil, Clock{}, 0
}

// Entries returns how many entries the operators have in their tables.
func (f *Flow) Entries() int { return f.store.Len() - f.header.Len() }
