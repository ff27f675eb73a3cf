// Package sample reads the beginning of a file, for queries that do not declare its columns.
package sample

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/model/parquetfile"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/sys/fileglob"
)

// File is what the beginning of a file says about it.
type File struct {
	Builtin string
	Fields  []string
	Samples map[string]any // the first value of each field that is not null, nor empty if there is another; of Numbers, the first with a comma, if any
	// Types has the type of each column whose values do not show it themselves, in SQL's spelling.
	Types map[string]string
	// First has the first value of each field that is not null, in the first file. State of queries may have been stored with the types of these.
	First   map[string]any
	Guessed []string // of a table: value of the option guess. These are Numbers, and the other columns in which an empty cell is null
	Numbers []string // of a table: columns that have numbers, as in line.Sample
	Sparse  []string // of a table: columns with an empty cell
	Decimal string   // of a table: value of the option decimal; "": it is not needed
}

// records is how many records of a file are looked at.
const records = 100

// sampleBytes is how much of a file in JSON is looked at. It is the default limit of a line, so it has a whole record.
const sampleBytes = 1 << 20

// searchedBytes is how much of such a file is searched for valid records.
const searchedBytes = 16 * sampleBytes

// lookParquet is Look for a Parquet file, or a directory of them.
func lookParquet(path string) (*File, error) {
	if parquetfile.ReadHead == nil {
		return nil, errors.New("this program does not include Parquet: add parquet.Definitions() to its connectors")
	}
	head, err := parquetfile.ReadHead(path, records)
	if err != nil {
		return nil, err
	}
	f := &File{Builtin: "parquet", Fields: head.Fields}
	f.Describe(head.Values)
	maps.Copy(f.Types, head.Types)
	return f, nil
}

// IsParquet reports whether a path names Parquet files: by its ending, or as a directory whose first file has it.
func IsParquet(path string) (is bool) {
	_ = fs.WalkDir(os.DirFS(path), ".", func(name string, entry fs.DirEntry, err error) error { // what is no directory has only its name
		switch hidden := name != "." && (entry.Name()[0] == '.' || entry.Name()[0] == '_'); {
		case err != nil:
			return err
		case hidden && entry.IsDir():
			return fs.SkipDir
		case hidden || entry.IsDir():
			return nil
		}
		is = strings.EqualFold(filepath.Ext(name), ".parquet")
		return fs.SkipAll
	})
	return is || strings.EqualFold(filepath.Ext(path), ".parquet")
}

// Look reads the beginning of a file, or of the first one with records that a pattern fits. format is json or csv; "": its name says which, or that it is Parquet.
func Look(path, format string) (*File, error) {
	if format == "" && IsParquet(path) {
		return lookParquet(path)
	}
	if _, err := os.Stat(path); err != nil {
		matches, wrong := fileglob.Glob(path)
		if len(matches) == 0 {
			return nil, errors.Join(err, wrong)
		}
		slices.Sort(matches)
		return lookAll(matches, format)
	}
	return lookFile(path, format)
}

// mostFiles is in how many files Look searches for records.
const mostFiles = 100

// lookAll is lookFile for the first file that has records. The fields are those of the first one that names any.
func lookAll(paths []string, format string) (*File, error) {
	first, err := lookFile(paths[0], format)
	for _, path := range paths[1:min(len(paths), mostFiles)] {
		unknownFormat := errors.Is(err, errFormat) && !isEmpty(paths[0])
		if unknownFormat || err == nil && len(first.Samples) > 0 {
			break
		}
		next, wrong := lookFile(path, format)
		if wrong != nil {
			continue // the spout reports it
		}
		if err == nil {
			foreign := func(column string) bool { return !slices.Contains(first.Fields, column) }
			if slices.ContainsFunc(next.Fields, foreign) || next.Builtin != first.Builtin {
				continue
			}
			next.Fields, next.First = first.Fields, first.First
		}
		first, err = next, nil
	}
	return first, err
}

// ExtraField returns a field that f lacks, and the file that has it: the second or the last one that a pattern fits. Both are "" if there is none.
func (f *File) ExtraField(pattern string) (field, path string) {
	paths, _ := fileglob.Glob(pattern) // none match a wrong pattern
	if len(paths) < 2 {
		return "", ""
	}
	for _, path := range []string{paths[1], paths[len(paths)-1]} {
		other, err := lookFile(path, "")
		if err != nil {
			continue // the spout reports it
		}
		for _, field := range other.Fields {
			if !slices.Contains(f.Fields, field) {
				return field, path
			}
		}
	}
	return "", ""
}

func isEmpty(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Size() == 0
}

