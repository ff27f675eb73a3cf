package host_test

import (
	"context"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/hosttest"
)

// gatherer holds its tuples until it is asked for them.
type gatherer struct{ held []*gstorm.Held }

func (g *gatherer) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	g.held = append(g.held, out.Hold(t))
	return nil
}

func (g *gatherer) Flush(_ context.Context, out *gstorm.Collector) error {
	for _, h := range g.held {
		n, err := h.Tuple.Int("n")
		if err != nil {
			return err
		}
		out.EmitAnchored([]*gstorm.Held{h}, "", "k", n)
		h.Ack()
	}
	g.held = nil
	return nil
}

func (g *gatherer) Close(ctx context.Context, out *gstorm.Collector) error { return g.Flush(ctx, out) }

// Each checkpoint asks bolts for the tuples that they hold.
func TestBoltsThatHoldTuplesAreAskedForThem(t *testing.T) {
	b := gstorm.NewBuilder("held")
	b.Spout("numbers", func() gstorm.Spout { return &span{to: 1 << 40} }).Output("default", "at", "n").Set(gstorm.TopologyMaxSpoutPending, 1000)
	b.Bolt("first", func() gstorm.Bolt { return &gatherer{} }).Output("default", "key", "n").From("numbers", "", gstorm.Shuffle)
	b.Bolt("second", func() gstorm.Bolt { return &gatherer{} }).Parallelism(2).Output("default", "key", "n").From("first", "", gstorm.Shuffle)
	b.Bolt("sums", newSums).From("second", "", gstorm.FieldsGrouping, "key")
	store := &hosttest.Commits{}
	w := newCommittingWorker(t, store, b.Topology())
	ended := make(chan error, 1)
	go func() { ended <- w.Run(t.Context()) }()
	if !comesTrue(func() bool { return store.Number() > 5 && len(store.Values("sums", "")) > 0 }) {
		t.Errorf("there are %d commits", store.Number())
	}
	if c := w.Snapshot().Commit; c == nil || c.Number == 0 || c.At.IsZero() || c.Took <= 0 || c.Paused > c.Took {
		t.Errorf("the snapshot says of the last commit %+v", c)
	}
	w.Drain("the test is over")
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
