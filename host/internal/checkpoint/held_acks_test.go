package checkpoint

import (
	"testing"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/tree"
)

// At a stop no further checkpoint follows, so the source would repeat these messages.
func TestABusySpoutGetsTheAcksThatAStoredCheckpointCovers(t *testing.T) {
	var c Coordinator
	var held HeldAcks
	ack := []acker.Outcome[tree.Message]{{Kind: acker.Acked, Owner: tree.Message{Raw: []byte("1")}}}
	held.Cover(1, 2)
	c.sealed.Store(1)
	if got := held.Exchange(&c, ack); len(got) != 0 {
		t.Errorf("%d acks before the checkpoint is stored", len(got))
	}
	c.decided.Store(1)
	if got := held.Exchange(&c, ack); len(got) != 2 {
		t.Errorf("%d acks of the 2 that the checkpoint covers", len(got))
	}
	if got := held.Exchange(&c, ack); len(got) != 0 {
		t.Errorf("%d acks of a later tree", len(got))
	}
}
