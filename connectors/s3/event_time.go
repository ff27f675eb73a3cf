package s3

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/gstorm/gstorm/connectors/internal/merge"
	"github.com/gstorm/gstorm/connectors/s3/internal/ledger"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// This file makes each object a partition. The offset has only one partly read object, so objects are not read in turns: the watermark
// waits for the first event time of all pending ones.

// probesAtOnce is how many objects are asked for their first event time concurrently.
const probesAtOnce = 8

// SetFiles implements eventtime.FileSpout.
func (b *bucket) SetFiles(host eventtime.Files) { b.host = host }

// FileOf returns the object of a row, the lowest first event time of the later objects, and whether the row is its last one.
func (b *bucket) FileOf(place fmt.Stringer) (name string, others int64, last bool) {
	at := rowOf(place)
	return at.Object, at.later, at.End == objectEnd
}

// noteLater sets b.later for the object before those that are listed.
func (b *bucket) noteLater() {
	b.later = eventtime.Unbounded
	if b.host != nil && len(b.listed) > 0 {
		b.later = b.bounds[len(b.bounds)-len(b.listed)]
	}
}

// boundsOf returns, for each of some objects, the lowest first event time of it and those after it.
func (b *bucket) boundsOf(ctx context.Context, objects []ledger.Pending) ([]int64, error) {
	bounds, errs := make([]int64, len(objects)), make([]error, probesAtOnce)
	var probes sync.WaitGroup
	for p := range min(probesAtOnce, len(objects)) {
		probes.Go(func() {
			for i := p; i < len(objects) && errs[p] == nil; i += probesAtOnce {
				bounds[i], errs[p] = b.firstTime(ctx, objects[i].Name)
			}
		})
	}
	probes.Wait()
	for i := len(bounds) - 2; i >= 0; i-- {
		bounds[i] = min(bounds[i], bounds[i+1])
	}
	if i := slices.IndexFunc(errs, func(err error) bool { return err != nil }); i >= 0 {
		return nil, errs[i]
	}
	return bounds, nil
}

// firstTime returns the first event time in an object; eventtime.Unbounded: it has no rows. It only returns errors of the service, because
// those of the content are reported when the object is read.
func (b *bucket) firstTime(ctx context.Context, name string) (int64, error) {
	probe := &bucket{values: b.values, decoder: b.decoder, usual: b.decoder, client: b.client, last: position{Object: name}}
	defer probe.leave()
	err := probe.enter(ctx)
	for n := 0; err == nil && n < merge.ProbedRows; n++ {
		r, failed := probe.rows.Next()
		if err = failed; err != nil || r.Err != nil {
			continue
		}
		if at, ok := b.host.TimeOf(slices.Concat(r.Values, probe.metadata(row{position: probe.last, number: r.Number}))); ok {
			return at, nil
		}
	}
	switch {
	case errors.Is(err, io.EOF), code(err) == noSuchKey, code(err) == archived:
		return eventtime.Unbounded, nil
	case err != nil && (probe.object == nil || probe.object.failed):
		return 0, explain(err)
	}
	return eventtime.Unknown, nil
}
