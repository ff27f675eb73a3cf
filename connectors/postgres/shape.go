package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"
)

// shape is what the catalog says about a captured table. The log has no DDL, so the spout compares shapes. They are stored in the offset.
type shape struct {
	Name string `json:"name"` // relation.name
	OID  uint32 `json:"oid"`
	// Entry is the OID of the table's entry in the publication; 1: it is published with its database, schema or parent; 0: it is not published.
	Entry      uint32      `json:"entry"`
	Actions    []string    `json:"actions"` // the operations that are published
	Columns    []attribute `json:"columns"`
	Parts      []part      `json:"parts"`
	Resnapshot bool        `json:"resnapshot,omitempty"` // it has a snapshot even with start: new

	Numbered   int   `json:"numbered"`             // how many columns it has ever had
	Key        []int `json:"key,omitempty"`        // the numbers of the primary key's columns, sorted
	Identity   []int `json:"identity,omitempty"`   // the same for REPLICA IDENTITY USING INDEX
	Deferrable bool  `json:"deferrable,omitempty"` // its primary key is
	// Unpublished are the tables that inherit from it and are not in the publication. Only partitions join one by themselves.
	Unpublished []string `json:"unpublished,omitempty"`
	// HasVirtualIdentity is set if a part has REPLICA IDENTITY FULL and a virtual generated column.
	HasVirtualIdentity bool `json:"virtual,omitempty"`

	at pglogrepl.LSN // the end of the log when it was read; not stored
}

// attribute is a column of a shape.
type attribute struct {
	Number    int           `json:"number"`
	Name      string        `json:"name"`
	Type      uint32        `json:"type"` // of a domain, its base type
	Modifier  int32         `json:"modifier"`
	Altered   uint32        `json:"altered"`           // the transaction that last changed its definition
	Default   bool          `json:"default,omitempty"` // rows that are older than the column have a value from the catalog
	Generated bool          `json:"generated,omitempty"`
	Labels    []string      `json:"labels,omitempty"`  // of an enum, each with its OID
	Since     pglogrepl.LSN `json:"since,omitempty"`   // all later changes have the column
	Former    []string      `json:"former,omitempty"`  // its earlier names, the latest first
	Dropped   bool          `json:"dropped,omitempty"` // a copy may still have its values
}

// part is a table that stores rows of a shape: the table itself, a partition, or a table that inherits.
type part struct {
	OID      uint32 `json:"oid"`
	Name     string `json:"name"`
	File     uint32 `json:"file"`               // a rewrite changes it
	Attached uint32 `json:"attached,omitempty"` // the transaction that made it a part; 0: it is the table itself
	Filled   bool   `json:"filled,omitempty"`   // a copy may have rows of this partition
	Unlogged bool   `json:"unlogged,omitempty"` // its changes are not in the log
	// Gone is a position after the part has left the table. The shape keeps it until the changes before that are read.
	Gone     pglogrepl.LSN `json:"gone,omitempty"`
	Accepted bool          `json:"accepted,omitempty"` // the user has chosen how to continue without it
}

