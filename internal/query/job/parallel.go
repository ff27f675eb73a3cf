package job

import (
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/sql/lockstep"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/parallel"
)

// sharing is the part of a keeper that is one of several tasks.
type sharing struct {
	peers      *lockstep.Peers // nil: it is the only one
	task       *parallel.Task  // see shared
	outcomes   map[int]parallel.Outcome
	reported   int  // how many tuples of the round Execute has had
	corrected  bool // no task has corrections
	correcting bool // some task has
}

// Join implements lockstep.Bolt.
func (k *keeper) Join(peers *lockstep.Peers) { k.peers = peers }

// shared returns the parallel task. It is made late, because the restore can bring another flow.
func (k *keeper) shared() *parallel.Task {
	if k.task == nil {
		k.borrow()
		k.task = parallel.New(k.peers, k.flow, len(k.stage.Inputs), k.stage.Result, k)
	}
	return k.task
}

// Apply implements lockstep.Bolt.
func (k *keeper) Apply(tuples []lockstep.Tuple, takers int, out *gstorm.Collector) {
	var latest int64
	k.outcomes, latest = k.shared().Push(tuples, takers, k.clock())
	k.reported, k.latest = 0, time.UnixMilli(max(latest, k.latest.UnixMilli()))
	k.flow.Rejected(out.Lost)
}

// report is Execute for a tuple that Apply has had.
func (k *keeper) report(t *gstorm.Tuple, out *gstorm.Collector) error {
	k.reported++
	if len(k.outcomes) == 0 {
		return nil
	}
	outcome := k.outcomes[k.reported-1]
	if outcome.Late {
		return k.reportLate(t, out)
	}
	return k.badTuple(t, outcome.Err)
}

// advanceShared is advance.
func (k *keeper) advanceShared(to int64, at time.Time, out *gstorm.Collector) {
	task := k.shared()
	if !k.corrected {
		k.correcting = task.Correct(correctionsAtOnce, k.correctionTime().UnixMilli())
		k.corrected = !k.correcting
	}
	if k.correcting {
		return
	}
	present := k.now()
	if k.plan.Ticks || k.plan.ReadsClock {
		task.Highest(&present)
	}
	task.Advance(to, present, k.resultTime(at).UnixMilli())
	k.expire(to)
	k.flow.Rejected(out.Lost)
}

// Input implements parallel.Query.
func (k *keeper) Input(t *lockstep.Tuple) int { return k.inputOf(&t.Tuple) }

// Read implements parallel.Query.
func (k *keeper) Read(input int, t *lockstep.Tuple) ([]operator.Change, error) {
	if t.Source == nil {
		t.Source = &k.sources[input]
	}
	return k.read(input, &t.Tuple)
}

// restores reports whether a stored entry is this task's.
func (k *keeper) restores(stored *operator.Stored, key storedKey, row []byte) bool {
	if k.peers == nil || stored.Shared {
		return true
	}
	hash := key.hash
	if key.format != "" {
		hash = stored.HashOf(string(key.name), row)
	}
	return lockstep.Owner(hash, k.peers.Count) == k.peers.Index
}
