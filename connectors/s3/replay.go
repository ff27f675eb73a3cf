package s3

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/connectors/s3/internal/ledger"
	"github.com/gstorm/gstorm/internal/model/history"
)

// listAtOnce is how many objects a replay keeps of a listing. S3 returns as many for one request.
const listAtOnce = 1000

// replay is what a bucket needs to read a history.Range. It uses no group. It reads the objects of the cut in the order of their names, so
// the name in its own position says which of them it has passed.
type replay struct {
	cut     offset
	past    ledger.Set   // the objects of the cut that the bucket had when the run began
	objects int64        // how many of those are data, with those that were replayed before
	ignored int64        // how many are no data, see offset.countsAll
	reached atomic.Int64 // the number of the current object
}

// Replay is that of history.Source.
func (b *bucket) Replay(of history.Range) error {
	b.replay, b.readOnly, b.last = &replay{cut: offset{position: origin()}}, true, origin()
	_, err := broker.ReadPosition(of.Cut, b.values.Text("bucket"), &b.replay.cut)
	return err
}

// Survey is that of history.Source.
func (b *bucket) Survey(ctx context.Context, _ *gstorm.TaskContext) (extent history.Extent, err error) {
	b.client, err = connect(ctx, b.values)
	if err != nil && code(err) != accessDenied { // a key for one prefix may not ask for the bucket
		return extent, err
	}
	lost, err := b.lostPast(ctx)
	if lost != "" {
		extent.Missing = []string{lost}
	}
	return extent, err
}

// Replayed is that of history.Source. It counts objects.
func (b *bucket) Replayed() float64 {
	if b.replay.cut.passed == 0 {
		return -1
	}
	return min(1, float64(b.replay.reached.Load())/float64(b.replay.cut.passed))
}

// lostPast finds the objects of the cut, and says what the bucket lacks of those after the position; "": nothing.
func (b *bucket) lostPast(ctx context.Context) (string, error) {
	r, name := b.replay, b.values.Text("bucket")
	if r.cut.Object == "" {
		return "", nil
	}
	gaps, err := b.findPast(ctx)
	if err != nil {
		return "", err
	}
	switch {
	case len(gaps) > 0:
		return gaps[0], nil
	case r.cut.passed == 0 || !b.hasPrefixOf(r.cut):
		return fmt.Sprintf("objects of the bucket %s may have been deleted, because the offset is of an earlier version or another prefix", name), nil
	case r.objects+r.ignored < r.cut.passed:
		return fmt.Sprintf("%d of the %d objects up to %s in the bucket %s were deleted", r.cut.passed-r.objects-r.ignored, r.cut.passed, r.cut.highest, name), nil
	}
	return "", nil
}

// findPast sets replay.past, replay.objects and replay.ignored, and returns ledger.Findings.Gaps.
//
// A cut that covers objects by the order of their names would also cover those that arrive later, which the live spout reads. So the first
// run of the replay lists them, and the ledger of its own offset keeps the result.
func (b *bucket) findPast(ctx context.Context) (gaps []string, err error) {
	r := b.replay
	from, assume := r.cut.read, r.cut.implies
	if b.last.read != (ledger.Ledger{}) {
		from, assume = b.last.read, assumeNone
	}
	read, found, ignored, err := b.resolve(ctx, r.cut, from, assume)
	if err != nil {
		return nil, err
	}
	r.ignored = ignored
	if r.past = read.Read(); !r.cut.hasLedgerFor(b.values.Text("prefix")) {
		b.last = b.last.with(read)
	}
	if b.last.Object == "" {
		r.objects = int64(r.past.Len()) - ignored
		return found.Gaps, nil
	}
	rest, err := b.listPast(ctx, func(ledger.Pending) bool { return true })
	r.objects = b.last.passed + rest
	return found.Gaps, err
}

// listPast calls each for the objects of the cut after the position until it returns false, and returns the number of calls.
func (b *bucket) listPast(ctx context.Context, each func(ledger.Pending) bool) (calls int64, err error) {
	for o, err := range upTo(b.replay.cut.highest, b.timed(b.objects(ctx)))(b.last.Object) {
		if err != nil {
			return 0, err
		}
		if !b.replay.past.Has(o.Name) {
			continue
		}
		if calls++; !each(ledger.Pending{Name: o.Name, Version: ledger.VersionOf(o.ETag)}) {
			break
		}
	}
	return calls, nil
}

// listReplay is list for a replay.
func (b *bucket) listReplay(ctx context.Context) error {
	var objects []ledger.Pending
	_, err := b.listPast(ctx, func(o ledger.Pending) bool {
		objects = append(objects, o)
		return len(objects) < listAtOnce || b.host != nil
	})
	if err != nil {
		return err
	}
	return b.enqueue(ctx, objects)
}

// beginReplay is begin for a replay.
func (b *bucket) beginReplay(ctx context.Context) error {
	if b.sought != nil {
		b.last = b.sought.position
	}
	lost, err := b.lostPast(ctx)
	if lost == "" || err != nil {
		return err
	}
	return broker.Gap(b.task, b.values.Text("bucket"), lost)
}

// nextRow returns the row after a position in the open object. For a replay, the object ends at the cut.
func (b *bucket) nextRow(after position) (codec.Row, error) {
	r := b.replay
	if r == nil {
		return b.rows.Next()
	}
	r.reached.Store(after.passed - 1)
	if after.Object == r.cut.Object && after.End >= r.cut.End {
		return codec.Row{}, io.EOF
	}
	return b.rows.Next()
}

// endReplay returns gstorm.ErrFinished, or the error for objects that were deleted during the replay.
func (b *bucket) endReplay() error {
	r := b.replay
	r.reached.Store(r.cut.passed)
	if lost := r.objects - b.last.passed; lost > 0 {
		return cmp.Or(broker.Gap(b.task, b.values.Text("bucket"), fmt.Sprintf("%d objects were deleted during the replay", lost)), gstorm.ErrFinished)
	}
	return gstorm.ErrFinished
}