// shapeQuery returns the shape of the table $1 in the publication $2. It locks no table, so a migration does not block it.
const shapeQuery = `WITH RECURSIVE tree(oid, attached) AS (
		SELECT to_regclass($1)::oid, NULL::xid
		UNION ALL SELECT inhrelid, CASE WHEN age(attached) BETWEEN 0 AND age(i.xmin) THEN attached ELSE i.xmin END FROM pg_inherits i JOIN tree ON inhparent = tree.oid)
	SELECT json_build_object('oid', c.oid::int8, 'numbered', c.relnatts,
		'entry', coalesce((SELECT oid::int8 FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid = c.oid),
			CASE WHEN p.puballtables THEN (c.relpersistence = 'p')::int END,
			(SELECT 1 FROM tree JOIN pg_class t USING (oid) JOIN pg_namespace n ON n.oid = t.relnamespace
				JOIN pg_publication_tables ON pubname = $2 AND tablename = t.relname AND schemaname = n.nspname LIMIT 1)),
		'actions', (SELECT json_agg(action) FROM unnest('{insert,update,delete,truncate}'::text[]) action WHERE to_jsonb(p)->>('pub' || action) = 'true'),
		'columns', (SELECT json_agg(json_build_object('number', attnum, 'name', attname, 'type', coalesce(nullif(t.typbasetype, 0), t.oid)::int8,
				'modifier', greatest(atttypmod, t.typtypmod), 'altered', a.xmin::text::int8, 'generated', to_jsonb(a)->>'attgenerated' <> '',
				'default', attname IN (SELECT m.attname FROM pg_attribute m WHERE m.attrelid = ANY (ARRAY(SELECT oid FROM tree)) AND m.atthasmissing),
				'labels', (SELECT json_agg(e.oid || ' ' || enumlabel ORDER BY e.oid) FROM pg_enum e WHERE enumtypid IN (t.oid, t.typelem, t.typbasetype))) ORDER BY attnum)
			FROM pg_attribute a JOIN pg_type t ON t.oid = atttypid WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped),
		'key', (SELECT json_agg(n ORDER BY n) FROM pg_constraint, unnest(conkey) n WHERE conrelid = c.oid AND contype = 'p'),
		'deferrable', (SELECT condeferrable FROM pg_constraint WHERE conrelid = c.oid AND contype = 'p'),
		'identity', (SELECT json_agg(n ORDER BY n) FROM pg_index, unnest((indkey::int2[])[0:indnkeyatts - 1]) n WHERE indrelid = c.oid AND indisreplident AND c.relreplident = 'i'),
		'unpublished', (SELECT json_agg(t.relname ORDER BY t.oid) FROM tree JOIN pg_class t USING (oid) JOIN pg_namespace n ON n.oid = t.relnamespace
			WHERE t.oid <> c.oid AND NOT t.relispartition AND t.relkind = 'r' AND t.relpersistence = 'p'
				AND (n.nspname, t.relname) NOT IN (SELECT schemaname, tablename FROM pg_publication_tables WHERE pubname = $2)),
		'virtual', current_setting('server_version_num')::int >= 180000 AND EXISTS (SELECT FROM tree JOIN pg_class t USING (oid) JOIN pg_attribute a ON attrelid = t.oid
			WHERE t.relkind = 'r' AND t.relreplident = 'f' AND atthasdef AND to_jsonb(a)->>'attgenerated' = 'v'),
		'parts', (SELECT json_agg(json_build_object('oid', t.oid::int8, 'name', t.relname, 'file', t.relfilenode::int8, 'attached', attached::text::int8,
				'unlogged', t.relpersistence = 'u') ORDER BY t.oid)
			FROM tree JOIN pg_class t USING (oid) WHERE t.relkind = 'r')), pg_current_wal_insert_lsn(),
		` + blockedParts + `,
		EXISTS (SELECT FROM pg_attribute a WHERE attrelid = c.oid AND atthasdef AND to_jsonb(a)->>'attgenerated' = 'v')
	FROM pg_class c LEFT JOIN pg_publication p ON p.pubname = $2 WHERE c.oid = to_regclass($1)`

// blockedParts are two columns of shapeQuery. Each is a part whose updates and deletes the server refuses if the publication has the table, or null:
// one without a replica identity, and one with a stored generated column that the user's publication lacks.
const blockedParts = `(SELECT c.oid::regclass FROM tree JOIN pg_class c USING (oid) WHERE (p.pubupdate OR p.pubdelete) AND ` + lacksIdentity + ` LIMIT 1),
	(SELECT c.oid::regclass FROM tree JOIN pg_class c USING (oid) JOIN pg_attribute a ON attrelid = c.oid AND atthasdef
		WHERE (p.pubupdate OR p.pubdelete) AND to_jsonb(p)->>'pubgencols' = 'n' AND ` + publicationMark + ` IS DISTINCT FROM '` + slotMade + `'
			AND c.relkind = 'r' AND c.relreplident = 'f' AND to_jsonb(a)->>'attgenerated' = 's' LIMIT 1)`

