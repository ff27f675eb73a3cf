package host_test

import (
	"context"
	"net/http"
	"testing"

	"github.com/gstorm/gstorm"
)

// A worker whose tasks move waits for the call that another worker has begun. New calls are refused, so that they can be sent again, until the
// tasks have another worker.
func TestCallsOutliveAWorkerThatLeaves(t *testing.T) {
	held := make(chan *gstorm.Held, 1)
	build := func() *gstorm.Builder {
		b := words(map[string]any{"timeout": 60})
		b.BoltFunc("hold", func(_ context.Context, tuple *gstorm.Tuple, out *gstorm.Collector) error {
			text, err := tuple.String("text")
			if text == "a slow call" {
				held <- out.Hold(tuple)
			}
			return err
		}).From("calls", "", gstorm.Shuffle)
		return b
	}
	var stay, move []int
	for _, task := range planOf(t, build()).Tasks {
		if task.Component == "unique" {
			move = append(move, task.ID)
		} else {
			stay = append(stay, task.ID)
		}
	}
	c := newCrew(t, build, stay, move)
	c.startAll()
	function := &served{Worker: c.members[0].worker}
	answered := make(chan error, 1)
	go func() {
		got, err := function.ask(t.Context(), "words", `["a slow call"]`)
		if err == nil && got != `{"n": 3}` {
			t.Errorf("the answer is %s", got)
		}
		answered <- err
	}()
	slow := <-held

	c.members[1].worker.Leave("its tasks move")
	var err error
	for err == nil {
		_, err = function.ask(t.Context(), "words", `["quick"]`)
	}
	if e := failure(t, err); e.Status != http.StatusServiceUnavailable {
		t.Fatalf("a call while the worker leaves: %v", err)
	}
	slow.Ack()
	if err := <-answered; err != nil {
		t.Fatalf("the call that was under way: %v", err)
	}
	if err := <-c.members[1].ended; err != nil {
		t.Error(err)
	}
	c.members[1] = nil
	c.introduce()
	if _, err := function.ask(t.Context(), "words", `["quick"]`); failure(t, err).Status != http.StatusServiceUnavailable {
		t.Errorf("a call while tasks have no worker: %v", err)
	}

	c.start(1)
	if got, err := function.ask(t.Context(), "words", `["two words"]`); err != nil || got != `{"n": 2}` {
		t.Errorf("after the move: %s, %v", got, err)
	}
}
