package fsm

import (
	"cmp"
	"fmt"
	"maps"
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Submit adds a topology. It gets the id NAME-N. Its name must not be in use.
type Submit struct {
	Name   string    `json:"name"`
	Source Source    `json:"source"`
	At     time.Time `json:"at"`
	By     string    `json:"by,omitempty"`
	Status Status    `json:"status"` // Active or Inactive
	// Version is the result of State.NextVersion. 0 means the first version.
	Version int `json:"version,omitempty"`
	// Again is the earlier version that the user runs again; 0: none, or an older leader did not write it. Only the event depends on it.
	Again int `json:"again,omitempty"`
	// Transition names the savepoint that the topology starts from; nil: it starts without state.
	Transition *Transition `json:"transition,omitempty"`
}

func (c *Submit) name() string { return "submit" }

func (c *Submit) apply(s *State) error {
	if before := s.Topologies[c.Name]; before != nil {
		if before.Status == Killed {
			return &ConflictError{fmt.Sprintf("topology %q was killed and is still ending: wait until it has ended, or use another name", c.Name)}
		}
		return &ConflictError{fmt.Sprintf("topology %q runs already: kill it first, upgrade it, or use another name", c.Name)}
	}
	if err := cmp.Or(c.Status.settable(), s.checkTransition(c.Transition)); err != nil {
		return err
	}
	s.supersede(c.Name)
	s.Submitted++
	s.run(&Topology{
		Name: c.Name, ID: fmt.Sprintf("%s-%d", c.Name, s.Submitted), Status: c.Status, Submitted: c.At, By: c.By,
		Source: c.Source, Version: max(c.Version, 1), Shape: 1, Placement: Placement{NextWorker: 1}, Transition: c.Transition,
	}, c.At, c.By)
	return nil
}

// SetStatus activates or deactivates a topology: only the spouts of an active one are asked for tuples.
type SetStatus struct {
	Name   string `json:"name"`
	Status Status `json:"status"`
}

func (c *SetStatus) name() string { return "set_status" }

func (c *SetStatus) apply(s *State) error {
	t, err := s.alive(c.Name)
	if err != nil {
		return err
	}
	if err := c.Status.settable(); err != nil || t.Status == c.Status {
		return err
	}
	t = t.change()
	t.Status = c.Status
	s.put(t)
	return nil
}

// Kill ends a topology. It is drained until a given time at the latest, and then removed. If it is killed again, that time can
// only become earlier, and the first reason stays. Epoch is the topology's epoch at which the leader decided that the topology
// has finished. If it has changed since, the error is a *StaleError. 0: a user wants to kill the topology in any case.
type Kill struct {
	Name   string    `json:"name"`
	Until  time.Time `json:"until"`
	Epoch  uint64    `json:"epoch,omitempty"`
	Ending Ending    `json:"ending,omitzero"` // the zero value means ByKill
}

func (c *Kill) name() string { return "kill" }

func (c *Kill) apply(s *State) error {
	t, err := s.Topology(c.Name)
	switch {
	case err != nil:
		return err
	case c.Epoch != 0 && c.Epoch != t.Placement.Epoch:
		return &StaleError{c.Name, c.Epoch, t.Placement.Epoch}
	}
	if err := c.Ending.How.check(); err != nil {
		return err
	}
	until := c.Until
	if t.Status == Killed && t.Rest.Before(until) {
		until = t.Rest
	}
	t = t.change()
	if t.Status != Killed && c.Ending.How != "" {
		ending := c.Ending
		t.Ending = &ending
	}
	t.Status, t.Rest = Killed, until
	s.put(t)
	return nil
}

// Rebalance changes how many workers a topology has, and how many tasks its components have. If tasks change, the topology is
// drained first, until a given time at the latest.
type Rebalance struct {
	Name        string         `json:"name"`
	Workers     int            `json:"workers,omitempty"`     // 0: no change
	Parallelism map[string]int `json:"parallelism,omitempty"` // the components that change
	Until       time.Time      `json:"until"`
}

func (c *Rebalance) name() string { return "rebalance" }

func (c *Rebalance) apply(s *State) error {
	t, err := s.alive(c.Name)
	if err != nil {
		return err
	}
	t = t.change()
	if c.Workers > 0 {
		t.Workers = c.Workers
	}
	if len(c.Parallelism) > 0 {
		t.Parallelism = maps.Clone(t.Parallelism)
		if t.Parallelism == nil {
			t.Parallelism = map[string]int{}
		}
		maps.Copy(t.Parallelism, c.Parallelism)
		t.reshape(c.Until)
	}
	s.put(t)
	return nil
}

// Upgrade replaces the source of a topology. The old source is drained first, until a given time at the latest.
type Upgrade struct {
	Name   string    `json:"name"`
	Source Source    `json:"source"`
	Until  time.Time `json:"until"`
	At     time.Time `json:"at,omitzero"`
	By     string    `json:"by,omitempty"`
	Again  int       `json:"again,omitempty"` // as in Submit
	// Transition is done between the two versions; nil: nothing is.
	Transition *Transition `json:"transition,omitempty"`
}

func (c *Upgrade) name() string { return "upgrade" }

func (c *Upgrade) apply(s *State) error {
	t, err := s.alive(c.Name)
	if err != nil {
		return err
	}
	if err := s.checkTransition(c.Transition); err != nil {
		return err
	}
	to := t.run(c.Source, c.Until)
	to.Transition = t.Transition.then(c.Transition)
	s.run(to, c.At, c.By)
	return nil
}

// Rollback makes a topology run the source from before the last upgrade again.
type Rollback struct {
	Name  string    `json:"name"`
	Until time.Time `json:"until"`
	At    time.Time `json:"at,omitzero"`
	By    string    `json:"by,omitempty"`
	// TakeBack undoes the upgrade completely, because it has failed: there is no rollback to its source.
	TakeBack bool `json:"take_back,omitempty"`
	// Transition is as in Upgrade.
	Transition *Transition `json:"transition,omitempty"`
}

func (c *Rollback) name() string { return "rollback" }

func (c *Rollback) apply(s *State) error {
	t, err := s.alive(c.Name)
	switch {
	case err != nil:
		return err
	case t.Previous == nil:
		return &ConflictError{fmt.Sprintf("topology %q was never upgraded: there is no version to roll back to", c.Name)}
	}
	if err := s.checkTransition(c.Transition); err != nil {
		return err
	}
	to := t.run(*t.Previous, c.Until)
	to.Transition = t.Transition.then(c.Transition)
	if c.TakeBack {
		to.Previous, to.Earlier = t.Earlier, nil
	}
	s.run(to, c.At, c.By)
	if c.TakeBack {
		s.withdraw(c.Name)
	}
	return nil
}

// Move drains a topology, until a given time at the latest, so that the next Place can move its tasks without a loss. Epoch is as in Place.
type Move struct {
	Name  string    `json:"name"`
	Epoch uint64    `json:"epoch"`
	Until time.Time `json:"until"`
}

func (c *Move) name() string { return "move" }

func (c *Move) apply(s *State) error {
	t, err := s.atEpoch(c.Name, c.Epoch)
	if err != nil {
		return err
	}
	t = t.change()
	t.reshape(c.Until)
	t.Placement.Moving = true
	s.put(t)
	return nil
}

// Place says where a topology's workers are from now on. Epoch is the topology's epoch at which the decision was made. If it has
// changed since, the error is a *StaleError. If the tasks belong to the topology's current shape, the topology is no longer being
// drained.
type Place struct {
	Name       string   `json:"name"`
	Epoch      uint64   `json:"epoch"`
	Shape      uint64   `json:"shape"`
	Workers    []Worker `json:"workers,omitempty"`
	NextWorker int      `json:"next_worker"`
	// Why is why workers move, if the state does not show it. Only the event depends on it.
	Why string `json:"why,omitempty"`
}

func (c *Place) name() string { return "place" }

func (c *Place) apply(s *State) error {
	t, err := s.atEpoch(c.Name, c.Epoch)
	if err != nil {
		return err
	}
	t = t.change()
	t.Placement.Moving = false
	if t.Status == Killed && len(c.Workers) == 0 && len(t.Placement.Workers) > 0 {
		t.Placement.Last = t.Placement.Workers
	}
	t.Placement.Shape, t.Placement.Workers, t.Placement.NextWorker = c.Shape, c.Workers, max(c.NextWorker, t.Placement.NextWorker)
	if c.Shape == t.Shape && t.Status != Killed {
		t.Rest = time.Time{}
	}
	s.put(t)
	return nil
}

// Remove removes a killed topology after its workers have ended. Its final state remains in State.Ended.
type Remove struct {
	Name  string    `json:"name"`
	ID    string    `json:"id"`
	At    time.Time `json:"at"`
	Trees *Trees    `json:"trees,omitempty"`
	// Final is Ended.Final.
	Final *stats.Snapshot `json:"final,omitempty"`
	// Keep is how many ended topologies are remembered, and Since is when they must have ended. Without them, the last 100 are remembered.
	Keep  int       `json:"keep,omitempty"`
	Since time.Time `json:"since,omitzero"`
	// Save keeps the last checkpoint as a savepoint with the topology's ID, until Expires; zero: for ever.
	Save    bool      `json:"save,omitempty"`
	Expires time.Time `json:"expires,omitzero"`
}

func (c *Remove) name() string { return "remove" }

func (c *Remove) apply(s *State) error {
	t := s.Topologies[c.Name]
	switch {
	case t == nil || t.ID != c.ID:
		return &NotFoundError{"topology", c.ID}
	case t.Status != Killed:
		return &ConflictError{fmt.Sprintf("topology %q was not killed", c.Name)}
	}
	s.addEnded(t, c)
	delete(s.Topologies, c.Name)
	if !s.leave(t, c) {
		delete(s.Commits, c.ID)
	}
	return nil
}

// settable returns an error if a status can't be set by a user.
func (s Status) settable() error {
	if s == Active || s == Inactive {
		return nil
	}
	return &ConflictError{fmt.Sprintf("the status %q can't be set: expected %s or %s", s, Active, Inactive)}
}

// alive returns the topology with a name. It is an error if the topology was killed.
func (s *State) alive(name string) (*Topology, error) {
	t, err := s.Topology(name)
	if err == nil && t.Status == Killed {
		err = &ConflictError{fmt.Sprintf("topology %q was killed", name)}
	}
	return t, err
}

// atEpoch returns the topology with a name. The error is a *StaleError if it has another epoch.
func (s *State) atEpoch(name string, epoch uint64) (*Topology, error) {
	t, err := s.Topology(name)
	if err == nil && t.Placement.Epoch != epoch {
		err = &StaleError{name, epoch, t.Placement.Epoch}
	}
	return t, err
}

// run returns the topology with another source.
func (t *Topology) run(source Source, until time.Time) *Topology {
	before := t.Source
	c := t.change()
	c.Source, c.Previous, c.Earlier = source, &before, t.Previous
	c.Version++
	c.reshape(until)
	return c
}

// reshape starts a change of the shape. If the topology has no workers, there is nothing to drain.
func (t *Topology) reshape(until time.Time) {
	t.Shape++
	t.Placement.Moving = false
	if len(t.Placement.Workers) > 0 {
		t.Rest = until
	}
}
