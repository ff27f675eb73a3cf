package host

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/emit"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/host/route"
	"github.com/gstorm/gstorm/host/tap"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

const (
	// lookRate limits how many tuples per second a tap with a filter examines.
	lookRate = 2000
	// effort is the share of a core's time that a tap may use.
	effort = 0.05
	// mostTaps limits the number of open taps.
	mostTaps = 16
	// tapTells is the interval at which a tap reports its counts.
	tapTells = time.Second
)

// TapsError says why a tap cannot be opened.
type TapsError struct{ Reason string }

// Error returns the reason.
func (e *TapsError) Error() string { return e.Reason }

// taps are the open taps of a worker.
type taps struct {
	mu   sync.Mutex // also held while the streams are updated
	open []*openTap
}

// openTap is one open tap. The tasks put sampled tuples into candidates without ever waiting; the tap's own goroutine does
// everything else.
type openTap struct {
	worker     *Worker
	request    stats.TapRequest
	match      func(*gstorm.Tuple) (bool, error) // nil: all tuples match
	streams    []*emit.Stream
	before     uint64 // number of tuples that were emitted before the tap was opened
	sampler    tap.Sampler
	candidates chan candidate
	missed     atomic.Uint64 // candidates that were dropped because the channel was full
	lines      chan stats.TapLine

	looks, shows, work *tap.Allowance
	seen               uint64 // number of emitted tuples at the last call of allow
	counts             stats.TapCounts
}

// candidate is a sampled tuple as it was emitted. It is never changed.
type candidate struct {
	tuple   gstorm.Tuple
	source  *gstorm.Source
	at      time.Time
	root    acker.Root
	targets []int
	took    time.Duration // time that its task spent on encoding it
}

// Tap shows a sample of the tuples that tasks of this worker emit. match selects tuples; nil: all. It is called from one
// goroutine. A tap never delays the tasks: lines that are not read in time are dropped and counted. About once a second the
// channel yields a line with counts; it is closed when ctx ends or Run returns. The error is a *TapsError if the request is
// invalid or too many taps are open.
func (w *Worker) Tap(ctx context.Context, r stats.TapRequest, match func(*gstorm.Tuple) (bool, error)) (<-chan stats.TapLine, error) {
	if r.Rate < 1 || r.Rate > stats.MaxTapRate {
		return nil, &TapsError{fmt.Sprintf("the rate is %d: it must be from 1 to %d", r.Rate, stats.MaxTapRate)}
	}
	streams, err := w.tapped(r)
	if err != nil {
		return nil, err
	}
	now := time.Now()
	burst := max(1, float64(r.Rate)/10)
	t := &openTap{
		worker: w, request: r, match: match, streams: streams, shows: tap.NewAllowance(float64(r.Rate), burst, now),
		looks: tap.NewAllowance(float64(r.Rate), burst, now), work: tap.NewAllowance(effort, effort, now), lines: make(chan stats.TapLine, 64+r.Rate),
	}
	if match != nil {
		t.looks = tap.NewAllowance(lookRate, lookRate/10, now)
		burst = lookRate / 10
	}
	t.candidates = make(chan candidate, 2*int(burst))
	t.before = t.emitted()
	t.seen = t.before
	if !w.taps.add(t) {
		return nil, &TapsError{fmt.Sprintf("%d taps are open at this worker, which is the maximum", mostTaps)}
	}
	go t.run(ctx)
	return t.lines, nil
}

// tapped returns the requested streams of this worker's tasks.
func (w *Worker) tapped(r stats.TapRequest) (streams []*emit.Stream, err error) {
	c := w.env.Plan.Component(r.Component)
	if c == nil {
		return nil, &TapsError{fmt.Sprintf("there is no component %q", r.Component)}
	}
	if r.Task != 0 && !slices.Contains(c.TaskIDs, r.Task) {
		return nil, &TapsError{fmt.Sprintf("component %q has no task %d", r.Component, r.Task)}
	}
	var wanted []string
	for _, s := range task.StreamsOf(c) {
		if r.Stream == "" || r.Stream == s.Stream {
			wanted = append(wanted, s.Stream)
		}
	}
	if wanted == nil {
		return nil, &TapsError{fmt.Sprintf("component %q has no stream %q", r.Component, r.Stream)}
	}
	for _, t := range w.env.Own {
		if t.Component != c || r.Task != 0 && r.Task != t.ID {
			continue
		}
		for _, id := range wanted {
			streams = append(streams, t.Out.Stream(id))
		}
	}
	return streams, nil
}

// add registers a tap with its streams. It returns false if too many are open.
func (s *taps) add(t *openTap) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.open) >= mostTaps {
		return false
	}
	s.open = append(s.open, t)
	s.tell(t.streams)
	return true
}

