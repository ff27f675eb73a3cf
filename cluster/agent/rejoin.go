package agent

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/gstorm/gstorm/cluster/agent/internal/datadir"
	"github.com/gstorm/gstorm/cluster/agent/internal/member"
)

// LeftBehindError says that the agent's cluster was recovered without it. Rejoin prepares its data folder for joining the
// recovered cluster. A new Agent can then be run with the folder.
type LeftBehindError = member.LeftBehindError

// Rejoin prepares the data folder of an agent, so that the agent can join the recovered cluster as a new member. The agent must not
// be running. Rejoin renames the copy of the old cluster's log, and gives the node a new id, because agents of the old cluster would
// otherwise take it for a member of theirs.
func Rejoin(data string, e *LeftBehindError, log *slog.Logger) error {
	file, err := datadir.ReadClusterFile(data)
	if err != nil {
		return err
	}
	// In this order the folder never belongs to a member of both clusters.
	aside, err := setAside(filepath.Join(data, "log"), file.ID())
	if err != nil {
		return err
	}
	if err := os.Remove(datadir.NodeFile(data)); err != nil && !os.IsNotExist(err) {
		return err
	}
	if err := file.Save(e.Cluster); err != nil {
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
