package topologies

import (
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// endedTopology describes a topology that has ended, in the form that is used for running ones.
func endedTopology(e *fsm.Ended) api.Topology {
	t := api.Topology{
		Name: e.Name, ID: e.ID, Status: api.Ended, State: e.State(), Version: e.Version, Submitted: e.Submitted, By: e.By,
		End: &api.End{At: e.At, Ending: e.Ending, Trees: e.Trees},
	}
	if e.Final != nil {
		t.Components = len(e.Final.Components)
		for i := range e.Final.Components {
			t.Tasks += e.Final.Components[i].Tasks
		}
	}
	return t
}

// endedStatus returns all details of a topology that has ended.
func endedStatus(state *fsm.State, e *fsm.Ended) api.TopologyStatus {
	s := api.TopologyStatus{Topology: endedTopology(e)}
	if e.Final != nil {
		s.Stats = *e.Final
		s.Stats.State, s.Stats.Reason = endState(e.Ending.How), e.Ending.Why
	}
	if v := VersionOf(state, e); v != nil {
		s.File, s.Bundle = v.Source.File, v.Source.Bundle
	}
	return s
}

// endState returns the state of a run that has ended in the same way.
func endState(how fsm.How) string {
	switch how {
	case fsm.Finished:
		return stats.Finished
	case fsm.Failed:
		return stats.Failed
	}
	return stats.Stopped
}

// VersionOf returns what an ended topology ran last, or nil if that is forgotten.
func VersionOf(state *fsm.State, e *fsm.Ended) *fsm.Version {
	for _, v := range state.Versions[e.Name] {
		if v.ID == e.ID && v.Number == e.Version {
			return v
		}
	}
	return nil
}
