package trial

import (
	"encoding/json"
	"maps"
	"sync"

	"github.com/gstorm/gstorm"
)

// Recorder records what the components of a topology emit. The zero value can be used. Its methods may be called from any
// goroutine.
type Recorder struct {
	mu      sync.Mutex
	emitted map[string]map[string][]json.RawMessage
}

// Observe is the function for the host's Options.Observe.
func (r *Recorder) Observe(t *gstorm.Tuple) {
	text := Text(t)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.emitted == nil {
		r.emitted = map[string]map[string][]json.RawMessage{}
	}
	streams := r.emitted[t.Source.Component]
	if streams == nil {
		streams = map[string][]json.RawMessage{}
		r.emitted[t.Source.Component] = streams
	}
	streams[t.Source.Stream] = append(streams[t.Source.Stream], text)
}

// Emitted returns what has been recorded so far: the values of each tuple as a JSON array, by component and stream, in the order
// in which they were emitted.
func (r *Recorder) Emitted() map[string]map[string][]json.RawMessage {
	r.mu.Lock()
	defer r.mu.Unlock()
	emitted := make(map[string]map[string][]json.RawMessage, len(r.emitted))
	for component, streams := range r.emitted {
		emitted[component] = maps.Clone(streams)
	}
	return emitted
}

// Text returns the values of a tuple as a JSON array, which the caller may change. If values can't be written as JSON, as can
// happen with Go code, the array has a text that says so.
func Text(t *gstorm.Tuple) json.RawMessage {
	if t.JSON != nil {
		return append(json.RawMessage(nil), t.JSON...)
	}
	own := *t // a copy, because Decode stores the decoded values in the tuple
	values, err := own.Decode()
	if values == nil {
		values = gstorm.Values{}
	}
	var text json.RawMessage
	if err == nil {
		text, err = json.Marshal(values)
	}
	if err != nil {
		text, _ = json.Marshal([]string{"no JSON: " + err.Error()}) // a string can always be written as JSON
	}
	return text
}
