package host_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

// purse gathers the numbers of a key, and pays them out by a timer. A part of its calls fail.
type purse struct{ after time.Duration }

var (
	saved  = gstorm.State[int64]{Name: "saved"}
	payday = gstorm.Timer{Name: "payday"}
)

func (p purse) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	n, err := t.Int("n")
	if err != nil {
		return err
	}
	if saved.Get(out) == 0 {
		payday.Set(out, p.after)
	}
	saved.Set(out, saved.Get(out)+n)
	return failAtTimes()
}

// ExecuteTimer implements gstorm.TimerBolt.
func (p purse) ExecuteTimer(_ context.Context, name string, key gstorm.Values, out *gstorm.Collector) error {
	if name != payday.Name {
		return fmt.Errorf("called for the timer %q", name)
	}
	out.Emit(key[0], saved.Get(out))
	saved.Delete(out)
	if seed.Shared.IntN(10) == 0 {
		return errors.New("not now")
	}
	return nil
}

// However often a run is cut, and whatever fails: what a timer has to do is done once.
func TestTimersOfACutRun(t *testing.T) {
	cases.Heavy(t)
	const tasks, each = 2, 10_000
	for seed := range seed.Range(cases.Of(uint64(3))) {
		t.Run(strconv.Itoa(int(seed)), func(t *testing.T) {
			t.Parallel()
			store := runWithCuts(t, rand.New(rand.NewPCG(seed, 2)), 150*time.Millisecond, func() *gstorm.Topology {
				b := gstorm.NewBuilder("purses")
				b.Spout("numbers", func() gstorm.Spout { return &span{to: each} }).Parallelism(tasks).Output("default", "at", "n").Set(gstorm.TimeField, "at")
				b.BoltFunc("key", keyOf).Parallelism(2).Output("default", "key", "n").From("numbers", "", gstorm.Shuffle)
				b.Bolt("purses", func() gstorm.Bolt { return purse{3 * time.Second} }).State(saved).Timers().Parallelism(3).
					Output("default", "key", "n").From("key", "", gstorm.FieldsGrouping, "key")
				b.BoltFunc("states", addTo).State(total).Parallelism(2).From("purses", "", gstorm.FieldsGrouping, "key")
				return b.Topology()
			})
			want := map[string]string{}
			sums := map[string]int{}
			for n := range tasks * each {
				key := fmt.Sprintf(`["k%d"]`, n%7)
				sums[key] += n
				want[key] = strconv.Itoa(sums[key])
			}
			if diff := cmp.Diff(want, store.Values("states", total.Name)); diff != "" {
				t.Errorf("sums (-want +got):\n%s", diff)
			}
			if left := store.Values("purses", gstorm.Timers); len(left) > 0 {
				t.Errorf("timers are left: %v", left)
			}
		})
	}
}

// visits counts the clicks of each user, and says how many there were when the user has been silent for a second.
type visits struct{}

var (
	clicks = gstorm.State[int]{Name: "clicks"}
	silent = gstorm.Timer{Name: "silent"}
)

func (visits) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	clicks.Set(out, clicks.Get(out)+1)
	silent.Set(out, time.Second)
	if bye, err := t.Bool("bye"); bye || err != nil {
		silent.Delete(out)
		return err
	}
	return nil
}

// ExecuteTimer implements gstorm.TimerBolt.
func (visits) ExecuteTimer(_ context.Context, _ string, key gstorm.Values, out *gstorm.Collector) error {
	out.Emit(key[0], clicks.Get(out))
	clicks.Delete(out)
	return nil
}

// Without a time of events, timers go by the clock. The latest one of a name counts.
func TestTimersGoByTheClock(t *testing.T) {
	type click struct {
		after time.Duration
		user  string
		bye   bool
	}
	script := []click{{0, "ann", false}, {0, "bob", false}, {600 * time.Millisecond, "ann", false}, {900 * time.Millisecond, "ann", true}, {2 * time.Second, "eve", false},
		{100 * time.Millisecond, "bob", false}, {2 * time.Second, "eve", false}}
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		var mu sync.Mutex
		var got []string
		b := gstorm.NewBuilder("visits")
		next := 0
		b.SpoutFunc("clicks", func(_ context.Context, out *gstorm.SpoutCollector) error {
			if next == len(script) {
				time.Sleep(500 * time.Millisecond) // virtual
				return gstorm.ErrFinished
			}
			time.Sleep(script[next].after) // virtual
			out.Emit(script[next].user, script[next].bye)
			next++
			return nil
		}).Output("default", "user", "bye")
		b.Bolt("visits", func() gstorm.Bolt { return visits{} }).State(clicks).Timers().Output("default", "user", "n").From("clicks", "", gstorm.FieldsGrouping, "user")
		b.BoltFunc("sink", func(_ context.Context, t *gstorm.Tuple, _ *gstorm.Collector) error {
			values, err := t.Decode()
			mu.Lock()
			defer mu.Unlock()
			got = append(got, fmt.Sprint(time.Since(began).Round(500*time.Millisecond), values))
			return err
		}).From("visits", "", gstorm.Shuffle)
		run(t, b)
		want := []string{"1s [bob 1]", "4.5s [eve 1]", "4.5s [bob 1]", "6s [eve 1]"}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("visits (-want +got):\n%s", diff)
		}
	})
}
