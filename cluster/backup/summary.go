package backup

import (
	"maps"
	"slices"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
)

// Format is the newest version of the format that is written and read. It has to be increased when an older gstorm would restore a new
// backup incorrectly.
const Format = 2

// statelessFormat is the format of a backup without states, which older versions read, too.
const statelessFormat = 1

// Summary describes the content of a backup.
type Summary struct {
	Format     int        `json:"gstorm_backup"`
	Cluster    string     `json:"cluster"`
	At         time.Time  `json:"at"`
	Version    string     `json:"version"`  // version of the gstorm that has written it
	Revision   uint64     `json:"revision"` // revision of the state
	Topologies []Topology `json:"topologies"`
	// Secrets are the names of the secrets. Their values are sealed with the cluster's gossip key.
	Secrets []string `json:"secrets,omitempty"`
	// Missing are the hashes of bundles that no agent had when the backup was made.
	Missing []string `json:"missing,omitempty"`
	// States are the names of the topologies whose state is included.
	States []string `json:"states,omitempty"`
}

// Topology is a topology in a backup.
type Topology struct {
	Name    string     `json:"name"`
	ID      string     `json:"id"`
	Status  fsm.Status `json:"status"`
	Version int        `json:"version"`
	File    string     `json:"file"`
	Bundle  string     `json:"bundle"` // hash of its bundle
}

// Summarize returns the summary of a state. The caller sets Cluster, At, Version and Missing.
func Summarize(s *fsm.State) Summary {
	sum := Summary{Format: statelessFormat, Revision: s.Revision, Topologies: []Topology{}, Secrets: slices.Sorted(maps.Keys(s.Secrets))}
	for _, t := range s.Sorted() {
		sum.Topologies = append(sum.Topologies, Topology{
			Name: t.Name, ID: t.ID, Status: t.Status, Version: t.Version, File: t.Source.File, Bundle: t.Source.Bundle,
		})
	}
	return sum
}
