package postgres

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/connectors/connectortest"
)

const (
	fullTable  = "CREATE TABLE t (id int PRIMARY KEY, n int); ALTER TABLE t REPLICA IDENTITY FULL"
	addStored  = "ALTER TABLE t ADD twice int GENERATED ALWAYS AS (id * 2) STORED"
	addVirtual = "ALTER TABLE t ADD twice int GENERATED ALWAYS AS (id * 2) VIRTUAL"
	// The server refuses these even if they find no row.
	writes = "UPDATE t SET n = 1 WHERE id = 1; DELETE FROM t WHERE id = 2"
)

func (j *job) needsVersion18() {
	if len(j.sql("SELECT 1 WHERE current_setting('server_version_num')::int >= 180000")) == 0 {
		j.Skip("it needs PostgreSQL 18, which the suite postgresql-18 has")
	}
}

func testGeneratedColumns(t *testing.T, s connectortest.Server) {
	t.Run("stored", func(t *testing.T) {
		j := streaming(t, s, fullTable+"; "+addStored)
		defer j.end()
		j.sql(writes)
		j.emits("update t 1", "delete t 2")
		if _, has := j.lastRow["twice"]; has || len(j.lastRow) != 2 {
			t.Errorf("the row is %v, want the columns of the snapshot", j.lastRow)
		}
	})
	t.Run("stored, added while the spout is stopped", func(t *testing.T) {
		j := streaming(t, s, fullTable)
		defer j.end()
		j.stop()
		j.sql(addStored, writes)
		j.start(nil)
		j.emits("update t 1", "delete t 2")
	})
	t.Run("stored, in a publication of 0.4", func(t *testing.T) {
		j := streaming(t, s, fullTable+"; "+addStored)
		defer j.end()
		j.needsVersion18()
		j.stop()
		j.sql("ALTER PUBLICATION SELF SET (publish_generated_columns = none)", "INSERT INTO t VALUES (3)")
		j.start(nil)
		j.emits("insert t 3")
		j.sql(writes)
		j.emits("update t 1", "delete t 2")
	})
	for name, c := range map[string]struct{ schema, want string }{
		"stored, in the user's publication":  {addStored + "; CREATE PUBLICATION SELF", publishStored},
		"virtual":                            {addVirtual, "virtual generated column twice"},
		"virtual, in the user's publication": {addVirtual + "; CREATE PUBLICATION SELF", "virtual generated column twice"},
	} {
		t.Run(name, func(t *testing.T) {
			j := newJob(t, s, fullTable, "t")
			defer j.end()
			j.needsVersion18()
			j.sql(c.schema)
			j.stops(c.want)
			j.sql(writes)
		})
	}
	t.Run("virtual, added while the spout runs", func(t *testing.T) {
		j := streaming(t, s, fullTable)
		defer j.end()
		j.needsVersion18()
		j.sql(addVirtual)
		if _, err := j.next(nil); err == nil || !strings.Contains(err.Error(), "--resnapshot t") {
			t.Fatalf("got %v, want a stop", err)
		}
		j.sql(writes, "ALTER TABLE t REPLICA IDENTITY DEFAULT")
		j.start(resnapshot("t"))
		j.emits("truncate t", "insert t 1")
	})
	for name, c := range map[string]struct{ schema, migration, cure string }{
		"the identity is lost":                    {fullTable, "ALTER TABLE t REPLICA IDENTITY NOTHING", "ALTER TABLE t REPLICA IDENTITY FULL"},
		"stored, added in the user's publication": {fullTable + "; CREATE PUBLICATION SELF FOR TABLE t", addStored, `ALTER PUBLICATION "SELF" SET (` + publishStored + ")"},
	} {
		t.Run(name, func(t *testing.T) {
			j := streaming(t, s, c.schema)
			defer j.end()
			if c.migration == addStored {
				j.needsVersion18()
			}
			j.sql(c.migration, "INSERT INTO t VALUES (3)")
			j.emits("insert t 3")
			j.sql(c.cure, writes)
			j.emits("update t 1", "delete t 2")
			j.stop()
			log := strings.ReplaceAll(j.log.String(), `\"`, `"`)
			if strings.Count(log, strings.ReplaceAll(c.cure, "SELF", j.name)) != 1 {
				t.Errorf("the log does not name the cure once:\n%s", log)
			}
		})
	}
	t.Run("virtual, beside tables that other spouts of 0.4 block", func(t *testing.T) {
		j := newJob(t, s, fullTable, "t")
		defer j.end()
		j.needsVersion18()
		j.sql(addVirtual)
		for table, column := range map[string]string{"u": addVirtual, "v": addStored, "w": addVirtual + "; ALTER TABLE t DROP id CASCADE, ADD m int GENERATED ALWAYS AS (n)"} {
			j.sql(strings.ReplaceAll(fullTable+"; "+column, " t ", " "+table+" "),
				"CREATE PUBLICATION SELF_"+table+" FOR TABLE "+table, "COMMENT ON PUBLICATION SELF_"+table+" IS '"+slotMade+"'")
		}
		j.start(nil)
		_, err := j.next(nil)
		_, cures, _ := strings.Cut(fmt.Sprint(err), "to unblock them, run ")
		j.sql(cures, "DELETE FROM u", "DELETE FROM v", "DELETE FROM w")
	})
	t.Run("virtual, where the identity FULL is the advice", func(t *testing.T) {
		j := newJob(t, s, "CREATE TABLE t (id int); CREATE TABLE u (id int PRIMARY KEY)", "t", "u")
		defer j.end()
		j.needsVersion18()
		j.sql(addVirtual)
		j.options["start"] = "new"
		j.stops("replace its virtual generated columns")
	})
	t.Run("the primary key is dropped", func(t *testing.T) {
		j := streaming(t, s, "CREATE TABLE t (id int PRIMARY KEY, n int)")
		defer j.end()
		j.stop()
		j.sql("ALTER TABLE t DROP CONSTRAINT t_pkey")
		j.stops("--resnapshot t")
		j.sql(writes, "ALTER TABLE t ADD PRIMARY KEY (id)")
		j.start(resnapshot("t"))
		j.emits("truncate t", "insert t 1")
	})
	t.Run("a refused snapshot leaves nothing behind", func(t *testing.T) {
		j := newJob(t, s, "CREATE TABLE t (id int); ALTER TABLE t REPLICA IDENTITY FULL", "t")
		defer j.end()
		j.stops("needs a primary key")
		if left := j.sql("SELECT pubname FROM pg_publication WHERE pubname = 'SELF' UNION ALL SELECT slot_name FROM pg_replication_slots WHERE slot_name = 'SELF'"); len(left) > 0 {
			t.Errorf("the server has %s", left)
		}
	})
	t.Run("the identity is lost while the spout is stopped", func(t *testing.T) {
		j := streaming(t, s, fullTable)
		defer j.end()
		j.stop()
		j.sql("ALTER TABLE t REPLICA IDENTITY NOTHING")
		j.stops("no longer")
		j.sql(writes)
	})
	t.Run("a copy has missed updates until the table got an identity", func(t *testing.T) {
		j := streaming(t, s, "CREATE TABLE t (id int PRIMARY KEY DEFERRABLE, n int)")
		defer j.end()
		j.stop()
		j.sql(writes, "ALTER TABLE t REPLICA IDENTITY FULL")
		j.stops("were not read until now")
	})
	t.Run("the advice names the partition", func(t *testing.T) {
		j := newJob(t, s, "CREATE TABLE t (id int) PARTITION BY LIST (id); CREATE TABLE p PARTITION OF t DEFAULT; CREATE PUBLICATION SELF", "t")
		defer j.end()
		j.options["start"] = "new"
		j.stops(".p REPLICA IDENTITY FULL")
	})
	t.Run("no key, and the user publishes deletes", func(t *testing.T) {
		j := newJob(t, s, "CREATE TABLE t (id int, n int); CREATE PUBLICATION SELF WITH (publish = 'insert, delete')", "t")
		defer j.end()
		j.options["start"] = "new"
		j.stops("no primary key")
		j.sql(writes)
	})
}
