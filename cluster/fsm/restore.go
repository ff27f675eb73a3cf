package fsm

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/observe/events"
)

// skipped is how many ids, epochs and shapes are left out when a cluster continues from an old state: they may have been used
// since, and folders of workers with these ids may still exist.
const skipped = 1000

// partSize is roughly how many bytes of descriptions one part of a restore has. Much larger entries of the log would delay the
// leader's heartbeats.
const partSize = 1 << 20

// Restore restores some topologies of a backup. If a topology of the same name runs, it is upgraded to that of the backup. The
// nodes of the backup are not restored.
type Restore struct {
	Begin      *RestoreBegin        `json:"begin,omitempty"`      // in the first part only
	Topologies []Topology           `json:"topologies,omitempty"` // Version is used only if no topology of the name runs
	Versions   map[string][]Version `json:"versions,omitempty"`   // versions of Topologies, for names without versions in the cluster
	Until      time.Time            `json:"until"`                // until when running topologies may finish their tuples
	At         time.Time            `json:"at"`
	By         string               `json:"by,omitempty"`
	// Transitions are those of Topologies, by name.
	Transitions map[string]*Transition `json:"transitions,omitempty"`
}

// RestoreBegin is applied once for a backup, before its topologies.
type RestoreBegin struct {
	Names     []string `json:"names,omitempty"`     // of the topologies in all parts; others that run are killed
	Replace   bool     `json:"replace,omitempty"`   // if it is false and a topology runs, the restore is refused
	Submitted uint64   `json:"submitted,omitempty"` // State.Submitted of the backup
	Ended     []Ended  `json:"ended,omitempty"`
	Secrets   []Secret `json:"secrets,omitempty"` // they replace those of the same names
}

// NewRestore returns the commands that restore a backup in a cluster with the state s, in the order in which to apply them. The
// caller sets Replace, Until, At and By.
func NewRestore(backup, s *State) []*Restore {
	begin := &RestoreBegin{Submitted: backup.Submitted}
	begin.Ended = endedOf(backup)
	for _, name := range slices.Sorted(maps.Keys(backup.Secrets)) {
		begin.Secrets = append(begin.Secrets, *backup.Secrets[name])
	}
	part, size := &Restore{Begin: begin}, 0
	parts := []*Restore{part}
	for _, t := range backup.Sorted() {
		if t.Status == Killed {
			continue
		}
		if size >= partSize {
			part, size = &Restore{}, 0
			parts = append(parts, part)
		}
		begin.Names = append(begin.Names, t.Name)
		from := *t
		from.Version = max(t.Version+1, s.NextVersion(t.Name))
		part.Topologies = append(part.Topologies, from)
		size += len(t.Source.Description)
		if s.Versions[t.Name] != nil {
			continue
		}
		if part.Versions == nil {
			part.Versions = map[string][]Version{}
		}
		for _, v := range backup.VersionsOf(t.Name) {
			part.Versions[t.Name] = append(part.Versions[t.Name], *v)
			size += len(v.Source.Description)
		}
	}
	return parts
}

// endedOf returns the ended topologies of a backup. Only the latest have their final counts, so that the entry of the log is not too large.
func endedOf(backup *State) (list []Ended) {
	size := 0
	for _, e := range slices.Backward(backup.Ended) {
		from := *e
		if text, err := json.Marshal(from.Final); err != nil || size+len(text) > partSize {
			from.Final = nil
		} else {
			size += len(text)
		}
		list = append(list, from)
	}
	slices.Reverse(list)
	return list
}

func (c *Restore) name() string { return "restore" }

func (c *Restore) apply(s *State) error {
	for i := range c.Topologies {
		t := &c.Topologies[i]
		if err := cmp.Or(t.Status.settable(), s.checkTransition(c.Transitions[t.Name])); err != nil {
			return err
		}
		if is := s.Topologies[t.Name]; is != nil && is.Status == Killed {
			return stillEnding(is)
		}
	}
	if c.Begin != nil {
		if err := c.begin(s); err != nil {
			return err
		}
	}
	for i := range c.Topologies {
		c.restore(s, &c.Topologies[i])
	}
	return nil
}

func stillEnding(t *Topology) error {
	return &ConflictError{fmt.Sprintf("topology %q was killed and is still ending: restore again when it has ended", t.Name)}
}

