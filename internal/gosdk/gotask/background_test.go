package gotask

import (
	"context"
	"io"
	"testing"

	"github.com/gstorm/gstorm"
)

// leaver leaves its tuples to a goroutine.
type leaver struct {
	gstorm.BoltFunc
	task *gstorm.TaskContext
}

func (l *leaver) Open(_ context.Context, task *gstorm.TaskContext) error {
	l.task = task
	return nil
}

// TestAProcessWaitsForWorkInTheBackground, and says for what.
func TestAProcessWaitsForWorkInTheBackground(t *testing.T) {
	release := make(chan struct{})
	b := &leaver{}
	b.BoltFunc = func(_ context.Context, _ *gstorm.Tuple, out *gstorm.Collector) error {
		b.task.Go("upload", func(context.Context) { <-release })
		return nil
	}
	h := begin(t, bolt(b), nil)
	h.hear("pid")
	h.tuples(1, []any{"a", 1})
	h.hear("background", "ack 1") // should it be killed now, something is lost
	_ = h.to.Close()
	h.hear("end")
	if h.m.Msg != "upload" {
		t.Errorf("it waits for %q", h.m.Msg)
	}
	close(release)
	h.hear("background")
	if !h.m.Idle {
		t.Error("it still has work")
	}
	h.hear("end")
	if err := h.reader.Next(&h.m); err != io.EOF {
		t.Errorf("%v after its end", err)
	}
}
