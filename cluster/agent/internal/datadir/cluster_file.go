// Package datadir reads and writes the files in an agent's data directory that identify its node and its cluster.
package datadir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/gstorm/gstorm/internal/sys/replacefile"
)

// ClusterFile is the file cluster.json of a data folder, which says to which cluster the folder belongs. Two clusters may have
// the same name, so there is an id too: the first leader generates it, and agents that join take it over.
type ClusterFile struct {
	path string

	mu     sync.Mutex // guards all below
	record clusterRecord
}

type clusterRecord struct {
	Name string `json:"name"`
	ID   string `json:"id"` // empty until the agent belongs to a cluster
}

// OpenClusterFile reads the cluster file of a data folder. It returns an error if the folder belongs to a cluster with another
// name.
func OpenClusterFile(data, name string) (*ClusterFile, error) {
	f, err := ReadClusterFile(data)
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

// ReadClusterFile reads the cluster file of a data folder. The error is fs.ErrNotExist if there is none yet.
func ReadClusterFile(data string) (*ClusterFile, error) {
	f := &ClusterFile{path: filepath.Join(data, "cluster.json")}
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

// ID returns the cluster's id, or "" if the agent does not belong to a cluster yet.
func (f *ClusterFile) ID() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.record.ID
}

// Save writes the cluster's id into the file. From then on the agent belongs to that cluster.
func (f *ClusterFile) Save(id string) error {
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
