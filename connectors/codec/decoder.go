package codec

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/absent"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/value/badrecord"
)

// Options returns the options of all components that decode messages.
func Options() []catalog.Option {
	table := line.TableOptions()
	header := slices.IndexFunc(table, func(o catalog.Option) bool { return o.Name == "header" })
	table[header].Default, table[header].Doc = false, "each message begins with the names of its columns; otherwise `fields` has all of them, in order"
	return slices.Concat([]catalog.Option{
		{Name: "format", Type: catalog.Text, Default: "text", Choices: []string{"text", "json", "csv", "msgpack", formatAvro, formatProtobuf, formatJSONSchema, "bytes"}, Doc: "format of a message: `text`; `json`, a value or several; `csv`, a row or several; `msgpack`, a value in MessagePack or several; `avro`, a value in Avro; `protobuf`, a message in Protobuf; `json_schema`, a value in JSON that is validated by a schema; `bytes`, the unchanged message as one binary value, which is a string in base64 in JSON and for components that use JSON"},
	}, recordOptions("message"), schemaOptions(), envelopeOptions(), table, line.TextOptions())
}

// FileOptions returns the options of all components that read files or objects with Decoder.Read.
func FileOptions() []catalog.Option {
	return slices.Concat([]catalog.Option{
		{Name: "format", Type: catalog.Text, Default: "text", Choices: []string{"text", "json", "csv"}, Doc: "format of the files: `text`, lines; `json`, values, each on one line or several; `csv`, the rows of a table"},
	}, recordOptions("line"), line.TableOptions(), line.LimitOptions())
}

func recordOptions(record string) []catalog.Option {
	return []catalog.Option{
		{Name: "fields", Type: catalog.Texts, Doc: "the keys of each object, or the columns of each row, whose values are emitted as fields of these names; a missing key gives null, with a warning if none of the first records has it. Without it, the field `value` has the whole " + record},
		line.OnError("an invalid " + record),
	}
}

// Decoder decodes messages and files as the options configure. All tasks of a component can share it.
type Decoder struct {
	options  catalog.Values
	format   string
	fields   gstorm.Fields // of a row
	object   []string      // the keys that they have in objects; nil: a row has the whole value
	onError  string
	limits   line.Limits
	values   line.Shape
	schemas  *schemas      // nil: the format has none
	envelope *envelope     // nil: the messages are no change events
	absent   *absent.Watch // nil: no fields are taken from objects, or a schema has them all
	whole    *Decoder      // with absent and without schemas: it decodes whole objects
}

// NewDecoder returns the decoder that the values of Options or FileOptions configure. The error joins all mistakes.
func NewDecoder(v catalog.Values) (*Decoder, error) {
	d := &Decoder{options: v, format: v.Text("format"), fields: v.Texts("fields"), onError: v.Text("on_error")}
	var err, wrong error
	d.limits, err = line.NewLimits(v)
	strict := catalog.Values{"fields": v["fields"], "on_error": "fail"}
	switch d.format {
	case "text":
		if len(d.fields) > 1 {
			wrong = errors.New("option fields: a text is one field, so it can only have one name")
		}
		d.values, _ = line.Plain(false)
	case "bytes":
		if len(d.fields) > 1 {
			wrong = errors.New("option fields: format bytes has one field, so it can only have one name")
		}
		if v.Has("encoding") {
			wrong = errors.Join(wrong, errors.New("option encoding: format bytes decodes no text: remove the option, or use format text"))
		}
	case "json":
		d.limits = d.limits.OfJSON(v)
		d.values, _ = line.JSON(strict)
	case "csv":
		d.limits, wrong = d.limits.OfCSV(v)
		d.values, _ = line.CSV(strict)
	case formatAvro, formatProtobuf, formatJSONSchema:
		if d.schemas, wrong = newSchemas(v); wrong == nil && !v.Has("envelope") {
			if wrong = d.schemas.checkFields(d.fields); wrong != nil {
				wrong = fmt.Errorf("option fields: %w", wrong)
			}
		}
	}
	if d.object = d.fields; len(d.fields) == 0 {
		d.fields = gstorm.Fields{"value"}
	}
	var ofEnvelope error
	if d.envelope, ofEnvelope = newEnvelope(v); d.envelope != nil {
		d.fields = slices.Concat(d.fields, d.envelope.fields)
	}
	d.watchFields(v)
	return d, errors.Join(err, wrong, ofEnvelope, checkUnusedSchema(v))
}

// Fields returns the names of a row's values.
func (d *Decoder) Fields() gstorm.Fields { return slices.Clone(d.fields) }

