package operator

import (
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"
	"slices"

	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/box"
)

// Partitioning has the values of a row that choose its task. Without any, all rows have one task. One goroutine at a time uses it.
type Partitioning struct {
	Values []eval.Func
	// Broadcast gives each row to all tasks.
	Broadcast bool

	key []byte
}

// ByColumns returns the partitioning by some columns.
func ByColumns(columns []int) *Partitioning {
	p := &Partitioning{}
	for _, column := range columns {
		p.Values = append(p.Values, func(row value.Row) any { return row[column] })
	}
	return p
}

// Partitioning returns that of one side. A key that can't be computed counts as null, and the operator reports it.
func (p *Pairing) Partitioning(side int) *Partitioning {
	by := &Partitioning{}
	for i := range p.Keys[side] {
		by.Values = append(by.Values, func(row value.Row) (v any) {
			_ = value.Catch(func() { v = p.keyValue(side, i, row) })
			return v
		})
	}
	return by
}

// Hash returns what Stored.Hash does for the entries of a row's partition.
func (p *Partitioning) Hash(row value.Row) uint16 {
	var sum uint32
	for _, f := range p.Values {
		p.key = value.AppendKey(p.key[:0], f(row))
		sum += crc32.Checksum(p.key, checksums)
	}
	return uint16(sum)
}

// suffix returns the end of a key that does not have the values of its partition; "" for nil.
func (p *Partitioning) suffix(row value.Row) string {
	if p == nil {
		return ""
	}
	return hashKey(p.Hash(row))
}

func hashKey(hash uint16) string { return string(binary.BigEndian.AppendUint16(nil, hash)) }

// ViewRows reads the rows of a view that another bolt computes. Its input has the values of a ViewWriter.
type ViewRows struct {
	// Places has for each column its place in the view's rows; -1: it is null, because the query does not read it.
	Places []int
	// Width is the number of the view's columns.
	Width int

	whole  value.Row
	memory box.Slab[byte]
}

// viewBlock is the size of the memory blocks for the rows of views.
const viewBlock = 16 << 10

// Apply implements Operator.
func (v *ViewRows) Apply(c *Context, _ int, tuples []Change) []Change {
	changes := c.room(2)
	for _, tuple := range tuples {
		text, isRow := tuple.Row[1].(string)
		if !isRow {
			text, _ = tuple.Row[0].(string)
		}
		stored := v.memory.Take(base64.StdEncoding.DecodedLen(len(text)), viewBlock)
		size, err := base64.StdEncoding.Decode(stored, box.Bytes(text))
		if err != nil {
			value.Fail("a row of the view is damaged")
		}
		for encoded := value.ViewOf(box.View(stored[:size])); encoded.More(); {
			sign := 1
			if !isRow {
				sign = int(encoded.Int())
			}
			if encoded.Row() != v.Width {
				value.Fail("the view has other columns than when it has computed this row: rebuild the query")
			}
			v.whole = slices.Grow(v.whole[:0], v.Width)[:v.Width]
			encoded.Values(v.whole, &c.Values)
			changes = append(changes, Change{v.arranged(c), sign})
		}
	}
	return consolidate(changes)
}

func (v *ViewRows) arranged(c *Context) value.Row {
	row := c.row(len(v.Places))
	for i, place := range v.Places {
		switch {
		case place < 0:
			row[i] = nil
		case c.KeepsValues:
			row[i] = value.Own(v.whole[place])
		default:
			row[i] = v.whole[place]
		}
	}
	return row
}

// ViewWriter encodes the result of a view for ViewRows. The strings are base64, because checkpoints and dead letters take them as JSON.
type ViewWriter struct {
	// Updating is set if rows of the view can be retracted.
	Updating bool

	stored []byte
	memory box.Slab[byte]
	values [2]any
}

// mostViewChanges limits the changes in one tuple.
const mostViewChanges = 1000

// Write calls emit with the two values of each tuple for the changes of one step; it must not keep the slice. A view that only appends has
// null and a row. Otherwise a tuple has the whole step and null, so that each key of the view stays unique for its readers. A larger step
// achieves that by sending its retractions first.
func (w *ViewWriter) Write(changes []Change, emit func(values []any, deletes bool)) {
	if !w.Updating {
		for _, change := range changes {
			w.stored = value.AppendRow(w.stored[:0], change.Row)
			w.values = [2]any{nil, w.text()}
			emit(w.values[:], false)
		}
		return
	}
	isSplit := len(changes) > mostViewChanges
	if isSplit {
		changes = slices.SortedStableFunc(slices.Values(changes), func(a, b Change) int { return a.Sign - b.Sign })
	}
	for part := range slices.Chunk(changes, mostViewChanges) {
		w.stored = w.stored[:0]
		for _, change := range part {
			w.stored = AppendChange(w.stored, change)
		}
		w.values = [2]any{w.text(), nil}
		emit(w.values[:], isSplit && part[0].Sign < 0)
	}
}

