package process

import (
	"cmp"
	"slices"
	"time"

	"github.com/gstorm/gstorm/host/emit"
	"github.com/gstorm/gstorm/internal/value/packed"
)

const (
	// longestHold is how long an emit waits for the ack of its anchor. It is sent then, so that no bolt's output is held for ever.
	longestHold = time.Minute
	// emitOverhead is about how many bytes a held emit needs besides its values.
	emitOverhead = 256
)

// heldEmit is an emit of a bolt that waits for the ack of an anchor. It has one tuple, which is routed, or several in rows.
type heldEmit struct {
	routed        emit.Routed
	stream        string
	rows          packed.Rows
	task          int
	tuples, arity int // tuples is 0 for a routed one

	anchor     uint64   // the only one, or the lowest
	anchors    []uint64 // all of them, sorted; nil: there is only one
	unanswered int      // how many of these have not failed
	number     uint64   // later emits have higher ones
	bytes      int
	since      time.Time
	only       bool // no other held emit has its anchor; take sets it
}

// heldEmits make the effects of a tuple atomic for a bolt whose library sends emits before the ack. They count with the first ack of
// an anchor, and not at all if all anchors fail. So neither a retry nor a restart from a checkpoint repeats them. The zero value is empty.
type heldEmits struct {
	single   []heldEmit // with one anchor, by that
	head     int        // single[:head] were taken
	several  []heldEmit
	released []heldEmit // memory for the result of take
	count    uint64
	newest   time.Time // heldEmit.since of the last one
	bytes    int
}

func (h *heldEmits) empty() bool { return h.head == len(h.single) && len(h.several) == 0 }

// add takes an emit with its anchors.
func (h *heldEmits) add(e *heldEmit, anchors []uint64) {
	h.count, h.newest = h.count+1, e.since
	e.number, e.anchor = h.count, anchors[0]
	h.bytes += e.bytes + emitOverhead
	if len(anchors) > 1 {
		e.anchors = slices.Compact(slices.Sorted(slices.Values(anchors)))
		e.unanswered = len(e.anchors)
		h.several = append(h.several, *e)
		return
	}
	if h.head > 0 && 2*h.head >= len(h.single) {
		h.single, h.head = slices.Delete(h.single, 0, h.head), 0
	}
	at := len(h.single)
	if at > h.head && h.single[at-1].anchor > e.anchor {
		at = h.search(e.anchor + 1)
	}
	h.single = slices.Insert(h.single, at, *e)
}

// search returns the place of the first emit in single whose anchor is not below id.
func (h *heldEmits) search(id uint64) int {
	at, _ := slices.BinarySearchFunc(h.single[h.head:], id, func(e heldEmit, id uint64) int { return cmp.Compare(e.anchor, id) })
	return h.head + at
}

// has reports whether an emit waits for the tuple with an ID.
func (h *heldEmits) has(id uint64) bool {
	return h.search(id) < h.search(id+1) || slices.ContainsFunc(h.several, func(e heldEmit) bool { return e.among(id, id) > 0 })
}

// take removes the emits that the answer to the tuples first to last decides. They are in their order, and valid until the next call.
func (h *heldEmits) take(first, last uint64, acked bool) []heldEmit {
	clear(h.released) // do not keep the values alive
	from := h.head
	if from < len(h.single) && h.single[from].anchor < first {
		from = h.search(first)
	}
	to := from
	for to < len(h.single) && h.single[to].anchor <= last {
		to++
	}
	list := append(h.released[:0], h.single[from:to]...)
	for i := range list {
		shared := i > 0 && list[i-1].anchor == list[i].anchor || i+1 < len(list) && list[i+1].anchor == list[i].anchor
		list[i].only = !shared && len(h.several) == 0
	}
	if from == h.head {
		clear(h.single[from:to])
		h.head = to
	} else {
		h.single = slices.Delete(h.single, from, to)
	}
	h.several = slices.DeleteFunc(h.several, func(e heldEmit) bool {
		if n := e.among(first, last); n == 0 || !acked && n < e.unanswered {
			return false
		}
		list = append(list, e)
		return true
	})
	for i := range h.several {
		h.several[i].unanswered -= h.several[i].among(first, last)
	}
	sorted := true
	for i := range list {
		h.bytes -= list[i].bytes + emitOverhead
		sorted = sorted && (i == 0 || list[i-1].number < list[i].number)
	}
	if !sorted {
		slices.SortFunc(list, func(a, b heldEmit) int { return cmp.Compare(a.number, b.number) })
	}
	h.released = list
	return list
}

// among returns how many of several anchors are from first to last.
func (e *heldEmit) among(first, last uint64) int {
	from, _ := slices.BinarySearch(e.anchors, first)
	to, found := slices.BinarySearch(e.anchors, last)
	if found {
		to++
	}
	return to - from
}

// oldest returns the emit of the oldest tuple, or else the oldest one with several anchors. There must be one.
func (h *heldEmits) oldest() *heldEmit {
	if h.head < len(h.single) {
		return &h.single[h.head]
	}
	return &h.several[0]
}
