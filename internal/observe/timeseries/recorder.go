package timeseries

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Recorder stores the counts of one topology on one node. When a worker is restarted, its counts start at 0 again; the counts of
// its earlier processes are kept in the totals. The methods may be called from any goroutine.
type Recorder struct {
	folder string
	room   func(bytes int64) bool // reports whether files of that size may be created

	mu        sync.Mutex // guards all below
	layout    Layout
	places    places
	sums      []uint64
	processes map[int]*process // the current process of each worker
	begun     time.Time        // when the topology started; zero if it was not recorded from the beginning
	changed   bool             // there are counts that were not recorded yet
	given     time.Time        // time of the last call of Give
	now       *ring
	tiers     []tierRing
	full      bool // there was no space for the files
}

// tierRing is the ring of a tier.
type tierRing struct {
	ring   *ring
	layout Layout
	last   time.Time // time of the last record
}

// process is the last known process of a worker.
type process struct {
	began    time.Time
	previous time.Time // start of the process before it
	counts   []uint64
	gauges   []uint64
	given    time.Time
	busy     [2]busy // the last two samples
}

type busy struct {
	at      time.Time
	seconds map[int]float64 // busy time by task
}

// Time limits. A process that has not reported for forgetProcesses has certainly ended, because its lease has expired. Its gauges
// are ignored after the time fresh. busyFor is the time between two samples of the tasks' busy time.
const (
	forgetProcesses = 10 * time.Minute
	fresh           = 5 * time.Second
	busyFor         = 10 * time.Second
)

// nowName is the name of the file with the current totals.
const nowName = "now"

// nowMeta describes the values in that file: the totals, followed by the counts of each worker process.
type nowMeta struct {
	Layout    Layout        `json:"layout"`
	Processes []processMeta `json:"lives"`
}

type processMeta struct {
	Worker int       `json:"worker"`
	Began  time.Time `json:"began"`
}

// open reads the files in a folder, which need not exist. If they can't be read, the recorder starts with no counts. The error
// then says so, but the recorder is valid all the same. at is the current time.
func open(folder string, room func(int64) bool, at time.Time) (*Recorder, error) {
	empty := func() *Recorder {
		return &Recorder{folder: folder, room: room, processes: map[int]*process{}, tiers: make([]tierRing, len(Tiers)), places: (&Layout{}).places()}
	}
	r := empty()
	text, err := os.ReadFile(filepath.Join(folder, nowName))
	if errors.Is(err, fs.ErrNotExist) {
		return r, nil
	}
	if err == nil {
		err = r.resume(text, at)
	}
	if err != nil {
		return empty(), errors.Join(fmt.Errorf("the counts in %s can't be read and start at 0 again: %w", folder, err), os.RemoveAll(folder))
	}
	return r, nil
}

// resume continues with the current totals and with the rings.
func (r *Recorder) resume(text []byte, at time.Time) error {
	c, err := readRing(text, 1)
	if err != nil {
		return err
	}
	var meta nowMeta
	if err := json.Unmarshal(c.head.Meta, &meta); err != nil {
		return err
	}
	width := meta.Layout.Width()
	if len(c.records) == 0 || c.head.Width != width*(1+len(meta.Processes)) {
		return errors.New("it has no counts")
	}
	r.layout, r.places = meta.Layout, meta.Layout.places()
	values := c.records[0].values
	r.sums = values[:width]
	for i, p := range meta.Processes {
		r.processes[p.Worker] = &process{began: p.Began, counts: values[(i+1)*width : (i+2)*width], given: at}
	}
	r.given = time.UnixMilli(c.records[0].at)
	for i := range Tiers {
		if err := r.resumeTier(i); err != nil {
			r.tiers[i] = tierRing{} // this ring starts again
		}
	}
	return nil
}

// resumeTier continues with a ring. The totals are raised to those in the ring, because a power loss may have damaged only one of
// the two files.
func (r *Recorder) resumeTier(i int) error {
	path := filepath.Join(r.folder, Tiers[i].name)
	c, layout, err := readTier(path, 1)
	if err != nil {
		return err
	}
	if len(c.records) == 0 || !r.layout.has(layout) {
		return errors.New("it belongs to other components")
	}
	last := c.records[0]
	for k, n := range layout.moved(last.values[len(layout.Components)*Gauges:], &r.layout) {
		r.sums[k] = max(r.sums[k], n)
	}
	t := &r.tiers[i]
	t.layout, t.last = *layout, time.UnixMilli(last.at)
	t.ring, err = resumeRing(path, c)
	return err
}

func readTier(path string, most int) (*contents, *Layout, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, nil, err
	}
	return parseTier(text, most)
}

