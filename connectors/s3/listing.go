package s3

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/s3/internal/ledger"
)

// objects returns the lister of the objects that the spout reads.
func (b *bucket) objects(ctx context.Context) ledger.Lister {
	if b.isExport {
		return b.filtered(ctx, b.isOfExport)
	}
	return b.filtered(ctx, b.isData)
}

// filtered returns the lister of the objects that a filter includes.
func (b *bucket) filtered(ctx context.Context, includes filter) ledger.Lister {
	return func(after string) iter.Seq2[ledger.Object, error] {
		return func(yield func(ledger.Object, error) bool) {
			options := minio.ListObjectsOptions{Prefix: b.values.Text("prefix"), StartAfter: after, Recursive: true, FetchOwner: new(false)}
			for o := range b.client.ListObjectsIter(ctx, b.values.Text("bucket"), options) {
				if o.Err != nil {
					yield(ledger.Object{}, explain(o.Err))
					return
				}
				if includes(o.Key, o.Size) && !yield(ledger.Object{Name: o.Key, Modified: o.LastModified.UnixMilli(), ETag: o.ETag}, nil) {
					return
				}
			}
			if err := ctx.Err(); err != nil { // the library then ends a listing as if the other objects were gone
				yield(ledger.Object{}, err)
			}
		}
	}
}

// upTo returns the lister of the names up to and including last.
func upTo(last string, list ledger.Lister) ledger.Lister {
	return func(after string) iter.Seq2[ledger.Object, error] {
		return func(yield func(ledger.Object, error) bool) {
			for o, err := range list(after) {
				if o.Name > last || !yield(o, err) {
					return
				}
			}
		}
	}
}

// resolve is ledger.Resolve for the objects up to an offset. If the offset counts objects that are no data, ignored is how many of those were
// passed and still exist, and the ledger has them too.
func (b *bucket) resolve(ctx context.Context, of offset, from ledger.Ledger, assume func(string) bool) (read ledger.Ledger, found ledger.Findings, ignored int64, err error) {
	includes := b.isData
	var others []string
	if of.countsAll {
		includes = func(name string, size int64) bool {
			isCandidate := b.isCandidate(name)
			if isCandidate && !b.isData(name, size) {
				others = append(others, name)
			}
			return isCandidate
		}
	}
	read, found, err = ledger.Resolve(from, upTo(of.highest, b.filtered(ctx, includes)), assume)
	if err != nil || len(others) == 0 {
		return read, found, 0, err
	}
	passed := read.Read()
	for _, name := range others {
		if passed.Has(name) {
			ignored++
		}
	}
	return read, found, ignored, nil
}

// list lists until it finds objects to read, or the poll ends. With event time it finds all of a poll, because any may have the earliest rows.
func (b *bucket) list(ctx context.Context) error {
	if b.replay != nil {
		return b.listReplay(ctx)
	}
	if time.Since(b.polled) >= b.values.Duration("every") { // also while the tail always has new objects, so that the spout never waits
		b.polled = time.Now()
		b.poller.Begin()
	}
	for {
		poller := b.poller // nothing changes before the last request has succeeded
		read, found, done, err := poller.List(b.last.read, b.timed(b.objects(ctx)))
		if err != nil {
			return explainOrder(err)
		}
		if err := b.enqueue(ctx, read.Pending()); err != nil {
			return err
		}
		b.poller, b.last, b.changed = poller, b.last.with(read), b.changed || found.Changed
		if err := b.report(found); err != nil || done || len(b.listed) > 0 {
			return err
		}
	}
}

// explainOrder makes ledger.ErrOrder permanent, and returns other errors as they are.
func explainOrder(err error) error {
	if errors.Is(err, ledger.ErrOrder) {
		return broker.Permanent(fmt.Errorf("%w; use a general purpose bucket, or a prefix without subdirectories", err))
	}
	return err
}

// enqueue sets the next objects.
func (b *bucket) enqueue(ctx context.Context, objects []ledger.Pending) error {
	if b.host != nil {
		bounds, err := b.boundsOf(ctx, objects)
		if err != nil {
			return err
		}
		b.bounds = bounds
	}
	b.listed = objects
	b.planKeyed()
	return nil
}

// report logs what a listing has found, and returns the error for a gap that the user does not accept.
func (b *bucket) report(found ledger.Findings) error {
	for _, gap := range found.Gaps {
		if err := broker.Gap(b.task, b.values.Text("bucket"), gap); err != nil {
			return err
		}
	}
	b.noteOverwrites(found)
	if found.Unverified && !b.unverified {
		b.unverified = true
		b.task.Logger.Warn("old objects were deleted while the spout was stopped, so only times say which objects are new; " +
			"if other old objects were overwritten meanwhile, they are read again, and an upload that took very long may be skipped")
	}
	return nil
}
