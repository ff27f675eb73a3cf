package monitor

import (
	"math"
	"slices"
	"sort"
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

// resolutions are those in which the past of a topology is kept, the finest first.
var resolutions = []resolution{{time.Second, 10 * time.Minute}, {10 * time.Second, 3 * time.Hour}, {time.Minute, 24 * time.Hour}}

type resolution struct{ step, span time.Duration }

// fullSeries is the number of components, streams and edges up to which the past of a topology is kept for the whole span of each
// resolution. That takes up to 50 MB. The past of a larger topology is kept for a shorter time.
const fullSeries = 200

// history is the past of a topology. Its frames have cumulative counts, so the difference of two frames is what was counted between
// them, even if frames between them are missing. In each resolution the frames are in the order of time.
type history struct {
	components map[string]int // the index of each in the frames
	streams    map[streamKey]int
	edges      map[edgeKey]int
	tiers      [][]frame // by resolution
	told       bool      // nodes report NodeSums, so that they know what was before the first frame
}

// frame has the counts of one moment. Its lists are shorter if components, streams or edges were added later.
type frame struct {
	at         time.Time
	topology   point
	components []point
	streams    []flow
	edges      []flow
	checkpoint checkpointPoint
}

// checkpointPoint has the duration and size of the last checkpoint at a moment, and what sinks have not written. Nodes do not keep these.
type checkpointPoint struct {
	known                           bool
	took, pause, written, unwritten float32
	states                          []float32 // bytes, by the index of the component; NaN: it has no state
}

func (h *history) checkpointOf(s *stats.Snapshot) (p checkpointPoint) {
	if c := s.Commit; c != nil && c.Number > 0 {
		p = checkpointPoint{known: true, took: float32(c.Took * 1000), pause: float32(c.Paused * 1000), written: float32(c.Written)}
	}
	for i := range s.Sinks {
		p.unwritten += float32(s.Sinks[i].Unwritten)
	}
	if len(s.States) > 0 {
		p.states = slices.Repeat([]float32{float32(math.NaN())}, len(h.components))
	}
	for _, state := range s.States {
		if at, known := h.components[state.Component]; known {
			p.states[at] = float32(state.Bytes)
		}
	}
	return p
}

// checkpointSeries returns the values of a moment by the names of their series, for a component or for the topology ("").
func (h *history) checkpointSeries(p *checkpointPoint, component string) map[string]float64 {
	values := map[string]float64{}
	if component == "" && p.known {
		values["checkpoint_ms"], values["checkpoint_pause_ms"] = float64(p.took), float64(p.pause)
		values["checkpoint_bytes"], values["unwritten"] = float64(p.written), float64(p.unwritten)
	}
	own, known := h.components[component]
	for at, size := range p.states {
		if (component == "" || known && at == own) && !math.IsNaN(float64(size)) {
			values["state_bytes"] += float64(size)
		}
	}
	return values
}

// point has the cumulative counts of a component, and its latencies, capacity and queues at that moment.
type point struct {
	emitted, transferred, executed, acked, failed, measured uint64
	took                                                    float64
	p50, p99, capacity                                      float32
	queue, pending                                          uint32
}

func (p *point) counts() counts {
	return counts{
		emitted: p.emitted, transferred: p.transferred, executed: p.executed, acked: p.acked, failed: p.failed, measured: p.measured, took: p.took,
	}
}

// flow has the cumulative counts of a stream (a: emitted, b: transferred) or of an edge (a: executed, b: acked, c: failed).
type flow struct{ a, b, c uint64 }

func newHistory() *history {
	return &history{
		components: map[string]int{}, streams: map[streamKey]int{}, edges: map[edgeKey]int{}, tiers: make([][]frame, len(resolutions)),
	}
}

// place returns the index of a key. It gives a new key the next index.
func place[K comparable](places map[K]int, key K) int {
	at, known := places[key]
	if !known {
		at = len(places)
		places[key] = at
	}
	return at
}

// add adds a frame. t has the cumulative counts, s has how things are now, and capacity is that of components, by id.
func (h *history) add(t *totals, s *stats.Snapshot, capacity map[string]float64) {
	if !h.told && len(h.tiers[0]) == 0 && s.Seconds < resolutions[1].step.Seconds()*2 { // the topology has just begun
		h.keep(frame{at: t.at.Add(-time.Duration(s.Seconds * float64(time.Second)))})
	}
	f := frame{at: t.at, topology: pointOf(t.topology)}
	f.topology.pending = small(s.Trees.Pending)
	for id, c := range t.components { // also components that are missing in s
		f.components = put(f.components, place(h.components, id), pointOf(c))
	}
	for i := range s.Components {
		c := &s.Components[i]
		p := &f.components[h.components[c.ID]]
		p.p50, p.p99, p.capacity = float32(c.Latency.P50), float32(c.Latency.P99), float32(capacity[c.ID])
		p.queue, p.pending = small(c.Waiting()), small(c.InFlight)
		f.topology.queue = small(uint64(f.topology.queue) + c.Waiting())
		if c.Kind == bolt {
			f.topology.capacity = max(f.topology.capacity, p.capacity)
		} else {
			f.topology.p50, f.topology.p99 = max(f.topology.p50, p.p50), max(f.topology.p99, p.p99)
		}
	}
	for key, c := range t.streams {
		f.streams = put(f.streams, place(h.streams, key), flow{a: c.emitted, b: c.transferred})
	}
	for key, c := range t.edges {
		f.edges = put(f.edges, place(h.edges, key), flow{c.executed, c.acked, c.failed})
	}
	f.checkpoint = h.checkpointOf(s)
	h.keep(f)
}

func put[T any](list []T, at int, v T) []T {
	if at >= len(list) {
		list = append(list, make([]T, at+1-len(list))...)
	}
	list[at] = v
	return list
}

func small(n uint64) uint32 { return uint32(min(n, math.MaxUint32)) }

func pointOf(c counts) point {
	return point{
		emitted: c.emitted, transferred: c.transferred, executed: c.executed, acked: c.acked, failed: c.failed, measured: c.measured, took: c.took,
	}
}

// keep adds a frame to the resolutions in which it is the first of its step.
func (h *history) keep(f frame) {
	for i, r := range resolutions {
		tier := h.tiers[i]
		if n := len(tier); n > 0 && (!tier[n-1].at.Before(f.at) || tier[n-1].at.Truncate(r.step).Equal(f.at.Truncate(r.step))) {
			continue
		}
		h.tiers[i] = append(tier, f)
		h.trim(i)
	}
}

// trim removes the frames of a resolution that are too old, or too many.
func (h *history) trim(i int) {
	series := len(h.components) + len(h.streams) + len(h.edges)
	r, tier := resolutions[i], h.tiers[i]
	most := int(r.span/r.step)*fullSeries/max(series, fullSeries) + 1 // one more, from before the span
	old := max(len(tier)-most, 0)
	for old < len(tier) && tier[len(tier)-1].at.Sub(tier[old].at) >= r.span+r.step {
		old++
	}
	clear(tier[:old])
	h.tiers[i] = tier[old:]
}

// frames returns all frames, the oldest first. Each time is in the finest resolution that is kept of it.
func (h *history) frames() []frame { return finest(h.tiers) }

func finest(tiers [][]frame) []frame {
	var all []frame
	for i := len(tiers) - 1; i >= 0; i-- {
		tier := tiers[i]
		if i > 0 && len(tiers[i-1]) > 0 {
			finer := tiers[i-1][0].at
			tier = tier[:sort.Search(len(tier), func(k int) bool { return !tier[k].at.Before(finer) })]
		}
		all = append(all, tier...)
	}
	return all
}

// since returns the first frame that is not before a time. If there is none, it returns the last frame, or nil if there are no frames.
func since(frames []frame, at time.Time) *frame {
	i := sort.Search(len(frames), func(k int) bool { return !frames[k].at.Before(at) })
	if i = min(i, len(frames)-1); i < 0 {
		return nil
	}
	return &frames[i]
}

func (h *history) component(f *frame, id string) counts {
	if at, known := h.components[id]; f != nil && known && at < len(f.components) {
		return f.components[at].counts()
	}
	return counts{}
}

func (h *history) stream(f *frame, key streamKey) counts {
	if at, known := h.streams[key]; f != nil && known && at < len(f.streams) {
		return counts{emitted: f.streams[at].a, transferred: f.streams[at].b}
	}
	return counts{}
}

func (h *history) edge(f *frame, key edgeKey) counts {
	if at, known := h.edges[key]; f != nil && known && at < len(f.edges) {
		return counts{executed: f.edges[at].a, acked: f.edges[at].b, failed: f.edges[at].c}
	}
	return counts{}
}

// window is one of the times over which counts are shown. They are the same as in Storm.
type window struct {
	id, pretty string
	span       time.Duration // 0: all
}

var windows = []window{
	{"600", "10m 0s", 10 * time.Minute}, {"10800", "3h 0m 0s", 3 * time.Hour}, {"86400", "1d 0h 0m 0s", 24 * time.Hour}, {AllTime, "All time", 0},
}

// span is a window that ends now. from is the frame with which it begins; nil: it begins with the topology.
type span struct {
	window
	from    *frame
	seconds float64 // the part of the window of which the counts are known
}

// spans returns all windows that end now. uptime is that of the topology, in seconds.
func (h *history) spans(now time.Time, uptime float64) []span {
	frames := h.frames()
	var list []span
	for _, w := range windows {
		s := span{window: w, seconds: uptime}
		if w.span > 0 && uptime > w.span.Seconds() { // else the window has all counts, also those from before the first frame
			s.from = since(frames, w.begins(now))
			s.seconds = 0
			if s.from != nil {
				s.seconds = min(now.Sub(s.from.at).Seconds(), uptime)
			}
		}
		list = append(list, s)
	}
	return list
}

// patience limits the gap between the two frames from which a point of a History is made: to the step and twice patience. If the gap is
// longer, the point is not known.
const patience = 30 * time.Second

// History shows how a component or a topology did, step by step.
type History struct {
	Step   float64               `json:"step"` // in seconds
	From   time.Time             `json:"from"`
	Series map[string][]*float64 `json:"series"` // by name; counts are per second, null is not known
	Marks  []Mark                `json:"marks"`  // what may explain a change of the numbers, the oldest first
}

var seriesNames = []string{"emitted", "acked", "failed", "executed", "p50", "p99", "queue", "pending", "capacity"}

// series returns a History of a component, or of the topology if component is "". It ends now, covers the duration since, and has up to
// so many points.
func (h *history) series(component string, now time.Time, since time.Duration, points int) *History {
	step := max(since/time.Duration(points), time.Second)
	n := max(int(since/step), 1)
	from := now.Add(-time.Duration(n) * step)
	all := &History{Step: step.Seconds(), From: from, Series: map[string][]*float64{}}
	for _, name := range seriesNames {
		all.Series[name] = make([]*float64, n)
	}
	frames := h.frames()
	at := func(f *frame) (point, bool) {
		if component == "" {
			return f.topology, true
		}
		if i, known := h.components[component]; known && i < len(f.components) {
			return f.components[i], true
		}
		return point{}, f.components == nil // the frame from before the topology began has no components
	}
	for i := range n {
		begin, end := from.Add(time.Duration(i)*step), from.Add(time.Duration(i+1)*step)
		b := sort.Search(len(frames), func(k int) bool { return !frames[k].at.Before(end) })
		if b == len(frames) {
			b--
		}
		a := sort.Search(len(frames), func(k int) bool { return frames[k].at.After(begin) }) - 1
		a = max(a, 0)
		if b <= a || !frames[b].at.After(begin) || !frames[a].at.Before(end) || frames[b].at.Sub(frames[a].at) > step+2*patience {
			continue
		}
		earlier, known := at(&frames[a])
		later, still := at(&frames[b])
		if !known || !still {
			continue
		}
		d, seconds := later.counts().since(earlier.counts()), frames[b].at.Sub(frames[a].at).Seconds()
		for name, value := range map[string]float64{
			"emitted": float64(d.emitted) / seconds, "acked": float64(d.acked) / seconds, "failed": float64(d.failed) / seconds, "executed": float64(d.executed) / seconds,
			"p50": float64(later.p50), "p99": float64(later.p99), "queue": float64(later.queue), "pending": float64(later.pending), "capacity": float64(later.capacity),
		} {
			all.Series[name][i] = &value
		}
		for name, value := range h.checkpointSeries(&frames[b].checkpoint, component) {
			if all.Series[name] == nil {
				all.Series[name] = make([]*float64, n)
			}
			all.Series[name][i] = &value
		}
	}
	return all
}

// spoutEmitted returns the series of TopologyRates.SpoutEmitted, with the arguments of history.series.
func (r *record) spoutEmitted(now time.Time, since time.Duration, points int) (sum []*float64) {
	for _, id := range r.names() {
		if p, c := planned(r, id), counted(r, id); (p == nil || p.Kind != spout) && (c == nil || c.Kind != spout) {
			continue
		}
		own := r.history.series(id, now, since, points).Series["emitted"]
		if sum == nil {
			sum = own
			continue
		}
		for i, rate := range own {
			if sum[i] == nil {
				sum[i] = rate
			} else if rate != nil {
				*sum[i] += *rate
			}
		}
	}
	return sum
}
