package host_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/host/hosttest"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

// table is another system: it has what writers have written, and for each of them the number of the last group.
type table struct {
	mu     sync.Mutex // guards all below
	last   map[string]uint64
	rows   map[int64]int // how often each number was written
	wrong  []string
	groups map[string]string // what came under each name
}

func newTable() *table {
	return &table{last: map[string]uint64{}, rows: map[int64]int{}, groups: map[string]string{}}
}

// write writes a group in one transaction, unless it was written before.
func (t *table) write(c gstorm.Commit, tuples []*gstorm.Tuple) {
	t.mu.Lock()
	defer t.mu.Unlock()
	numbers := make([]int64, len(tuples))
	for i, tuple := range tuples {
		var err error
		if numbers[i], err = tuple.Int("n"); err != nil {
			t.wrong = append(t.wrong, err.Error())
		}
	}
	text := fmt.Sprint(numbers)
	if before := t.groups[c.String()]; before != "" && before != text {
		t.wrong = append(t.wrong, fmt.Sprintf("%s had other tuples before", c))
	}
	t.groups[c.String()] = text
	last := t.last[c.Writer]
	if c.Number <= last {
		return
	}
	if c.Number != last+1 {
		t.wrong = append(t.wrong, fmt.Sprintf("%s comes after %d", c, last))
	}
	t.last[c.Writer] = c.Number
	for _, n := range numbers {
		t.rows[n]++
	}
}

// count returns how many numbers were written.
func (t *table) count() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.rows)
}

// check reports numbers from one on and below another that were not written once, and what else was wrong.
func (t *table) check(test *testing.T, from, to int) {
	test.Helper()
	for n := from; n < to; n++ {
		if times := t.rows[int64(n)]; times != 1 {
			test.Fatalf("%d was written %d times", n, times)
		}
	}
	if len(t.wrong) > 0 {
		test.Errorf("%d mistakes, the first one: %s", len(t.wrong), t.wrong[0])
	}
}

// writersTopology writes the numbers of some tasks.
func writersTopology(tasks, each, writers int, saved *table) *gstorm.Topology {
	b := gstorm.NewBuilder("writers")
	b.Spout("numbers", func() gstorm.Spout { return &span{to: each} }).Parallelism(tasks).Output("default", "at", "n")
	b.BoltFunc("key", keyOf).Parallelism(2).Output("default", "key", "n").From("numbers", "", gstorm.Shuffle)
	b.Bolt("save", func() gstorm.Bolt { return tableWriter{saved} }).Parallelism(writers).From("key", "", gstorm.Shuffle)
	return b.Topology()
}

// tableWriter writes into a table, and fails at times before or after that.
type tableWriter struct{ table *table }

func (s tableWriter) Execute(context.Context, *gstorm.Tuple, *gstorm.Collector) error {
	return errors.New("a writer gets its tuples by Write")
}

func (s tableWriter) Write(_ context.Context, c gstorm.Commit, tuples []*gstorm.Tuple, _ *gstorm.Collector) error {
	if seed.Shared.IntN(5) == 0 {
		return errors.New("not now")
	}
	s.table.write(c, tuples)
	if seed.Shared.IntN(5) == 0 {
		return errors.New("the answer was lost")
	}
	return nil
}

// A writer has written each tuple once, however often the run is cut, and whatever fails. The number of its tasks changes from run to run.
func TestWritersOfACutRun(t *testing.T) {
	cases.Heavy(t)
	const tasks, each = 2, 20_000
	for seed := range seed.Range(uint64(3)) {
		t.Run(strconv.Itoa(int(seed)), func(t *testing.T) {
			t.Parallel()
			saved := newTable()
			random := rand.New(rand.NewPCG(seed, 3))
			store := runWithCuts(t, random, 100*time.Millisecond, func() *gstorm.Topology {
				return writersTopology(tasks, each, 1+random.IntN(4), saved)
			})
			saved.check(t, 0, tasks*each)
			t.Logf("%d groups", len(saved.groups))
			for key, value := range store.Values("save", "outbox") {
				if !strings.Contains(value, `"tuples":0`) {
					t.Errorf("%s still waits: %s", key, value)
				}
			}
		})
	}
}

