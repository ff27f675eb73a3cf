package agent

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"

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

// Rejoin prepares the data folder of an agent, so that the agent can join the recovered cluster as a new member. The agent must not
// be running. Rejoin renames the copy of the old cluster's log, and gives the node a new id, because agents of the old cluster would
// otherwise take it for a member of theirs.
func Rejoin(data string, e *LeftBehindError, log *slog.Logger) error {
	file, err := readClusterFile(data)
	if err != nil {
		return err
	}
	// In this order the folder never belongs to a member of both clusters.
	aside, err := setAside(filepath.Join(data, "log"), file.record.ID)
	if err != nil {
		return err
	}
	if err := os.Remove(nodeFile(data)); err != nil && !os.IsNotExist(err) {
		return err
	}
	if err := file.save(e.Cluster); err != nil {
		return err
	}
	log.Warn("the cluster was recovered without this agent, which joins it as a new member; changes that only the old cluster has are not in the new one",
		slog.String("old_log", aside))
	return nil
}

// setAside appends the id of the log's cluster to the log's name, and returns the new name. It never replaces an existing file.
func setAside(log, id string) (string, error) {
	aside := log + "-" + id
	for n := 2; ; n++ {
		if _, err := os.Stat(aside); os.IsNotExist(err) {
			break
		}
		aside = fmt.Sprintf("%s-%s-%d", log, id, n)
	}
	if err := os.Rename(log, aside); err != nil && !os.IsNotExist(err) {
		return "", err
	}
	return aside, nil
}

// noteLeftBehind makes tellLeftBehind tell the agent at an address that the cluster was recovered without it. If too many agents
// are waiting for that, it does nothing, because gossip calls it again at the next contact.
func (a *Agent) noteLeftBehind(address string) {
	select {
	case a.behind <- address:
	default:
	}
}

// tellLeftBehind tells agents that the cluster was recovered without them, until ctx ends.
func (a *Agent) tellLeftBehind(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case address := <-a.behind:
			limited, cancel := context.WithTimeout(ctx, askNodes)
			if err := a.at(address).ReportLeftBehind(limited, api.LeftBehind{Cluster: a.clusterFile.id()}); err != nil {
				a.log.Debug("an agent can't be notified that the cluster was recovered without it", slog.String("address", address), "error", err)
			}
			cancel()
		}
	}
}

// postLeftBehind takes the message of a member of the recovered cluster that the cluster was recovered without this agent.
func (a *Agent) postLeftBehind(w http.ResponseWriter, r *http.Request) error {
	var b api.LeftBehind
	if err := read(r, &b); err != nil {
		return err
	}
	if own := a.clusterFile.id(); !gossip.Succeeds(b.Cluster, own) {
		return &fsm.ConflictError{Reason: fmt.Sprintf("the cluster %q was not recovered from this agent's cluster, %q", b.Cluster, own)}
	}
	select {
	case a.left <- &LeftBehindError{b.Cluster}:
	default: // the agent knows already
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// awaitLeftBehind returns a *LeftBehindError as soon as the agent is told that it was left behind.
func (a *Agent) awaitLeftBehind(ctx context.Context) error {
	select {
	case err := <-a.left:
		return err
	case <-ctx.Done():
		return nil
	}
}
