package host_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/host/hosttest"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/state"
)

// after waits on the virtual clock.
func after(d time.Duration) { <-time.After(d) }

// keyedNumbers is a job whose bolt "add" adds up numbers by key, after before has had them. fields are those of its input.
func keyedNumbers(each, tasks int, before func(ctx context.Context, n int64) error, fields ...string) *gstorm.Builder {
	b := gstorm.NewBuilder("writing")
	b.Spout("numbers", func() gstorm.Spout { return &slowSpan{span: span{to: each}} }).Output("default", "at", "n")
	b.BoltFunc("key", func(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
		n, err := t.Int("n")
		var values gstorm.Values
		for _, name := range fields {
			values = append(values, map[string]any{"key": fmt.Sprintf("k%d", n%7), "n": n}[name])
		}
		out.Emit(values...)
		return err
	}).Output("default", fields...).From("numbers", "", gstorm.Shuffle)
	b.BoltFunc("add", func(ctx context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
		n, err := t.Int("n")
		total.Set(out, total.Get(out)+n)
		return errors.Join(err, before(ctx, n))
	}).State(total).Parallelism(tasks).From("key", "", gstorm.FieldsGrouping, "key")
	return b
}

func passes(context.Context, int64) error { return nil }

func failsTen(_ context.Context, n int64) error {
	if n == 10 {
		return errors.New("poison")
	}
	return nil
}

// runFor runs a worker until it ends, or until end is called after a time.
func runFor(ctx context.Context, w *host.Worker, d time.Duration, end func(cut func())) error {
	ctx, cut := context.WithCancel(ctx)
	defer cut()
	defer time.AfterFunc(d, func() { end(cut) }).Stop()
	return w.Run(ctx)
}

func crash(cut func()) { cut() }

func checkTotals(t *testing.T, store *hosttest.Commits, end int) {
	t.Helper()
	if got, want := store.Values("add", total.Name), sumsOf(end); fmt.Sprint(got) != fmt.Sprint(want) || len(store.Values("add", state.Carried)) > 0 {
		t.Errorf("the totals are to be %v, and no tuples are left:\n%s", want, store)
	}
}

// Checkpoints continue while a tuple fails or a call hangs. After a crash the next run finishes these tuples, also with other tasks and
// with the fields in another order.
func TestCheckpointsCarryStuckTuples(t *testing.T) {
	hangs := func(ctx context.Context, n int64) error {
		if n == 10 {
			<-ctx.Done()
		}
		return ctx.Err()
	}
	for name, stuck := range map[string]func(context.Context, int64) error{"poison": failsTen, "hanging": hangs} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newStore(t)
				w := s.worker(t, keyedNumbers(600, 2, stuck, "key", "n", "unused"))
				if err := runFor(t.Context(), w, 15*time.Second, crash); !errors.Is(err, host.ErrCut) {
					t.Fatal(err)
				}
				if c := w.Snapshot().Commit; c.Number < 10 || c.Carried < 50 || c.Paused > 0.1 {
					t.Errorf("after 15 s: %+v", c)
				}
				if err := s.worker(t, keyedNumbers(600, 3, passes, "n", "key")).Run(t.Context()); err != nil {
					t.Fatal(err)
				}
				checkTotals(t, s.Commits, 600)
			})
		})
	}
}

// A stop does not wait for a stuck tuple, and loses nothing. A version that can't take it does not start.
func TestAStopTakesOneCheckpoint(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, began := newStore(t), time.Now()
		w, err := host.New(s.options(t, keyedNumbers(600, 1, failsTen, "key", "n").Topology()))
		if err != nil {
			t.Fatal(err)
		}
		err = runFor(t.Context(), w, 5*time.Second, func(func()) { w.Drain("stop") })
		if end := w.Snapshot(); err != nil || time.Since(began) > 6500*time.Millisecond || end.Lost() > 0 || !strings.Contains(end.Reason, "for the next run") {
			t.Errorf("after %s: %v, %d lost, %s", time.Since(began), err, end.Lost(), end.Reason)
		}
		renamed := keyedNumbers(600, 1, passes, "key", "n").Topology()
		renamed.Components[2].ID = "sum"
		for want, topology := range map[string]*gstorm.Topology{
			`lack the field "unit"`: keyedNumbers(600, 1, passes, "key", "n", "unit").Topology(), `bolt "add", which the topology no longer has`: renamed,
		} {
			if _, err := host.New(s.options(t, topology)); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "--drain-limit") {
				t.Errorf("want an error with %s: %v", want, err)
			}
		}
		if err := s.worker(t, keyedNumbers(600, 1, passes, "key", "n")).Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		checkTotals(t, s.Commits, 600)
	})
}

