// Package merge lets a spout read many files as partitions: [Order] decides which file is read next, and a [File] needs no descriptor
// between two reads.
package merge

import (
	"container/heap"
	"math"
	"slices"

	"github.com/gstorm/gstorm/internal/value/eventtime"
)

const (
	// Turn is how many rows of a file are read before another one may be preferred. Windows buffer about as many for each file.
	Turn = 1024
	// ProbedRows is in how many rows at the beginning of a file its first event time is searched for.
	ProbedRows = 100
)

// Order yields the files of a task. With event time it prefers the file that is furthest behind, so files of the same hours advance
// together, and those that follow each other are read one after the other. Otherwise it keeps their order. Ranks come before both. It does no I/O,
// and its decisions depend only on the ranks and the content of the files.
type Order struct {
	host    eventtime.Files // nil: no event time
	most    int             // files that may be begun and not ended
	begun   int
	current *entry // nil: Next chooses one
	waiting queue
	left    int // rows of the current turn
}

type entry struct {
	name  string
	index int
	rank  int
	bound int64 // see eventtime.Files
	later int64 // the lowest bound of the files with higher ranks
	begun bool
}

// NewOrder returns the order of some files. If host is not nil, first is called for each file and returns its first event time, or
// eventtime.Unknown. most limits how many files are read in turns, because each has buffers. The others wait and hold the watermark back.
// ranks is nil, or has a number below len(names) for each file. A file is not begun before all with lower ranks have ended.
func NewOrder(names []string, ranks []int, host eventtime.Files, most int, first func(name string) int64) *Order {
	o := &Order{host: host, most: most}
	for i, name := range names {
		e := &entry{name: name, index: i, bound: eventtime.Unknown}
		if host != nil && len(names) > 1 {
			e.bound = first(name)
		}
		if ranks != nil {
			e.rank = ranks[i]
		}
		o.waiting = append(o.waiting, e)
	}
	o.waiting.noteLaterBounds()
	heap.Init(&o.waiting)
	return o
}

// Next returns the file to read from. ok is false if all have ended.
func (o *Order) Next() (name string, ok bool) {
	if o.current != nil {
		return o.current.name, true
	}
	if len(o.waiting) == 0 {
		if o.host != nil {
			o.host.Finish()
		}
		return "", false
	}
	o.current, o.left = heap.Pop(&o.waiting).(*entry), Turn
	if !o.current.begun {
		o.current.begun = true
		o.begun++
	}
	if o.host != nil {
		o.host.Enter(o.current.name, o.waiting.lowest())
	}
	return o.current.name, true
}

// Count counts rows that were read, and reports whether the turn is over. The caller then passes a row to Yield.
func (o *Order) Count(rows int) bool {
	o.left -= rows
	return o.left <= 0 && o.host != nil && len(o.waiting) > 0
}

// Room returns how many rows can be counted without ending the turn.
func (o *Order) Room() int {
	if o.host == nil || len(o.waiting) == 0 {
		return math.MaxInt
	}
	return max(o.left-1, 0)
}

// Yield takes the values of the row that is about to be emitted, and reports whether another file follows it.
func (o *Order) Yield(values []any) bool {
	at, ok := o.host.TimeOf(values)
	if !ok {
		return false
	}
	o.current.bound, o.left = max(o.current.bound, at), Turn
	next := o.waiting[0]
	isNextBehind := next.rank == o.current.rank && next.bound < o.current.bound
	hasRoomForNext := next.begun || o.begun < o.most
	if !isNextBehind || !hasRoomForNext {
		return false
	}
	heap.Push(&o.waiting, o.current)
	o.current = nil
	return true
}

// End says that the file that Next has returned has no more rows.
func (o *Order) End() {
	o.current = nil
	o.begun--
}

// Replay calls emit, which emits a failed row again.
func (o *Order) Replay(emit func()) {
	if o.host == nil {
		emit()
		return
	}
	o.host.Replay(emit)
}

// queue is a heap of files by their ranks and bounds.
type queue []*entry

// noteLaterBounds sets entry.later. It stays valid, because a bound only moves once its rank is read.
func (q queue) noteLaterBounds() {
	from := slices.Repeat([]int64{eventtime.Unbounded}, len(q)+1) // the lowest bound from each rank on
	for _, e := range q {
		from[e.rank] = min(from[e.rank], e.bound)
	}
	for rank := len(q) - 1; rank >= 0; rank-- {
		from[rank] = min(from[rank], from[rank+1])
	}
	for _, e := range q {
		e.later = from[e.rank+1]
	}
}

func (q queue) lowest() int64 {
	if len(q) == 0 {
		return eventtime.Unbounded
	}
	return min(q[0].bound, q[0].later)
}

func (q queue) Len() int      { return len(q) }
func (q queue) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q *queue) Push(e any)   { *q = append(*q, e.(*entry)) }

func (q queue) Less(i, j int) bool {
	if q[i].rank != q[j].rank {
		return q[i].rank < q[j].rank
	}
	if q[i].bound != q[j].bound {
		return q[i].bound < q[j].bound
	}
	return q[i].index < q[j].index
}

func (q *queue) Pop() any {
	last := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return last
}
