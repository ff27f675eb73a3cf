package copies

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/testkit/harness"
)

// analystsViews are views on a shop's copy. The view early is older than one that it reads.
const analystsViews = `CREATE SCHEMA "Re ports" AUTHORIZATION analyst; GRANT USAGE ON SCHEMA "Re ports" TO PUBLIC;
	GRANT CREATE ON TABLESPACE spare TO analyst; SET ROLE analyst; SET search_path = "Re ports", public;
	CREATE VIEW early AS SELECT 1 AS n;
	CREATE VIEW large WITH (security_barrier, security_invoker) AS SELECT id, quantity, price, note FROM orders WHERE quantity > 1 WITH LOCAL CHECK OPTION;
	ALTER VIEW large RENAME quantity TO "How many"; COMMENT ON VIEW large IS 'it''s large'; COMMENT ON COLUMN large."How many" IS 'a \ b';
	CREATE OR REPLACE VIEW early AS SELECT 1 AS n, l AS whole FROM large l JOIN orders o ON o.price = l.price;
	CREATE MATERIALIZED VIEW totals WITH (fillfactor = 70, toast.autovacuum_enabled = false) TABLESPACE spare AS SELECT note, sum("How many") AS total, current_user::text AS author FROM large GROUP BY note;
	CREATE UNIQUE INDEX by_note ON totals (note); CREATE INDEX by_total ON totals ((total + 1)) TABLESPACE spare WHERE total > 0;
	COMMENT ON INDEX by_note IS 'for refreshes'; ALTER MATERIALIZED VIEW totals CLUSTER ON by_note;
	CREATE MATERIALIZED VIEW later AS SELECT * FROM totals WITH NO DATA;
	CREATE VIEW untouched AS SELECT id FROM orders;
	GRANT SELECT ON large TO lead WITH GRANT OPTION; GRANT UPDATE (note) ON large TO lead WITH GRANT OPTION; GRANT SELECT (total) ON totals TO PUBLIC; REVOKE DELETE ON large FROM analyst;
	SET ROLE lead; GRANT SELECT, UPDATE (note) ON large TO reader; RESET ROLE; RESET search_path;
	ALTER DEFAULT PRIVILEGES FOR ROLE app, sink, analyst GRANT SELECT ON TABLES TO reader`

// viewsQuery describes those views and their indexes, except for types and definitions.
const viewsQuery = `SELECT concat_ws(' ', relname, relkind, relowner::regrole, reloptions, reltablespace, relispopulated, obj_description(c.oid, 'pg_class'),
		(SELECT reloptions FROM pg_class t WHERE t.oid = c.reltoastrelid), (SELECT indisclustered FROM pg_index WHERE indexrelid = c.oid),
		(SELECT array_agg(a::text ORDER BY a::text) FROM unnest(coalesce(relacl, acldefault('r', relowner))) a),
		(SELECT array_agg(concat_ws(' ', attname, attacl, col_description(c.oid, attnum)) ORDER BY attnum) FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0),
		CASE relname WHEN 'untouched' THEN c.oid END)
	FROM pg_class c WHERE relnamespace = '"Re ports"'::regnamespace ORDER BY relname`

// newViewedShop returns a shop with a running copy, whose sink connects as a user.
func newViewedShop(t *testing.T, server *server, user string) *shop {
	s := newShop(t, server, server)
	s.exec(s.target, "GRANT CREATE ON SCHEMA public TO sink, analyst, stranger; GRANT USAGE ON SCHEMA public TO PUBLIC")
	s.target.url = strings.Replace(s.target.url, "app:", user+":", 1)
	s.start(true)
	s.until(s.difference)
	s.exec(s.target, "GRANT SELECT ON orders TO analyst")
	return s
}

func (s *shop) want(query, want string) {
	s.t.Helper()
	if got := strings.Join(s.query(s.target, "%s", query), " "); got != want {
		s.t.Errorf("%s returns %q, want %q", query, got, want)
	}
}

