package member

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/gossip"
	"github.com/gstorm/gstorm/internal/service/bucket"
)

func (me *Member) stateHash() string {
	if me.State == "" {
		return ""
	}
	return fmt.Sprintf("%.6x", sha256.Sum256([]byte(me.State)))
}

// ClusterID returns the unique id of the cluster; "": the agent belongs to none yet.
func (me *Member) ClusterID() string { return me.clusterFile.ID() }

// OpenBucket returns the objects of a topology's name under this agent's setting State, which is not empty.
func (me *Member) OpenBucket(name string) (bucket.Objects, error) {
	return bucket.Open(me.State + "/" + name)
}

// BucketFor returns the URL for the checkpoints of a topology's name; "": they are only on nodes. It is an error if running agents differ in the setting.
func (me *Member) BucketFor(name string) (string, error) {
	var others []string
	members, _ := me.Gossip.Members()
	for _, m := range members {
		if m.Status == gossip.Alive && m.ID != me.ID && m.Meta.State != me.stateHash() {
			others = append(others, m.Meta.Name)
		}
	}
	if slices.Sort(others); len(others) > 0 {
		return "", &fsm.ConflictError{Reason: fmt.Sprintf("the setting state is %s on %s, but not on %s: give all agents the same one, and upgrade those that are too old for it",
			cmp.Or(me.State, "empty"), me.Name, strings.Join(others, ", "))}
	}
	if me.State == "" {
		return "", nil
	}
	return me.State + "/" + name, nil
}
