package host_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/hosttest"
	"github.com/gstorm/gstorm/internal/testkit/seed"
	"github.com/gstorm/gstorm/state"
)

// keyedLines declares a spout of lines such as "a 7", and returns the flow of their keys and numbers.
func keyedLines(b *gstorm.Builder, todo ...string) *gstorm.Flow {
	return b.Spout("lines", func() gstorm.Spout { return &lines{todo: todo} }).Output("default", "line").Flow().
		Map(func(t *gstorm.Tuple) (gstorm.Values, error) {
			line, err := t.String("line")
			key, n, _ := strings.Cut(line, " ")
			return gstorm.Values{key, n}, err
		}, "key", "n")
}

// collectInto returns a bolt that appends the values of each tuple to a list, as one string.
func collectInto(b *gstorm.Builder, list *[]string) *gstorm.Declarer {
	return b.BoltFunc("collect", func(_ context.Context, t *gstorm.Tuple, _ *gstorm.Collector) error {
		values, err := t.Decode()
		*list = append(*list, strings.TrimSpace(fmt.Sprintln(values...)))
		return err
	})
}

func TestConcurrentCallsKeepTheOrderOfEachKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var todo, got []string
		want, counts := map[string][]string{}, map[string]int{}
		for n := range 400 {
			key := fmt.Sprint("k", seed.Shared.IntN(20))
			counts[key]++
			todo, want[key] = append(todo, fmt.Sprint(key, " ", n)), append(want[key], fmt.Sprint(n, " ", counts[key], " ", counts[key]))
		}
		count, seen := gstorm.State[int]{Name: "count"}, gstorm.ListState[string]{Name: "seen"}
		var mu sync.Mutex
		running, most := 0, 0
		change := func(by int) {
			mu.Lock()
			defer mu.Unlock()
			running += by
			most = max(most, running)
		}
		b := gstorm.NewBuilder("t")
		keyedLines(b, todo...).GroupBy("key").To(b.BoltFunc("count", func(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
			change(1)
			defer change(-1)
			count.Set(out, count.Get(out)+1)
			seen.Append(out, "x")
			out.Emit(t.Values[0], t.Values[1], count.Get(out), seen.Len(out))
			after(time.Duration(seed.Shared.Int64N(int64(time.Second))))
			if seed.Shared.IntN(10) == 0 {
				return errors.New("on purpose")
			}
			return nil
		}).Output("default", "key", "n", "count", "seen").State(count, seen).Concurrency(8)).To(collectInto(b, &got))
		if err := newCommittingWorker(t, &hosttest.Commits{}, b.Topology()).Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		byKey := map[string][]string{}
		for _, line := range got {
			key, rest, _ := strings.Cut(line, " ")
			byKey[key] = append(byKey[key], rest)
		}
		if diff := cmp.Diff(want, byKey); diff != "" || most != 8 {
			t.Errorf("at most %d calls ran at once; -want +got:\n%s", most, diff)
		}
	})
}

// Checkpoints do not wait for a slow key. After a crash, the next run handles its tuples, in their order.
func TestACheckpointCarriesConcurrentCalls(t *testing.T) {
	var store hosttest.Commits
	for _, first := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			var todo, got []string
			if first {
				todo = []string{"slow 1", "slow 2", "quick 3"}
			}
			b := gstorm.NewBuilder("t")
			stuck := make(chan struct{})
			gstorm.PersistentAggregate(keyedLines(b, todo...).GroupBy("key"), "all", func(all string, t *gstorm.Tuple) (string, error) {
				if first && t.Values[0] == "slow" {
					<-stuck
				}
				return all + t.Values[1].(string), nil
			}).Concurrency(4, false).To(collectInto(b, &got))
			w := newCommittingWorker(t, &store, b.Topology())
			ctx, kill := context.WithCancel(t.Context())
			defer kill()
			if first {
				time.AfterFunc(10*time.Second, func() { kill(); close(stuck) })
			}
			err := w.Run(ctx)
			if want := map[bool][]string{true: {"quick 3"}, false: {"slow 1", "slow 12"}}[first]; !slices.Equal(got, want) {
				t.Errorf("%q (%v), want %q", got, err, want)
			}
		})
	}
	var stored []string
	_, err := store.Load(func(c *state.Change) error {
		if c.State == "value" {
			stored = append(stored, c.Key+string(c.Value))
		}
		return nil
	})
	if slices.Sort(stored); err != nil || !slices.Equal(stored, []string{`["quick"]"3"`, `["slow"]"12"`}) {
		t.Errorf("%v, %v", stored, err)
	}
}

func TestConcurrentStepsAreOrderedOrNot(t *testing.T) {
	for ordered, want := range map[bool][]string{true: {"a 3s", "b 1s", "c 2s"}, false: {"b 1s", "c 2s", "a 3s"}} {
		synctest.Test(t, func(t *testing.T) {
			var got []string
			b := gstorm.NewBuilder("t")
			keyedLines(b, "a 3s", "b 1s", "c 2s").Global().Peek(func(t *gstorm.Tuple) error {
				wait, err := time.ParseDuration(t.Values[1].(string))
				after(wait)
				return err
			}).Concurrency(3, ordered).To(collectInto(b, &got))
			if err := newCommittingWorker(t, &hosttest.Commits{}, b.Topology()).Run(t.Context()); err != nil || !slices.Equal(got, want) {
				t.Errorf("ordered %v: %q, %v", ordered, got, err)
			}
		})
	}
}

// timed counts the tuples of a key slowly, and emits the count by a timer.
type timed struct{ count gstorm.State[int] }

func (b timed) Execute(_ context.Context, _ *gstorm.Tuple, out *gstorm.Collector) error {
	after(time.Second)
	b.count.Set(out, b.count.Get(out)+1)
	gstorm.Timer{Name: "idle"}.Set(out, time.Hour)
	return nil
}

func (b timed) ExecuteTimer(_ context.Context, _ string, key gstorm.Values, out *gstorm.Collector) error {
	out.Emit(key[0], b.count.Get(out))
	return nil
}

func TestTimersOfConcurrentCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var got []string
		b, bolt := gstorm.NewBuilder("t"), timed{gstorm.State[int]{Name: "count"}}
		keyedLines(b, "a 1", "b 2", "a 3").GroupBy("key").
			To(b.Bolt("timed", func() gstorm.Bolt { return bolt }).Output("default", "key", "count").State(bolt.count).Timers().Concurrency(4)).
			To(collectInto(b, &got))
		err := newCommittingWorker(t, &hosttest.Commits{}, b.Topology()).Run(t.Context())
		if slices.Sort(got); err != nil || !slices.Equal(got, []string{"a 2", "b 1"}) {
			t.Errorf("%q, %v", got, err)
		}
	})
}