func (w *ViewWriter) text() string {
	text := w.memory.Take(base64.StdEncoding.EncodedLen(len(w.stored)), viewBlock)
	base64.StdEncoding.Encode(text, w.stored)
	return box.View(text)
}

// owns reports whether this task has the partition with the key of so many values.
func (c *Context) owns(key string, values int) bool {
	return c.hasHash == nil || c.hasHash((&Stored{values: values}).Hash(key))
}

// Shard runs the partitions of a flow that one of several tasks has. Rows stop at each Node.Exchange, and steps stay undoable until
// Commit. Package parallel moves the rows and orders the steps.
type Shard struct {
	*Flow
	given []*Node // those with changes for the next Step
	input []Change
}

// NewShard returns the shard that has the partitions with some hashes. The flow's Push and Advance must not be called afterwards.
func NewShard(f *Flow, has func(hash uint16) bool) *Shard {
	f.context.hasHash = has
	return &Shard{Flow: f}
}

// Nodes returns all nodes, each after its inputs. The last one is the root.
func (s *Shard) Nodes() []*Node { return s.nodes }

// Opened reports whether the rows that exist before any input have been computed.
func (s *Shard) Opened() bool { return s.opened }

// SetOpened sets the result of Opened. While it is false, each Step adds those rows.
func (s *Shard) SetOpened(opened bool) { s.opened = opened }

// Sequence returns the place of the last number of Context.Next.
func (s *Shard) Sequence() *int64 { return &s.context.sequence }

// SetRowTimes takes what Flow.Push does, for the next step.
func (s *Shard) SetRowTimes(now, mark int64) {
	c := s.context
	c.Now, c.Mark = max(c.Now, now), max(c.Watermark, mark)
	c.pacer.noteInput(c.Now)
}

// Begin ends the life of the rows of the last step.
func (s *Shard) Begin() {
	for _, n := range s.given {
		n.given = nil
	}
	s.given, s.queue = s.given[:0], s.queue[:0]
	s.context.fates, s.context.errors = s.context.fates[:0], nil
	s.context.beginStep()
}

// AppendChange encodes a change for Decode.
func AppendChange(dst []byte, c Change) []byte {
	return value.AppendRow(value.AppendInteger(dst, int64(c.Sign)), c.Row)
}

// Decode appends encoded changes of a node's result. They are valid until Begin, and as long as their bytes.
func (s *Shard) Decode(dst []Change, n *Node, encoded []byte) []Change {
	c, text := s.context, box.View(encoded)
	c.transient = n.transient
	if dst == nil {
		dst = c.room(2)
	}
	for view := value.ViewOf(text); view.More(); {
		change := Change{Sign: int(view.Int())}
		change.Row = c.row(view.Row())
		view.Values(change.Row, &c.Values)
		for i := 0; c.KeepsValues && i < len(change.Row); i++ {
			change.Row[i] = value.Own(change.Row[i])
		}
		dst = append(dst, change)
	}
	return dst
}

// Receive adds changes that have passed the exchange of a node to the next Step.
func (s *Shard) Receive(n *Node, encoded []byte) {
	if n.given == nil {
		s.given = append(s.given, n)
		n.given = s.Decode(nil, n, encoded)
		return
	}
	n.given = consolidate(s.Decode(n.given, n, encoded))
}

// Send gets the changes of a node that has an exchange, or is the root. It must not keep them.
type Send func(n *Node, changes []Change)

// Step applies the received changes, and those of the input that some leaves read, to the nodes from tops down to their exchanges. It
// fails by value.Fail, and then has to be undone.
func (s *Shard) Step(tops, leaves []*Node, input []Change, send Send) {
	for _, l := range s.keyed {
		if received := l.Source.Leaf.given; received != nil && received[0].Sign != 0 {
			l.supersede(func(column int) any { return received[0].Row[column] })
		}
	}
	s.input = input
	switch alone := s.opened && len(s.given)+len(leaves) == 1; {
	case alone && len(leaves) == 1:
		s.Pass(leaves[0], s.read(leaves[0]), send)
	case alone && len(s.given[0].given) > 0:
		s.Pass(s.given[0].parent, s.raise(s.given[0], s.given[0].given), send)
	default:
		for _, top := range tops {
			s.Pass(top, s.gather(top, leaves), send)
		}
	}
}

