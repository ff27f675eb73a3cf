package page

import (
	"context"

	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/service/standing"
	"github.com/gstorm/gstorm/monitor"
)

// Queries implements operations.Backend.
func (b backend) Queries(t *monitor.Topology) []standing.Query {
	state, _ := b.Member.Consensus.State()
	found, err := state.ByID(t.ID)
	if err != nil { // the topology has just ended
		return nil
	}
	return found.Queries
}

// queriesPart is how many bytes of queries one command has. Much larger entries of the log would delay the leader's heartbeats.
const queriesPart = 256 << 10

// ChangeQueries implements operations.Backend. The topology's workers get the queries from the leader.
func (b backend) ChangeQueries(ctx context.Context, t *monitor.Topology, c standing.Change) error {
	part, size := standing.Change{Drop: c.Drop}, 0
	for _, q := range c.Add {
		q.By = web.By(ctx, "")
		if size >= queriesPart {
			if err := b.changeQueries(ctx, t, part); err != nil {
				return err
			}
			part, size = standing.Change{}, 0
		}
		part.Add = append(part.Add, q)
		size += len(q.Text)
	}
	return b.changeQueries(ctx, t, part)
}

func (b backend) changeQueries(ctx context.Context, t *monitor.Topology, c standing.Change) error {
	return web.PageError(b.Member.Apply(web.By(ctx, ""), &fsm.ChangeQueries{Name: t.Name, Change: c}))
}
