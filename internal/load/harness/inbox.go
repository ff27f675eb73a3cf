package harness

import (
	"context"
	"encoding/json"
	"strconv"
	"sync"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/load/trial"
)

// inbox is the spout that emits what the test sends. It outlives restarts, and implements gstorm.Positioned, so that checkpoints store
// its watermark.
type inbox struct {
	mu          sync.Mutex // guards all below
	waiting     []trial.Emission
	finished    bool
	checkpoints int64
}

func (in *inbox) add(emissions []trial.Emission) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.waiting = append(in.waiting, emissions...)
}

func (in *inbox) finish() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.finished = true
}

func (in *inbox) isFinished() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.finished
}

// Next implements gstorm.Spout.
func (in *inbox) Next(_ context.Context, out *gstorm.SpoutCollector) error {
	next, ok, err := in.take()
	if ok {
		out.EmitTo(next.Stream, next.Values...)
	}
	return err
}

func (in *inbox) take() (next trial.Emission, ok bool, err error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if len(in.waiting) > 0 {
		next, in.waiting = in.waiting[0], in.waiting[1:]
		return next, true, nil
	}
	if in.finished {
		err = gstorm.ErrFinished
	}
	return next, false, err
}

// Positions implements gstorm.Positioned. The offset changes with each call, because a checkpoint with nothing but a new watermark is
// not written.
func (in *inbox) Positions() (map[string]json.RawMessage, error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.checkpoints++
	return map[string]json.RawMessage{"test": strconv.AppendInt(nil, in.checkpoints, 10)}, nil
}

// Seek implements gstorm.Positioned. There is nothing to rewind, because a restart follows a checkpoint of all that was sent.
func (in *inbox) Seek(map[string]json.RawMessage) error { return nil }
