package bucket

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"time"
)

// Handover lets a run take the state from one that is alive. The zero value waits for that one to end.
type Handover struct {
	// Group names the runs that hand over to each other. The state stays theirs: runs of another group are refused.
	Group string
	// Address is where the run takes requests, for the standbys of its group. "": nowhere.
	Address string
	// Standby says that the run has handed over. It asks for nothing, takes the state when no other run has it, and outlasts outages.
	Standby bool
	// Check is called once before the run asks, when the directory has a recent checkpoint. An error ends the attempt. drain is for Successor.
	Check func() (drain bool, err error)
	// Seen is called repeatedly while the run waits, with the Address of the owner, whether that has passed its trial, and whether it has this run's
	// revision. A run that has seen both is a standby from then on. nil: not needed.
	Seen func(address string, passed, related bool)
	// Peers makes the run join an owner of its revision, instead of asking for the state. nil: it has no revision.
	Peers Peers
}

// Successor is a run that has asked for the state.
type Successor struct {
	ID string `json:"run"`
	// Drain asks the owner to finish its tuples first, because the successor has other components.
	Drain bool `json:"drain,omitempty"`
}

// trial is the time after a handover in which the new owner shows that it works.
type trial struct {
	Host     string   `json:"host"`
	Revision string   `json:"revision,omitempty"`
	Others   []string `json:"others,omitempty"`  // the hosts of the other runs of the revision that have been on trial
	Failure  string   `json:"failure,omitempty"` // "": it has not failed, or has crashed
}

// ask writes a request for a handover into head, if that still has an ETag. The owner finds it when its next write fails.
func ask(ctx context.Context, objects Objects, seen *head, etag string, s Successor) error {
	next := *seen
	next.Successor = &s
	_, err := writeHead(ctx, objects, &next, etag)
	return err
}

// admit returns an error if the run must not wait for the state.
func (c *candidate) admit(h *head) error {
	url, own := c.objects.URL(""), c.Handover.Group
	switch {
	case h.Topology != c.Topology && h.Number > 0:
		return refuse("%s has the state of topology %q, not of %q: each topology needs a prefix of its own", url, h.Topology, c.Topology)
	case own != "" && h.Group != "" && h.Group != own:
		return refuse("the state in %s belongs to the deployment %q, not to %q: use another prefix, or --handover %[2]s if this one replaces it", url, h.Group, own)
	case own != "" && h.Owner != "" && h.Rejected.includes(c) && !c.related(h.Leader) && !c.Handover.Standby:
		// A platform restarts a container that has failed, and each attempt would pause the topology.
		return refuse("%s has failed its trial before, so it does not take over again: %s. To try again, delete this pod or container",
			c.Host, cmp.Or(h.Rejected.Failure, "it crashed or was killed"))
	}
	return nil
}

// silenceFor returns how long a head must be unchanged before the run claims it.
func (c *candidate) silenceFor(h *head) (wait time.Duration) {
	if wait = c.yields(h); h.Trial != nil && (h.Trial.includes(c) || c.related(h.Leader)) && !c.Handover.Standby {
		wait += silence // the version that worked goes first
	}
	switch {
	case h.Owner != "":
		return wait + silence
	case h.Successor != nil && h.Successor.ID != c.id:
		return wait + heartbeat
	}
	return wait
}

// succeed returns what the run claims of a head.
func (c *candidate) succeed(h *head) *head {
	next := *h
	next.Topology, next.Group, next.Address, next.Trial = c.Topology, c.Handover.Group, c.Handover.Address, nil
	next.Leader, next.Next = c.contact(), nil
	if h.Trial != nil {
		next.Rejected = h.Trial
	}
	if next.Rejected.includes(c) { // versions that share a host can't be told apart
		next.Rejected = nil
	}
	if h.Owner == "" && h.Successor != nil && h.Successor.ID == c.id {
		next.Trial = &trial{Host: c.Host, Revision: next.Leader.revision()}
		if next.Leader != nil {
			next.Trial.Others = c.Handover.Peers.Hosts()
		}
		if r := next.Rejected; next.Leader != nil && r != nil && r.Revision == next.Trial.Revision { // or two late runs would take turns for ever
			next.Trial.Others = slices.Concat(next.Trial.Others, r.Others)
		}
	}
	return &next
}

func (c *candidate) check(h *head) (err error) {
	if c.drain, err = c.Handover.Check(); err != nil {
		return err
	}
	c.checked = true
	c.Logger.Info("asking for a handover", slog.String("state", c.objects.URL("")), slog.String("run", h.Owner))
	return nil
}

// Asked receives the run that has asked for a handover. The owner then stops with a last checkpoint, and calls Close.
func (m *Mirror) Asked() <-chan Successor { return m.owner.asked }

// OnTrial reports whether the run has got the state by a handover. No other run asks for it until Pass is called. Until then files are only
// stored with checkpoints: the dead letters of a broken version would be those of tuples that the next run handles.
func (m *Mirror) OnTrial() bool { return m.owner.known.Load().Trial != nil && !m.owner.passed.Load() }

// Pass ends the trial, with the next write. Any goroutine may call it.
func (m *Mirror) Pass() { m.owner.passed.Store(true) }

// Fail notes why the run has failed, for the case that it is on trial. It is called before Close, and is the error of later runs on the same host.
func (m *Mirror) Fail(reason string) { m.failure = reason }

// release changes a head so that it has no owner.
func (m *Mirror) release(h *head) {
	if h.Owner, h.Address = "", ""; h.Trial != nil && m.failure != "" {
		h.Trial = new(*h.Trial)
		h.Trial.Failure = m.failure
	} else {
		h.Trial = nil
	}
}
