package member

import (
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
)

// SavepointExpiry returns when a savepoint expires that the cluster takes now by itself; zero: never.
func (me *Member) SavepointExpiry() time.Time {
	if keep := me.Limits().KeepSavepoints; keep > 0 {
		return time.Now().UTC().Add(keep)
	}
	return time.Time{}
}

// CanSave reports whether all agents know savepoints. Until then, topologies are upgraded without them.
func (me *Member) CanSave() bool {
	c := &fsm.Transitioned{}
	return me.Outdated(c) == nil && me.Consensus.Understood(c) == nil
}
