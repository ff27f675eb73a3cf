package columnar

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"

	"github.com/parquet-go/parquet-go"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/sql/value"
)

const (
	// valueBytes is the memory of a parquet.Value.
	valueBytes = 24
	// writeAtOnce is about how many values the library gets in one call. It ends pages only between calls.
	writeAtOnce = 1024
	// dictionaryBytes is the size from which on a column of strings no longer uses its dictionary, as in parquet-java.
	dictionaryBytes = 1 << 20
	// groupBytes is the memory of the rows from which on Write ends a row group.
	groupBytes = 32 << 20
)

// Table has the rows of the next files in memory, by partition. One goroutine at a time uses it.
type Table struct {
	layout *Layout
	fields gstorm.Fields
	parts  map[string][][]parquet.Value // the leaves of each directory
	spare  [][]parquet.Value            // the memory of the largest one before the last Reset
	size   int
	row    []any
	leaves [][]parquet.Value // of the current row
	path   []byte
	writer *parquet.GenericWriter[any]
}

// NewTable returns an empty table.
func (l *Layout) NewTable() *Table {
	return &Table{layout: l, fields: l.Fields(), parts: map[string][][]parquet.Value{}, leaves: make([][]parquet.Value, l.leaves)}
}

// Size returns about how many bytes of memory the rows take; 0: there are none.
func (t *Table) Size() int { return t.size }

// Reset removes all rows.
func (t *Table) Reset() {
	t.spare = nil
	for _, part := range t.parts {
		if t.spare == nil || len(part[0]) > len(t.spare[0]) {
			t.spare = part
		}
	}
	for i, values := range t.spare {
		clear(values)
		t.spare[i] = values[:0]
	}
	clear(t.parts)
	t.size = 0
}

// Add adds a tuple. After an error, which is about its values, the table is as before.
func (t *Table) Add(tuple *gstorm.Tuple) error {
	if err := t.shred(tuple); err != nil {
		return err
	}
	t.keep()
	return nil
}

// shred sets leaves and path to those of a tuple.
func (t *Table) shred(tuple *gstorm.Tuple) error {
	chosen := t.fields
	if slices.Equal(tuple.Source.Fields, chosen) {
		chosen = nil // all, which needs no look-ups
	}
	_, values, err := line.Named(tuple, chosen)
	if err != nil {
		return err
	}
	for i := range t.leaves {
		t.leaves[i] = t.leaves[i][:0]
	}
	var c *column
	t.row = t.row[:0]
	err = value.Catch(func() {
		for i, given := range values {
			c = &t.layout.columns[i]
			v := value.ImportAs(given, &c.Type)
			if t.row = append(t.row, v); v == nil && c.NotNull {
				value.Fail("it is null, and was declared NOT NULL")
			} else if c.shred != nil {
				c.shred(t.leaves, v, 0, 0)
			}
		}
	})
	if err != nil {
		return fmt.Errorf("column %s: %w", c.Name.Text, err)
	}
	return value.Catch(func() { t.path = t.layout.appendDirectory(t.path[:0], t.row) })
}

// keep adds the tuple that was shredded.
func (t *Table) keep() {
	part := t.parts[string(t.path)]
	if part == nil {
		if part, t.spare = t.spare, nil; part == nil {
			part = make([][]parquet.Value, len(t.leaves))
		}
		t.parts[string(t.path)] = part
	}
	for i, values := range t.leaves {
		part[i] = append(part[i], values...)
		for _, v := range values {
			if t.size += valueBytes; v.Kind() >= parquet.ByteArray {
				t.size += len(v.ByteArray())
			}
		}
	}
}

// Check returns the error that Add would.
func (t *Table) Check(tuple *gstorm.Tuple) error { return t.shred(tuple) }

// Write writes one file with some rows, and holds only one row group of them. The table must be empty, and have no partitions.
func (t *Table) Write(to io.Writer, rows iter.Seq[*gstorm.Tuple]) error {
	defer t.Reset()
	t.begin(to)
	endGroup := func() error {
		defer t.Reset()
		if t.size == 0 {
			return nil
		}
		return errors.Join(t.writeColumns(t.parts[""]), t.writer.Flush())
	}
	for row := range rows {
		err := t.Add(row)
		if err == nil && t.size >= groupBytes {
			err = endGroup()
		}
		if err != nil {
			return err
		}
	}
	return errors.Join(endGroup(), t.writer.Close())
}

// encode returns the file of a partition.
func (t *Table) encode(leaves [][]parquet.Value) ([]byte, error) {
	var file bytes.Buffer
	t.begin(&file)
	if err := t.writeColumns(leaves); err != nil {
		return nil, err
	}
	err := t.writer.Close()
	return file.Bytes(), err
}

// begin has the writer begin a file.
func (t *Table) begin(to io.Writer) {
	if t.writer == nil { // version 1 of data pages is what all programs read
		t.writer = parquet.NewGenericWriter[any](to, t.layout.schema, parquet.Compression(t.layout.codec), parquet.DataPageVersion(1), parquet.DictionaryMaxBytes(dictionaryBytes))
	}
	t.writer.Reset(to)
}

func (t *Table) writeColumns(leaves [][]parquet.Value) error {
	for i, column := range t.writer.ColumnWriters() {
		for values := leaves[i]; len(values) > 0; {
			n := 0
			for size := 0; n < len(values) && (n < writeAtOnce && size < dictionaryBytes || values[n].RepetitionLevel() > 0); n++ { // whole rows
				if values[n].Kind() == parquet.ByteArray {
					size += len(values[n].ByteArray())
				}
			}
			if _, err := column.WriteRowValues(values[:n]); err != nil {
				return err
			}
			values = values[n:]
		}
	}
	return nil
}
