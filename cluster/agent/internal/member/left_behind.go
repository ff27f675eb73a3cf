package member

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"

	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/gossip"
)

// LeftBehindError says that the agent's cluster was recovered without it. Rejoin prepares its data folder for joining the
// recovered cluster. A new Agent can then be run with the folder.
type LeftBehindError struct{ Cluster string } // the id of the recovered cluster

// Error says what has happened.
func (e *LeftBehindError) Error() string {
	return "the cluster was recovered without this agent (gstorm agent --recover)"
}

// noteLeftBehind makes TellLeftBehind tell the agent at an address that the cluster was recovered without it. If too many agents
// are waiting for that, it does nothing, because gossip calls it again at the next contact.
func (me *Member) noteLeftBehind(address string) {
	select {
	case me.behind <- address:
	default:
	}
}

// TellLeftBehind tells agents that the cluster was recovered without them, until ctx ends.
func (me *Member) TellLeftBehind(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case address := <-me.behind:
			limited, cancel := context.WithTimeout(ctx, AskNodes)
			if err := me.At(address).ReportLeftBehind(limited, api.LeftBehind{Cluster: me.clusterFile.ID()}); err != nil {
				me.Log.Debug("an agent can't be notified that the cluster was recovered without it", slog.String("address", address), "error", err)
			}
			cancel()
		}
	}
}

// postLeftBehind takes the message of a member of the recovered cluster that the cluster was recovered without this agent.
func (me *Member) postLeftBehind(w http.ResponseWriter, r *http.Request) error {
	var b api.LeftBehind
	if err := web.Decode(r, &b); err != nil {
		return err
	}
	if own := me.clusterFile.ID(); !gossip.Succeeds(b.Cluster, own) {
		return &fsm.ConflictError{Reason: fmt.Sprintf("the cluster %q was not recovered from this agent's cluster, %q", b.Cluster, own)}
	}
	select {
	case me.left <- &LeftBehindError{b.Cluster}:
	default: // the agent knows already
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// AwaitLeftBehind returns a *LeftBehindError as soon as the agent is told that it was left behind.
func (me *Member) AwaitLeftBehind(ctx context.Context) error {
	select {
	case err := <-me.left:
		return err
	case <-ctx.Done():
		return nil
	}
}

// Routes returns the routes of this package, by pattern.
func (me *Member) Routes() map[string]web.Route {
	return map[string]web.Route{
		"POST /v1/internal/left-behind": {Role: web.Internal, Handle: me.postLeftBehind},
	}
}
