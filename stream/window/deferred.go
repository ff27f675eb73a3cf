package window

import (
	"cmp"
	"container/heap"
	"errors"
	"math"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/stream/saved"
	"github.com/gstorm/gstorm/stream/window/internal/timescale"
)

// An out-of-order tuple must not count in a window that its own watermark has closed, although that window is still open here while
// a backlog is read. If it may count in others, it is deferred until the bolt's watermark has reached its own.

// verdict is what becomes of a tuple whose event time is before its watermark.
type verdict int

const (
	addNow verdict = iota
	addLater
	tooLate
)

// judge implements windows.
func (s *Sliding) judge(at, watermark int64, values []any) (verdict, error) {
	pane, closed := timescale.Floor(s.scale.Unit(at), s.width), s.scale.Unit(watermark)
	switch err := s.check.check(values); {
	case err != nil:
		return addNow, err
	case s.lastEnd(pane) <= closed:
		return tooLate, nil
	case s.closed >= closed || s.firstEnd(pane) > closed:
		return addNow, nil
	}
	return addLater, nil
}

// judge implements windows.
func (s *Sessions) judge(_, watermark int64, values []any) (verdict, error) {
	if s.closed >= watermark {
		return addNow, nil
	}
	return addLater, s.table.check(values)
}

// judge implements windows. Windows of a number of tuples do not depend on time.
func (c *Counting) judge(_, _ int64, _ []any) (verdict, error) { return addNow, nil }

// deferredNumber is the first number in the name of a saved deferred tuple. Those of windows are times, and smaller.
const deferredNumber = math.MaxInt64

// deferredTuple is a tuple that waits for its watermark.
type deferredTuple struct {
	key           string
	number        int64 // in the order of arrival
	at, watermark int64
	values        []any // for the aggregates
	tuple         []any // for the stream of late tuples
	mark          mark
}

func (d *deferredTuple) name() name { return name{key: d.key}.with(deferredNumber).with(d.number) }

// deferredTuples has the deferred tuples of a task. The zero value is empty.
type deferredTuples struct {
	waiting byWatermark
	number  int64
	saving  bool
	changed []*deferredTuple // since the last save
}

func (q *deferredTuples) add(key string, at, watermark int64, values, tuple []any) {
	q.number++
	d := &deferredTuple{key: strings.Clone(key), number: q.number, at: at, watermark: watermark, values: slices.Clone(values), tuple: slices.Clone(tuple)}
	heap.Push(&q.waiting, d)
	if q.saving {
		q.changed = append(q.changed, d)
	}
}

// take removes and returns the next tuple whose watermark is not after to; nil: there is none.
func (q *deferredTuples) take(to int64) *deferredTuple {
	if len(q.waiting) == 0 || q.waiting[0].watermark > to {
		return nil
	}
	d := heap.Pop(&q.waiting).(*deferredTuple)
	if d.mark |= ended; d.mark&stored != 0 {
		q.changed = append(q.changed, d)
	}
	return d
}

// save saves what has changed since the last call.
func (q *deferredTuples) save(out *saver) error {
	if !q.saving {
		q.saving, q.changed = true, slices.Clone(q.waiting)
	}
	all := q.changed
	q.changed = nil
	var errs []error
	for _, d := range all {
		switch d.mark {
		case ended | stored:
			out.remove(d.name())
		case 0:
			out.begin()
			out.whole(d.at)
			out.whole(d.watermark)
			text, err := saved.AppendValue(out.text, []any{d.values, d.tuple})
			if err != nil {
				out.cancel()
				errs, q.changed = append(errs, unsaved(d.key, err)), append(q.changed, d)
				continue
			}
			out.text, d.mark = text, stored
			out.end(d.name())
		}
	}
	return errors.Join(errs...)
}

// load takes a tuple that save has written, for windows with a number of aggregates.
func (q *deferredTuples) load(key string, number int64, aggregates int, in *reader) error {
	d := &deferredTuple{key: key, number: number, at: in.whole(), watermark: in.whole(), mark: stored}
	decoded, err := saved.ValueOf(in.next())
	if both, _ := decoded.([]any); len(both) == 2 {
		d.values, _ = both[0].([]any)
		d.tuple, _ = both[1].([]any)
	}
	if err = cmp.Or(err, in.end()); err != nil || len(d.values) != aggregates || !timescale.IsTime(d.at) || !timescale.IsTime(d.watermark) {
		return cmp.Or(err, saved.ErrMalformed)
	}
	q.saving, q.number = true, max(q.number, number)
	heap.Push(&q.waiting, d)
	return nil
}

// byWatermark is a heap of deferred tuples, with the next one at its top.
type byWatermark []*deferredTuple

func (h byWatermark) Len() int      { return len(h) }
func (h byWatermark) Swap(i, j int) { h[i], h[j] = h[j], h[i] }

func (h byWatermark) Less(i, j int) bool {
	return cmp.Or(cmp.Compare(h[i].watermark, h[j].watermark), cmp.Compare(h[i].number, h[j].number)) < 0
}

// Push implements heap.Interface.
func (h *byWatermark) Push(d any) { *h = append(*h, d.(*deferredTuple)) }

// Pop implements heap.Interface.
func (h *byWatermark) Pop() any {
	last := len(*h) - 1
	d := (*h)[last]
	(*h)[last], *h = nil, (*h)[:last]
	return d
}
