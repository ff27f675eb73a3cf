package bucket

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/seed"
	"github.com/gstorm/gstorm/state"
)

func TestMain(m *testing.M) {
	// The timers of a bubble share one context of the race detector (runtime/time.go, unlockAndRun), which crashes if two threads use it at once.
	runtime.GOMAXPROCS(1)
	m.Run()
}

var faultyHistories = flag.Int("faulty-histories", 25, "number of random histories with a faulty bucket")

// TestAFaultyBucket: runs follow each other after releases, kills and partitions, while requests fail, stall and land late, while objects and local
// copies are damaged, and older heads are put back. Each run reads exactly the last acknowledged checkpoint or a later one, or it refuses and names a damaged object.
//
// The seed decides the faults, but not the order of concurrent requests. To repeat a failure, use -count.
func TestAFaultyBucket(t *testing.T) {
	cases.Heavy(t)
	var loaded, sorted, refused int
	for seed := range seed.Range(cases.Of(*faultyHistories)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := &world{T: t, store: newSimulated(t), random: rand.New(rand.NewPCG(uint64(seed), 0)), made: map[string]*snapshot{}}
				w.sorts, w.cache = seed%2 == 0, OpenCache(t.TempDir(), "s3://bin/p")
				w.play()
				sorted += w.sorted
				loaded += w.loaded
				refused += w.refused
			})
		})
	}
	t.Logf("%d runs have read a checkpoint, %d of them from tables, and %d have refused", loaded, sorted, refused)
	if sorted == 0 || sorted == loaded {
		t.Error("the histories lack checkpoints with tables, or without")
	}
}

// snapshot is a checkpoint that a run has tried to store. nil is the empty state.
type snapshot struct {
	parent *snapshot
	number uint64
	values map[string]string // "id" names it
}

func (s *snapshot) descendsFrom(ancestor *snapshot) bool {
	for s != ancestor && s != nil {
		s = s.parent
	}
	return s == ancestor
}

// world is one history.
type world struct {
	*testing.T
	store           *simulated
	runs            sync.WaitGroup
	damaged         string // the key of the object; "": none
	sorts           bool   // the directories get tables
	cache           Cache
	loaded, refused int
	sorted          int // of loaded

	mu      sync.Mutex // guards all below
	random  *rand.Rand
	made    map[string]*snapshot
	decided *snapshot // the latest one that was acknowledged or read
}

func (w *world) intN(n int) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.random.IntN(n)
}

func (w *world) upTo(most time.Duration) time.Duration {
	return most * time.Duration(w.intN(1000)) / 1000
}

// process is a run with its connection.
type process struct {
	*running
	state        *snapshot
	down, killed atomic.Bool
}

func (w *world) play() {
	defer w.runs.Wait()
	dir := filepath.Join(w.TempDir(), "state")
	for round := range 5 {
		p := w.acquire(dir)
		if p == nil || w.Failed() {
			if p != nil {
				p.end()
			}
			return
		}
		steps, ending := w.intN(25), w.intN(5)
		if round == 4 {
			steps, ending = 0, 0
		}
		w.work(p, steps)
		if round < 4 && w.damaged == "" && w.intN(3) == 0 {
			w.revertHead(p)
		}
		switch ending {
		case 0:
			p.end()
		case 1, 2: // it is cut off, possibly within a request, and comes back when the next run may have begun
			w.runs.Go(func() {
				w.work(p, 8)
				p.end()
			})
			<-time.After(w.upTo(3 * time.Second))
			p.down.Store(true)
			w.runs.Go(func() {
				<-time.After(silence + w.upTo(10*time.Second))
				p.down.Store(false)
			})
			dir = filepath.Join(w.TempDir(), "state")
		default:
			p.killed.Store(true)
			p.end()
			w.damageCopy(dir)
		}
		if ending == 4 && w.damaged == "" {
			w.damageObject()
		}
	}
}

func (p *process) end() { _, _ = p.Close(), p.store.Close() }

