package monitor

import (
	"slices"
	"time"

	"github.com/gstorm/gstorm/internal/observe/timeseries"
)

// The past that a node has kept is merged into the history. The merged history has a frame for each moment that either has. Its counts
// are the sum of what both had counted by then, interpolated where one of them has no frame. So a node that answers late, or has gaps,
// changes only its own share of the rates.

// curve is the past of a node as frames, by resolution, the oldest first.
type curve struct{ tiers [][]frame }

// recall adds the past that a node has kept, unless it was read before. at is the time of the answer by the clock of this machine.
func (r *record) recall(node string, at time.Time, c *timeseries.History) {
	h := r.nodes[node]
	if h == nil || h.read {
		return
	}
	r.history.fill(r.history.curve(c, h.unknown, at.Sub(c.Now), r.kinds), h.unknown)
	h.read, h.unknown = true, nil
}

func (r *record) frameAt(at time.Time, s *sums) frame {
	f := r.history.frameOf(s, r.kinds)
	f.at = at
	return f
}

// frameOf returns sums as a frame.
func (h *history) frameOf(s *sums, kinds map[string]string) (f frame) {
	for id, c := range s.components {
		f.components = put(f.components, place(h.components, id), pointOf(c))
	}
	for key, c := range s.streams {
		f.streams = put(f.streams, place(h.streams, key), flow{a: c.emitted, b: c.transferred})
	}
	for key, c := range s.edges {
		f.edges = put(f.edges, place(h.edges, key), flow{c.executed, c.acked, c.failed})
	}
	f.topology = pointOf(ofTopology(s.components, kinds))
	return f
}

// curve returns the frames of a node's past that are within the unknown time (heard.unknown). The clock of the node is behind that of
// this machine by behind.
func (h *history) curve(c *timeseries.History, unknown []frame, behind time.Duration, kinds map[string]string) (list curve) {
	end := &unknown[len(unknown)-1]
	for i := range c.Tiers {
		t := &c.Tiers[i]
		var frames []frame
		for k := range t.Records {
			r := &t.Records[k]
			at := r.At.Add(behind)
			if !at.Before(end.at) {
				break
			}
			if len(unknown) == 2 && !at.After(unknown[0].at) {
				continue
			}
			f := h.recorded(&t.Layout, r, kinds)
			f.at = at
			f.least(end)
			frames = append(frames, f)
		}
		list.tiers = append(list.tiers, frames)
	}
	return list
}

// recorded returns a record of a node as a frame.
func (h *history) recorded(l *timeseries.Layout, r *timeseries.Record, kinds map[string]string) (f frame) {
	values := r.Counts
	take := func(n int) (v []uint64) {
		v, values = values[:n], values[n:]
		return v
	}
	for i, c := range l.Components {
		n, g := componentCounts(take(timeseries.ComponentCounts)), r.Gauges[i*timeseries.Gauges:]
		p := pointOf(n)
		p.p50, p.p99, p.capacity = float32(g[timeseries.P50])/1000, float32(g[timeseries.P99])/1000, float32(g[timeseries.Capacity])/10_000
		p.queue, p.pending = small(g[timeseries.Queue]), small(g[timeseries.InFlight])
		f.components = put(f.components, place(h.components, c.ID), p)
		t := &f.topology
		t.emitted, t.transferred, t.executed = t.emitted+p.emitted, t.transferred+p.transferred, t.executed+p.executed
		t.queue = small(uint64(t.queue) + uint64(p.queue))
		if kinds[c.ID] == spout {
			t.acked, t.failed, t.measured, t.took = t.acked+p.acked, t.failed+p.failed, t.measured+p.measured, t.took+p.took
			t.p50, t.p99, t.pending = max(t.p50, p.p50), max(t.p99, p.p99), small(uint64(t.pending)+uint64(p.pending))
		} else {
			t.capacity = max(t.capacity, p.capacity)
		}
	}
	for _, k := range l.Streams {
		v := take(timeseries.StreamCounts)
		f.streams = put(f.streams, place(h.streams, streamKey{k.Component, k.Stream}), flow{a: v[0], b: v[1]})
	}
	for _, k := range l.Edges {
		v := take(timeseries.EdgeCounts)
		f.edges = put(f.edges, place(h.edges, edgeKey{k.Component, k.Source, k.Stream}), flow{v[0], v[1], v[2]})
	}
	return f
}

// fill merges the past of a node into the history. unknown is the time of which the counts of that node were interpolated until now, as
// one or two frames (heard.unknown).
func (h *history) fill(c curve, unknown []frame) {
	end := unknown[len(unknown)-1]
	known, node := h.frames(), slices.Concat(unknown[:len(unknown)-1], finest(c.tiers), []frame{end})
	for i := range h.tiers {
		var before, after []frame
		var times []time.Time
		for k := range h.tiers[i] {
			switch f := h.tiers[i][k]; {
			case !f.at.Before(end.at):
				after = append(after, f)
			case len(unknown) == 2 && !f.at.After(unknown[0].at):
				before = append(before, f)
			default:
				times = append(times, f.at)
			}
		}
		if i < len(c.tiers) {
			for k := range c.tiers[i] {
				times = append(times, c.tiers[i][k].at)
			}
		}
		slices.SortFunc(times, time.Time.Compare)
		for k, at := range times {
			if step := resolutions[i].step; k > 0 && at.Truncate(step).Equal(times[k-1].Truncate(step)) {
				continue
			}
			f, of, taken := moment(known, at), moment(node, at), moment(unknown, at)
			f = f.plus(&of)
			f = f.minus(&taken)
			f.at = at
			before = append(before, f)
		}
		h.tiers[i] = append(before, after...)
		h.trim(i)
	}
}
