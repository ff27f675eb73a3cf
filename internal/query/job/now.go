package job

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/syntax"
)

// A release has read now() once for each row, so its state lacks the rows that would have to expire. Such state keeps that plan until it
// is rebuilt. The format of its keys tells the two apart; see spec/sql.md.

// planAtArrival returns the plan by which a release has run the statements of p, if that can replace p in a running bolt; otherwise nil.
func planAtArrival(statements []string, p *planner.Plan) *planner.Plan {
	if !p.FollowsClock || len(p.Stages) > 1 { // each stage would have to choose the same
		return nil
	}
	released, err := replanAs(statements, release{atArrival: true})
	if err != nil || released.FollowsClock {
		return nil
	}
	sameKey := (released.Key == nil) == (p.Key == nil) && slices.Equal(released.Key, p.Key)
	if !sameKey {
		return nil
	}
	return released
}

// warnOfStamps names the places at which a statement that keeps a table reads the time only once for each row.
func (c *compiler) warnOfStamps(s *syntax.Statement, p *planner.Plan) {
	keepsTable := s.View != nil || s.Insert != nil && p.Key != nil
	if !keepsTable && !p.Updating {
		return
	}
	for _, at := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(p.AtArrival, p.Stamps)))) {
		const stays = "this reads the time once for each row, so the result does not change as time passes"
		switch inCondition := slices.Contains(p.AtArrival, at); {
		case !p.Updating && !inCondition && !slices.Contains(p.Delays, at): // a column such as loaded_at
		case p.Updating && inCondition:
			c.warn(at, stays, "write PROCTIME() if that is meant; rows expire before an aggregate without a window, or after the window")
		default:
			c.warn(at, stays, "write PROCTIME() if that is meant, or (SELECT now()) for the current time")
		}
	}
}

// warnOfArrival is called after the restore.
func (k *keeper) warnOfArrival() {
	isFirstTask := k.peers == nil || k.peers.Index == 0
	if k.atArrival != nil && !k.plan.FollowsClock && isFirstTask {
		k.log.Warn("rows do not leave the result as now() advances, because the query's state was stored without them",
			"hint", "run it once with --rebuild and the name of its table")
	}
}