// readShape returns the shape of the table that has a name now. Its OID is 0 if there is none. It warns if the table's writes are blocked.
func (c *changes) readShape(ctx context.Context, table *relation) (shape, error) {
	s := shape{Name: table.name}
	row, err := one(ctx, c.db, shapeQuery, table.name, c.slot)
	if row == nil {
		return s, err
	}
	if err := json.Unmarshal(row[0], &s); err != nil {
		return s, fmt.Errorf("table %s: %w", table.name, err)
	}
	table.hasVirtual = isTrue(row[4])
	if s.Entry != 0 {
		c.warnOfBlockedWrites(table, row[2], row[3])
	}
	s.at, err = pglogrepl.ParseLSN(string(row[1]))
	return s, err
}

// readShapeAgain is readShape, and returns an error that is not permanent if the name is no longer that of an earlier shape's table.
func (c *changes) readShapeAgain(ctx context.Context, table *relation, earlier *shape) (shape, error) {
	s, err := c.readShape(ctx, table)
	if err == nil && s.OID != earlier.OID {
		err = fmt.Errorf("table %s was replaced while the spout read its definition", table.listed)
	}
	return s, err
}

// part returns a part by its OID; nil: there is none.
func (s *shape) part(oid uint32) *part {
	for i := range s.Parts {
		if s.Parts[i].OID == oid {
			return &s.Parts[i]
		}
	}
	return nil
}

// column returns a column by its name; nil: there is none.
func (s *shape) column(name string) *attribute {
	if i := slices.IndexFunc(s.Columns, func(a attribute) bool { return a.Name == name }); i >= 0 {
		return &s.Columns[i]
	}
	return nil
}

// hasRows reports whether the table, or its part with an OID, has a row that meets a condition. It is true if the user can't read all rows.
func (s *shape) hasRows(ctx context.Context, conn *pgconn.PgConn, oid uint32, condition string) (bool, error) {
	readable, err := one(ctx, conn, `SELECT oid::regclass FROM pg_class WHERE oid IN ($1, $2) AND has_schema_privilege(relnamespace, 'USAGE')
		AND has_table_privilege(oid, 'SELECT') AND NOT row_security_active(oid) ORDER BY oid = $1`, fmt.Sprint(s.OID), fmt.Sprint(oid))
	if readable == nil {
		return true, err
	}
	if oid != s.OID {
		condition = fmt.Sprintf("tableoid = %d AND (%s)", oid, condition)
	}
	result := conn.ExecParams(ctx, fmt.Sprintf("SELECT 1 FROM %s WHERE %s LIMIT 1", readable[0], condition), nil, nil, nil, nil).Read()
	if result.Err != nil { // it is not permanent, because more DDL may have followed the shape
		return false, fmt.Errorf("table %s: %w", s.Name, result.Err)
	}
	if len(result.Rows) > 0 {
		return true, nil
	}
	return false, s.checkFiles(ctx, conn, oid)
}

// checkFiles returns an error if the table, or its part with an OID, was rewritten since the shape was read. A query that has waited for that
// has seen the rewrite as the transaction of each row.
func (s *shape) checkFiles(ctx context.Context, conn *pgconn.PgConn, oid uint32) error {
	var files []string
	for _, p := range s.Parts {
		if p.Gone == 0 && (oid == s.OID || oid == p.OID) {
			files = append(files, fmt.Sprintf("(%d::oid, %d::oid)", p.OID, p.File))
		}
	}
	if files == nil {
		return nil
	}
	rewritten, err := one(ctx, conn, "SELECT 1 FROM pg_class JOIN (VALUES "+strings.Join(files, ", ")+") known(oid, file) USING (oid) WHERE relfilenode <> file")
	if rewritten != nil {
		return fmt.Errorf("table %s was rewritten while the spout looked at its rows", s.Name)
	}
	return err
}

// isFilled reports whether a partition has rows. One that has just left the table shows none, so it keeps its part.Filled.
func (s *shape) isFilled(ctx context.Context, conn *pgconn.PgConn, p part) (bool, error) {
	if has, err := s.hasRows(ctx, conn, p.OID, "true"); has || err != nil {
		return has, err
	}
	attached, err := one(ctx, conn, "SELECT 1 FROM pg_inherits WHERE inhrelid = $1", fmt.Sprint(p.OID))
	return attached == nil && p.Filled, err
}

// writtenBy returns the condition for rows that a transaction or an older one has written. The age of a frozen row can be negative.
func writtenBy(xid uint32) string {
	return fmt.Sprintf("age(xmin) NOT BETWEEN %d AND age('%d'::xid) - 1", -concurrentXIDs, xid)
}