// Outline returns the output streams of a spout that emits rows: the default stream with the fields of a row, and with on_error: emit
// the stream errors with the fields message and error. Both also have the additional fields, which the connector fills itself.
func (d *Decoder) Outline(additional ...string) gstorm.Outline {
	outline := catalog.OnDefault(slices.Concat(d.fields, additional)...)
	outline.Schema = func() gstorm.Types { return ColumnTypes(d.options) }
	if d.onError == "emit" {
		outline.Outputs[line.ErrorsStream] = gstorm.Stream{Fields: slices.Concat(gstorm.Fields{"message", "error"}, additional)}
	}
	return outline
}

// Streams describes the streams of Outline for the documentation.
func Streams(additional string) []catalog.Stream {
	return []catalog.Stream{
		{Name: "default", Fields: "those of `fields`, or `value`" + additional, Doc: "each value or row of a message"},
		line.DescribeErrors("`message`, `error`"+additional, "invalid messages, with `on_error: emit`. Except with the formats `bytes` and `protobuf`, `message` is a string, with U+FFFD for bytes that are not UTF-8"),
	}
}

// Text is a faster Decode for the format text: it returns the only value of a valid message. If ok is false, the message needs Decode.
func (d *Decoder) Text(message []byte) (text string, ok bool) {
	if d.format != "text" {
		return "", false
	}
	return d.limits.Text(message)
}

// Decode appends the rows of a message to rows, and returns them. Most messages have one row. A message without any value, such as an empty one in JSON, has none.
// The rows don't refer to the bytes of the message. If a part of the message is invalid, Decode returns no rows, and the error says which
// part it is and what is wrong. The context only ends the wait for a schema registry.
func (d *Decoder) Decode(ctx context.Context, rows [][]any, message []byte) ([][]any, error) {
	if d.whole != nil && d.absent.Active() {
		d.noteKeys(ctx, message)
	}
	if d.envelope != nil {
		return d.decodeChanges(ctx, rows, message)
	}
	switch d.format {
	case "text":
		if text, ok := d.limits.Text(message); ok {
			return append(rows, []any{text}), nil
		}
		whole := d.limits.Whole(message)
		if whole.Err != nil {
			return nil, whole.Err
		}
		return append(rows, []any{whole.Text}), nil
	case "bytes":
		return append(rows, []any{append([]byte{}, message...)}), nil // not nil, which JSON would write as null
	case "json":
		if e, err := d.values(d.limits.Whole(message)); err == nil && e.Stream != "" { // most messages are a single value
			return append(rows, e.Values), nil
		}
	case "msgpack":
		all, err := decodeMsgpack(message, d.object)
		return append(rows, all...), err
	case formatAvro, formatProtobuf, formatJSONSchema:
		value, _, err := d.schemas.decode(ctx, message, d.object)
		if err != nil {
			return nil, err
		}
		if d.absent.Active() {
			d.absent.Note(value)
		}
		all, err := records(value, d.object)
		return append(rows, all...), err
	}
	parts := &Rows{values: d.values, lines: line.Cut("message", bytes.NewReader(message), d.limits.OfMessage(len(message)))}
	for {
		row, err := parts.Next()
		switch {
		case errors.Is(err, io.EOF):
			return rows, nil
		case err != nil:
			return nil, err
		case row.Err != nil:
			return nil, fmt.Errorf("line %d: %w", row.Number, row.Err)
		}
		rows = append(rows, row.Values)
	}
}

// Invalid returns what is emitted for a message that Decode has rejected. The error should name the position of the message, such as its
// topic and offset. additional are the values of the additional fields of Outline. With on_error: skip, nothing is emitted. With
// on_error: fail, and if only the schema of the message could not be had, Invalid returns an error, which ends the topology.
func (d *Decoder) Invalid(message []byte, err error, additional ...any) (line.Emission, error) {
	switch {
	case d.onError == "fail", errors.Is(err, ErrRegistry):
		return line.Emission{}, err
	case d.onError == "skip":
		return line.Emission{}, nil
	}
	var shown any = strings.ToValidUTF8(string(message), "\uFFFD")
	if d.format == "bytes" || d.format == formatProtobuf {
		shown = append([]byte{}, message...)
	}
	return line.Emission{Stream: line.ErrorsStream, Values: slices.Concat([]any{shown, err.Error()}, additional), Unread: err}, nil
}

// DecodeAgain is Decode for the record of a dead letter, which may also be a row of a file. It is for gstorm's connectors.
func (d *Decoder) DecodeAgain(ctx context.Context, r badrecord.Record) ([][]any, error) {
	switch {
	case r.Line == 0:
		return d.Decode(ctx, nil, []byte(r.Data))
	case d.values == nil || d.envelope != nil:
		return nil, badrecord.ErrOtherSource
	}
	return d.limits.ForRecord(r).DecodeAgain(r, d.values)
}
