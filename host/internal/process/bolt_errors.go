package process

import (
	"context"
	"sync"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/multilang"
)

// handleError reports an error about a tuple, with the tuple's place in its source. An error in a block only names the frame, so it
// waits for the results that show which row has failed.
func (s *boltSession) handleError(m *multilang.Message) {
	if s.isSerial() {
		s.ackImplicitly(m.TupleID) // the process may exit before the next heartbeat
	}
	if s.blocks.on {
		s.reportBlockError(nil)
		s.blockError = s.readError(m)
		return
	}
	t, _ := s.InFlight.Get(m.TupleID)
	s.reportError(s.readError(m), s.RowOf(&t.Lineage))
}

// reportBlockError reports the error that waits, if there is one. lineage is that of its row; nil: unknown.
func (s *boltSession) reportBlockError(lineage *acker.Lineage) {
	if s.blockError == nil {
		return
	}
	var row string
	if lineage != nil {
		row = s.RowOf(lineage)
	}
	s.reportError(s.blockError, row)
	s.blockError = nil
}

// followReplays records how the replays of dead letters end, unless checkpoints or timers do. The result waits for the open ones, and
// stops it.
func (b *childBolt) followReplays(ctx context.Context) (stop func()) {
	if !b.ReplaysInputs() || b.Env.Checkpoints != nil || b.Memory.Timers != nil {
		return func() {}
	}
	tracker := b.Env.Trackers[b.ID]
	tracker.BeginWait()
	following, cancel := context.WithCancel(ctx)
	var follower sync.WaitGroup
	follower.Go(func() {
		for {
			select {
			case <-tracker.Wake:
				b.SettleReplays()
				b.WakeUp() // there is room for more replays
			case <-following.Done():
				return
			}
		}
	})
	return func() {
		cancel()
		follower.Wait()
		b.awaitReplays(ctx)
		tracker.EndWait()
	}
}

// awaitReplays waits at the task's end until later bolts have handled what derives from replayed letters. The others stay on the list.
func (b *childBolt) awaitReplays(ctx context.Context) {
	if !b.Ending() {
		return
	}
	tracker, limit := b.Env.Trackers[b.ID], b.EndLimit()
	defer limit.Stop()
	for b.SettleReplays(); tracker.Unsettled() > 0; b.SettleReplays() {
		select {
		case <-tracker.Wake:
		case <-limit.Expired:
			return
		case <-ctx.Done():
			return
		}
	}
}
