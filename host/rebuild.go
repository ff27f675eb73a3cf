package host

import (
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/rebuild"
	"github.com/gstorm/gstorm/host/internal/stored"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/state"
)

// The hidden tasks of a rebuild exist only inside workers. This file adds them to what comes in, and removes them from what goes out.

// ErrResume is an ErrAnew that also a worker without a Share can return: the caller runs the topology again, from the last checkpoint.
var ErrResume = rebuild.ErrResume

// withHidden returns the share with the hidden tasks of a plan that belong to it.
func (o *Share) withHidden(p *plan.Plan) *Share {
	if o == nil || p.Rebuild == nil {
		return o
	}
	extended := *o
	extended.Tasks, extended.Self.Tasks = p.WithHidden(o.Tasks), p.WithHidden(o.Self.Tasks)
	return &extended
}

func peersWithHidden(p *plan.Plan, peers []transfer.Peer) []transfer.Peer {
	peers = slices.Clone(peers)
	for i := range peers {
		peers[i].Tasks = p.WithHidden(peers[i].Tasks)
	}
	return peers
}

// newBuiltinBolt returns an instance of a built-in bolt that is no task.
func (w *Worker) newBuiltinBolt(c *plan.Component) (gstorm.Bolt, error) {
	_, newBolt, err := w.constructors(c)
	if err != nil {
		return nil, err
	}
	return newBolt(), nil
}

// hide removes the hidden tasks from a snapshot. Their errors and stuck tuples appear as those of the visible components.
func (w *Worker) hide(s *stats.Snapshot) {
	p := w.env.Plan
	if p.Rebuild == nil {
		return
	}
	hidden := func(id string) bool { return p.Visible().Component(id) == nil }
	s.Components = slices.DeleteFunc(s.Components, func(c stats.Component) bool { return hidden(c.ID) })
	s.Tasks = slices.DeleteFunc(s.Tasks, func(t stats.Task) bool { return hidden(t.Component) })
	s.Streams = slices.DeleteFunc(s.Streams, func(stream stats.Stream) bool { return hidden(stream.Component) })
	s.Edges = slices.DeleteFunc(s.Edges, func(e stats.Edge) bool { return hidden(e.Component) })
	s.States = slices.DeleteFunc(s.States, func(state stats.State) bool { return hidden(state.Component) })
	s.Metrics = slices.DeleteFunc(s.Metrics, func(m stats.Metric) bool { return hidden(m.Component) })
	s.Vitals[0].Tasks = slices.DeleteFunc(s.Vitals[0].Tasks, func(t stats.TaskVitals) bool { return t.ID > len(p.Visible().Tasks) })
	for i := range s.Errors {
		e := &s.Errors[i]
		c := p.Component(e.Component)
		e.Component, e.Task = c.Visible().ID, c.VisibleTask(e.Task)
	}
	for i := range s.Stuck {
		s.Stuck[i].Component = p.Component(s.Stuck[i].Component).Visible().ID
	}
	for _, t := range s.Tasks {
		if t.Time != nil && (t.Time.WaitsFor > len(p.Visible().Tasks) || w.rebuild.Phase() < plan.Rebuilt && slices.Contains(p.Rebuild.Branch, t.Component)) {
			t.Time.WaitsFor = 0
		}
	}
}

// OutboxTuples returns the tuples in a stored value of state.Outbox.
func OutboxTuples(waiting state.Waiting) (tuples []*gstorm.Tuple, err error) {
	for _, group := range waiting.Groups {
		list, err := stored.ReadList(group)
		if err != nil {
			return nil, err
		}
		tuples = append(tuples, list.Tuples()...)
	}
	return tuples, nil
}
