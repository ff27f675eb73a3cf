package mysql

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
)

// kind says how the values of a column are read and written.
type kind int

const (
	asText kind = iota
	asNumber
	asFloat
	asDouble
	asBytes
	asJSON
	asDate
	asDatetime
	asTimestamp
)

// kinds has the kind of each type that is not text, by its name in information_schema.
var kinds = func() map[string]kind {
	all := map[string]kind{"float": asFloat, "double": asDouble, "json": asJSON, "date": asDate, "datetime": asDatetime, "timestamp": asTimestamp}
	for name := range strings.FieldsSeq("tinyint smallint mediumint int bigint decimal year bit") {
		all[name] = asNumber
	}
	for name := range strings.FieldsSeq("binary varbinary tinyblob blob mediumblob longblob vector geometry point linestring polygon multipoint multilinestring multipolygon geometrycollection geomcollection") {
		all[name] = asBytes
	}
	return all
}()

// column is a column as the server's catalog has it.
type column struct {
	name               string
	kind               kind
	dataType, declared string // such as enum and enum('a','b')
	charset, collation string // "": it has none
	required           bool   // an insert needs a value for it
	generated          bool
	nullable           bool
}

// tableName is the name of a table with its database.
type tableName struct{ database, name string }

// String implements fmt.Stringer.
func (n tableName) String() string { return n.database + "." + n.name }

func (n tableName) quoted() string { return quote(n.database) + "." + quote(n.name) }

// where returns the condition for the table in information_schema, in which the column for the database has different names.
func (n tableName) where(database string) string {
	return fmt.Sprintf(" WHERE %s = %s AND TABLE_NAME = %s", database, quoteText(n.database), quoteText(n.name))
}

// nameOf returns the table that an option names.
func (c *conn) nameOf(option string) tableName {
	if database, name, has := strings.Cut(option, "."); has {
		return tableName{database, name}
	}
	return tableName{c.GetDB(), option}
}

// table is a table as the server's catalog has it.
type table struct {
	tableName
	form, engine  string // such as BASE TABLE and InnoDB
	transactional bool
	columns       []*column
	unique        map[string][]string // the columns of the unique indexes, by the names of those
}

// primary is the name of the index of a primary key.
const primary = "PRIMARY"

// column returns the column with a name, in which case does not matter; nil: there is none.
func (t *table) column(name string) *column {
	if i := slices.IndexFunc(t.columns, func(c *column) bool { return strings.EqualFold(c.name, name) }); i >= 0 {
		return t.columns[i]
	}
	return nil
}

// errBeingAltered is the error of describe for a table that another session is altering. A later call can succeed.
var errBeingAltered = errors.New("it is being altered")

// queryCatalog runs a query of information_schema about a table. In a transaction, the server does not wait for a table that is being
// altered. It leaves out the rows of that table instead, with a warning.
func queryCatalog(ctx context.Context, db *conn, name tableName, sql string) ([][]string, error) {
	rows, err := db.query(ctx, sql)
	if err != nil || len(rows) > 0 || !db.IsInTransaction() {
		return rows, err
	}
	warnings, err := db.query(ctx, "SHOW WARNINGS")
	if slices.ContainsFunc(warnings, func(w []string) bool { return w[1] == strconv.Itoa(protocol.ER_WARN_I_S_SKIPPED_TABLE) }) {
		return nil, fmt.Errorf("table %s: %w", name, errBeingAltered)
	}
	return nil, err
}

// describe reads a table from the catalog. The error for a missing one is permanent.
func describe(ctx context.Context, db *conn, name tableName) (*table, error) {
	tables, err := queryCatalog(ctx, db, name, "SELECT TABLE_SCHEMA, TABLE_NAME, TABLE_TYPE, ENGINE, (SELECT TRANSACTIONS FROM information_schema.ENGINES e WHERE e.ENGINE = t.ENGINE) FROM information_schema.TABLES t"+name.where("TABLE_SCHEMA"))
	if err == nil && len(tables) == 0 { // the server says whether the table or a right is missing
		if err = db.exec(ctx, "SELECT 1 FROM "+name.quoted()+" LIMIT 0"); err == nil {
			err = fmt.Errorf("table %s is not in the server's catalog", name)
		}
	}
	if err != nil {
		return nil, err
	}
	found := tables[0]
	t := &table{tableName: tableName{found[0], found[1]}, form: found[2], engine: found[3], transactional: found[4] != "NO", unique: map[string][]string{}}
	rows, err := queryCatalog(ctx, db, name, `SELECT COLUMN_NAME, DATA_TYPE, COLUMN_TYPE, CHARACTER_SET_NAME, COLLATION_NAME, IS_NULLABLE = 'NO' AND COLUMN_DEFAULT IS NULL AND EXTRA NOT LIKE '%auto_increment%',
		GENERATION_EXPRESSION, IS_NULLABLE FROM information_schema.COLUMNS`+name.where("TABLE_SCHEMA")+" ORDER BY ORDINAL_POSITION")
	if err != nil {
		return nil, err
	}
	for _, r := range rows {
		t.columns = append(t.columns, &column{name: r[0], kind: kinds[r[1]], dataType: r[1], declared: r[2], charset: r[3], collation: r[4], required: r[5] == "1" && r[6] == "", generated: r[6] != "", nullable: r[7] == "YES"})
	}
	if rows, err = queryCatalog(ctx, db, name, "SELECT INDEX_NAME, COLUMN_NAME FROM information_schema.STATISTICS"+name.where("TABLE_SCHEMA")+" AND NON_UNIQUE = 0 ORDER BY SEQ_IN_INDEX"); err != nil {
		return nil, err
	}
	for _, r := range rows {
		t.unique[r[0]] = append(t.unique[r[0]], r[1])
	}
	if db.isMariaDB() && slices.ContainsFunc(t.columns, func(c *column) bool { return c.dataType == "longtext" }) {
		err = t.findJSON(ctx, db)
	}
	return t, err
}

// findJSON finds the columns that MariaDB has as LONGTEXT with a check. The result of a query marks them for all who may read them, but
// only with an extension of the protocol, and CHECK_CONSTRAINTS is empty for a user with only SELECT.
func (t *table) findJSON(ctx context.Context, db *conn) error {
	created, err := db.one(ctx, "SHOW CREATE TABLE "+t.quoted())
	if refusal := code(err) != 0; created == nil && refusal { // of a view, or with rights for single columns
		return nil
	} else if created == nil {
		return err
	}
	for _, c := range t.columns {
		if c.dataType == "longtext" && strings.Contains(created[1], "CHECK (json_valid("+quote(c.name)+"))") {
			c.kind = asJSON
		}
	}
	return nil
}
