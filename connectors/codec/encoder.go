package codec

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/line"
)

// EncoderOptions returns the options of all components that write each tuple as a message.
func EncoderOptions() []catalog.Option {
	return slices.Concat([]catalog.Option{
		{Name: "format", Type: catalog.Text, Default: "json", Choices: []string{"json", "text", "list", "csv", "msgpack", formatAvro, formatProtobuf, formatJSONSchema, "bytes"}, Doc: "format of a message: `json`, an object of the fields; `text`, the only field: a string or binary value as it is, others as JSON; `list`, a JSON list of the values; `csv`, a row; `msgpack`, an object in MessagePack; `avro`, a record in Avro; `protobuf`, a message in Protobuf; `json_schema`, an object in JSON that is validated by a schema; `bytes`, the only field: a binary value, or a string in base64, which is how components that use JSON receive and emit binary values"},
	}, cellOptions(), schemaOptions(), []catalog.Option{
		{Name: "schema_subject", Type: catalog.Text, Doc: "with `registry`: write by the latest schema of this subject, such as `orders-value`"},
	})
}

// RowOptions returns the options of all components that write tuples to files, a line or row for each.
func RowOptions() []catalog.Option {
	format := line.FormatOption("format", "format of a line")
	format.Choices = append(format.Choices, "csv")
	format.Doc += "; `csv`, a row of a table, whose header is the first line of each file"
	return append([]catalog.Option{format}, cellOptions()...)
}

func cellOptions() []catalog.Option {
	return []catalog.Option{
		{Name: "fields", Type: catalog.Texts, Doc: "write only these fields, in this order"},
		{Name: "separator", Type: catalog.Text, Doc: "with `format: csv`: the delimiter, a character or `tab`; without it, a comma. A spreadsheet expects the one of your language, which may be `;`"},
		{Name: "formulas", Type: catalog.Truth, Default: false, Doc: "with `format: csv`: write strings and names such as `=1+1` as they are, for programs. Otherwise they get an apostrophe in front, because a spreadsheet would run them; spouts remove it"},
	}
}

// Encoder encodes tuples as the options configure. All tasks of a component can share it.
type Encoder struct {
	format  string
	fields  []string // empty: all
	line    line.Format
	csv     line.CSVFormat
	schemas *schemas // nil: the format has none
}

// NewEncoder returns the encoder for the messages of EncoderOptions. inputs are those that catalog.Definition.Make gets. The error joins all
// mistakes.
func NewEncoder(v catalog.Values, inputs []gstorm.Fields) (*Encoder, error) {
	e, err := newEncoder(v, inputs)
	err = errors.Join(err, checkUnusedSchema(v))
	switch e.format {
	case "text", "bytes":
		e.line = e.appendOnly
		for _, input := range inputs {
			if len(e.fields) > 1 || len(e.fields) == 0 && len(input) > 1 {
				return e, errors.Join(err, fmt.Errorf("format %s has a single field: choose it with the option fields", e.format))
			}
		}
	case formatAvro, formatProtobuf, formatJSONSchema:
		var wrong error
		if e.schemas, wrong = newSchemas(v); wrong == nil && v.Has("registry") != v.Has("schema_subject") {
			wrong = errors.New("the options registry and schema_subject need each other")
		}
		if v.Has("schema") && v.Has("registry") {
			wrong = errors.New("a sink writes by either the option schema or the option registry: remove one of them")
		}
		if len(e.fields) > 0 {
			inputs = []gstorm.Fields{e.fields}
		}
		if unknown := e.schemas.checkFields(slices.Concat(inputs...)); unknown != nil {
			wrong = errors.Join(wrong, fmt.Errorf("%w: choose what is written with the option fields", unknown))
		}
		err = errors.Join(err, wrong)
	}
	return e, err
}

// NewRowEncoder returns the encoder for the lines and rows of RowOptions. It is like NewEncoder otherwise.
func NewRowEncoder(v catalog.Values, inputs []gstorm.Fields) (*Encoder, error) {
	return newEncoder(v, inputs)
}

func newEncoder(v catalog.Values, inputs []gstorm.Fields) (*Encoder, error) {
	e := &Encoder{format: v.Text("format"), fields: v.Texts("fields"), line: line.FormatOf(v.Text("format"))}
	wrong := catalog.CheckFields("fields", e.fields, inputs)
	if e.format == "json" || e.format == "list" {
		e.line = checkingText(e.line)
	}
	if e.format != "csv" {
		if v.Has("separator") || v.Bool("formulas") {
			wrong = errors.Join(wrong, errors.New("the options separator and formulas need format csv"))
		}
		return e, wrong
	}
	var err error
	e.csv, err = line.NewCSVFormat(v)
	e.line = e.csv.Append
	if len(e.fields) == 0 && slices.ContainsFunc(inputs, func(input gstorm.Fields) bool { return !slices.Equal(input, inputs[0]) }) {
		err = errors.Join(err, errors.New("the inputs have different fields: choose the columns with the option fields"))
	}
	return e, errors.Join(wrong, err)
}

// Append appends a tuple to dst as a message or a line, without a line break at the end. After an error, dst is as before. The context
// only ends the wait for a schema registry.
func (e *Encoder) Append(ctx context.Context, dst []byte, t *gstorm.Tuple) ([]byte, error) {
	var encoded []byte
	var err error
	switch e.format {
	case "msgpack", formatAvro, formatProtobuf, formatJSONSchema:
		var object map[string]any
		if object, err = e.object(t); err != nil {
			return dst, err
		}
		if e.schemas != nil {
			encoded, err = e.schemas.append(ctx, dst, object)
		} else {
			encoded, err = appendMsgpack(dst, object)
		}
	default:
		encoded, err = e.line(dst, t, e.fields)
	}
	if err != nil {
		return dst, err
	}
	return encoded, nil
}

// object returns the fields of a tuple by their names.
func (e *Encoder) object(t *gstorm.Tuple) (map[string]any, error) {
	names, values, err := line.Named(t, e.fields)
	if err != nil {
		return nil, err
	}
	object := make(map[string]any, len(names))
	for i, name := range names {
		object[name] = values[i]
	}
	return object, nil
}

// AppendHeader appends the line that a file begins with if its first tuple is t: the names of the columns in CSV, without a line break.
// Other formats have no such line, so dst stays as it is.
func (e *Encoder) AppendHeader(dst []byte, t *gstorm.Tuple) []byte {
	if e.format != "csv" {
		return dst
	}
	return e.csv.AppendHeader(dst, t, e.fields)
}

// MediaType returns the type of a message, such as application/json, for the headers of messages and requests.
func (e *Encoder) MediaType() string {
	switch e.format {
	case "text":
		return "text/plain; charset=utf-8"
	case "bytes":
		return "application/octet-stream"
	case "csv":
		return "text/csv; charset=utf-8"
	case "msgpack":
		return "application/vnd.msgpack"
	case formatProtobuf:
		return "application/x-protobuf"
	case formatAvro:
		return "application/vnd.apache.avro"
	}
	return "application/json"
}
