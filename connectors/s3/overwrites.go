package s3

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/s3/internal/ledger"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// This file reports objects that were overwritten after they were read. That is a loss, and does not stop the run as an edited file does: the
// spout only sees ETags, and with SSE-KMS the retry of an upload changes the ETag too.

// overwrites is the place of such a loss.
type overwrites struct {
	row
	names []string // the first ones
	count int
}

// String implements fmt.Stringer.
func (o overwrites) String() string {
	names := strings.Join(o.names, ", ")
	switch {
	case o.count == 1:
		return "object " + names
	case o.count > len(o.names):
		return fmt.Sprintf("objects %s and %d more", names, o.count-len(o.names))
	}
	return "objects " + names
}

// rowOf returns the row of a message's place.
func rowOf(place fmt.Stringer) row {
	switch p := place.(type) {
	case overwrites:
		return p.row
	case wholeExport:
		return p.row
	}
	return place.(row)
}

// noteOverwrites keeps the overwrites of a listing for overwriteLosses, or logs them if the user accepts the loss.
func (b *bucket) noteOverwrites(found ledger.Findings) {
	if found.Overwrites == 0 {
		return
	}
	if accepted, _ := b.task.Config[gstorm.AcceptLoss].(bool); accepted {
		b.task.Logger.Warn("objects were overwritten after they were read, and the results lack that change, because --accept-loss says so",
			slog.Int("objects", found.Overwrites), slog.Any("names", found.Overwritten))
		return
	}
	b.overwritten = append(b.overwritten, overwrites{names: found.Overwritten, count: found.Overwrites})
}

// overwriteLosses returns a lost message for each listing with overwrites. It must follow a successful call of next.
func (b *bucket) overwriteLosses() (messages []broker.Message) {
	at := row{position: b.last, later: eventtime.Unbounded}
	if b.rows != nil {
		at.later = eventtime.Unknown // the watermark waits for the rows of the open object
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, o := range b.overwritten {
		o.row = at
		b.handled.Receive(at.position)
		messages = append(messages, broker.Message{Place: o, Part: b.values.Text("bucket"), Err: b.overwriteError()})
	}
	b.overwritten = nil
	return messages
}

// overwriteError returns why an overwrite is a loss, with the fix that suits the table.
func (b *bucket) overwriteError() error {
	switch {
	case b.isExport:
		return errors.New("overwritten while the table was loaded")
	case b.values.Has(history.LogKeyOption):
		return fmt.Errorf("%w; or, if it is an export of the whole table, set the option reload to true, so that it is loaded again by difference", errNotReadAgain)
	}
	return errNotReadAgain
}

var errNotReadAgain = errors.New("overwritten after it was read, so the results lack the new content. To compute a query or a bolt again from " +
	"what the bucket has now, run with --rebuild NAME. Upload new rows under new names")
