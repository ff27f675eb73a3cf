package mysql

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/tablescan"
	"github.com/gstorm/gstorm/connectors/mysql/internal/encryption"
	"github.com/gstorm/gstorm/internal/model/dbtable"
	"github.com/gstorm/gstorm/internal/value/trait"
)

func scanDefinition() catalog.Definition {
	return tablescan.Definition(catalog.Definition{
		Name: "mysql", Doc: "reads the rows of a MySQL or MariaDB table once", Details: "Values are as those of `mysql_changes`.",
		Stability: label,
		Traits:    trait.Set{trait.Loads, trait.Scans},
		Options:   append([]catalog.Option{urlOption}, encryption.Options()...),
		Example:   `{url: "mysql://reader@localhost/shop", table: orders, fields: [id, amount]}`,
	}, checkServer, func(v catalog.Values) tablescan.Table { return &scanned{values: v} })
}

// scanned is a table that is read once, by one statement. It implements tablescan.Table.
type scanned struct {
	values catalog.Values
	db     *conn
	table  *table
}

// Open implements tablescan.Table.
func (s *scanned) Open(ctx context.Context) (columns, key []string, err error) {
	if s.db, err = connect(ctx, s.values); err != nil {
		return nil, nil, err
	}
	if s.table, err = describe(ctx, s.db, s.db.nameOf(s.values.Text("table"))); err != nil {
		return nil, nil, err
	}
	for _, c := range s.table.columns {
		columns = append(columns, c.name)
	}
	unsortable := func(name string) bool { return s.table.column(name) == nil || s.table.column(name).dataType == "set" }
	if slices.ContainsFunc(s.table.unique[primary], unsortable) {
		delete(s.table.unique, primary)
	}
	return columns, s.table.unique[primary], nil
}

// Scan implements tablescan.Table.
func (s *scanned) Scan(ctx context.Context, columns []tablescan.Column, after []string, yield func(tablescan.Row) bool) error {
	var read []*column // those of the row, then those of the key
	var selected, key []string
	form := &shape{}
	for _, c := range columns {
		read, form.names = append(read, s.table.column(c.Name)), append(form.names, c.As)
	}
	for _, name := range s.table.unique[primary] {
		form.key = append(form.key, len(read))
		read, key = append(read, s.table.column(name)), append(key, "t."+quote(name))
	}
	for _, c := range read {
		selected = append(selected, c.selected())
	}
	sql := "SELECT " + strings.Join(selected, ", ") + " FROM " + s.table.quoted() + " t"
	if after != nil {
		sql += " WHERE " + greater(key, sortable(s.table, after))
	}
	if key != nil {
		sql += " ORDER BY " + strings.Join(key, ", ")
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	err := s.db.each(ctx, sql, func(texts [][]byte) {
		values := make([]any, len(texts))
		for i, text := range texts {
			if text != nil {
				values[i] = read[i].kind.value(string(text))
			}
		}
		if ctx.Err() == nil && !yield(tablescan.Row{JSON: record{form, values[:len(columns)]}.json(false), Key: record{form, values}.keyTexts()}) {
			cancel()
		}
	})
	if refused(err) { // a view can't compute a row
		return broker.Permanent(err)
	}
	return cmp.Or(ctx.Err(), err)
}

// Close implements tablescan.Table.
func (s *scanned) Close() { s.db.quit() }

func init() {
	read := tablescan.NewReader(append([]catalog.Option{urlOption}, encryption.Options()...), readTypes)
	dbtable.Register("mysql", read)
	dbtable.Register("mysql_changes", read)
}

// readTypes returns the columns and the primary key of a table or view.
func readTypes(ctx context.Context, v catalog.Values, name string) (found dbtable.Table, _ error) {
	if err := checkServer(v); err != nil {
		return found, err
	}
	db, err := connect(ctx, v)
	if err != nil {
		return found, err
	}
	defer db.quit()
	t, err := describe(ctx, db, db.nameOf(name))
	if err != nil {
		return found, err
	}
	return t.sqlTypes(), nil
}

func (t *table) sqlTypes() (found dbtable.Table) {
	for _, c := range t.columns {
		found.Add(c.name, c.sqlType())
		if c.declared == "tinyint(1)" {
			found.Flags = append(found.Flags, c.name)
		}
	}
	found.Key = t.unique[primary]
	return found
}

// sqlTypes are the types of gstorm for the kinds of columns. A TIME is a string, because it can be negative or longer than a day.
var sqlTypes = map[kind]string{
	asText: "STRING", asNumber: "BIGINT", asFloat: "DOUBLE", asDouble: "DOUBLE", asBytes: "BYTES", asDate: "DATE", asDatetime: "TIMESTAMP", asTimestamp: "TIMESTAMP",
}

// sqlType returns the type of gstorm for the values that the spouts emit; "": it has none.
func (c *column) sqlType() string {
	has64Bits := c.declared == "bit(64)" || c.dataType == "bigint" && strings.Contains(c.declared, unsigned)
	if c.dataType == "decimal" || has64Bits {
		return "DECIMAL"
	}
	return sqlTypes[c.kind]
}