func lookFile(path, format string) (*File, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	text, _, err := codec.Decompress(file)
	if err != nil {
		return nil, err
	}
	name := fileglob.Uncompressed(strings.ToLower(path))
	if format != "" {
		name = "." + format
	}
	switch filepath.Ext(name) {
	case ".json", ".jsonl", ".ndjson":
		return lookJSON(text)
	case ".csv", ".tsv":
		return lookCSV(path, text)
	}
	return nil, errFormat
}

var errFormat = errors.New("its name ends with none of .json, .jsonl, .ndjson, .csv, .tsv and .parquet: name a built-in spout, such as lines (path = 'app.log')")

var errNoObjects = errors.New("it has no objects, so its fields are not known: name them with STREAM name (field, ...) FROM 'file'")

// lookJSON finds the fields of objects, in the order in which they come. It cuts records as the spout does, and skips the invalid ones.
func lookJSON(text io.Reader) (*File, error) {
	options := catalog.Values{"max_line_bytes": sampleBytes, "long_lines": "reject", "fields": []string{""}} // with fields, a list has records
	limits, err := line.NewLimits(options)
	if err != nil {
		return nil, err
	}
	cutter := line.Cut("the file", io.LimitReader(text, searchedBytes), limits.OfJSON(options).OfFiles())
	f := &File{Builtin: "json_lines"}
	values := map[string][]any{}
	var wrong error // the first; the spout reports them all
	for objects, size := 0, 0; objects < records && size < sampleBytes; {
		record, err := cutter.Next()
		more := true
		if errors.Is(err, io.EOF) {
			record, more, err = cutter.Rest()
		}
		if err != nil || !more {
			wrong = cmp.Or(wrong, err)
			break
		}
		if err = record.Err; err == nil {
			err = f.addObject(record.Text, values)
		}
		if wrong = cmp.Or(wrong, err); err == nil {
			objects, size = objects+1, size+len(record.Text)
		}
	}
	if len(f.Fields) == 0 && errors.Is(wrong, line.ErrLong) {
		return nil, fmt.Errorf("its first record has more than %d bytes: name a spout with a higher limit, as in STREAM name (field, ...) FROM json_lines (path = 'file', max_line_bytes = '64MB')", sampleBytes)
	}
	if len(f.Fields) == 0 {
		return nil, cmp.Or(wrong, errNoObjects)
	}
	f.Describe(values)
	for field, all := range values {
		var texts []string
		for _, v := range all {
			if v != nil {
				texts = append(texts, fmt.Sprint(v))
			}
		}
		f.inferPlain(field, texts)
	}
	return f, nil
}

// addObject adds the fields and values of a record, or nothing if it is no valid object.
func (f *File) addObject(record string, values map[string][]any) error {
	if err := json.Unmarshal([]byte(record), new(json.RawMessage)); err != nil {
		return err
	}
	d := json.NewDecoder(strings.NewReader(record))
	d.UseNumber()
	if first, _ := d.Token(); first != json.Delim('{') { // valid JSON has no errors
		return fmt.Errorf("it has %.40s where an object is expected", record)
	}
	for d.More() {
		key, _ := d.Token()
		name, _ := key.(string)
		var value any
		if err := d.Decode(&value); err != nil {
			return err
		}
		if values[name] == nil {
			f.Fields = append(f.Fields, name)
		}
		values[name] = append(values[name], value)
	}
	return nil
}

// lookCSV finds the columns of a table, and which of them have numbers.
func lookCSV(path string, text io.Reader) (*File, error) {
	table, err := line.SampleCSV(path, text, records)
	if err != nil {
		return nil, err
	}
	f := &File{Builtin: "csv", Fields: table.Columns, Numbers: table.Numbers, Decimal: table.Decimal}
	f.Samples, f.Types = map[string]any{}, map[string]string{}
	rows := 0
	for column, cells := range table.Cells {
		rows = max(rows, len(cells))
		f.Samples[column] = cells[0]
		if i := slices.IndexFunc(cells, hasComma); i >= 0 && slices.Contains(f.Numbers, column) {
			f.Samples[column] = cells[i]
		}
	}
	f.First = f.Samples
	for _, column := range f.Fields {
		cells := table.Values(column)
		f.inferPlain(column, cells)
		if len(table.Cells[column]) < rows {
			f.Sparse = append(f.Sparse, column)
		}
		if len(cells) < rows && allAre(cells, boolean.MatchString) { // so that the empty ones are null
			f.Types[column] = value.Boolean.String()
		}
		if hasTimes(cells) {
			f.Types[column] = timestampType
		}
		if len(cells) == 0 || hasDates(cells) || slices.Contains(f.Numbers, column) {
			f.Guessed = append(f.Guessed, column)
		}
	}
	return f, nil
}

func hasComma(cell string) bool { return strings.Contains(cell, ",") }