// writeFunc is a gstorm.Writer.
type writeFunc func(c gstorm.Commit, tuples []*gstorm.Tuple, out *gstorm.Collector) error

func (f writeFunc) Execute(context.Context, *gstorm.Tuple, *gstorm.Collector) error {
	return errors.New("a writer gets its tuples by Write")
}

func (f writeFunc) Write(_ context.Context, c gstorm.Commit, tuples []*gstorm.Tuple, out *gstorm.Collector) error {
	return f(c, tuples, out)
}

// writing is a topology that emits the numbers below n, and writes them.
func writing(n int, write writeFunc) *gstorm.Builder {
	b := gstorm.NewBuilder("writing")
	b.Spout("numbers", func() gstorm.Spout { return &span{to: n} }).Output("default", "at", "n")
	b.Bolt("save", func() gstorm.Bolt { return write }).Output("default", "n").Set(gstorm.Writes, true).From("numbers", "", gstorm.Shuffle)
	return b
}

// store is where the runs of a test keep what outlives them.
type store struct {
	*hosttest.Commits
	letters *deadletters.List
	log     strings.Builder
}

func newStore(t *testing.T) *store {
	return &store{Commits: &hosttest.Commits{}, letters: deadletters.At(filepath.Join(t.TempDir(), "letters"))}
}

func (s *store) options(t *testing.T, topology *gstorm.Topology) host.Options {
	t.Helper()
	p, err := plan.Build(topology, "", nil)
	if err != nil {
		t.Fatal(err)
	}
	return host.Options{Plan: p, Logger: slog.New(slog.NewTextHandler(&s.log, nil)), Commits: s.Commits, Letters: s.letters}
}

func (s *store) worker(t *testing.T, b *gstorm.Builder) *host.Worker {
	t.Helper()
	o := s.options(t, b.Topology())
	o.DrainLimit = 30 * time.Second
	w, err := host.New(o)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// numbersOf returns the field n of tuples.
func numbersOf(tuples []*gstorm.Tuple) (list []int64) {
	for _, t := range tuples {
		n, _ := t.Int("n")
		list = append(list, n)
	}
	return list
}

// What a writer writes is complete when the run ends: by itself, or because somebody asks for it.
func TestTheEndOfARunIsWritten(t *testing.T) {
	for _, asked := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var written []int64
			s := newStore(t)
			b := writing(30_000, func(_ gstorm.Commit, tuples []*gstorm.Tuple, _ *gstorm.Collector) error {
				written = append(written, numbersOf(tuples)...)
				return nil
			})
			if asked {
				b.SpoutFunc("endless", func(context.Context, *gstorm.SpoutCollector) error { return nil })
			}
			w := s.worker(t, b)
			if asked {
				time.AfterFunc(10*time.Second, func() { w.Drain("asked") })
			}
			if err := w.Run(t.Context()); err != nil {
				t.Fatal(err)
			}
			slices.Sort(written)
			if written = slices.Compact(written); len(written) != 30_000 || !strings.Contains(s.String(), `"tuples":0`) {
				t.Errorf("%d numbers were written, and this is stored:\n%s", len(written), s)
			}
		})
	}
}

// padder emits a megabyte for each number, and more numbers when it is closed.
type padder struct{ from, to int }

func (padder) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	n, err := t.Int("n")
	out.Emit(n, strings.Repeat(" ", 1<<20))
	return err
}

func (p padder) Close(_ context.Context, out *gstorm.Collector) error {
	for n := p.from; n < p.to; n++ {
		out.Emit(n, strings.Repeat(" ", 1<<20))
	}
	return nil
}