func TestViewsOnACopy(t *testing.T) {
	harness.Slow(t, "a minute")
	server := startServer(t, postgres)
	for _, statement := range []string{
		fmt.Sprintf("CREATE ROLE analyst; CREATE ROLE lead; CREATE ROLE reader; CREATE ROLE stranger; CREATE USER sink PASSWORD '%s' IN ROLE analyst, lead", connectortest.Secret),
		"SET allow_in_place_tablespaces = on", "CREATE TABLESPACE spare LOCATION ''",
	} {
		_, err := server.admin.query(statement)
		must(t, err)
	}
	for _, user := range []string{"app", "sink"} {
		t.Run("stay as they were with the user "+user, func(t *testing.T) {
			s := newViewedShop(t, server, user)
			s.exec(s.target, "%s", analystsViews)
			before := s.query(s.target, "%s", viewsQuery)
			s.run(s.source, `ALTER TABLE orders ALTER quantity TYPE BIGINT, ALTER price TYPE DECIMAL(12, 4), ALTER note TYPE TEXT;
				UPDATE orders SET quantity = 5000000000, price = 1.2345, note = 'longer than ten' WHERE id = 1`)
			s.until(s.difference)
			if after := s.query(s.target, "%s", viewsQuery); !slices.Equal(before, after) {
				t.Errorf("the views were\n%s\nand are\n%s", strings.Join(before, "\n"), strings.Join(after, "\n"))
			}
			s.want(`SELECT whole FROM "Re ports".early ORDER BY 1`, `(1,5000000000,1.2345,"longer than ten") (2,2,0.5000,"") (3,3,100.0000,"")`)
			s.want(`SELECT total || author FROM "Re ports".totals WHERE note = ''`, "5analyst")
			s.untilLogged(`\"Re ports\".large, \"Re ports\".totals, \"Re ports\".later, \"Re ports\".early`)
		})
	}
	t.Run("read the column that replaces one", func(t *testing.T) {
		s := newViewedShop(t, server, "sink")
		s.run(s.target, "SET ROLE analyst; CREATE VIEW notes AS SELECT id, note FROM orders; CREATE VIEW places AS SELECT e FROM orders o (a, b, c, d, e); RESET ROLE")
		s.run(s.target, "SET ROLE sink; CREATE TABLE archive () INHERITS (orders); CREATE VIEW archived AS SELECT note FROM archive; RESET ROLE")
		s.run(s.source, "ALTER TABLE orders ALTER note DROP DEFAULT, ALTER note TYPE INT USING LENGTH(note)")
		s.untilLogged("the view public.places can't be dropped and created again: it would keep reading the former values")
		s.run(s.target, "DROP VIEW places")
		s.until(s.difference)
		s.want("SELECT note + 1 FROM notes ORDER BY id", "5 1 1")
		s.want("SELECT note + 1 FROM archived", "")
		s.want("SELECT note_former_1 FROM orders WHERE id = 1", "gift")
	})
	t.Run("have the sink wait if they can't be restored", func(t *testing.T) {
		s := newViewedShop(t, server, "sink")
		const plain = "CREATE VIEW v AS SELECT id, c FROM orders; "
		cases := []struct{ statements, reason string }{
			{plain + "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'; CREATE TRIGGER t INSTEAD OF INSERT ON v FOR EACH ROW EXECUTE FUNCTION f()", "it would lose: trigger t on view v"},
			{plain + "CREATE RULE r AS ON DELETE TO v DO INSTEAD NOTHING; ALTER VIEW v ALTER id SET DEFAULT 1", "it would lose: default value for column id of view v, rule r on view v"},
			{"CREATE MATERIALIZED VIEW v AS SELECT id, c FROM orders; ALTER MATERIALIZED VIEW v ALTER id SET STATISTICS 5", "it would lose: the settings of column id"},
			{plain + "CREATE FUNCTION g() RETURNS SETOF v LANGUAGE sql AS 'TABLE v'", "function g() depends on type v"},
			{plain + "CREATE TABLE guarded (id INT); CREATE POLICY p ON guarded USING (id IN (SELECT id FROM v))", "policy p on table guarded depends on"},
			{plain + "RESET ROLE; ALTER VIEW v OWNER TO stranger", "must be owner of view v"},
			{plain + "GRANT SELECT ON v TO stranger WITH GRANT OPTION; SET ROLE stranger; GRANT SELECT ON v TO reader", "permission denied to set role"},
			// These two have the codes of values that can't be converted.
			{"CREATE VIEW v AS SELECT c FROM orders UNION SELECT 1", "UNION types text and integer cannot be matched"},
			{"CREATE MATERIALIZED VIEW v AS SELECT c, 1 / (pg_typeof(c) = 'integer'::regtype)::int AS n FROM orders", "division by zero"},
		}
		for i, c := range cases {
			s.names = strings.NewReplacer(" c ", fmt.Sprintf(" c%d ", i), " c,", fmt.Sprintf(" c%d,", i), "(c)", fmt.Sprintf("(c%d)", i))
			s.run(s.source, "ALTER TABLE orders ADD c INT DEFAULT 1")
			s.until(s.difference)
			s.exec(s.target, "SET ROLE analyst; %s; RESET ROLE", s.renamed(c.statements))
			id := s.query(s.target, "SELECT 'v'::regclass::oid")[0]
			s.run(s.source, "ALTER TABLE orders ALTER c TYPE TEXT USING 'x' || c ")
			s.untilLogged(c.reason)
			s.want("SELECT 'v'::regclass::oid", id)
			s.exec(s.target, "DROP %s v CASCADE", map[bool]string{true: "MATERIALIZED VIEW", false: "VIEW"}[strings.Contains(c.statements, "MATERIALIZED")])
			s.until(s.difference)
		}
		s.want("SELECT attname FROM pg_attribute WHERE attname LIKE '%_former_1'", "")
		s.untilLogged("the view public.v can't be dropped and created again")
	})
}
