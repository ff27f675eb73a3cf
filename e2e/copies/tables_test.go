package copies

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// idsInRange is the size of a range of IDs. It is small, so that deleted IDs are used again.
const idsInRange = 200

// table is a table of the source and its copy. All have the same columns at first. The row with the ID 0 belongs to the quiet points.
type table struct {
	name          string
	parent, child *table
	foreignKey    string   // its name in the source
	action        string   // of that foreign key; "": it has none
	added         []string // further columns of the source
	ranges        []int    // the first ID of each range; in a partitioned table, each is a partition
	retired       []string // ids that no new row gets
}

func (t *table) String() string { return t.name }

func (l *life) createTables() {
	for _, name := range []string{"customers", "orders", "items", "visits"} {
		l.tables = append(l.tables, &table{name: name, ranges: []int{0}})
	}
	for i := range 2 {
		l.tables[i].child, l.tables[i+1].parent = l.tables[i+1], l.tables[i]
	}
	l.partitioned = l.tables[3]
	for _, t := range l.tables {
		l.createTable(t)
	}
	l.addPartition()
	for _, t := range l.tables {
		for range 20 {
			l.insert(t)
		}
	}
	l.aggregated = []*table{oneOf(l, l.tables[:3]...), l.partitioned}
	for _, t := range l.aggregated {
		l.exec(l.target, totalsTable, t)
	}
}

func (l *life) createTable(t *table) {
	create := "CREATE TABLE " + t.name + " (id INT PRIMARY KEY, parent INT, label VARCHAR(20), amount DECIMAL(12, 2), note TEXT, place INT"
	if t.name == "orders" {
		create += l.dialect(" UNIQUE DEFERRABLE INITIALLY DEFERRED", " UNIQUE")
	}
	l.exec(l.target, "%s)", create)
	if t == l.partitioned {
		l.exec(l.source, "%s) PARTITION BY RANGE (id)"+l.dialect("; CREATE TABLE p0 PARTITION OF visits FOR VALUES FROM (0) TO (%d)", " (PARTITION p0 VALUES LESS THAN (%d))"), create, idsInRange)
	} else {
		l.exec(l.source, "%s)", create)
	}
	if l.kind == postgres { // without compression, long notes are TOAST values
		l.exec(l.source, "ALTER TABLE %s ALTER note SET STORAGE EXTERNAL", t)
		if t != l.partitioned && l.random.IntN(4) == 0 {
			l.exec(l.source, "ALTER TABLE %s REPLICA IDENTITY FULL", t)
		}
	}
	if t.parent != nil {
		l.exec(l.target, "ALTER TABLE %s ADD FOREIGN KEY (parent) REFERENCES %s (id)", t, t.parent)
		l.addForeignKey(t, t.name)
	}
}

// addForeignKey adds the foreign key of t to a table of the source.
func (l *life) addForeignKey(t *table, to string) {
	t.foreignKey = fmt.Sprint("fk", l.next())
	if l.kind == mysql { // its binlog lacks what these do
		t.action = oneOf(l, "", "ON DELETE CASCADE", "ON DELETE SET NULL", "ON DELETE CASCADE ON UPDATE CASCADE")
	}
	l.exec(l.source, "ALTER TABLE %s ADD CONSTRAINT %s FOREIGN KEY (parent) REFERENCES %s (id) %s", to, t.foreignKey, t.parent, t.action)
}

func (l *life) transaction() {
	l.exec(l.source, "BEGIN")
	for range 1 + l.random.IntN(6) {
		oneOf(l, l.insert, l.insert, l.insert, l.update, l.update, l.updateMany, l.remove, l.changeKey, l.swapPlaces)(oneOf(l, l.tables...))
	}
	if l.random.IntN(10) == 0 {
		l.exec(l.source, "ROLLBACK")
	} else {
		l.exec(l.source, "COMMIT")
	}
}

// someID returns the ID of a row; NULL if there is none.
func (l *life) someID(t *table) string {
	if t == nil {
		return "NULL"
	}
	ids := l.query(l.source, "SELECT id FROM %s WHERE id > 0 ORDER BY id", t)
	if len(ids) == 0 {
		return "NULL"
	}
	return oneOf(l, ids...)
}

