package agent

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/gstorm/gstorm/cluster/gossip"
	"github.com/gstorm/gstorm/internal/sys/replacefile"
)

// clusterFile is the file cluster.json of a data folder, which says to which cluster the folder belongs. Two clusters may have
// the same name, so there is an id too: the first leader generates it, and agents that join take it over.
type clusterFile struct {
	path string

	mu     sync.Mutex // guards all below
	record clusterRecord
}

type clusterRecord struct {
	Name string `json:"name"`
	ID   string `json:"id"` // empty until the agent belongs to a cluster
}

// openClusterFile reads the cluster file of a data folder. It returns an error if the folder belongs to a cluster with another
// name.
func openClusterFile(data, name string) (*clusterFile, error) {
	f, err := readClusterFile(data)
	if errors.Is(err, fs.ErrNotExist) {
		f.record.Name = name
		return f, nil
	}
	if err != nil {
		return nil, err
	}
	if f.record.Name != name {
		return nil, fmt.Errorf("the data directory %s belongs to the cluster %q, but the agent is configured for %q: give it another directory (setting data), or set cluster to %[2]s",
			data, f.record.Name, name)
	}
	return f, nil
}

// readClusterFile reads the cluster file of a data folder. The error is fs.ErrNotExist if there is none yet.
func readClusterFile(data string) (*clusterFile, error) {
	f := &clusterFile{path: filepath.Join(data, "cluster.json")}
	text, err := os.ReadFile(f.path)
	if errors.Is(err, fs.ErrNotExist) {
		return f, err
	}
	if err == nil {
		err = json.Unmarshal(text, &f.record)
	}
	if err != nil {
		return nil, fmt.Errorf("the file that names the data directory's cluster can't be read: %s: %w", f.path, err)
	}
	return f, nil
}

// id returns the cluster's id, or "" if the agent does not belong to a cluster yet.
func (f *clusterFile) id() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.record.ID
}

// save writes the cluster's id into the file. From then on the agent belongs to that cluster.
func (f *clusterFile) save(id string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	record := clusterRecord{f.record.Name, id}
	text, err := json.Marshal(record)
	if err == nil {
		err = replacefile.Write(f.path, text)
	}
	if err == nil {
		f.record = record
	}
	return err
}

// adoptClusterID takes over the cluster's id from the other agents if this agent has none. The first leader of a new cluster
// generates the id.
func (a *Agent) adoptClusterID() {
	if a.clusterFile.id() != "" {
		return
	}
	id := ""
	members, _ := a.gossip.Members()
	for _, m := range members {
		if m.Status == gossip.Alive && m.Meta.Cluster != "" {
			id = m.Meta.Cluster
		}
	}
	if id == "" && a.consensus.Leader().ID == a.id {
		id = strings.ToLower(rand.Text()[:8])
	}
	if id == "" {
		return
	}
	if err := a.clusterFile.save(id); err != nil {
		if a.logLimit.Allow("cluster id") {
			a.log.Error("the id of the cluster can't be written to the data directory", "error", err)
		}
		return
	}
	a.log.Debug("the agent belongs to a cluster", slog.String("id", id))
}