// Received returns the changes that have passed the exchange of the root.
func (s *Shard) Received() []Change { return s.root.given }

// Pass is Step for changes of a node's result, which have not passed its exchange.
func (s *Shard) Pass(n *Node, changes []Change, send Send) {
	for ; len(changes) > 0; n = n.parent {
		if n.Exchange != nil || n.parent == nil {
			send(n, changes)
			return
		}
		changes = s.raise(n, changes)
	}
}

func (s *Shard) read(leaf *Node) []Change {
	return s.apply(leaf, 0, append(s.context.room(len(s.input)), s.input...))
}

// gather is Flow.pull down to the exchanges.
func (s *Shard) gather(n *Node, leaves []*Node) []Change {
	if slices.Contains(leaves, n) {
		return s.read(n)
	}
	return s.combine(n, func(input *Node) []Change {
		if input.Exchange != nil {
			return input.given
		}
		return s.gather(input, leaves)
	})
}

// Queued passes on the rows of the last step that need steps of their own; see rejected.go.
func (s *Shard) Queued(to Send) {
	for _, q := range s.queue {
		if len(q.rows) > 0 {
			to(q.node, q.rows)
		}
	}
}

// Errors returns the changes of error rows in the last step, for Flow.ApplyErrors of the first shard.
func (s *Shard) Errors() []Change { return s.context.errors }

// Fates calls visit with each operator that has judged the time of the last step's rows, and whether it has used one.
func (s *Shard) Fates(visit func(of Operator, used bool)) {
	for _, f := range s.context.fates {
		visit(f.of, f.used)
	}
}

// Position returns the end of the undo log.
func (s *Shard) Position() keyed.Position { return s.store.Position() }

// Undo takes back the changes between two positions. No later change that stays may be of the same tables.
func (s *Shard) Undo(from, to keyed.Position) { s.store.Revert(from, to) }

// Commit empties the undo log.
func (s *Shard) Commit() { s.store.Commit() }

// Reject notes a row of a node's result for Flow.Rejected; nil: the node itself has failed.
func (s *Shard) Reject(n *Node, row value.Row, err error) {
	if row != nil {
		row = value.Own(row).([]any)
	}
	s.reject(n, row, err)
}

// Sweep is Flow.Advance for an opened flow. It calls each with the Timed nodes, which returns false to leave the flow Behind.
// anyTask reports whether its argument is true in any task.
func (s *Shard) Sweep(watermark, now int64, anyTask func(bool) bool, each func(n *Node) (done bool)) {
	s.sweep(watermark, now, anyTask, func(n *Node, _ Timed) { s.store.Stopped = !each(n) })
}

// NextDue returns the number of the first node, from one on, for which Release may have something to do; len(Nodes()): there is none.
func (s *Shard) NextDue(from int) int {
	for from < len(s.nodes) && !s.nodes[from].isDue(s.context) {
		from++
	}
	return from
}

// Horizon returns the key up to which a node has at most so many entries that are due, or fewer if the state has spilled; "": it has no more.
func (s *Shard) Horizon(n *Node, most int) (key string) {
	if s.Spilled() {
		most = min(most, s.store.Portion())
	}
	table, clock, _ := n.dueTable()
	if table == nil || !table.HasAtLeast(most) {
		return ""
	}
	reached := clock.Reached(s.context)
	table.Entries("", "", func(e *keyed.Entry) bool {
		most--
		if most == 0 {
			key = e.Key
		}
		return most > 0 && value.IntAt(e.Key) <= reached
	})
	return key
}

// Spilled reports whether some of the state is on disk.
func (s *Shard) Spilled() bool { return s.store.HasSpilled() }

// Release has a node emit what is due, up to a horizon unless that is "". It reports whether more is due. emit gets the rows of each step, and a
// key by which the steps of all shards sort into the order of a single one. errors are as those of Errors.
func (s *Shard) Release(n *Node, horizon string, emit func(key string, rows []Change)) (more bool, errors []Change) {
	store := s.store
	var bounded *Table
	if horizon != "" {
		bounded, _, _ = n.dueTable()
	}
	store.Stopped = false
	store.LiftLimit()
	store.Bound(bounded, horizon)
	n.Operator.(Timed).Advance(s.context, func(compute func() []Change) {
		s.Begin()
		s.context.enter(n)
		var rows []Change
		if err := store.Attempt(func() { rows = n.release(compute) }); err != nil {
			s.reject(n, nil, err)
			return
		}
		if errors = append(errors, s.context.errors...); len(rows) > 0 {
			emit(store.LastDue(), rows)
		}
	})
	store.Commit()
	store.Bound(nil, "")
	return store.Stopped, errors
}