// acquire starts runs until one owns the state, and checks what it has read. It returns nil if they refuse.
func (w *world) acquire(dir string) *process {
	w.mu.Lock()
	before := w.decided
	w.mu.Unlock()
	for attempt := 0; ; attempt++ {
		healthy := attempt >= 3
		if healthy {
			w.runs.Wait()
			w.store.late.Wait()
		}
		p, rarity := &process{}, 3+w.intN(20)
		objects := w.store.open(func(*http.Request) fault {
			if p.down.Load() || p.killed.Load() {
				return fault{refused: true}
			}
			if healthy || w.intN(rarity) > 0 {
				return fault{}
			}
			return w.fault()
		})
		m, err := Acquire(w.Context(), objects, Options{Topology: "job", Host: "host", Dir: dir, Files: []string{"letters"}, Cache: w.cache, Logger: slog.New(slog.DiscardHandler)})
		switch {
		case err == nil:
			return w.check(p, m, before)
		case !healthy:
			continue
		case w.damaged == "" || !strings.Contains(err.Error(), "s3://bin/"+w.damaged):
			w.Errorf("the damaged object is %q, and the error: %v", w.damaged, err)
		}
		w.refused++
		return nil
	}
}

func (w *world) fault() fault {
	all := []fault{
		{refused: true}, {lost: true}, {status: http.StatusServiceUnavailable}, {status: http.StatusTooManyRequests}, {ignoreRange: true},
		{delay: w.upTo(3 * time.Second)}, {delay: w.upTo(time.Minute)}, {answerDelay: w.upTo(time.Minute)},
		{cut: float64(1+w.intN(99)) / 100}, {cut: float64(1+w.intN(99)) / 100, hangs: true},
	}
	return all[w.intN(len(all))]
}

func (w *world) check(p *process, m *Mirror, before *snapshot) *process {
	store, err := m.TakeStore()
	if err != nil {
		w.Error(errors.Join(err, m.Close()))
		return nil
	}
	p.running = &running{m, w.T, store}
	values := map[string]string{}
	number, err := store.Load(func(c *state.Change) error {
		values[c.Key] = string(c.Value)
		return nil
	})
	letters, _ := os.ReadFile(filepath.Join(m.options.Dir, "letters"))
	w.mu.Lock()
	p.state = w.made[values["id"]]
	w.mu.Unlock()
	switch s := p.state; {
	case err != nil:
		w.Errorf("the copy can't be read: %v", err)
	case !s.descendsFrom(before):
		w.Errorf("a run has read checkpoint %d, which lacks checkpoint %d", number, before.number)
	case s == nil && len(values) > 0, s != nil && (s.number != number || !maps.Equal(s.values, values)):
		w.Errorf("checkpoint %d has other values than were stored", number)
	case uint64(len(letters)) < number:
		w.Errorf("checkpoint %d has only %d dead letters", number, len(letters))
	case s != nil:
		if w.loaded++; len(m.owner.known.Load().Tables) > 0 {
			w.sorted++
		}
		w.decide(s)
	}
	return p
}

// decide notes that a checkpoint counts. All those form one sequence.
func (w *world) decide(s *snapshot) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if s.descendsFrom(w.decided) {
		w.decided = s
	} else if !w.decided.descendsFrom(s) {
		w.Errorf("checkpoint %d counts, and so does %d of another sequence", s.number, w.decided.number)
	}
}

// work stores some checkpoints as gstorm run does. Each has one more dead letter.
func (w *world) work(p *process, steps int) {
	for range steps {
		next, changes := w.propose(p.state)
		letters := filepath.Join(p.options.Dir, "letters") // the mirror may read it at any time, so it is never incomplete
		if err := errors.Join(os.WriteFile(letters+"-next", make([]byte, next.number), 0o600), os.Rename(letters+"-next", letters)); err != nil {
			w.Error(err)
		}
		for p.Commit(next.number, state.Pieces(changes)) != nil {
			if p.Fenced() || w.damaged != "" || w.intN(8) == 0 {
				p.killed.Store(true)
				return
			}
			<-time.After(time.Second)
		}
		w.decide(next)
		p.state = next
		if w.sorts && w.intN(4) == 0 {
			p.commitSorted(next.number, changes)
		} else if err := p.store.Commit(next.number, changes); err != nil {
			w.Error(err)
		}
		if w.intN(30) == 0 {
			p.beside.Go(func() { _ = p.rebase() }) // as after megabytes of changes
		}
		<-time.After(w.upTo([]time.Duration{0, time.Second, 5 * time.Second}[w.intN(3)]))
	}
}

