// Package tablefile writes all rows of a table to a file of CSV, JSON or Parquet, which it replaces atomically.
package tablefile

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/internal/model/parquetfile"
	"github.com/gstorm/gstorm/internal/sys/durable"
)

const (
	// Parquet is the name of that format.
	Parquet = "parquet"
	// inDirectory is the name of the file if the path of a Parquet table is a directory.
	inDirectory = "table.parquet"
)

// Options returns the options of New.
func Options() []catalog.Option {
	return []catalog.Option{
		{Name: "path", Type: catalog.Text, File: catalog.Output, Doc: "a file that holds the rows, in the order of their keys. It is replaced at the end of each run. For Parquet, a path without the ending `.parquet` is a directory with the file `" + inDirectory + "`"},
		{Name: "format", Type: catalog.Text, Choices: []string{"csv", "json", Parquet}, Doc: "the format of that file"},
		{Name: "separator", Type: catalog.Text, Doc: "as in [`file`](docs/reference/bolts/file.md)"},
		{Name: "formulas", Type: catalog.Truth, Doc: "as in [`file`](docs/reference/bolts/file.md)"},
		{Name: "columns", Type: catalog.Text, Doc: "as in [`parquet`](docs/reference/bolts/parquet.md)"},
		{Name: "compression", Type: catalog.Text, Choices: []string{"gzip", "none", "snappy", "zstd"}, Doc: "as in [`parquet`](docs/reference/bolts/parquet.md)"},
	}
}

// File is the place and the format of a table. One goroutine at a time uses it.
type File struct {
	path      string
	isParquet bool
	format    parquetfile.Format
}

// New returns the file for the values of Options, and rows with some fields. It does no input or output.
func New(v catalog.Values, fields gstorm.Fields) (_ *File, err error) {
	f := &File{path: v.Text("path"), isParquet: v.Text("format") == Parquet}
	ending := strings.ToLower(filepath.Ext(f.path))
	switch {
	case f.path == "-" || !v.Has("format"):
		return nil, errors.New("a table needs the options path and format, and can't replace the standard output")
	case ending == ".gz" || ending == ".zst":
		return nil, fmt.Errorf("option path ends with %s, but the file is not compressed: remove that ending, or use Parquet", ending)
	case f.isParquet && parquetfile.NewFormat == nil:
		return nil, errors.New("this program can't write Parquet")
	case f.isParquet:
		f.format, err = parquetfile.NewFormat(v)
		return f, err
	case ending == ".tsv" && !v.Has("separator"):
		v = maps.Clone(v)
		v["separator"] = "tab"
	}
	encoder, err := codec.NewRowEncoder(v, nil)
	f.format = &lines{encoder: encoder, fields: fields}
	return f, err
}

// Check returns why the file can't hold a row; nil: it can.
func (f *File) Check(row *gstorm.Tuple) error { return f.format.Check(row) }

// Prepare creates the directory of the file. It returns an error if readers would find other rows beside the table's.
func (f *File) Prepare() error {
	dir := filepath.Dir(f.name())
	if err := durable.MkdirAll(dir, 0o777); err != nil || f.name() == f.path {
		return err
	}
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if e.Name() != inDirectory && !strings.HasPrefix(e.Name(), ".") && !strings.HasPrefix(e.Name(), "_") {
			return fmt.Errorf("%s has %s, but a table with a PRIMARY KEY is the only file of its directory: move the others away, or remove the key to append each change", dir, e.Name())
		}
	}
	return err
}

func (f *File) name() string {
	info, err := os.Stat(f.path)
	isDirectory := err == nil && info.IsDir()
	if f.isParquet && (isDirectory || !strings.EqualFold(filepath.Ext(f.path), ".parquet")) {
		return filepath.Join(f.path, inDirectory)
	}
	return f.path
}

// Replace writes rows that have passed Check. Readers see the former file or the new one, also after an error or a crash.
func (f *File) Replace(rows iter.Seq[*gstorm.Tuple]) error {
	name := f.name()
	if target, err := filepath.EvalSymlinks(name); err == nil {
		name = target
	}
	unfinished := filepath.Join(filepath.Dir(name), "."+filepath.Base(name)+".new")
	err := f.write(unfinished, rows)
	if former, missing := os.Stat(name); err == nil && missing == nil {
		err = os.Chmod(unfinished, former.Mode().Perm())
	}
	if err == nil {
		err = os.Rename(unfinished, name)
	}
	if err != nil {
		_ = os.Remove(unfinished) // it frees a full disk, and may not exist
		return fmt.Errorf("write %s: %w", name, err)
	}
	return durable.SyncDir(filepath.Dir(name))
}

func (f *File) write(name string, rows iter.Seq[*gstorm.Tuple]) error {
	file, err := os.Create(name)
	if err != nil {
		return err
	}
	buffer := bufio.NewWriter(file)
	return errors.Join(f.format.Write(buffer, rows), buffer.Flush(), durable.Sync(file), file.Close())
}

// lines implements parquetfile.Format for CSV and JSON.
type lines struct {
	encoder *codec.Encoder
	fields  gstorm.Fields
	text    []byte
}

// Check implements parquetfile.Format.
func (l *lines) Check(row *gstorm.Tuple) (err error) {
	l.text, err = l.encoder.Append(context.Background(), l.text[:0], row)
	return err
}

// Write implements parquetfile.Format.
func (l *lines) Write(to io.Writer, rows iter.Seq[*gstorm.Tuple]) error {
	names := &gstorm.Tuple{Source: &gstorm.Source{Fields: l.fields}, Values: make(gstorm.Values, len(l.fields))}
	if header := l.encoder.AppendHeader(nil, names); len(header) > 0 {
		if _, err := to.Write(append(header, '\n')); err != nil {
			return err
		}
	}
	for row := range rows {
		if err := l.Check(row); err != nil {
			return err
		}
		if _, err := to.Write(append(l.text, '\n')); err != nil {
			return err
		}
	}
	return nil
}