func parseTier(text []byte, most int) (*contents, *Layout, error) {
	c, err := readRing(text, most)
	if err != nil {
		return nil, nil, err
	}
	var l Layout
	if err := json.Unmarshal(c.head.Meta, &l); err != nil {
		return nil, nil, err
	}
	if len(l.Tasks)+len(l.Losses) > 0 || c.head.Width != l.Width()+len(l.Components)*Gauges {
		return nil, nil, errors.New("its number of values does not match the layout")
	}
	return c, &l, nil
}

// Give adds the counts and gauges of a worker process. s has its counts since its start.
func (r *Recorder) Give(worker int, s *stats.Snapshot, at time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	before := r.processes[worker]
	if before != nil && !before.previous.IsZero() && before.previous.Equal(s.Started) {
		return // a late report of the previous process
	}
	if first := len(r.sums) == 0; first && s.Seconds < 2*Tiers[1].Step.Seconds() {
		r.begun = at.Add(-time.Duration(s.Seconds * float64(time.Second)))
	}
	r.grow(s)
	p := &process{began: s.Started, counts: r.layout.counted(&r.places, s), given: at}
	same := before != nil && before.began.Equal(s.Started)
	if same {
		p.previous, p.busy = before.previous, before.busy
	} else if before != nil {
		p.previous = before.began
	}
	for i, n := range p.counts {
		switch {
		case !same:
			r.sums[i] += n
		case n > before.counts[i]:
			r.sums[i] += n - before.counts[i]
		}
	}
	p.measure(s, len(r.layout.Components), r.places.components, at)
	r.processes[worker], r.given, r.changed = p, at, true
	maps.DeleteFunc(r.processes, func(_ int, p *process) bool { return at.Sub(p.given) > forgetProcesses })
}

// grow extends the layout to everything in a snapshot.
func (r *Recorder) grow(s *stats.Snapshot) {
	more, grown := r.layout.with(&r.places, s)
	if !grown {
		return
	}
	r.sums = r.layout.moved(r.sums, &more)
	for _, p := range r.processes {
		p.counts = r.layout.moved(p.counts, &more)
		p.gauges = append(p.gauges, make([]uint64, len(more.Components)*Gauges-len(p.gauges))...)
	}
	r.layout, r.places = more, more.places()
}

// measure stores the gauges of a worker.
func (p *process) measure(s *stats.Snapshot, components int, at map[string]int, now time.Time) {
	p.gauges = make([]uint64, components*Gauges)
	of := func(id string) []uint64 { return p.gauges[at[id]/ComponentCounts*Gauges:][:Gauges] }
	for i := range s.Components {
		c := &s.Components[i]
		g := of(c.ID)
		g[P50], g[P99], g[Queue], g[InFlight] = uint64(c.Latency.P50*1000), uint64(c.Latency.P99*1000), c.Waiting(), c.InFlight
	}
	if passed := now.Sub(p.busy[0].at).Seconds(); !p.busy[0].at.IsZero() && passed > 0 {
		for i := range s.Tasks {
			t := &s.Tasks[i]
			share := min(max(t.Busy-p.busy[0].seconds[t.ID], 0)/passed, 1)
			of(t.Component)[Capacity] = max(of(t.Component)[Capacity], uint64(share*10_000))
		}
	}
	if now.Sub(p.busy[1].at) < busyFor {
		return
	}
	b := busy{now, make(map[int]float64, len(s.Tasks))}
	for i := range s.Tasks {
		b.seconds[s.Tasks[i].ID] = s.Tasks[i].Busy
	}
	if p.busy[0] = p.busy[1]; p.busy[0].at.IsZero() {
		p.busy[0] = b
	}
	p.busy[1] = b
}

// gauges returns the combined gauges of all workers.
func (r *Recorder) gauges(at time.Time) []uint64 {
	all := make([]uint64, len(r.layout.Components)*Gauges)
	for _, p := range r.processes {
		if at.Sub(p.given) > fresh {
			continue
		}
		for i, n := range p.gauges {
			if k := i % Gauges; k == Queue || k == InFlight {
				all[i] += n
			} else {
				all[i] = max(all[i], n)
			}
		}
	}
	return all
}

// Record writes the current totals to the files, if they have changed.
func (r *Recorder) Record(at time.Time) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.changed || r.full {
		return nil
	}
	r.changed = false
	if err := r.recordNow(at); err != nil {
		return err
	}
	var failed error
	for i := range r.tiers {
		failed = errors.Join(failed, r.recordTier(i, at))
	}
	return failed
}