// A slow writer has a full outbox when the input ends. What bolts emit at their end still gets into it.
func TestAFullOutboxAtTheEnd(t *testing.T) {
	cases.Heavy(t)
	synctest.Test(t, func(t *testing.T) {
		const before, all = 60, 75
		saved, b := newTable(), gstorm.NewBuilder("writing")
		b.Spout("numbers", func() gstorm.Spout { return &span{to: before} }).Output("default", "at", "n").Set(gstorm.TopologyMaxSpoutPending, 1)
		b.BoltFunc("slow", func(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
			time.Sleep(100 * time.Millisecond) // virtual
			out.Emit(t.Values...)
			return nil
		}).Output("default", "at", "n").From("numbers", "", gstorm.Shuffle)
		b.Bolt("pad", func() gstorm.Bolt { return padder{before, all} }).Output("default", "n", "text").From("slow", "", gstorm.Shuffle)
		b.Bolt("save", func() gstorm.Bolt {
			return writeFunc(func(c gstorm.Commit, tuples []*gstorm.Tuple, _ *gstorm.Collector) error {
				time.Sleep(2 * time.Second) // virtual
				saved.write(c, tuples)
				return nil
			})
		}).Set(gstorm.Writes, true).From("pad", "", gstorm.Shuffle)
		if err := newStore(t).worker(t, b).Run(t.Context()); err != nil {
			t.Error(err)
		}
		saved.check(t, 0, all)
	})
}

// bulky is a writer that may ask for large groups.
type bulky struct {
	writeFunc
	large bool
}

func (c bulky) TakesLargeGroups() bool { return c.large }

func TestOnlyAWriterThatAsksGetsMoreThanTenThousandTuples(t *testing.T) {
	const all = 60_000
	for large, want := range map[bool]int{false: 10_000, true: 50_000} {
		synctest.Test(t, func(t *testing.T) {
			var most int
			var written []int64
			b := gstorm.NewBuilder("writing")
			b.Spout("numbers", func() gstorm.Spout { return &span{to: all} }).Output("default", "at", "n")
			b.Bolt("save", func() gstorm.Bolt {
				return bulky{func(_ gstorm.Commit, tuples []*gstorm.Tuple, _ *gstorm.Collector) error {
					most, written = max(most, len(tuples)), append(written, numbersOf(tuples)...)
					return nil
				}, large}
			}).Set(gstorm.Writes, true).From("numbers", "", gstorm.Shuffle)
			if err := newStore(t).worker(t, b).Run(t.Context()); err != nil {
				t.Fatal(err)
			}
			if most != want || len(written) != all || !slices.IsSorted(written) {
				t.Errorf("%d tuples in groups of up to %d, want %d", len(written), most, want)
			}
		})
	}
}

// sized is a writer that wants a group each ten seconds.
type sized struct{ writeFunc }

func (sized) GroupSize() (time.Duration, int) { return 10 * time.Second, 1 << 20 }

// The tuples of many checkpoints are one group. A run that is cut in between loses and repeats none, and keeps their order.
func TestGroupsByAge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, groups := newStore(t), map[gstorm.Commit]bool{}
		var written []int64
		for _, cut := range []time.Duration{15500 * time.Millisecond, 3500 * time.Millisecond, time.Hour} {
			b := gstorm.NewBuilder("writing")
			b.Spout("numbers", func() gstorm.Spout { return &span{to: 400} }).Output("default", "at", "n").Set(gstorm.TopologyMaxSpoutPending, 1)
			b.BoltFunc("slow", func(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
				time.Sleep(100 * time.Millisecond) // virtual
				out.Emit(t.Values...)
				return nil
			}).Output("default", "at", "n").From("numbers", "", gstorm.Shuffle)
			b.Bolt("save", func() gstorm.Bolt {
				return sized{func(c gstorm.Commit, tuples []*gstorm.Tuple, _ *gstorm.Collector) error {
					if !groups[c] {
						groups[c], written = true, append(written, numbersOf(tuples)...)
					}
					return nil
				}}
			}).Set(gstorm.Writes, true).From("slow", "", gstorm.Shuffle)
			ctx, cancel := context.WithTimeout(t.Context(), cut)
			if err := s.worker(t, b).Run(ctx); (err == nil) != (cut == time.Hour) {
				t.Errorf("the run ends with %v", err)
			}
			cancel()
		}
		if len(written) != 400 || !slices.IsSorted(written) || len(slices.Compact(written)) != 400 || len(groups) > 7 || strings.Contains(s.String(), "open") {
			t.Errorf("%d groups with %v, and this is stored:\n%s", len(groups), written, s)
		}
	})
}