// concurrentXIDs bounds the number of transactions that begin during a query.
const concurrentXIDs = 1 << 20

// broughtRows reports whether a new partition has rows that are older than its attachment, and so are not in the log. A rewrite
// hides their age, and inDoubt is the answer for such rows.
func (s *shape) broughtRows(ctx context.Context, conn *pgconn.PgConn, p part, inDoubt bool) (bool, error) {
	// The dependency of its row type is as old as the table, because no ALTER TABLE changes it.
	row, err := one(ctx, conn, `SELECT i.cmin, d.xmin = i.xmin FROM pg_inherits i, pg_depend d
		WHERE i.xmin = $2::xid AND d.refclassid = 'pg_class'::regclass AND d.refobjid = $1 AND d.classid = 'pg_type'::regclass
		ORDER BY i.inhrelid <> $1 LIMIT 1`, fmt.Sprint(p.OID), fmt.Sprint(p.Attached))
	if err != nil {
		return false, err
	}
	if row == nil {
		return false, errors.New("the partitions of " + s.Name + " are being changed")
	}
	if wasRewritten := p.File != p.OID; wasRewritten && inDoubt && !isTrue(row[1]) {
		return s.hasRows(ctx, conn, p.OID, "true")
	}
	older := writtenBy(p.Attached)
	if isTrue(row[1]) { // it was created in the same transaction, so no other one has written to it before
		older = "false"
	}
	return s.hasRows(ctx, conn, p.OID, fmt.Sprintf("CASE WHEN xmin = '%d'::xid THEN cmin::text::int8 < %d ELSE %s END", p.Attached, number(row[0]), older))
}

// wasUnlogged reports whether the last ALTER TABLE of a part has written its rows again, as SET LOGGED does. VACUUM FULL and CLUSTER keep the
// transactions of the rows, and those that follow a TRUNCATE have later commands. An update or delete overwrites the command of a row with its own.
func (s *shape) wasUnlogged(ctx context.Context, conn *pgconn.PgConn, p part) (bool, error) {
	row, err := one(ctx, conn, `SELECT xmin, cmin FROM pg_class WHERE oid = $1 AND has_table_privilege($2::oid, 'SELECT') AND NOT row_security_active($2::oid)`, fmt.Sprint(p.OID), fmt.Sprint(s.OID))
	if row == nil {
		return false, err
	}
	return s.hasRows(ctx, conn, p.OID, fmt.Sprintf("xmin = '%d'::xid AND xmax = '0'::xid AND cmin::text::int8 <= %d", number(row[0]), number(row[1])))
}

// references returns the tables that each table references by foreign keys.
func references(ctx context.Context, conn *pgconn.PgConn, tables []*relation) (map[*relation][]*relation, error) {
	names := make([]string, len(tables))
	for i, table := range tables {
		names[i] = `"` + inQuotes.Replace(table.name) + `"`
	}
	rows, err := query(ctx, conn, `WITH RECURSIVE tree(oid, n) AS (SELECT to_regclass(name)::oid, n - 1 FROM unnest($1::text[]) WITH ORDINALITY t(name, n)
			UNION SELECT inhrelid, n FROM pg_inherits JOIN tree ON inhparent = tree.oid)
		SELECT DISTINCT child.n, parent.n FROM pg_constraint JOIN tree child ON child.oid = conrelid JOIN tree parent ON parent.oid = confrelid`, "{"+strings.Join(names, ",")+"}")
	parents := map[*relation][]*relation{}
	for _, row := range rows {
		child := tables[number(row[0])]
		parents[child] = append(parents[child], tables[number(row[1])])
	}
	return parents, err
}

// formerNames returns the other names that the column with a number has had, the latest first.
func (s *shape) formerNames(number int, name string) []string {
	i := slices.IndexFunc(s.Columns, func(a attribute) bool { return a.Number == number && !a.Dropped })
	if i < 0 {
		return nil
	}
	names := slices.DeleteFunc(slices.Concat([]string{s.Columns[i].Name}, s.Columns[i].Former), func(former string) bool { return former == name })
	return append([]string(nil), names...) // shapes are compared, so it is nil without names
}
