package bucket

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// pod is a run of a group that tries to become the owner in the background.
type pod struct {
	*running
	options Options
	done    chan struct{}
	err     error
}

func newPod(t *testing.T, objects Objects, host string, change func(*Handover)) *pod {
	p := &pod{running: &running{t: t}, options: Options{
		Topology: "job", Host: host, Dir: filepath.Join(t.TempDir(), "state"), Logger: slog.New(slog.DiscardHandler),
		Handover: Handover{Group: "jobs", Check: func() (bool, error) { return false, nil }},
	}}
	if change != nil {
		change(&p.options.Handover)
	}
	p.acquire(objects)
	return p
}

func (p *pod) acquire(objects Objects) {
	done := make(chan struct{})
	p.done = done
	go func() {
		defer close(done)
		if p.Mirror, p.err = Acquire(p.t.Context(), objects, p.options); p.err == nil {
			p.store, p.err = p.TakeStore()
		}
	}()
	p.t.Cleanup(func() {
		if <-done; p.Mirror != nil {
			_, _ = p.Close(), p.store.Close()
		}
	})
}

// owns waits until the pod is the owner, and returns how long that took.
func (p *pod) owns() time.Duration {
	p.t.Helper()
	began := time.Now()
	<-p.done
	p.must(p.err)
	return time.Since(began)
}

func (p *pod) fails(with string) {
	p.t.Helper()
	if <-p.done; p.err == nil || !strings.Contains(p.err.Error(), with) {
		p.t.Errorf("the error is %v, and should have %q", p.err, with)
	}
}

// handOver waits for a request, and makes the pod a standby.
func (p *pod) handOver(objects Objects) Successor {
	s := <-p.Asked()
	p.must(errors.Join(p.put("last of "+p.options.Host, "1"), p.Close(), p.store.Close()))
	p.options.Handover.Standby = true
	p.acquire(objects)
	return s
}

func (p *pod) waits(d time.Duration) bool {
	select {
	case <-p.done:
		return false
	case <-time.After(d):
		return true
	}
}

func TestAStandbyFollowsAndTakesTheStateBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		objects := newMemory()
		old := newPod(t, objects, "old", nil)
		old.owns()
		old.must(old.put("a", "1"))
		next := newPod(t, objects, "next", func(h *Handover) { h.Check = func() (bool, error) { return true, nil } })
		if s := old.handOver(objects); !s.Drain || !strings.HasPrefix(s.ID, "next/") {
			t.Errorf("the request is %+v", s)
		}
		if pause := next.owns(); pause > successorEvery || !next.OnTrial() {
			t.Errorf("the successor has taken %v; on trial: %v", pause, next.OnTrial())
		}
		next.Pass()
		want := map[string]string{"a": "1", "last of old": "1"}
		for i := range 100 { // enough for several bases, of which the standby misses some
			key := fmt.Sprint(i % 5)
			want[key] = strings.Repeat(fmt.Sprint(1+i%9), 100_000)
			if next.must(next.put(key, want[key])); !old.waits(time.Duration(i/60) * time.Second) {
				t.Fatalf("the standby has acted beside an owner that is alive: %v", old.err)
			}
		}
		next.must(next.Close())
		if old.owns(); old.OnTrial() || !maps.Equal(want, valuesIn(t, old.options.Dir)) {
			t.Errorf("the standby has other values; on trial: %v", old.OnTrial())
		}
	})
}

func TestAVersionThatFailsItsTrialPausesTheTopologyOnce(t *testing.T) {
	for _, reason := range []string{"a bolt only fails", "it crashed or was killed"} {
		synctest.Test(t, func(t *testing.T) {
			objects := newMemory()
			var killed atomic.Bool
			old := newPod(t, objects, "old", nil)
			old.owns()
			broken := newPod(t, &faulty{objects, func(do func() error) error {
				if killed.Load() {
					return errNetwork
				}
				return do()
			}}, "broken", nil)
			old.handOver(objects)
			broken.owns()
			killed.Store(strings.Contains(reason, "killed"))
			broken.Fail(reason)
			_ = broken.Close()
			restarted := newPod(t, objects, "broken", nil)
			old.owns()
			restarted.fails("has failed its trial before, so it does not take over again: " + reason)

			fixed := newPod(t, objects, "fixed", nil)
			old.handOver(objects)
			fixed.owns()
		})
	}
}

func TestWhatMustNotTakeOverLeavesTheOwnerAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		objects := newMemory()
		old := newPod(t, objects, "old", nil)
		old.owns()
		newPod(t, objects, "a", func(h *Handover) { h.Check = func() (bool, error) { return false, errors.New("no fit") } }).fails("no fit")
		newPod(t, objects, "b", func(h *Handover) { h.Group = "others" }).fails(`belongs to the deployment "jobs", not to "others"`)
		newPod(t, objects, "c", func(h *Handover) { h.Group = "" }).fails("is in use by the run old/")
		if old.must(old.put("a", "1")); len(old.Asked()) > 0 {
			t.Error("the owner was asked to hand over")
		}
	})
}

func TestAStandbyResumesIfItsSuccessorIsGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		objects := newMemory()
		old := newPod(t, objects, "old", nil)
		old.owns()
		h, etag, err := readHead(t.Context(), objects)
		old.must(errors.Join(err, ask(t.Context(), objects, h, etag, Successor{ID: "gone"})))
		old.handOver(objects)
		if pause := old.owns(); pause > heartbeat+lookEvery {
			t.Errorf("the pause is %v", pause)
		}
	})
}

func TestAnOutageDoesNotMakeAStandbyTheOwner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		objects := &interrupted{Objects: newMemory()}
		old := newPod(t, objects, "old", nil)
		old.owns()
		next := newPod(t, objects, "next", nil)
		old.handOver(objects)
		next.owns()
		next.Pass()
		for _, down := range []bool{false, true, false} {
			if objects.down.Store(down); !old.waits(time.Minute + 100*time.Millisecond) {
				t.Fatalf("the standby has ended or taken over: %v", old.err)
			}
		}
		next.must(next.put("a", "1"))
	})
}