func (l *life) freeID(t *table) string {
	used := append(l.query(l.source, "SELECT id FROM %s", t), t.retired...)
	for {
		if id := strconv.Itoa(oneOf(l, t.ranges...) + 1 + l.random.IntN(idsInRange-1)); !slices.Contains(used, id) {
			return id
		}
	}
}

// values returns the columns of a table besides its key, and a random value for each.
func (l *life) values(t *table) (columns, values []string) {
	columns = append([]string{"parent", "place", "label", "note", "amount"}, t.added...)
	values = []string{
		l.someID(t.parent), strconv.Itoa(l.next()), oneOf(l, "'new'", "'paid'", "'sent'", "'lost'"),
		oneOf(l, "NULL", "''", "'it''s short'", fmt.Sprintf("REPEAT('long %d', 1000)", l.next())),
	}
	for len(values) < len(columns) {
		values = append(values, fmt.Sprintf("%d.%02d", l.random.IntN(1000)-100, l.random.IntN(100)))
	}
	return columns, values
}

func (l *life) insert(t *table) {
	columns, values := l.values(t)
	l.exec(l.source, "INSERT INTO %s (id, %s) VALUES (%s, %s)", t, strings.Join(columns, ", "), l.freeID(t), strings.Join(values, ", "))
}

func (l *life) update(t *table) {
	columns, values := l.values(t)
	i := l.random.IntN(len(columns))
	l.exec(l.source, "UPDATE %s SET %s = %s WHERE id = %s", t, columns[i], values[i], l.someID(t))
}

func (l *life) updateMany(t *table) {
	l.exec(l.source, "UPDATE %s SET amount = amount + 1, label = '%s' WHERE id > 0 AND MOD(id, 3) = %d", t, oneOf(l, "paid", "sent"), l.random.IntN(3))
}

func (l *life) remove(t *table) { l.removeWhere(t, "id = "+l.someID(t)) }

func (l *life) removeWhere(t *table, condition string) {
	l.removeChildren(t, condition)
	l.exec(l.source, "DELETE FROM %s WHERE %s", t, condition)
}

// removeChildren deletes the rows that would keep some of a table from being deleted.
func (l *life) removeChildren(t *table, condition string) {
	ofChildren := fmt.Sprintf("parent IN (SELECT id FROM %s WHERE %s)", t, condition)
	switch {
	case t.child == nil:
	case t.child.action == "":
		l.removeWhere(t.child, ofChildren)
	case strings.Contains(t.child.action, "DELETE CASCADE"):
		l.removeChildren(t.child, ofChildren)
	}
}

func (l *life) changeKey(t *table) {
	id, next := l.someID(t), l.freeID(t)
	if t.child != nil && !strings.Contains(t.child.action, "ON UPDATE") {
		l.exec(l.source, "UPDATE %s SET parent = NULL WHERE parent = %s", t.child, id)
	}
	if l.separate && t.child != nil { // separate sinks can't tell the children of a deleted parent from those of one that moves to its key
		next = strconv.Itoa(idsInRange + l.next())
		t.retired = append(t.retired, id) // nor those of a parent that has moved from those of the next one with its key
	}
	l.exec(l.source, "UPDATE %s SET id = %s WHERE id = %s", t, next, id)
}

// swapPlaces exchanges two values of the column that is unique in orders. Without deferred constraints that takes a third value.
func (l *life) swapPlaces(t *table) {
	a, b := l.someID(t), l.someID(t)
	if a == b {
		return
	}
	const get, set = "SELECT place FROM %s WHERE id = %s", "UPDATE %s SET place = %s WHERE id = %s"
	ofA, ofB := l.query(l.source, get, t, a)[0], l.query(l.source, get, t, b)[0]
	if l.kind == mysql {
		l.exec(l.source, set, t, "-1", b)
	}
	l.exec(l.source, set, t, ofB, a)
	l.exec(l.source, set, t, ofA, b)
}