// If the other system is down, the log says what a commit waits for, the run ends with an error, and the next one writes the rest.
func TestTheSystemOfAWriterIsDown(t *testing.T) {
	for _, asked := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) { endWhileDown(t, asked) })
	}
}

// endWhileDown lets a run end by itself, or because somebody asks for it.
func endWhileDown(t *testing.T, asked bool) {
	down, written := true, map[string][]int64{}
	s := newStore(t)
	build := func() *gstorm.Builder {
		return writing(1000, func(c gstorm.Commit, tuples []*gstorm.Tuple, _ *gstorm.Collector) error {
			if down {
				return errors.New("connection refused")
			}
			written[c.String()] = numbersOf(tuples)
			return nil
		})
	}
	first := build()
	if asked {
		first.SpoutFunc("endless", func(context.Context, *gstorm.SpoutCollector) error { return nil })
	}
	w := s.worker(t, first)
	if asked {
		time.AfterFunc(20*time.Second, func() { w.Drain("asked") })
	}
	err := w.Run(t.Context())
	if err == nil || !strings.Contains(err.Error(), `bolt "save" has not written 1000 tuples (connection refused): the next run writes what is left first`) {
		t.Errorf("the end: %v", err)
	}
	if !strings.Contains(s.log.String(), `for this sink, which has 1000 tuples to write`) {
		t.Errorf("the log does not say what the commit waits for:\n%s", &s.log)
	}
	down = false
	if err := s.worker(t, build()).Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	if len(written) != 1 || len(slices.Collect(maps.Values(written))[0]) != 1000 {
		t.Errorf("written: %v", written)
	}
}

// A writer that is only slow has as much time as it needs at the end, unless somebody has asked for the end.
func TestASlowWriter(t *testing.T) {
	for _, asked := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			written := 0
			b := writing(25_000, func(_ gstorm.Commit, tuples []*gstorm.Tuple, _ *gstorm.Collector) error {
				time.Sleep(100 * time.Second) // virtual
				written += len(tuples)
				return nil
			})
			w := newStore(t).worker(t, b)
			if asked {
				time.AfterFunc(10*time.Second, func() { w.Drain("asked") })
			}
			err := w.Run(t.Context())
			if !asked && (err != nil || written != 25_000) {
				t.Errorf("%d tuples were written: %v", written, err)
			}
			if asked && (err == nil || !strings.Contains(err.Error(), "the next run writes what is left first")) {
				t.Errorf("%d tuples were written, although the end was asked for: %v", written, err)
			}
		})
	}
}

// While the other system is down, the memory of the host does not fill up: the spout has to wait. Everything goes on when the system is back.
func TestAWriterHoldsTheTopology(t *testing.T) {
	cases.Heavy(t)
	synctest.Test(t, func(t *testing.T) {
		var up atomic.Bool
		var emitted atomic.Int64
		written := 0
		text := strings.Repeat("x", 100_000)
		b := gstorm.NewBuilder("held")
		b.SpoutFunc("texts", func(_ context.Context, out *gstorm.SpoutCollector) error {
			if emitted.Load() == 2000 {
				return gstorm.ErrFinished
			}
			time.Sleep(time.Millisecond) // virtual
			emitted.Add(1)
			out.Emit(text)
			return nil
		}).Output("default", "text")
		b.Bolt("save", func() gstorm.Bolt {
			return writeFunc(func(_ gstorm.Commit, tuples []*gstorm.Tuple, _ *gstorm.Collector) error {
				if !up.Load() {
					return errors.New("connection refused")
				}
				written += len(tuples)
				return nil
			})
		}).From("texts", "", gstorm.Shuffle)
		w := newStore(t).worker(t, b)
		time.AfterFunc(time.Minute, func() {
			if n := emitted.Load(); n == 0 || n > 1500 {
				t.Errorf("%d tuples were emitted while nothing could be written, want at most 1500", n)
			}
			if c := w.Snapshot().Commit; c.WaitsFor != "" || time.Since(c.At) > 2*time.Second || c.Written > 0 {
				t.Errorf("checkpoints neither wait for the sink nor store its tuples again: %+v", c)
			}
			up.Store(true)
		})
		if err := w.Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		if written != 2000 {
			t.Errorf("%d tuples were written", written)
		}
	})
}

