package columnar

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"strings"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
)

// readBuffer is how many bytes of a column are read at once. For S3 that is one request.
const readBuffer = 256 << 10

// ReadDetails is the documentation that all spouts that read Parquet share.
const ReadDetails = "Only the columns in `fields` are read. Directories such as `day=2026-03-02/` in a file's path are columns too, with strings. " +
	"A field that a file lacks is null, with a warning. The number of a row stands in place of a line. [Parquet](docs/guides/parquet.md) has the types."

// SkipOption is the option by which SQL leaves out the columns that no query uses.
func SkipOption() catalog.Option {
	return catalog.Option{Name: "skip", Type: catalog.Texts, Doc: "those of `fields` that are not read from Parquet, and are null. SQL sets it to the columns that no query uses"}
}

// DamageError says that rows can't be read because of the file's content, so that trying again does not help.
type DamageError struct{ error }

// Unwrap returns the cause.
func (e DamageError) Unwrap() error { return e.error }

// source notes the errors of a file's storage, to tell them from those of its content.
type source struct {
	io.ReaderAt
	failed error
}

// ReadAt implements io.ReaderAt.
func (s *source) ReadAt(p []byte, at int64) (int, error) {
	if at < 0 {
		return 0, errors.New("an offset is negative")
	}
	n, err := s.ReaderAt.ReadAt(p, at)
	if err != nil && err != io.EOF { // a wrapped one is a closed connection
		s.failed = fmt.Errorf("read at byte %d: %w", at, err)
	}
	return n, err
}

// emptyPages is a codec that also takes no bytes, which parquet-java writes for a page with only nulls.
type emptyPages struct{ compress.Codec }

// Decode implements compress.Codec.
func (c emptyPages) Decode(dst, src []byte) ([]byte, error) {
	if len(src) == 0 {
		return dst[:0], nil
	}
	return c.Codec.Decode(dst, src)
}

// Reader reads the rows of a file, with a page of each chosen column in memory. One goroutine at a time uses it.
type Reader struct {
	// Missing are the fields that neither the file nor its path has.
	Missing []string
	// Checksum is that of the file's end, which has its metadata.
	Checksum uint32

	from    *source
	file    *parquet.File
	names   []string
	columns []*node // by names; nil: its value is in fixed
	fixed   []any
	whole   bool // a row is one object
	leaves  []*leaf
	group   int   // the next row group
	row     int64 // the next row
	end     int64 // of the open row group, or of the last one
	open    bool
}

// NewReader opens a file for the options fields and skip; without fields, a row is one object with all columns. path has slashes, and gives
// the columns of partitions. The error is a DamageError, or one of from.
func NewReader(from io.ReaderAt, size int64, path string, v catalog.Values) (*Reader, error) {
	r := &Reader{from: &source{ReaderAt: from}, names: v.Texts("fields"), whole: len(v.Texts("fields")) == 0}
	if err := r.guard(func() error { return r.readFooter(size) }); err != nil {
		return nil, err
	}
	stored := r.file.Root().Columns()
	partitions, values := partitionsOf(path)
	var all []string
	for _, c := range stored {
		all = append(all, c.Name())
	}
	if all = append(all, partitions...); r.whole {
		for _, name := range all {
			if !slices.Contains(r.names, name) {
				r.names = append(r.names, name)
			}
		}
	}
	r.columns, r.fixed = make([]*node, len(r.names)), make([]any, len(r.names))
	for i, name := range r.names {
		at := slices.Index(all, name)
		if at < 0 {
			at = slices.IndexFunc(all, func(other string) bool { return strings.EqualFold(name, other) })
		}
		switch {
		case slices.Contains(v.Texts("skip"), name):
		case at < 0:
			r.Missing = append(r.Missing, name+nearest(name, all))
		case at >= len(stored):
			r.fixed[i] = values[at-len(stored)]
		default:
			r.columns[i] = newNode(stored[at])
			r.leaves = append(r.leaves, r.columns[i].leaves...)
		}
	}
	return r, nil
}

