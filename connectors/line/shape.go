package line

import (
	"errors"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/value/jsontext"
)

// ErrorsStream is the stream for invalid lines and messages.
const ErrorsStream = "errors"

// DescribeErrors describes the stream errors for the documentation. what says which lines or messages it has.
func DescribeErrors(fields, what string) catalog.Stream {
	return catalog.Stream{Name: ErrorsStream, Fields: fields, Doc: what + ". If no component subscribes, each one is reported as an error with its position, counts as lost, and becomes a dead letter"}
}

// LineErrorFields are the fields of the stream errors for lines, for the documentation.
const LineErrorFields = "`line`, `error`, `file`, `number`"

// addErrors adds the stream errors for lines.
func addErrors(o gstorm.Outline) {
	o.Outputs[ErrorsStream] = gstorm.Stream{Fields: gstorm.Fields{"line", "error", "file", "number"}}
}

// invalid returns what the stream errors has for a line.
func invalid(l Line, err error) Emission {
	return Emission{Stream: ErrorsStream, Values: []any{l.Text, err.Error(), l.File, l.Number}, Unread: err}
}

// Plain returns the shape that emits lines as they are, in the field line; with position also their position in the
// fields file and number.
func Plain(position bool) (Shape, gstorm.Outline) {
	if !position {
		return plainShape(func(l Line) []any { return []any{l.Text} }), catalog.OnDefault("line")
	}
	return plainShape(func(l Line) []any { return []any{l.Text, l.File, l.Number} }), catalog.OnDefault("line", "file", "number")
}

func plainShape(values func(Line) []any) Shape {
	return func(l Line) (Emission, error) {
		if l.Err != nil {
			return Emission{Unread: l.Err}, nil
		}
		return Emission{Stream: gstorm.DefaultStream, Values: values(l)}, nil
	}
}

// JSONOptions returns the options of all spouts that read JSON.
func JSONOptions() []catalog.Option {
	return []catalog.Option{
		{Name: "fields", Type: catalog.Texts, Doc: "the keys of each object whose values are emitted as fields of these names; a missing key gives null, with a warning if none of the first records has it. Without it, the field `value` has the whole value"},
		OnError("a line that is not JSON, or not an object although `fields` is set"),
	}
}

// OnError returns the option on_error. what is an invalid line or message, in the words of the documentation.
func OnError(what string) catalog.Option {
	return catalog.Option{Name: "on_error", Type: catalog.Text, Default: "emit", Choices: []string{"emit", "skip", "fail"}, Doc: "what to do with " + what + ": `emit` it on the stream `errors`, `skip` it, or `fail`, which ends the topology"}
}

// JSONDetails is the documentation that all spouts that read JSON share.
const JSONDetails = "A value may take several lines, and with `fields` the objects of a list are records, so a file may be one list. Blank lines are skipped, and so is the line with which Ruby's Logger begins a file. If an object has a key twice, the last one counts."

// JSONStreams returns the streams of all spouts that read JSON.
func JSONStreams() []catalog.Stream { return recordStreams("each value; numbers keep all digits") }

func recordStreams(doc string) []catalog.Stream {
	return []catalog.Stream{
		{Name: "default", Fields: "those of `fields`, or `value`", Doc: doc},
		DescribeErrors(LineErrorFields, "invalid lines, with `on_error: emit`"),
	}
}

// JSON returns the shape that parses lines as the options configure. Blank lines are skipped.
func JSON(v catalog.Values) (Shape, gstorm.Outline) {
	names := v.Texts("fields")
	return recordShape(v, func(l Line) ([]any, error) { return parse(l, names) })
}

// Changes returns the shape of lines that decode to no tuple, to one, or to a delete and an update. The option fields has their names.
func Changes(v catalog.Values, decode func(text string) ([][]any, error)) (Shape, gstorm.Outline) {
	rejecting, outline := recordShape(v, func(l Line) ([]any, error) { return nil, l.Err })
	return func(l Line) (Emission, error) {
		var rows [][]any
		if l.Err == nil && strings.TrimSpace(l.Text) != "" {
			rows, l.Err = decode(l.Text)
		}
		switch len(rows) {
		case 1:
			return Emission{Stream: gstorm.DefaultStream, Values: rows[0]}, nil
		case 2:
			return Emission{Stream: gstorm.DefaultStream, Before: rows[0], Values: rows[1]}, nil
		}
		if l.Err != nil {
			return rejecting(l)
		}
		return Emission{}, nil
	}, outline
}

// recordShape returns the shape that emits the values of lines.
func recordShape(v catalog.Values, values func(Line) ([]any, error)) (Shape, gstorm.Outline) {
	onError := v.Text("on_error")
	outline := catalog.OnDefault(v.Texts("fields")...)
	if !v.Has("fields") {
		outline = catalog.OnDefault("value")
	}
	if onError == "emit" {
		addErrors(outline)
	}
	return func(l Line) (Emission, error) {
		if l.Err == nil && strings.TrimSpace(l.Text) == "" {
			return Emission{}, nil
		}
		values, err := values(l)
		switch {
		case err == nil:
			return Emission{Stream: gstorm.DefaultStream, Values: values}, nil
		case onError == "skip" || isLoggerBanner(l):
			return Emission{}, nil
		case onError == "fail":
			return Emission{}, err
		}
		return invalid(l, err), nil
	}, outline
}

// parse parses a JSON value. If there are fields, it returns only the values of these keys.
func parse(l Line, fields []string) ([]any, error) {
	if l.Err != nil {
		return nil, l.Err
	}
	if l.Values != nil {
		return l.Values, nil
	}
	if values, ok := pick(l.Text, &jsontext.Picker{Keys: fields}); ok {
		return values, nil
	}
	value, err := decode(l.Text)
	if err == nil && len(fields) > 0 {
		err = errors.New("it is not a JSON object")
	}
	return []any{value}, err
}

// isLoggerBanner reports whether a line is the one that Ruby's Logger writes at the top of each new file, whatever the format of its records.
func isLoggerBanner(l Line) bool { return strings.HasPrefix(l.Text, "# Logfile created on ") }
