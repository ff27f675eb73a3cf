package job

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/model/keys"
	"github.com/gstorm/gstorm/internal/query/tablefile"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/packed"
)

const (
	viewBuiltin = "materialize"
	noRows      = "empty"
)

func viewDefinition() catalog.Definition {
	return catalog.Definition{
		Name: viewBuiltin, Kind: gstorm.BoltKind, Doc: "keeps the latest tuple of each key, for a view",
		Details: "`CREATE MATERIALIZED VIEW` makes one, and so does [a table in a file](docs/guides/sql.md#a-table-in-a-file); [views](docs/guides/views.md) serve its state. Subscribe with the fields grouping on the fields of `key`.",
		Options: append([]catalog.Option{
			{Name: "key", Type: catalog.Texts, Doc: "the fields that identify a row; without it, there is one row"},
			{Name: "changes", Type: catalog.Truth, Doc: "the last field is the operation, and `delete` removes the key"},
			{Name: "max_age", Type: catalog.Seconds, Doc: "with `path`: also write the file while the job runs, at most so often"},
		}, tablefile.Options()...),
		Streams: []catalog.Stream{{Name: "default", Fields: "those of its input, without the operation", Doc: "nothing; a view has these fields"}},
		Promise: "Tuples are acked when the bolt has them. Views show them from the next [checkpoint](docs/concepts/checkpoints.md) on.",
		Example: "{key: word}",
		Make: func(v catalog.Values, inputs []gstorm.Fields) (catalog.Made, error) {
			plain := view{key: v.Texts("key"), changes: v.Bool("changes")}
			var fields gstorm.Fields
			if len(inputs) > 0 {
				fields = plain.fieldsOf(inputs[0])
			}
			made := catalog.Made{Outline: catalog.Passing(fields), NewBolt: func() gstorm.Bolt { return new(plain) }}
			made.Keeps = append(gstorm.Fields{}, plain.key...)
			err := catalog.CheckFields("key", plain.key, inputs)
			if !v.Has("path") {
				return made, err
			}
			made.NewBolt = func() gstorm.Bolt { return &fileView{view: plain, options: v, maxAge: v.Duration("max_age")} }
			if v.Has("max_age") {
				made.Config = gstorm.Config{gstorm.TopologyTickFreq: 1}
			}
			_, invalid := tablefile.New(v, fields)
			return made, errors.Join(err, invalid)
		},
	}
}

// view passes rows on to the host's checkpoints, from which views are served. It keeps only those since the last one.
type view struct {
	catalog.NoTicks
	key     []string
	changes bool
	changed map[string]json.RawMessage // nil: the key is deleted
	shown   json.RawMessage
}

// AnswersAtOnce lets the query and its sources send blocks: the view encodes each row during its call.
func (*view) AnswersAtOnce() {}

// Open implements gstorm.Opener.
func (v *view) Open(_ context.Context, task *gstorm.TaskContext) error {
	v.key, _ = task.KeyFields(v.key)
	v.changed = map[string]json.RawMessage{}
	return nil
}

// fieldsOf returns the fields of a row, given those of the input.
func (v *view) fieldsOf(input gstorm.Fields) gstorm.Fields {
	if v.changes && len(input) > 0 {
		return input[:len(input)-1]
	}
	return input
}

// Execute implements gstorm.Bolt.
func (v *view) Execute(_ context.Context, t *gstorm.Tuple, _ *gstorm.Collector) error {
	key, row, err := v.changeOf(t)
	if err == nil {
		v.changed[key] = row
	}
	return err
}

// changeOf returns the key and the row of a tuple as they are stored. row is nil for a delete.
func (v *view) changeOf(t *gstorm.Tuple) (key string, row json.RawMessage, err error) {
	values, err := t.Decode()
	if err != nil {
		return "", nil, err
	}
	values = packed.PortableValues(values)
	reader := keys.Reader{Fields: v.key}
	keyText, err := reader.Read(t)
	if err != nil {
		return "", nil, err
	}
	if v.changes {
		if values[len(values)-1] == "delete" {
			return string(keyText), nil, nil
		}
		values = values[:len(values)-1]
	}
	row, err = json.Marshal(values)
	return string(keyText), row, err
}

// Encode implements history.View.
func (v *view) Encode(task *gstorm.TaskContext, t *gstorm.Tuple) (key string, row []byte, err error) {
	if v.changed == nil {
		_ = v.Open(context.Background(), task) // it has no errors
	}
	return v.changeOf(t)
}

// SaveState implements gstorm.Keeper.
func (v *view) SaveState(put func(key string, value json.RawMessage)) error {
	for key, row := range v.changed {
		put(key, row)
	}
	v.changed = map[string]json.RawMessage{}
	return nil
}

// RestoreState implements gstorm.Keeper.
func (v *view) RestoreState(_ string, row json.RawMessage) error {
	v.shown = slices.Clone(row)
	return nil
}

// RestoreInPlace implements spill.InPlaceRestorer.
func (*view) RestoreInPlace(share spill.Share) error {
	share.Reader.Release()
	return nil
}

// ShowState implements gstorm.Shower.
func (v *view) ShowState(_ context.Context, out *gstorm.Collector) error {
	values, err := (&gstorm.Tuple{Source: &gstorm.Source{}, JSON: v.shown}).Decode()
	if err != nil {
		return fmt.Errorf("the stored row can't be read: %w", err)
	}
	out.Emit(values...)
	return nil
}

func noRowsDefinition() catalog.Definition {
	return catalog.Definition{
		Name: noRows, Kind: gstorm.SpoutKind, Doc: "finishes at once, without a tuple",
		Details: "It is the input of a query in [SQL](docs/guides/sql.md) that reads no table.",
		Streams: []catalog.Stream{{Name: "default", Fields: "`none`", Doc: "nothing"}},
		Promise: "There is nothing to lose.",
		Example: "{}",
		Make: func(catalog.Values, []gstorm.Fields) (catalog.Made, error) {
			return catalog.Made{Outline: catalog.OnDefault("none"), NewSpout: func() gstorm.Spout { return empty{} }}, nil
		},
	}
}

type empty struct{}

// Next implements gstorm.Spout.
func (empty) Next(context.Context, *gstorm.SpoutCollector) error { return gstorm.ErrFinished }