func (w *world) propose(parent *snapshot) (*snapshot, []state.Change) {
	size := []int{1, 300, 3000, 3000, 3000, 20_000}[w.intN(6)]
	if w.intN(150) == 0 {
		size = mostMerged + 1
	}
	key := fmt.Sprint("key", w.intN(6))
	w.mu.Lock()
	defer w.mu.Unlock()
	id := fmt.Sprint(1 + len(w.made))
	next := &snapshot{parent: parent, number: 1, values: map[string]string{}}
	if parent != nil {
		next.number, next.values = parent.number+1, maps.Clone(parent.values)
	}
	next.values["id"], next.values[key] = id, id+strings.Repeat("0", size)
	w.made[id] = next
	return next, []state.Change{{Component: "c", Key: "id", Value: json.RawMessage(id)}, {Component: "c", Key: key, Value: json.RawMessage(next.values[key])}}
}

// spoil returns a text with a flipped bit, or a part of it; nil: it is lost.
func (w *world) spoil(text []byte) []byte {
	switch kind := w.intN(3); {
	case kind == 0 || len(text) == 0:
		return nil
	case kind == 1:
		return text[:w.intN(len(text))]
	}
	text[w.intN(len(text))] ^= 1 << w.intN(8)
	return text
}

func (w *world) damageCopy(dir string) {
	w.runs.Wait()
	files, _ := filepath.Glob(filepath.Join(dir, "*.*"))
	if len(files) == 0 || w.intN(2) == 0 {
		return
	}
	file := files[w.intN(len(files))]
	text, err := os.ReadFile(file)
	if spoiled := w.spoil(text); spoiled == nil {
		err = errors.Join(err, os.Remove(file))
	} else {
		err = errors.Join(err, os.WriteFile(file, spoiled, 0o600))
	}
	if err != nil {
		w.Error(err)
	}
}

// revertHead puts back a head of a run after some more of its checkpoints, and lets the run continue until it has written head again.
func (w *world) revertHead(p *process) {
	objects := w.store.open(nil)
	old, _, err := readHead(w.Context(), objects)
	if err != nil {
		w.Fatal(err)
	}
	if p.killed.Load() {
		return
	}
	w.work(p, 1+w.intN(4))
	if p.killed.Load() || old.Owner != p.owner.id {
		return
	}
	if _, err := writeHead(w.Context(), objects, old, ""); err != nil {
		w.Fatal(err)
	}
	for p.touch() != nil && !p.Fenced() {
		<-time.After(time.Second)
	}
}

// damageObject damages head, or an object that it refers to.
func (w *world) damageObject() {
	w.store.late.Wait()
	h, _, err := readHead(w.Context(), w.store.open(nil))
	if err != nil {
		w.Fatal(err)
	}
	keys := append(h.keys(), headKey)
	w.damaged = "p/" + keys[w.intN(len(keys))]
	stored, err := w.store.backend.GetObject("bin", w.damaged, nil)
	if err != nil {
		w.Fatal(err)
	}
	text, _ := io.ReadAll(stored.Contents) // it is in memory
	if spoiled := w.spoil(text); spoiled == nil {
		_, err = w.store.backend.DeleteObject("bin", w.damaged)
	} else {
		_, err = w.store.backend.PutObject("bin", w.damaged, stored.Metadata, bytes.NewReader(spoiled), int64(len(spoiled)), nil)
	}
	if err != nil {
		w.Fatal(err)
	}
}
