package mysql

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/convert"
)

// otherRow is an expression that fails. ON DUPLICATE KEY UPDATE would otherwise overwrite a row that conflicts in any unique index.
const otherRow = "(SELECT 1 UNION SELECT 2)"

// exactKeysOption has the sink compare the texts of keys byte by byte, and not by their collations.
const exactKeysOption = "exact_keys"

// frame is what the statements of several rows have in common.
type frame struct {
	head, separator, tail string
	most                  int // rows in a statement; 0: there is no limit
}

// mostDeletes limits the rows of a DELETE. The server's time grows faster than the number of conditions.
const mostDeletes = 100

// statement is what is executed for a tuple.
type statement struct {
	*frame
	unchecked    bool // foreign keys are neither checked nor followed
	row          string
	find, update string // if the query find has a row, update is executed instead; "": there is none
}

func (s *statement) size() int { return max(len(s.head)+len(s.row)+len(s.tail), len(s.update)) }

// joinable returns how many of the first statements can be one of a size.
func joinable(all []statement, bytes int) (n int) {
	first, size := &all[0], all[0].size()
	for n = 1; n < len(all) && first.find == "" && all[n].find == "" && all[n].frame == first.frame && all[n].unchecked == first.unchecked; n++ {
		size += len(first.separator) + len(all[n].row)
		if size > bytes || n == first.most {
			break
		}
	}
	return n
}

func join(all []statement) string {
	rows := make([]string, len(all))
	for i := range all {
		rows[i] = all[i].row
	}
	return all[0].head + strings.Join(rows, all[0].separator) + all[0].tail
}

// form makes the statements for rows that have the same fields.
type form struct {
	table          *table
	fields         []string
	columns        []*column // of the fields; nil: it is not written
	key            []*column
	exactKeys      bool // see exactKeysOption
	partial        bool // the fields do not suffice for an insert, which the server checks before it looks for a duplicate
	insert, remove frame
}

// newForm returns the form for fields and a key that are all columns. Changes have the values of generated columns, which are left out.
func newForm(t *table, fields, key []string, options catalog.Values) *form {
	changes := options.Bool("changes")
	f := &form{table: t, fields: fields, exactKeys: options.Bool(exactKeysOption), columns: make([]*column, len(fields)), remove: frame{head: "DELETE FROM " + t.quoted() + " WHERE ", separator: " OR ", most: mostDeletes}}
	var names, same, set []string
	for _, name := range key {
		f.key = append(f.key, t.column(name))
		same = append(same, fmt.Sprintf("%s <=> VALUES(%[1]s)", quote(name)))
		if f.exactKeys && t.column(name).isCollated() {
			same = append(same, fmt.Sprintf("CAST(%s AS BINARY) <=> CAST(VALUES(%[1]s) AS BINARY)", quote(name)))
		}
	}
	if mayHitOtherRow := len(t.unique) > 1 || len(same) > len(key); len(key) > 0 && mayHitOtherRow {
		set = append(set, fmt.Sprintf("%s = IF(%s, %[1]s, %[3]s)", quote(key[0]), strings.Join(same, " AND "), otherRow))
	}
	for i, name := range fields {
		if c := t.column(name); !changes || !c.generated {
			f.columns[i], names = c, append(names, name)
			set = append(set, fmt.Sprintf("%s = VALUES(%[1]s)", quote(name)))
		}
	}
	f.insert = frame{head: fmt.Sprintf("INSERT INTO %s (%s) VALUES ", t.quoted(), quote(names...)), separator: ","}
	if len(key) > 0 {
		f.insert.tail = " ON DUPLICATE KEY UPDATE " + strings.Join(set, ", ")
	}
	f.partial = slices.ContainsFunc(t.columns, func(c *column) bool { return c.required && !slices.Contains(f.columns, c) })
	return f
}

func (f *form) statement(r *broker.Row) (statement, error) {
	switch r.Operation {
	case broker.Truncate: // TRUNCATE would commit the transaction. Like it, this does not cascade, and rows may reference each other
		return statement{frame: &frame{head: f.remove.head}, row: "TRUE", unchecked: true}, nil
	case broker.Delete:
		where, err := f.condition(r.Key)
		return statement{frame: &f.remove, row: where}, err
	}
	row := append(make([]byte, 0, 128), '(')
	for i, c := range f.columns {
		if c == nil {
			continue
		}
		sql, err := c.literal(r.Values[i])
		if err != nil {
			return statement{}, convert.Misfit(c.name, r.Values[i], c.declared, err)
		}
		if len(row) > 1 {
			row = append(row, ',')
		}
		row = append(row, sql...)
	}
	s := statement{frame: &f.insert, row: string(append(row, ')'))}
	if r.Operation != broker.Update || !r.Rekeyed && !f.partial {
		return s, nil
	}
	set, _ := assignments(f.columns, r.Values, ", ") // the same values as above
	where, err := f.condition(r.Key)
	s.find = fmt.Sprintf("SELECT 1 FROM %s WHERE %s FOR UPDATE", f.table.quoted(), where)
	s.update = fmt.Sprintf("UPDATE %s SET %s WHERE %s", f.table.quoted(), set, where)
	return s, err
}

// condition returns the SQL that selects the row with a key.
func (f *form) condition(key []any) (string, error) {
	where, err := assignments(f.key, key, " AND ")
	for i, c := range f.key {
		if !f.exactKeys || !c.isCollated() {
			continue
		}
		text, _ := c.literal(key[i]) // err has it
		if c.dataType == "char" {    // it stores no trailing spaces
			text = "RTRIM(" + text + ")"
		}
		where += fmt.Sprintf(" AND CAST(%s AS BINARY) = CAST(CONVERT(%s USING %s) AS BINARY)", quote(c.name), text, c.charset)
	}
	return where, err
}

// isCollated reports whether the server can take different texts of a column for equal. Most binary collations ignore trailing spaces.
func (c *column) isCollated() bool {
	return c.collation != "" && c.dataType != "enum" && c.dataType != "set"
}

// assignments returns column = value for each column that is not nil.
func assignments(columns []*column, values []any, separator string) (string, error) {
	var all []string
	for i, c := range columns {
		if c == nil {
			continue
		}
		sql, err := c.literal(values[i])
		if err != nil {
			return "", convert.Misfit(c.name, values[i], c.declared, err)
		}
		all = append(all, quote(c.name)+" = "+sql)
	}
	return strings.Join(all, separator), nil
}
