package fsm

import "github.com/gstorm/gstorm/internal/observe/events"

// Bucket is the prefix that has a copy of a topology's checkpoints. A checkpoint is acknowledged and read only when it is there.
type Bucket struct {
	URL   string `json:"url"`
	Claim string `json:"claim,omitempty"` // lets nodes write the prefix; "": the cluster was recovered, and has to adopt it again
	// From is the last commit that was acknowledged without the bucket. The prefix can replace the nodes' copies once it has that.
	From uint64 `json:"from,omitempty"`
}

// SetBucket sets where the checkpoints of a topology are copied.
type SetBucket struct {
	Topology string  `json:"topology"`         // ID
	Bucket   *Bucket `json:"bucket,omitempty"` // nil: nowhere. From is ignored
	// Loaded is the commit that a node has made of the prefix's state. It must follow the last one. nil: the topology keeps its state.
	Loaded *Commit `json:"loaded,omitempty"`
}

func (c *SetBucket) name() string { return "set_bucket" }

func (c *SetBucket) apply(s *State) error {
	if _, err := s.ByID(c.Topology); err != nil {
		return err
	}
	before := s.Commits[c.Topology]
	if before == nil || c.Loaded != nil && c.Loaded.After != before.Number {
		return &BehindError{c.Topology}
	}
	after, from := *before, before.Number
	if c.Loaded != nil {
		after.Number, after.Nodes, from = c.Loaded.Number, c.Loaded.Nodes, 0
	}
	if after.Bucket = nil; c.Bucket != nil {
		after.Bucket = &Bucket{c.Bucket.URL, c.Bucket.Claim, from}
	}
	s.putKept(c.Topology, &after)
	return nil
}

// bucketEvent returns the event of a command that was applied.
func (s *State) bucketEvent(c *SetBucket) *events.Event {
	t, _ := s.ByID(c.Topology)
	event := &events.Event{Kind: events.Bucket, Topology: t.Name, Message: "its checkpoints are only on nodes"}
	switch {
	case c.Bucket == nil:
	case c.Loaded != nil:
		event.Message = "its state is loaded from " + c.Bucket.URL
	default:
		event.Message = "its checkpoints go to " + c.Bucket.URL
	}
	return event
}

// BucketOf returns the bucket of the topology with an ID, or nil if it has none or has ended.
func (s *State) BucketOf(id string) *Bucket {
	if kept := s.Commits[id]; kept != nil {
		return kept.Bucket
	}
	return nil
}

// hasBuckets reports whether an agent that knows no buckets would lose a part of the state.
func (s *State) hasBuckets() bool {
	for _, t := range s.Topologies {
		if s.BucketOf(t.ID) != nil || t.Transition != nil && t.Transition.Bucket != "" {
			return true
		}
	}
	return false
}
