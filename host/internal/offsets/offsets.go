package task

import (
	"encoding/json"
	"maps"
	"sync"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
)

// Offsets supplies the offsets of a spout in Go for checkpoints. The last checkpoint of a run is taken after the spout was closed,
// when it may no longer be able to tell them.
type Offsets struct {
	mu    sync.Mutex
	spout gstorm.Positioned // nil after freeze
	last  map[string]json.RawMessage
	err   error
}

// positions returns the spout's offsets, by name.
func (o *Offsets) positions() (map[string]json.RawMessage, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.read()
	return o.last, o.err
}

// Freeze reads the final offsets. It is called before the spout is closed, and does nothing for nil.
func (o *Offsets) Freeze() {
	if o == nil {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.read()
	o.spout, o.last = nil, maps.Clone(o.last)
}

func (o *Offsets) read() {
	if o.spout != nil {
		o.err = guard.Call(func() (err error) {
			o.last, err = o.spout.Positions()
			return err
		})
	}
}