func nearest(name string, all []string) string {
	if near := gstorm.Nearest(name, all); near != "" {
		return fmt.Sprintf(" (did you mean %s?)", near)
	}
	return ""
}

// readFooter checks the two ends of the file, which tell the usual mistakes apart, and reads its metadata.
func (r *Reader) readFooter(size int64) (err error) {
	const magic, summed = "PAR1", 4 << 10
	tail := make([]byte, min(size, summed))
	if n, err := r.from.ReadAt(tail, size-int64(len(tail))); n < len(tail) {
		return err
	}
	if r.Checksum = crc32.ChecksumIEEE(tail); !strings.HasSuffix(string(tail), magic) {
		head := make([]byte, len(magic))
		_, _ = r.from.ReadAt(head, 0) // guard sees a failure
		switch string(head) {
		case magic:
			return fmt.Errorf("it ends at byte %d without Parquet's footer, so it is truncated or still being written: copy or write it again", size)
		case "PARE":
			return errors.New("it is encrypted, which is not supported: write it again without encryption")
		}
		return fmt.Errorf("it is not Parquet, but %d bytes that begin with %q: choose files by a pattern such as *.parquet", size, strings.TrimRight(string(head), "\x00"))
	}
	config := &parquet.FileConfig{SkipPageIndex: true, SkipBloomFilters: true, ReadBufferSize: readBuffer, CompressionCodecs: []compress.Codec{emptyPages{&parquet.Snappy}}}
	if r.file, err = parquet.OpenFile(r.from, size, config); err != nil {
		return fmt.Errorf("its metadata is damaged, so write it again: %w", err)
	}
	return nil
}

// guard calls read, and marks the errors of the content. Those may be panics of the library, or of node.
func (r *Reader) guard(read func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%v", p)
		}
		if err != nil && r.from.failed != nil {
			err = r.from.failed
		} else if err != nil {
			err = DamageError{err}
		}
	}()
	return read()
}

// Fields returns the names of the values that a row, or its object, has.
func (r *Reader) Fields() []string { return r.names }

// Rows returns the number of rows in the file.
func (r *Reader) Rows() (rows int64) {
	for _, group := range r.file.RowGroups() {
		rows += max(group.NumRows(), 0)
	}
	return rows
}

// Offset returns the number of rows before the next one.
func (r *Reader) Offset() int64 { return r.row }

// Resume has Next begin at an offset. It is called before Next.
func (r *Reader) Resume(offset int64) { r.row = offset }

// Next returns the values of the next row, and io.EOF after the last. After a DamageError it continues with the next row group. After
// another error it must not be called again.
func (r *Reader) Next() (values []any, err error) {
	groups := r.file.RowGroups()
	for r.row >= r.end {
		if r.Close(); r.group == len(groups) {
			return nil, io.EOF
		}
		r.end += max(groups[r.group].NumRows(), 0)
		r.group++
	}
	column := ""
	err = r.guard(func() error {
		if group := groups[r.group-1]; !r.open {
			r.open = true
			for _, l := range r.leaves {
				if err := l.open(group, r.row-(r.end-group.NumRows())); err != nil {
					return err
				}
			}
		}
		values = slices.Clone(r.fixed)
		for i, n := range r.columns {
			if n != nil {
				column = r.names[i]
				values[i] = n.read()
			}
		}
		return nil
	})
	if damage, is := errors.AsType[DamageError](err); is {
		err = DamageError{fmt.Errorf("rows %d to %d can't be read, because column %q of row group %d is damaged or encrypted, so write the file again: %w", r.row+1, r.end, column, r.group, damage.error)}
		r.row = r.end
	}
	if err != nil {
		return nil, err
	}
	if r.row++; r.whole {
		object := make(map[string]any, len(values))
		for i, name := range r.names {
			object[name] = values[i]
		}
		values = []any{object}
	}
	return values, nil
}

// Close releases the pages in memory. It does not close the file.
func (r *Reader) Close() {
	for _, l := range r.leaves {
		l.close()
	}
	r.open = false
}
