package codec

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/debezium"
	"github.com/gstorm/gstorm/connectors/line"
)

// envelopeOptions returns the options for messages that are change events.
func envelopeOptions() []catalog.Option {
	return []catalog.Option{
		{Name: "envelope", Type: catalog.Text, Choices: []string{"debezium"}, Doc: "the messages are [change events](docs/guides/schemas.md#debezium) in `json`, `avro`, `protobuf` or `json_schema`. `fields` then names columns of the changed row, and tombstones are skipped"},
		{Name: "change_fields", Type: catalog.Texts, Choices: debezium.Fields, Doc: "with `envelope`: the fields that follow the columns, as in `metadata` of the spout `postgres_changes`; without it, `operation`"},
		{Name: "primary_key", Type: catalog.Texts, Doc: "with `envelope`: an update of one of these columns is emitted as a delete and an update, unless `change_fields` has `old`"},
	}
}

// LineEnvelopeOptions returns the options of a spout of JSON lines for ChangeLines.
func LineEnvelopeOptions() []catalog.Option {
	options := envelopeOptions()
	options[0].Doc = "the values are [change events](docs/guides/schemas.md#debezium). `fields` then names columns of the changed row, and nulls are skipped"
	return options
}

// ChangeLines returns the shape of JSON values that are change events; nil: the options have no envelope.
func ChangeLines(v catalog.Values) (line.Shape, gstorm.Outline, error) {
	own := maps.Clone(v)
	own["format"] = "json"
	delete(own, "encoding") // the lines are decoded already
	if e, err := newEnvelope(own); e == nil || err != nil {
		return nil, gstorm.Outline{}, err
	}
	d, err := NewDecoder(own)
	shape, outline := line.Changes(catalog.Values{"fields": []string(d.fields), "on_error": d.onError}, func(text string) ([][]any, error) {
		return d.decodeChanges(context.Background(), nil, []byte(text))
	})
	return shape, outline, err
}

// envelope decodes the change events of Debezium.
type envelope struct {
	columns []string // nil: a row has an object of all
	fields  []string // of debezium.Fields
	key     []string
	json    line.Shape
	last    atomic.Pointer[wrapper]
}

// wrapper is the part of a message in JSON before its payload. It is most of the message, and the same in nearly all of a topic.
type wrapper struct {
	prefix []byte
	of     *debezium.Type
}

// newEnvelope returns nil if the options have none.
func newEnvelope(v catalog.Values) (*envelope, error) {
	if !v.Has("envelope") {
		if v.Has("change_fields") || v.Has("primary_key") {
			return nil, errors.New("the options change_fields and primary_key need envelope: debezium")
		}
		return nil, nil
	}
	e := &envelope{columns: v.Texts("fields"), fields: v.Texts("change_fields")}
	if e.fields == nil {
		e.fields = []string{"operation"}
	}
	if !slices.Contains(e.fields, "old") {
		e.key = v.Texts("primary_key")
	}
	e.json, _ = line.JSON(catalog.Values{"on_error": "fail"})
	if !slices.Contains([]string{"json", formatAvro, formatProtobuf, formatJSONSchema}, v.Text("format")) {
		return e, errors.New("option envelope needs the format json, avro, protobuf or json_schema")
	}
	for _, name := range e.fields {
		if slices.Contains(e.columns, name) || slices.Contains(v.Texts("metadata"), name) {
			return e, fmt.Errorf("option change_fields: %s is also in fields or metadata: remove it from one of them", name)
		}
	}
	return e, nil
}

// decodeChanges is Decode for change events.
func (d *Decoder) decodeChanges(ctx context.Context, rows [][]any, message []byte) (_ [][]any, err error) {
	if len(message) == 0 { // a tombstone, which follows the event of its delete
		return rows, nil
	}
	var event any
	var of *debezium.Type
	if d.schemas != nil {
		event, of, err = d.schemas.decode(ctx, message, nil)
	} else {
		event, of, err = d.envelope.unwrap(message, &d.limits)
	}
	if err != nil {
		return nil, err
	}
	changes, err := debezium.Changes(event, of, d.envelope.key)
	if err != nil {
		return nil, err
	}
	for i := range changes {
		row, err := d.envelope.row(&changes[i])
		if err != nil {
			return nil, err
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// unwrap returns the event of a message in JSON, and its type if the message has a schema.
func (e *envelope) unwrap(message []byte, limits *line.Limits) (event any, of *debezium.Type, err error) {
	parse := func(text []byte) (any, error) {
		parsed, err := e.json(limits.Whole(text))
		if err != nil || len(parsed.Values) == 0 {
			return nil, err
		}
		return parsed.Values[0], nil
	}
	if last := e.last.Load(); last != nil && bytes.HasPrefix(message, last.prefix) && bytes.HasSuffix(message, []byte("}")) {
		if event, err := parse(message[len(last.prefix) : len(message)-1]); err == nil && event != nil {
			return event, last.of, nil
		}
	}
	if event, err = parse(message); err != nil {
		return nil, nil, err
	}
	object, _ := event.(map[string]any)
	payload, isWrapped := object["payload"]
	if !isWrapped || object["op"] != nil {
		return event, nil, nil
	}
	of = debezium.TypeOf(object["schema"])
	// Only a payload at the top level can be followed by one value and the last brace.
	const begin = `,"payload":`
	if i := bytes.Index(message, []byte(begin)); i >= 0 && bytes.HasSuffix(message, []byte("}")) {
		if _, err := parse(message[i+len(begin) : len(message)-1]); err == nil {
			e.last.Store(&wrapper{bytes.Clone(message[:i+len(begin)]), of})
		}
	}
	return payload, of, nil
}

// row returns the values of a change's tuple.
func (e *envelope) row(c *debezium.Change) ([]any, error) {
	row := make([]any, 0, max(1, len(e.columns))+len(e.fields))
	if len(e.columns) == 0 {
		row = append(row, c.Row)
	}
	var missing []string
	for _, name := range e.columns {
		if row = append(row, c.Row[name]); slices.Contains(c.Unchanged, name) {
			missing = append(missing, name)
		}
	}
	namesThem := slices.Contains(e.fields, "unchanged") || slices.Contains(e.fields, "unchanged_columns")
	if missing != nil && !namesThem { // null would overwrite the value
		return nil, fmt.Errorf("the update lacks the unchanged value of %s: give the table REPLICA IDENTITY FULL, or add unchanged to the option change_fields", strings.Join(missing, ", "))
	}
	for _, name := range e.fields {
		row = append(row, c.Field(name))
	}
	return row, nil
}