// recordNow writes the file with the current totals. It is written before the rings, so the rings never have higher counts.
func (r *Recorder) recordNow(at time.Time) error {
	workers := slices.Sorted(maps.Keys(r.processes))
	meta := nowMeta{Layout: r.layout, Processes: []processMeta{}}
	values := slices.Clone(r.sums)
	for _, w := range workers {
		meta.Processes = append(meta.Processes, processMeta{w, r.processes[w].began})
		values = append(values, r.processes[w].counts...)
	}
	text, err := json.Marshal(meta)
	if err != nil {
		return err
	}
	if r.now != nil && slices.Equal(r.now.head.Meta, text) {
		r.now.beginBlock() // each record must be readable without the others
		return r.now.append(at.UnixMilli(), values)
	}
	if err := os.MkdirAll(r.folder, 0o700); err != nil {
		return err
	}
	made, err := createRing(filepath.Join(r.folder, nowName), head{
		Width: len(values), Block: blockHead + longest(len(values)), Blocks: 2, Meta: text,
	}, []record{{at.UnixMilli(), values}})
	if err != nil {
		return err
	}
	err = r.now.close()
	r.now = made
	return err
}

// recordTier adds a record to a ring if it is the first one in its step.
func (r *Recorder) recordTier(i int, at time.Time) error {
	t, step := &r.tiers[i], Tiers[i].Step
	if t.ring != nil && t.last.Truncate(step).Equal(at.Truncate(step)) {
		return nil
	}
	plain := r.layout.plain()
	if t.ring == nil || !t.layout.same(&plain) {
		if err := r.makeTier(i, &plain); err != nil || r.full {
			return err
		}
	}
	t.last = at
	return t.ring.append(at.UnixMilli(), append(r.gauges(at), r.sums[:plain.Width()]...))
}

// makeTier creates a ring for a layout, with the records of the previous ring.
func (r *Recorder) makeTier(i int, plain *Layout) error {
	t, path := &r.tiers[i], filepath.Join(r.folder, Tiers[i].name)
	text, err := json.Marshal(plain)
	if err != nil {
		return err
	}
	h := Tiers[i].head(plain, text)
	if t.ring == nil && !r.room(int64(h.size())) {
		r.full = true
		return fmt.Errorf("the history of %s is not stored, because the space for histories is used up", filepath.Base(r.folder))
	}
	var records []record
	if c, layout, err := readTier(path, Tiers[i].Most(plain.series())); err == nil && plain.has(layout) {
		for _, old := range c.records {
			gauges := append(old.values[:len(layout.Components)*Gauges:len(layout.Components)*Gauges], make([]uint64, (len(plain.Components)-len(layout.Components))*Gauges)...)
			records = append(records, record{old.at, append(gauges, layout.moved(old.values[len(layout.Components)*Gauges:], plain)...)})
		}
	} else if !r.begun.IsZero() {
		records = append(records, record{r.begun.UnixMilli(), make([]uint64, h.Width)})
	}
	made, err := createRing(path, h, records)
	if err != nil {
		return err
	}
	err = t.ring.close()
	t.ring, t.layout = made, *plain
	return err
}

// Sums returns the current totals.
func (r *Recorder) Sums() Sums {
	r.mu.Lock()
	defer r.mu.Unlock()
	return Sums{r.layout, slices.Clone(r.sums)}
}

// close writes the current totals and closes the files.
func (r *Recorder) close(at time.Time) error {
	failed := r.Record(at)
	r.mu.Lock()
	defer r.mu.Unlock()
	failed = errors.Join(failed, r.now.close())
	r.now = nil
	for i := range r.tiers {
		failed = errors.Join(failed, r.tiers[i].ring.close())
		r.tiers[i] = tierRing{}
	}
	return failed
}

// same reports whether both layouts have the same entries. One of them must have grown from the other, so comparing the numbers
// is enough.
func (l *Layout) same(o *Layout) bool {
	return len(l.Components) == len(o.Components) && len(l.Streams) == len(o.Streams) && len(l.Edges) == len(o.Edges) && len(l.Tasks) == len(o.Tasks) &&
		len(l.Losses) == len(o.Losses)
}

// has reports whether the layout begins with the entries of another one, which is the case if it has grown from that.
func (l *Layout) has(o *Layout) bool {
	return begins(l.Components, o.Components) && begins(l.Streams, o.Streams) && begins(l.Edges, o.Edges) && begins(l.Tasks, o.Tasks) &&
		begins(l.Losses, o.Losses)
}

func begins[T comparable](list, with []T) bool {
	return len(with) <= len(list) && slices.Equal(list[:len(with)], with)
}
