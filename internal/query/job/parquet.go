package job

import (
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// parquet is the name of the format, and of the built-ins for its files.
const parquet = "parquet"

// readColumns has the spout of a table, if it skips columns, read those that a plan or the watermark uses. Its tuples keep all fields, so that
// those in a checkpoint stay valid when another query is added.
func (c *compiler) readColumns(t *planner.Table, p *planner.Plan) {
	spout := c.component(c.sources[t].From)
	if spout == nil {
		return
	}
	skipped, skips := spout.Implementation.Options["skip"].([]string)
	if !skips {
		return
	}
	fields := inputFields(planner.Input{Table: t})
	time, _ := spout.Config[gstorm.TimeField].(string)
	skipped = slices.DeleteFunc(skipped, func(name string) bool {
		return strings.HasPrefix(time+".", name+".") || p.Reads(t, slices.Index(fields, name))
	})
	if spout.Implementation.Options["skip"] = skipped; len(skipped) == 0 {
		delete(spout.Implementation.Options, "skip")
	}
}

// parquetColumns returns the option columns for the result of a plan in a table.
func parquetColumns(t *syntax.Table, p *planner.Plan) string {
	var columns []string
	for _, c := range p.Columns {
		declared := slices.IndexFunc(t.Columns, func(d syntax.Column) bool { return d.Name.Text == c.Name })
		if declared >= 0 {
			c.Type = t.Columns[declared].Type
		}
		text := syntax.Quote(c.Name) + " " + TypeText(c.Type)
		if declared >= 0 && t.Columns[declared].NotNull {
			text += " NOT NULL"
		}
		columns = append(columns, text)
	}
	return strings.Join(columns, ", ")
}

// writeParquet gives a sink the columns and partitions of its table.
func (o options) writeParquet(t *syntax.Table, p *planner.Plan) {
	columns := parquetColumns(t, p)
	if p.Updating {
		columns += ", " + Operation + " STRING NOT NULL"
	}
	if o["columns"] == nil {
		o["columns"] = columns
	}
	if t.Partitioned == nil {
		return
	}
	var names []string
	for _, name := range t.Partitioned {
		if i := slices.IndexFunc(p.Columns, func(c value.Field) bool { return strings.EqualFold(c.Name, name.Text) }); i >= 0 {
			name.Text = p.Columns[i].Name
		}
		names = append(names, name.Text)
	}
	o["partition_by"] = names
}

// TypeText returns a type as CREATE TABLE reads it.
func TypeText(t value.Type) string {
	switch t.Kind {
	case value.Null:
		return value.Text.String()
	case value.Array:
		return "ARRAY<" + TypeText(t.Inner()) + ">"
	case value.Map:
		return "MAP<STRING, " + TypeText(t.Inner()) + ">"
	case value.Struct:
		var fields []string
		for _, f := range t.Fields {
			fields = append(fields, syntax.Quote(f.Name)+" "+TypeText(f.Type))
		}
		return "ROW<" + strings.Join(fields, ", ") + ">"
	}
	return t.String()
}
