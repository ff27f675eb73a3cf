package columnar

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

var codecs = map[string]compress.Codec{"snappy": &parquet.Snappy, "zstd": &parquet.Zstd, "gzip": &parquet.Gzip, "none": &parquet.Uncompressed}

// notFinite has the floats that tuples have as strings.
var notFinite = map[string]float64{"NaN": math.NaN(), "Infinity": math.Inf(1), "-Infinity": math.Inf(-1)}

// WriteOptions returns the options of all bolts that write Parquet. when begins the documentation of each.
func WriteOptions(when string) []catalog.Option {
	return []catalog.Option{
		{Name: "columns", Type: catalog.Text, Doc: when + "the fields to write, with [their types](docs/guides/parquet.md#types) as in `CREATE TABLE`: `id BIGINT NOT NULL, amount DECIMAL(9, 2), at TIMESTAMP(3)`"},
		{Name: "partition_by", Type: catalog.Texts, Doc: when + "the directories of a row: columns, which the files then leave out, or `year`, `month`, `day` and `hour` of the column `time`. `day` gives `day=2026-03-02/`"},
		{Name: "time", Type: catalog.Text, Doc: when + "the column with the event time, for `partition_by`; without it, the only one of the type `TIMESTAMP`"},
		{Name: "zone", Type: catalog.Text, Doc: when + "the time zone of the directories by time, such as `Europe/Berlin`; without it, UTC"},
		{Name: "compression", Type: catalog.Text, Choices: slices.Sorted(maps.Keys(codecs)), Doc: when + "the compression of pages; without it, `snappy`"},
	}
}

// Layout says how tuples become the rows of files. All tasks of a component can share it.
type Layout struct {
	columns    []column
	partitions []partition
	zone       *time.Location
	schema     *parquet.Schema
	leaves     int
	codec      compress.Codec
}

type column struct {
	syntax.Column
	shred shredder // nil: it is only in the path
}

// partition is a level of directories.
type partition struct {
	name   string
	column int
	layout string // of the column's time; "": the value itself
}

// NewLayout returns the layout that the values of WriteOptions configure. inputs are those of catalog.Definition.Make.
func NewLayout(v catalog.Values, inputs []gstorm.Fields) (*Layout, error) {
	l := &Layout{codec: &parquet.Snappy}
	if v.Has("compression") {
		l.codec = codecs[v.Text("compression")]
	}
	var err error
	if l.zone, err = time.LoadLocation(v.Text("zone")); err != nil {
		return nil, fmt.Errorf("option zone: %q is no time zone such as Europe/Berlin", v.Text("zone"))
	}
	if err := l.declare(v.Text("columns")); err != nil {
		return nil, fmt.Errorf("option columns: %w", err)
	}
	for _, name := range v.Texts("partition_by") {
		if err := l.partition(name, v.Text("time")); err != nil {
			return nil, fmt.Errorf("option partition_by: %w", err)
		}
	}
	if err := l.build(); err != nil {
		return nil, fmt.Errorf("option columns: %w", err)
	}
	return l, catalog.CheckFields("columns", l.Fields(), inputs)
}

// Fields returns the names of the columns, with those of partitions.
func (l *Layout) Fields() (names gstorm.Fields) {
	for _, c := range l.columns {
		names = append(names, c.Name.Text)
	}
	return names
}

func (l *Layout) declare(columns string) error {
	const like = "a Parquet file needs the names and types of the columns, such as \"id BIGINT, name STRING\""
	statements, err := syntax.Parse("CREATE TABLE t (" + columns + "\n)")
	if strings.TrimSpace(columns) == "" {
		return errors.New(like)
	} else if err != nil {
		return fmt.Errorf("%w; %s", err, like)
	}
	t := statements[0].Table
	if len(statements) > 1 || t.Watermark != nil || t.Key != nil || t.Options != nil || t.Partitioned != nil {
		return errors.New(like + ", and nothing else")
	}
	for _, c := range t.Columns {
		if c.Computed != nil || c.Metadata != "" {
			return fmt.Errorf("%s needs a type, and nothing else", c.Name.Text)
		} else if l.Fields().Contains(c.Name.Text) {
			return fmt.Errorf("%s is there twice", c.Name.Text)
		}
		l.columns = append(l.columns, column{Column: c})
	}
	return nil
}

func (l *Layout) partition(name, timeColumn string) error {
	p := partition{name: name, column: l.Fields().Index(name)}
	switch {
	case slices.ContainsFunc(l.partitions, func(other partition) bool { return other.name == name }):
		return fmt.Errorf("%s is there twice", name)
	case p.column >= 0 && l.columns[p.column].Type.Kind >= value.Array:
		return fmt.Errorf("the column %s has the type %s, which can't name a directory", name, l.columns[p.column].Type)
	case p.column >= 0:
	case units[name] == "":
		return fmt.Errorf("%s is none of the columns (%s), and none of year, month, day and hour", name, l.Fields())
	default:
		var times []int
		for i, c := range l.columns {
			if timeColumn == "" && c.Type.Kind == value.TimestampKind || c.Name.Text == timeColumn && c.Type.Kind.Temporal() {
				times = append(times, i)
			}
		}
		if len(times) != 1 {
			return fmt.Errorf("for %s, the option time has to name a column of the type TIMESTAMP or DATE", name)
		}
		p.column, p.layout = times[0], units[name]
	}
	l.partitions = append(l.partitions, p)
	return nil
}

// build makes the schema of the files.
func (l *Layout) build() error {
	b, root := &builder{}, &group{}
	for i := range l.columns {
		c := &l.columns[i]
		if slices.ContainsFunc(l.partitions, func(p partition) bool { return p.column == i && p.layout == "" }) {
			continue
		}
		shape := b.optional
		if c.NotNull {
			shape = b.required
		}
		var node parquet.Node
		if err := value.Catch(func() { node, c.shred = shape(c.Type, 0) }); err != nil {
			return fmt.Errorf("%s: %w", c.Name.Text, err)
		}
		root.add(c.Name.Text, node)
	}
	if l.leaves = b.leaves; l.leaves == 0 {
		return errors.New("a file needs a column that is not in partition_by")
	}
	l.schema = parquet.NewSchema("gstorm", root)
	return nil
}

// appendDirectory appends the path of a row's partition, with a slash after each level. It calls value.Fail.
func (l *Layout) appendDirectory(path []byte, row []any) []byte {
	for _, p := range l.partitions {
		c, begin := &l.columns[p.column], len(path)
		path = append(appendEscaped(path, p.name), '=')
		err := value.Catch(func() {
			v := row[p.column]
			if v == "" && c.Type.Kind != value.Text {
				v = nil
			}
			if v != nil && c.Type.Kind == value.Integer {
				v = wholeNumber(v, &c.Type)
			}
			switch v = value.Cast(v, &c.Type); {
			case v == nil:
				path = append(path, nullPartition...)
			case p.layout == "":
				path = appendEscaped(path, validText(value.String(v)))
			case c.Type.Kind == value.DateKind:
				path = value.ToTimestamp(v).Time().AppendFormat(path, p.layout)
			default:
				path = value.ToTimestamp(v).Time().In(l.zone).AppendFormat(path, p.layout)
			}
			if len(path)-begin > longestName {
				value.Fail("its value is too long for the name of a directory, which has at most %d bytes", longestName)
			}
		})
		if err != nil {
			value.Fail("column %s: %v", c.Name.Text, err)
		}
		path = append(path, '/')
	}
	return path
}