// A tuple that is given up is a dead letter of its bolt, also after a restart. Its replay reaches that bolt alone.
func TestADeadLetterOfACarriedTuple(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t)
		job := func(before func(context.Context, int64) error) *gstorm.Builder {
			return keyedNumbers(90, 2, before, "key", "n").Set(gstorm.RetryMax, 8)
		}
		if err := runFor(t.Context(), s.worker(t, job(failsTen)), 5*time.Second, crash); !errors.Is(err, host.ErrCut) {
			t.Fatal(err)
		}
		if err := s.worker(t, job(failsTen)).Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		all, _, err := s.letters.All()
		if err != nil || len(all) != 1 || all[0].Component != "add" || string(all[0].Values) != `["k3",10]` || all[0].Failures != 8 {
			t.Fatalf("%v: %+v", err, all)
		}
		if _, err := s.letters.Ask(stats.LetterChoice{IDs: []string{all[0].ID}}, nil); err != nil {
			t.Fatal(err)
		}
		if err := s.worker(t, job(passes)).Run(t.Context()); err != nil || s.letters.Count() != 0 {
			t.Errorf("%v, and %d letters are left", err, s.letters.Count())
		}
		checkTotals(t, s.Commits, 90)
	})
}

// brokerSpout is a spout without offsets. It emits the messages of a broker that were not acked.
type brokerSpout struct {
	broker *sync.Map
	next   int
}

func (q *brokerSpout) Next(_ context.Context, out *gstorm.SpoutCollector) error {
	if q.next == 100 {
		return gstorm.ErrFinished
	}
	if _, acked := q.broker.Load(q.next); !acked {
		out.EmitID(q.next, "", fmt.Sprintf("k%d", q.next%7), q.next)
	}
	q.next++
	return nil
}

func (q *brokerSpout) Ack(id any) {
	if _, twice := q.broker.LoadOrStore(id, true); twice {
		panic("a message is acked twice")
	}
}

func (q *brokerSpout) Fail(any) { panic("a message has failed") }

// A spout without offsets gets the acks of carried trees, so its broker does not repeat them after a crash.
func TestCarriedMessagesAreAcked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, broker := newStore(t), &sync.Map{}
		for _, cut := range []time.Duration{3500 * time.Millisecond, time.Hour} {
			b := gstorm.NewBuilder("writing")
			b.Spout("queue", func() gstorm.Spout { return &brokerSpout{broker: broker} }).Output("default", "key", "n")
			b.BoltFunc("add", func(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
				n, err := t.Int("n")
				after(130 * time.Millisecond)
				total.Set(out, total.Get(out)+n)
				return err
			}).State(total).From("queue", "", gstorm.FieldsGrouping, "key")
			if err := runFor(t.Context(), s.worker(t, b), cut, crash); (err == nil) != (cut == time.Hour) {
				t.Fatal(err)
			}
		}
		checkTotals(t, s.Commits, 100)
	})
}

// A large tuple that waits is written once, and a stuck consumer gets no more tuples with each checkpoint.
func TestWaitingTuplesCostNothingMore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var emitted atomic.Int64
		b := gstorm.NewBuilder("writing").Set(gstorm.TopologyReceiveBuffer, 100)
		b.SpoutFunc("texts", func(_ context.Context, out *gstorm.SpoutCollector) error {
			out.Emit(strings.Repeat("x", 1+int(emitted.Add(1)%10)*1000))
			return nil
		}).Output("default", "text")
		b.BoltFunc("pass", func(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
			out.Emit(t.Values...)
			return nil
		}).Output("default", "text").From("texts", "", gstorm.Shuffle)
		b.BoltFunc("hangs", func(ctx context.Context, _ *gstorm.Tuple, _ *gstorm.Collector) error {
			<-ctx.Done()
			return ctx.Err()
		}).From("pass", "", gstorm.Shuffle)
		w, early := newStore(t).worker(t, b), atomic.Int64{}
		time.AfterFunc(10*time.Second, func() { early.Store(emitted.Load()) })
		_ = runFor(t.Context(), w, time.Minute, crash)
		if c := w.Snapshot().Commit; emitted.Load() != early.Load() || c.Carried+1 < uint64(early.Load()) || c.Written > 0 || time.Since(c.At) > 2*time.Second {
			t.Errorf("%d tuples were emitted after 10 s, and %d after a minute: %+v", early.Load(), emitted.Load(), c)
		}
	})
}

// A tuple whose Go values would come back with other types is not carried. Checkpoints wait for it, and say so.
func TestATupleThatCannotBeCarried(t *testing.T) {
	type order struct{ n int64 }
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t)
		job := func(delay time.Duration) *gstorm.Builder {
			b := keyedNumbers(90, 1, passes, "key", "n")
			b.BoltFunc("wrap", func(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
				out.Emit(t.Values[0], order{t.Values[1].(int64)})
				return nil
			}).Output("default", "key", "order").From("key", "", gstorm.Shuffle)
			b.BoltFunc("ship", func(_ context.Context, t *gstorm.Tuple, _ *gstorm.Collector) error {
				if t.Values[1].(order).n == 45 {
					after(delay)
				}
				return nil
			}).From("wrap", "", gstorm.FieldsGrouping, "key")
			return b
		}
		w := s.worker(t, job(20*time.Second))
		_ = runFor(t.Context(), w, 10*time.Second, crash)
		waits := w.Snapshot().Commit.WaitsFor
		if slices.ContainsFunc([]string{"ship: ", `"wrap"`, `key ["k3"]`, "order"}, func(part string) bool { return !strings.Contains(waits, part) }) {
			t.Errorf("the checkpoint waits for %q", waits)
		}
		if err := s.worker(t, job(0)).Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		checkTotals(t, s.Commits, 90)
	})
}