// Tuples that a writer refuses come again in later groups, until they are dead letters. These can be written again, too.
func TestRefusedTuples(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mended, tries := false, map[int64]int{}
		var written []int64
		s := newStore(t)
		build := func(n int) *gstorm.Builder {
			return writing(n, func(_ gstorm.Commit, tuples []*gstorm.Tuple, _ *gstorm.Collector) error {
				refused := gstorm.TupleErrors{}
				for i, n := range numbersOf(tuples) {
					tries[n]++
					if n == 5 && !mended || n == 7 && tries[n] < 3 {
						refused[i] = fmt.Errorf("%d is too odd", n)
					} else {
						written = append(written, n)
					}
				}
				if len(refused) == 0 {
					return nil
				}
				return refused
			}).Set(gstorm.RetryMax, 4)
		}
		w := s.worker(t, build(10))
		if err := w.Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		if want := []int64{0, 1, 2, 3, 4, 6, 8, 9, 7}; !slices.Equal(written, want) {
			t.Errorf("written: %v, want %v", written, want)
		}
		all, _, err := s.letters.All()
		if err != nil || len(all) != 1 {
			t.Fatalf("%v, %+v", err, all)
		}
		if l := all[0]; l.Failures != 4 || l.Component != "save" || l.Stream != "numbers:default" || string(l.Values) != `[1700000000,5]` || l.Cause.Reason != "5 is too odd" {
			t.Errorf("%+v", l)
		}
		mended = true
		if n, err := s.letters.Ask(stats.LetterChoice{All: true}, deadletters.OutlineOf(w.Plan()).Misfit); n != 1 || err != nil {
			t.Fatal(n, err)
		}
		if err := s.worker(t, build(10)).Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		if all, _, err := s.letters.All(); err != nil || len(all) != 0 || written[len(written)-1] != 5 || len(written) != 10 {
			t.Errorf("after the replay: %v, %+v, written: %v", err, all, written)
		}
	})
}

// A group counts as written when all that the writer has emitted for it is handled. What a failed call emits is not sent.
func TestAWriterEmits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		calls, heard := 0, map[int64]int{}
		s := newStore(t)
		b := writing(3, func(_ gstorm.Commit, tuples []*gstorm.Tuple, out *gstorm.Collector) error {
			for _, n := range numbersOf(tuples) {
				out.Emit(n)
			}
			if calls++; calls == 1 {
				return errors.New("not now")
			}
			return nil
		})
		tries := 0
		b.BoltFunc("heard", func(_ context.Context, t *gstorm.Tuple, _ *gstorm.Collector) error {
			n, err := t.Int("n")
			if tries++; tries < 4 {
				return errors.New("later")
			}
			heard[n]++
			return err
		}).From("save", "", gstorm.Shuffle)
		if err := s.worker(t, b).Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		if calls != 2 || len(heard) != 3 || heard[0]+heard[1]+heard[2] != 3 {
			t.Errorf("%d calls, heard: %v", calls, heard)
		}
	})
}

// If a bolt gives up what a writer has emitted for a group, that becomes a dead letter of the bolt, and the next group follows.
func TestAGroupThatIsGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, tries := newStore(t), 0
		b := writing(3, func(c gstorm.Commit, _ []*gstorm.Tuple, out *gstorm.Collector) error {
			out.Emit(c.Number)
			return nil
		}).Set(gstorm.RetryMax, 3)
		b.BoltFunc("refuses", func(context.Context, *gstorm.Tuple, *gstorm.Collector) error {
			tries++
			return errors.New("never")
		}).From("save", "", gstorm.Shuffle)
		if err := s.worker(t, b).Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		if all, _, err := s.letters.All(); err != nil || len(all) != 1 || all[0].Component != "refuses" || all[0].Failures != 3 || tries != 3 {
			t.Errorf("%v after %d tries: %+v", err, tries, all)
		}
	})
}
