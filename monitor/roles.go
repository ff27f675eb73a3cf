package monitor

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/gstorm/gstorm/internal/service/rights"
)

// The roles of clients. Each may do what the one before it may do.
const (
	Read    = "read"
	Operate = "operate"
	Admin   = "admin"
)

// MayChange reports whether a client with a role may change topologies and see their data.
func MayChange(role string) bool { return role == Operate || role == Admin }

// LookAs is Look for the sender of a request: without the topologies whose status that user may not see.
func (m *Monitor) LookAs(ctx context.Context) *Cluster {
	return m.Look().visible(rights.Of(ctx).Rights)
}

// visible returns the part of a cluster that some rights show.
func (c *Cluster) visible(r rights.Rights) *Cluster {
	if r.May(rights.Status, "") {
		return c
	}
	part := *c
	part.Topologies = slices.DeleteFunc(slices.Clone(c.Topologies), func(t Topology) bool { return !r.May(rights.Status, t.Name) })
	if c.LastEnded != "" { // clients only compare it
		part.LastEnded = fmt.Sprintf("%.8x", sha256.Sum256([]byte(c.LastEnded)))
	}
	return &part
}

// Discreet returns an error as the sender of a request may see it: with Error.Brief as its message if that user may not see all topologies.
func Discreet(ctx context.Context, err error) error { return discreet(rights.Of(ctx).Rights, err) }

func discreet(r rights.Rights, err error) error {
	if e, ok := errors.AsType[*Error](err); ok && e.Brief != "" && !r.May(rights.Status, "") {
		return &Error{Kind: e.Kind, Message: e.Brief}
	}
	return err
}

// granted returns the rights of the subscribers of a topic.
func (t *Topic) granted() rights.Rights {
	if t.limits == "" {
		return rights.Rights{Role: rights.Read}
	}
	r, _ := rights.Parse(t.limits) // no rights after an error
	return r
}
