package s3

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/reload"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/value/badrecord"
)

// makeExport returns the spout of a table that is loaded again by difference. Each load reads all objects, as it reads all rows of a database's table.
func makeExport(v catalog.Values) (catalog.Made, error) {
	if v.Text("start") == startNew {
		return catalog.Made{}, errors.New("a table that is loaded again needs all its objects: remove the option start")
	}
	once := maps.Clone(v)
	once["stop_at_end"] = true
	made, err := broker.Make(once, v.Texts("metadata"), func() broker.Client { return &export{bucket: &bucket{values: once, isExport: true}} })
	if err != nil {
		return made, err
	}
	source := reload.Source{Once: made.NewSpout, IsDamage: isDamage, InBucket: true}
	if v.Text("format") == "csv" {
		source.NumbersOrTexts = line.InferredNumbers(v)
	}
	return reload.Wrap(v, made, source)
}

// isDamage reports whether a loss is of more than one row.
func isDamage(err error) bool {
	return !errors.As(err, new(*badrecord.Error)) || errors.Is(err, line.ErrOpenList)
}

// isOfExport is the filter of a load. An object whose name is the prefix is listed first, and is the whole table: prices.csv.bak is no part of prices.csv.
func (b *bucket) isOfExport(name string, size int64) bool {
	isNamed := name == b.values.Text("prefix") && b.isCandidate(name)
	b.namesOne = b.namesOne || isNamed
	return b.isData(name, size) && (isNamed || !b.namesOne)
}

// export is the client of one load. It uses no group.
type export struct {
	*bucket
	isDone bool
}

// Receive implements broker.Client. A prefix without objects is a loss, so that a failed export deletes no rows.
func (e *export) Receive(ctx context.Context) ([]broker.Message, error) {
	if e.isDone {
		return nil, gstorm.ErrFinished
	}
	messages, err := e.bucket.Receive(ctx)
	if isEmpty := errors.Is(err, gstorm.ErrFinished) && e.last.Object == ""; !isEmpty {
		return messages, err
	}
	e.isDone = true
	place := wholeExport{row{position: e.last}, e.values.Text("prefix")}
	return []broker.Message{{Place: place, Part: e.values.Text("bucket"), Err: errNoExport}}, nil
}

var errNoExport = errors.New("it has no object with content, as after a failed export. A table without rows needs a header or an empty line")

// wholeExport is the place of errNoExport.
type wholeExport struct {
	row
	prefix string
}

// String implements fmt.Stringer.
func (w wholeExport) String() string { return fmt.Sprintf("prefix %q", w.prefix) }

// Settle implements broker.Client. The bucket stores no offset.
func (e *export) Settle(ctx context.Context, handled []fmt.Stringer) error {
	if e.isDone {
		return nil
	}
	return e.bucket.Settle(ctx, handled)
}

// Replay is that of history.Source. The past of a table that was loaded is its current rows.
func (e *export) Replay(of history.Range) error {
	wasLoaded, err := broker.ReadPosition(of.Cut, e.values.Text("bucket"), new(offset))
	e.isDone = !wasLoaded
	return err
}

// Survey is that of history.Source.
func (*export) Survey(context.Context, *gstorm.TaskContext) (history.Extent, error) {
	return history.Extent{}, nil
}

// Replayed is that of history.Source.
func (*export) Replayed() float64 { return -1 }
