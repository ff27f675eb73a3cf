// Package fileformat keeps the format of the bolt file and the ending of its path in agreement.
package fileformat

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// formatsOf has the formats that fit an ending. The first one is the default.
var formatsOf = map[string][]string{
	".json": {"json", "list"}, ".jsonl": {"json", "list"}, ".ndjson": {"json", "list"}, ".csv": {"csv"}, ".tsv": {"text", "csv"},
}

// Endings of formats that the bolt can't write.
var (
	compressedEndings = []string{".gz", ".gzip", ".tgz", ".zst", ".zstd", ".bz2", ".xz", ".lz4", ".snappy", ".zip", ".7z", ".tar"}
	sheetEndings      = []string{".xlsx", ".xls", ".ods"}
	binaryEndings     = []string{".avro", ".orc", ".arrow", ".feather", ".msgpack", ".pdf", ".duckdb"}
)

// lineFields are the names by which a single field is taken for a finished line of text or CSV, which its value can't show.
var lineFields = []string{"line", "row", "csv"}

// unwritable returns the fix for an ending that the bolt can't write; "": it can.
func unwritable(ending string) string {
	switch {
	case ending == ".parquet", ending == ".pq":
		return "use the bolt parquet, or in SQL 'format' = 'parquet'"
	case ending == ".sqlite", ending == ".sqlite3":
		return "use the bolt sqlite"
	case slices.Contains(compressedEndings, ending):
		return "it does not compress, so remove that ending"
	case slices.Contains(sheetEndings, ending):
		return "end the path with .csv, which spreadsheets open"
	case slices.Contains(binaryEndings, ending):
		return "end the path with .jsonl or .csv, or use the bolt parquet"
	}
	return ""
}

// Encoder encodes the lines of a file.
type Encoder interface {
	Append(ctx context.Context, dst []byte, t *gstorm.Tuple) ([]byte, error)
	AppendHeader(dst []byte, t *gstorm.Tuple) []byte
}

// NewEncoder returns the encoder of the option format, or else of the ending of the path. It returns an error if they contradict each other.
func NewEncoder(v catalog.Values, inputs []gstorm.Fields) (Encoder, error) {
	ending := strings.ToLower(filepath.Ext(v.Text("path")))
	if fix := unwritable(ending); fix != "" {
		return nil, fmt.Errorf("option path ends with %s, which the bolt file can't write: %s", ending, fix)
	}
	format, fitting := v.Text("format"), formatsOf[ending]
	several := func(input gstorm.Fields) bool { return len(input) > 1 }
	single := len(v.Texts("fields")) == 1 || !v.Has("fields") && !slices.ContainsFunc(inputs, several) // it may be a finished line
	if format != "" && fitting != nil && !slices.Contains(fitting, format) && (format != "text" || !single) {
		return nil, fmt.Errorf("option path ends with %s, but the format is %s: use the format %s, or another ending", ending, format, strings.Join(fitting, " or "))
	}
	switch {
	case format != "":
		return encoderOf(v, format, ending, inputs)
	case fitting == nil:
		fitting = []string{"text"}
	}
	rows, err := encoderOf(v, fitting[0], ending, inputs)
	if err != nil || v.Has("separator") || v.Bool("formulas") {
		return rows, err
	}
	return &byEnding{rows, v.Texts("fields"), fitting[0] == "json"}, nil
}

func encoderOf(v catalog.Values, format, ending string, inputs []gstorm.Fields) (*codec.Encoder, error) {
	v = maps.Clone(v)
	v["format"] = format
	if ending == ".tsv" && format == "csv" && !v.Has("separator") {
		v["separator"] = "tab"
	}
	return codec.NewRowEncoder(v, inputs)
}

// byEnding writes the format of the ending. A single value that is a line of that format already is written as it is.
type byEnding struct {
	rows   *codec.Encoder
	fields []string
	json   bool
}

// finishedLine returns the only value of a tuple, if that is a line already.
func (e *byEnding) finishedLine(t *gstorm.Tuple) (value any, isLine bool) {
	fields := e.fields
	if len(fields) == 0 {
		fields = t.Source.Fields
	}
	if len(fields) != 1 || !e.json && !slices.Contains(lineFields, fields[0]) {
		return nil, false
	}
	value, err := t.Value(fields[0])
	value = packed.Portable(value)
	return value, err == nil && (!e.json || isDocument(value))
}

// isDocument reports whether a value is an object or a list, or the JSON of one.
func isDocument(value any) bool {
	switch value := value.(type) {
	case map[string]any, []any:
		return true
	case string:
		return strings.IndexAny(value, "{[") == 0 && json.Valid([]byte(value))
	}
	return false
}

// Line breaks in a finished line would make several lines of one tuple. Valid JSON only has them between its tokens.
var (
	escapedBreaks = strings.NewReplacer("\n", `\n`, "\r", `\r`)
	spacedBreaks  = strings.NewReplacer("\n", " ", "\r", " ")
)

// Append implements Encoder.
func (e *byEnding) Append(ctx context.Context, dst []byte, t *gstorm.Tuple) ([]byte, error) {
	value, isLine := e.finishedLine(t)
	switch text, isText := value.(string); {
	case !isLine:
		return e.rows.Append(ctx, dst, t)
	case isText && e.json:
		return append(dst, spacedBreaks.Replace(text)...), nil
	case isText:
		return append(dst, escapedBreaks.Replace(text)...), nil
	}
	encoded, err := line.AppendJSON(dst, value)
	if err != nil {
		return dst, err
	}
	return encoded, nil
}

// AppendHeader implements Encoder.
func (e *byEnding) AppendHeader(dst []byte, t *gstorm.Tuple) []byte {
	if _, isLine := e.finishedLine(t); isLine {
		return dst
	}
	return e.rows.AppendHeader(dst, t)
}
