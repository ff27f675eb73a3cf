package sharing

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/query/job"
	"github.com/gstorm/gstorm/internal/sql/logical"
	"github.com/gstorm/gstorm/internal/sql/physical"
)

// Merger combines the state of a reader with that of its views, which gives the state of a whole query. It keeps all values in memory. No tuple
// may be in flight to the reader or the views.
type Merger struct {
	layout Layout
	values map[string]map[string]json.RawMessage // by component and key
	views  map[string]*job.State                 // with the state of their own views
}

// NewMerger returns a merger for state with a layout.
func NewMerger(stored Layout) *Merger {
	return &Merger{layout: stored, values: map[string]map[string]json.RawMessage{}, views: map[string]*job.State{}}
}

// Add takes a stored value of a reader or of a view's bolt, and copies it.
func (m *Merger) Add(component, key string, value json.RawMessage) {
	if m.values[component] == nil {
		m.values[component] = map[string]json.RawMessage{}
	}
	m.values[component][strings.Clone(key)] = slices.Clone(value)
}

// Merge calls put with all values of a reader as a whole query. version is the one that has stored them.
func (m *Merger) Merge(reader string, version *job.Version, put func(key string, value json.RawMessage) error) error {
	state, err := m.restore(reader, version, m.layout.Readers[reader])
	if err != nil {
		return err
	}
	all := m.values[reader]
	delete(m.values, reader)
	if all == nil {
		all = map[string]json.RawMessage{}
	}
	if err := state.Save(func(key string, value json.RawMessage) { all[key] = value }); err != nil {
		return err
	}
	for _, key := range slices.Sorted(maps.Keys(all)) {
		if all[key] == nil {
			continue
		}
		if err := put(key, all[key]); err != nil {
			return err
		}
	}
	return nil
}

// restore returns the state of a component with that of the views that it reads.
func (m *Merger) restore(component string, version *job.Version, reads []string) (*job.State, error) {
	state, err := version.NewState()
	if err != nil {
		return nil, err
	}
	for _, key := range slices.Sorted(maps.Keys(m.values[component])) {
		if err := state.Restore(key, m.values[component][key]); err != nil {
			return nil, err
		}
	}
	for _, use := range physical.Uses(state.Plan.Stages[0].Root, reads) {
		view, err := m.view(use.View)
		if err != nil {
			return nil, fmt.Errorf("the view %s: %w", use.View, err)
		}
		edit := logical.Compare(m.layout.Views[use.View].Plan, state.Plan.LogicalOf(use))
		if edit.Changes != nil {
			return nil, fmt.Errorf("the view %s: %s", use.View, edit.Changes[0])
		}
		if err := state.Flow.AdoptView(use, view.Flow, edit.Layouts); err != nil {
			return nil, err
		}
	}
	return state, nil
}

func (m *Merger) view(name string) (*job.State, error) {
	if m.views[name] != nil {
		return m.views[name], nil
	}
	view := m.layout.Views[name]
	state, err := m.restore(BoltID(name), &view.Version, view.Reads)
	if err != nil {
		return nil, err
	}
	if _, lacking := state.Flow.ErrorRows(); lacking != nil { // a reader of fewer columns might compute the row, and retract what was never added
		return nil, fmt.Errorf("its state lacks a row that can't be computed: %w", lacking)
	}
	delete(m.values, BoltID(name))
	m.views[name] = state
	return state, nil
}