// begin restores the secrets and ended topologies of a backup, and kills the topologies that it does not have.
func (c *Restore) begin(s *State) error {
	before := s.Sorted()
	var running []string
	for _, t := range before {
		if t.Status == Killed {
			return stillEnding(t)
		}
		running = append(running, t.Name)
	}
	if len(running) > 0 && !c.Begin.Replace {
		return &ConflictError{fmt.Sprintf("the cluster runs %s, which would be replaced", strings.Join(running, ", "))}
	}
	s.Submitted = max(s.Submitted, c.Begin.Submitted+skipped)
	for _, secret := range c.Begin.Secrets {
		secret.Revision = s.Revision
		s.putSecret(&secret)
	}
	for _, t := range before {
		if !slices.Contains(c.Begin.Names, t.Name) {
			t = t.change()
			t.Status, t.Rest, t.Ending = Killed, c.Until, &Ending{How: ByKill, By: c.By}
			s.put(t)
		}
	}
	s.restoreEnded(c.Begin.Ended)
	return nil
}

// restore runs a topology of the backup. A running topology of the same name keeps its id, so that tasks of both never run at the
// same time. Otherwise the topology gets an id that was never used.
func (c *Restore) restore(s *State, from *Topology) {
	t := s.Topologies[from.Name]
	if t != nil {
		t = t.run(from.Source, c.Until)
	} else {
		s.Submitted++
		t = &Topology{
			Name: from.Name, ID: fmt.Sprintf("%s-%d", from.Name, s.Submitted), Submitted: from.Submitted, By: from.By, Version: from.Version,
			Source: from.Source, Previous: from.Previous, Earlier: from.Earlier, Shape: 1, Placement: Placement{NextWorker: 1},
		}
		if s.Versions[t.Name] == nil {
			var list []*Version
			for _, v := range c.Versions[t.Name] {
				list = append(list, &v)
			}
			s.putVersions(t.Name, list)
		}
	}
	t.Status, t.Workers, t.Parallelism, t.LogLevels, t.Queries = from.Status, from.Workers, from.Parallelism, from.LogLevels, from.Queries
	t.Transition = t.Transition.then(c.Transitions[t.Name])
	s.run(t, c.At, c.By)
}

// restoreEnded adds the ended topologies of a backup to those of the cluster, and keeps the last ones.
func (s *State) restoreEnded(ended []Ended) {
	all := slices.Clone(s.Ended)
	for _, e := range ended {
		if !slices.ContainsFunc(s.Ended, func(known *Ended) bool { return known.ID == e.ID }) {
			all = append(all, &e)
		}
	}
	slices.SortStableFunc(all, func(a, b *Ended) int { return cmp.Or(a.At.Compare(b.At), strings.Compare(a.ID, b.ID)) })
	s.Ended = all[max(0, len(all)-MostEnded):]
}

// Recovered returns the state with which a cluster continues after it has lost most of its voters. Their last decisions may be
// missing in s, so ids, epochs and shapes are skipped, and all workers are placed again. Nodes have to join again. by is the user
// who caused it.
func (s *State) Recovered(at time.Time, by string) *State {
	r := s.Clone()
	r.Nodes = nil
	r.recoverCommits()
	r.Submitted += skipped
	r.Events = s.Events.With(events.Event{
		ID: s.Revision*(MostEvents+1) + MostEvents, At: at, Kind: events.Recover, By: cmp.Or(by, Somebody), Message: "most voters were lost, and the cluster continues from the log of one of them",
	})
	for name, t := range maps.Clone(r.Topologies) {
		t = t.change()
		t.Placement.Epoch += skipped
		t.Shape += skipped
		t.Placement.Workers, t.Placement.Moving = nil, false
		if t.Status != Killed {
			t.Rest = time.Time{}
		}
		r.Topologies[name] = t
	}
	return r
}

// Bundles returns the hashes of the bundles that a topology runs and that a Rollback may need.
func (t *Topology) Bundles() (hashes []string) {
	for _, source := range []*Source{&t.Source, t.Previous, t.Earlier} {
		if source != nil && !slices.Contains(hashes, source.Bundle) {
			hashes = append(hashes, source.Bundle)
		}
	}
	return hashes
}
