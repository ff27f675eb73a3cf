package web

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/internal/convert"
	"github.com/gstorm/gstorm/connectors/internal/sinkcore"
	"github.com/gstorm/gstorm/connectors/line"
)

// clickColumn is a row of ClickHouse's system.columns.
type clickColumn struct {
	Name, Type  string
	DefaultKind string `json:"default_kind"`
	convert     conversion
}

// readColumns reads which fields the table takes. A Nested column is listed as its parts.
func (n *inserter) readColumns(ctx context.Context) error {
	rows, err := n.askAs(ctx, "SELECT name, type, default_kind FROM system.columns WHERE database = "+quote(n.table.Database, "'")+" AND table = "+quote(n.table.Name, "'")+
		" AND default_kind NOT IN ('MATERIALIZED', 'ALIAS')", "JSONEachRow")
	if err != nil {
		return err
	}
	types, err := n.readTypes(ctx, rows)
	if err != nil {
		return err
	}
	columns := map[string]*clickColumn{}
	for row := range strings.Lines(rows) {
		c := &clickColumn{}
		if err := json.Unmarshal([]byte(row), c); err != nil {
			return fmt.Errorf("read the columns of %s: %w", n.table, err)
		}
		c.convert = types.of(c.Type)
		if c.DefaultKind != "" && n.settings.Has(nullSetting) {
			c.convert = orNull(c.convert)
		}
		columns[c.Name] = c
		if nested, _, is := strings.Cut(c.Name, "."); is && columns[nested] == nil {
			columns[nested] = &clickColumn{Name: nested, convert: unchanged}
		}
	}
	n.columns = columns
	return nil
}

// readTypes asks the server about the types that occur in a text, because old ones lack some.
func (n *inserter) readTypes(ctx context.Context, text string) (clickTypes, error) {
	types := clickTypes{zone: time.UTC, wide: map[string]bool{}}
	if !strings.Contains(text, "Date") {
		return types, nil
	}
	name, err := n.ask(ctx, "SELECT timezone()")
	if err != nil {
		return types, err
	}
	if zone, err := time.LoadLocation(strings.TrimSpace(name)); err == nil { // it only matters at the ends of a range
		types.zone = zone
	}
	for name, probe := range rangeProbes {
		if !strings.Contains(text, name) {
			continue
		}
		holds, err := n.ask(ctx, "SELECT "+probe.condition)
		if err != nil {
			return types, err
		}
		types.wide[name] = strings.TrimSpace(holds) == "1"
	}
	return types, nil
}

// checkFields returns an error if tuples have a field without a column, which may be new.
func (n *inserter) checkFields(ctx context.Context, tuples []*gstorm.Tuple) error {
	var checked *gstorm.Source
	for _, t := range tuples {
		if t.Source == checked {
			continue
		}
		checked = t.Source
		fields := n.values.Texts("fields")
		if len(fields) == 0 {
			fields = t.Source.Fields
		}
		for _, field := range fields {
			if n.columns[field] != nil {
				continue
			}
			if err := n.readColumns(ctx); err != nil {
				return err
			}
			if n.columns[field] == nil {
				return sinkcore.MissingColumn(n.table.String(), field)
			}
		}
	}
	return nil
}

// encode returns the rows of tuples, and the errors of those that do not fit the columns as they are now.
func (n *inserter) encode(ctx context.Context, tuples []*gstorm.Tuple) (all items, failed gstorm.TupleErrors, err error) {
	for again := false; ; again = true {
		if err := n.checkFields(ctx, tuples); err != nil {
			return nil, nil, err
		}
		all, failed = encodeItems(len(tuples), func(dst []byte, i int) ([]byte, error) { return n.appendRow(ctx, dst, tuples[i]) })
		if len(failed) == 0 || again {
			return all, failed, nil
		}
		n.columns = nil // the table may have been altered
	}
}

func (n *inserter) appendRow(ctx context.Context, dst []byte, t *gstorm.Tuple) ([]byte, error) {
	names, values, err := line.Named(t, n.values.Texts("fields"))
	if err != nil {
		return nil, err
	}
	converted := make([]any, len(values))
	for i, v := range values {
		c := n.columns[names[i]]
		if c == nil {
			return nil, sinkcore.MissingColumn(n.table.String(), names[i])
		}
		if data, is := convert.Bytes(v); is {
			v = data
		}
		if converted[i], err = c.convert(v); err != nil {
			return nil, convert.Misfit(names[i], v, c.Type, err)
		}
	}
	return n.encoder.Append(ctx, dst, &gstorm.Tuple{Source: &gstorm.Source{Component: t.Source.Component, Fields: names}, Values: converted})
}
