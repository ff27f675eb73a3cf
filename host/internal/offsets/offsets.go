// Package offsets reads the offsets of a spout in Go.
package offsets

import (
	"encoding/json"
	"maps"
	"sync"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
)

// Reader supplies the offsets of a spout in Go for checkpoints. The last checkpoint of a run is taken after the spout was closed,
// when it may no longer be able to tell them.
type Reader struct {
	mu    sync.Mutex
	spout gstorm.Positioned // nil after freeze
	last  map[string]json.RawMessage
	err   error
}

// Of returns the reader of a spout.
func Of(spout gstorm.Positioned) *Reader { return &Reader{spout: spout} }

// Positions returns the spout's offsets, by name.
func (o *Reader) Positions() (map[string]json.RawMessage, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.read()
	return o.last, o.err
}

// Freeze reads the final offsets. It is called before the spout is closed, and does nothing for nil.
func (o *Reader) Freeze() {
	if o == nil {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.read()
	o.spout, o.last = nil, maps.Clone(o.last)
}

func (o *Reader) read() {
	if o.spout != nil {
		o.err = guard.Call(func() (err error) {
			o.last, err = o.spout.Positions()
			return err
		})
	}
}
