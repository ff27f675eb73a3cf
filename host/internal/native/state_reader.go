package native

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/task"
)

// stateReader reads the state of the task of another component that has the same keys (gstorm.Collector.Kept).
type stateReader struct {
	of   string // ID of the component
	task *task.Task
	key  tupleKey
}

// readState returns how a task reads the state of another component; nil: it reads none.
func readState(t *task.Task) (*stateReader, error) {
	w := t.Env
	of := w.Plan.Component(t.Component.ReadsStateOf())
	if of == nil {
		return nil, nil
	}
	beside := w.Tasks[of.TaskIDs[t.Index]]
	if beside == nil { // the leader of the cluster is older, and does not place them together
		return nil, fmt.Errorf("bolt %q reads the state of %q, which is in another worker: all agents have to run this version of gstorm, or a later one", t.Component.ID, of.ID)
	}
	beside.Memory.Shared = true
	return &stateReader{of: of.ID, task: beside}, nil
}

// Kept implements gstorm.KeptSink.
func (s *nativeSink) Kept(name string) (any, error) {
	switch {
	case s.reads == nil:
		return nil, fmt.Errorf("there is no component whose state can be read: the setting %s names one", gstorm.StateOf)
	case len(s.anchors) == 0:
		return nil, errors.New("the state of another component can only be read for a tuple")
	}
	value, err := s.reads.read(s.bolt, name)
	if err != nil {
		return nil, fmt.Errorf("read the state of %q: %w", s.reads.of, err)
	}
	return value, nil
}

func (r *stateReader) read(b *nativeBolt, name string) (any, error) {
	if err := r.key.find(b); err != nil {
		return nil, err
	}
	m := r.task.Memory
	if m.Table == nil {
		if m.Teller == nil {
			return nil, errors.New("it has none")
		}
		values, err := r.key.values(&b.tuple)
		if err != nil {
			return nil, err
		}
		return m.Teller.Tell(values)
	}
	if name == "" && len(m.Names) > 0 {
		name = m.Names[0]
	}
	text, err := m.Text(name, r.key.bytes())
	if text == nil || err != nil {
		return nil, err
	}
	return decoded(text)
}

// decoded returns a value as tuples from other processes have it.
func decoded(text json.RawMessage) (any, error) {
	t := gstorm.Tuple{Source: &gstorm.Source{}, JSON: append(append([]byte{'['}, text...), ']')}
	values, err := t.Decode()
	if err != nil {
		return nil, err
	}
	return values[0], nil
}