// remove unregisters a tap.
func (s *taps) remove(t *openTap) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open = slices.DeleteFunc(s.open, func(other *openTap) bool { return other == t })
	s.tell(t.streams)
}

// tell updates the taps of the streams. mu is held.
func (s *taps) tell(streams []*emit.Stream) {
	for _, stream := range streams {
		var list []emit.Tap
		for _, t := range s.open {
			if slices.Contains(t.streams, stream) {
				list = append(list, t)
			}
		}
		stream.SetTaps(list)
	}
}

// Offer implements emit.Tap. It takes the tuple if the tap wants one.
func (t *openTap) Offer(source *gstorm.Source, tuple *gstorm.Tuple, targets []route.Target, lineages []acker.Lineage) {
	if !t.sampler.Take() {
		return
	}
	select {
	case t.candidates <- newCandidate(source, tuple, targets, lineages):
	default:
		t.missed.Add(1)
	}
}

func newCandidate(source *gstorm.Source, t *gstorm.Tuple, targets []route.Target, lineages []acker.Lineage) candidate {
	c := candidate{tuple: gstorm.Tuple{Source: source, JSON: t.JSON, Packed: t.Packed}, source: source, at: time.Now(), targets: make([]int, len(targets))}
	for i, target := range targets {
		c.targets[i] = target.Task
	}
	if len(lineages) > 0 {
		for e := range lineages[0].Edges() {
			c.root = e.Root
			break
		}
	}
	if t.JSON == nil && t.Packed == nil { // encoded now, because the receivers own Go values from now on
		c.tuple.JSON = tap.Text(t.Values)
		c.took = time.Since(c.at)
	}
	return c
}

// run is the tap's goroutine.
func (t *openTap) run(ctx context.Context) {
	defer close(t.lines)
	defer t.worker.taps.remove(t)
	// often enough to spread the samples over time, and rarely enough to cost nothing
	allow := time.NewTicker(min(max(time.Second/time.Duration(2*t.request.Rate), 10*time.Millisecond), 100*time.Millisecond))
	defer allow.Stop()
	tell := time.NewTicker(tapTells)
	defer tell.Stop()
	t.allow(time.Now())
	for {
		select {
		case <-ctx.Done():
			return
		case <-t.worker.over:
			t.tell()
			return
		case now := <-allow.C:
			t.allow(now)
		case <-tell.C:
			t.tell()
		case c := <-t.candidates:
			began := time.Now()
			t.look(&c)
			t.work.Use((c.took + time.Since(began)).Seconds())
		}
	}
}

// allow lets the tasks sample as many tuples as the tap has room and time for.
func (t *openTap) allow(now time.Time) {
	emitted := t.emitted()
	seen := emitted - t.seen
	t.seen = emitted
	tokens := int64(t.looks.Left(now))
	if tokens < 1 || t.work.Left(now) <= 0 {
		return
	}
	t.looks.Use(float64(tokens))
	t.sampler.Allow(tokens, int64(cap(t.candidates)/2), seen)
}

// emitted returns how many tuples the streams have ever emitted.
func (t *openTap) emitted() (n uint64) {
	for _, s := range t.streams {
		emitted, _ := s.Counts()
		n += emitted
	}
	return n
}

// look examines a tuple and shows it if it matches.
func (t *openTap) look(c *candidate) {
	t.counts.Looked++
	matched, err := true, error(nil)
	if t.match != nil {
		matched, err = t.match(&c.tuple)
	}
	if err != nil {
		t.counts.Failed++
		t.counts.Error = err.Error()
		return
	}
	if !matched {
		return
	}
	t.counts.Matched++
	if t.match != nil && !t.shows.Take(time.Now()) {
		return
	}
	shown := &stats.TapTuple{Time: c.at, Component: c.source.Component, Task: c.source.Task, Stream: c.source.Stream, Targets: c.targets}
	if c.root != 0 {
		shown.Root = c.root.String()
	}
	if shown.Values, shown.More, err = tap.Show(&c.tuple, c.source.Fields); err != nil {
		t.counts.Failed++
		t.counts.Error = err.Error()
		return
	}
	select {
	case t.lines <- stats.TapLine{Tuple: shown}:
		t.counts.Shown++
	default:
		t.counts.Dropped++
	}
}

// tell sends the counts.
func (t *openTap) tell() {
	counts := t.counts
	counts.Emitted, counts.Dropped = t.emitted()-t.before, counts.Dropped+t.missed.Load()
	select {
	case t.lines <- stats.TapLine{Counts: &counts}:
	default: // the next line has them
	}
}
