package agent

import (
	"context"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/observe/loglevel"
	"github.com/gstorm/gstorm/monitor"
)

// LogLevels implements monitor.LogLevels.
func (p *page) LogLevels(t *monitor.Topology) []loglevel.Level {
	state, _ := p.consensus.State()
	found, err := state.ByID(t.ID)
	if err != nil { // the topology has just ended
		return nil
	}
	return loglevel.InForce(found.LogLevels, time.Now())
}

// SetLogLevel implements monitor.LogLevels. The topology's workers get the level from the leader.
func (p *page) SetLogLevel(ctx context.Context, t *monitor.Topology, l loglevel.Level) error {
	return pageError(p.apply(by(ctx, ""), &fsm.SetLogLevel{Name: t.Name, Level: l, At: time.Now().UTC()}))
}

// pageError returns an error in the form that package ui answers with, or nil if there is none.
func pageError(err error) error {
	if err == nil {
		return nil
	}
	return toAPIError(err)
}
