package page

import (
	"context"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/observe/loglevel"
	"github.com/gstorm/gstorm/monitor"
)

// LogLevels implements monitor.LogLevels.
func (p *Page) LogLevels(t *monitor.Topology) []loglevel.Level {
	state, _ := p.Member.Consensus.State()
	found, err := state.ByID(t.ID)
	if err != nil { // the topology has just ended
		return nil
	}
	return loglevel.InForce(found.LogLevels, time.Now())
}

// SetLogLevel implements monitor.LogLevels. The topology's workers get the level from the leader.
func (p *Page) SetLogLevel(ctx context.Context, t *monitor.Topology, l loglevel.Level) error {
	return web.PageError(p.Member.Apply(web.By(ctx, ""), &fsm.SetLogLevel{Name: t.Name, Level: l, At: time.Now().UTC()}))
}
