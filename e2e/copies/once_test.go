package copies

import (
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/connectors/servers"
	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

// readOnce is a database whose tables are read once.
type readOnce struct {
	kind, jdbc string
	options    map[string]any // of its spout
	run        func(sql string)
}

// rowsOnce is more than a page has.
const rowsOnce = 2500

func newReadOnce(t *testing.T, kind string) *readOnce {
	if kind == "sqlite" {
		path := filepath.Join(t.TempDir(), "shop.db")
		db, err := sql.Open(kind, path)
		must(t, err)
		t.Cleanup(func() { must(t, db.Close()) })
		return &readOnce{kind, "'jdbc:sqlite:" + path + "'", map[string]any{"path": path}, func(statement string) {
			_, err := db.Exec(statement)
			must(t, err)
		}}
	}
	s := startServer(t, kind)
	at := s.address + "/" + s.admin.name
	r := &readOnce{kind: kind, options: map[string]any{"url": kind + "://reader:word@" + at}, run: func(statement string) {
		_, err := s.admin.query(statement)
		must(t, err)
	}}
	r.jdbc = fmt.Sprintf("'jdbc:%s://%s', 'username' = 'reader', 'password' = 'word'", strings.Replace(kind, postgres, "postgresql", 1), at)
	if kind == postgres {
		r.options["once"] = true
		r.run("CREATE USER reader PASSWORD 'word'; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO reader")
	} else {
		r.run("SET NAMES utf8mb4") // MariaDB lacks the client's default collation, and would read the inserts as latin1
		r.run("CREATE USER reader IDENTIFIED BY 'word'")
		r.run("GRANT SELECT ON app.* TO reader")
	}
	return r
}

// read resumes a spout for some rows, and returns their ids.
func (r *readOnce) read(t *testing.T, table string, offsets connectortest.Positions, most int) (ids []string, err error) {
	all, options := servers.Definitions(), maps.Clone(r.options)
	options["table"], options["fields"] = table, []string{"ID"}
	spout := connectortest.NewSpout(t, all[slices.IndexFunc(all, func(d catalog.Definition) bool { return d.Name == r.kind && d.Kind == gstorm.SpoutKind })], options)
	must(t, offsets.Open(t, spout, 0, 1))
	for len(ids) < most && err == nil {
		var emitted connectortest.Recorder
		err = spout.Next(t.Context(), gstorm.NewSpoutCollector(&emitted))
		for _, e := range emitted.Emitted() {
			ids = append(ids, fmt.Sprint(e.Values[0]))
		}
	}
	offsets.Add(t, spout)
	connectortest.Close(t, spout)
	return ids, err
}

func TestATableIsReadOnce(t *testing.T) {
	for _, kind := range []string{postgres, mysql, "sqlite"} {
		t.Run(kind, func(t *testing.T) {
			r := newReadOnce(t, kind)
			var rows []string
			for id := range rowsOnce {
				rows = append(rows, fmt.Sprintf("(%d, '%s', 0.25, '2026-03-02 12:00:00')", id, []string{"it''s", "B", "é"}[id%3]))
			}
			r.run("CREATE TABLE keyed (id int, shop char(9), amount decimal(5, 2), paid timestamp, PRIMARY KEY (shop, id))")
			r.run("INSERT INTO keyed VALUES " + strings.Join(rows, ", "))
			r.run("CREATE TABLE heap AS SELECT * FROM keyed")
			r.run("CREATE VIEW seen AS SELECT * FROM heap")
			r.checkQuery(t)
			for _, table := range []string{"keyed", "heap", "seen"} {
				r.checkRestarts(t, table)
			}
			offsets := connectortest.Positions{}
			first, err := r.read(t, "heap", offsets, 5)
			must(t, err)
			r.run("DELETE FROM heap WHERE id = " + first[0])
			if ids, err := r.read(t, "heap", offsets, 5); !strings.Contains(fmt.Sprint(err), "can't resume after row 5") {
				t.Errorf("after a change of a table without a key: %v, %v", ids, err)
			}
		})
	}
}

func (r *readOnce) checkQuery(t *testing.T) {
	program, err := programtest.Gstorm()
	must(t, err)
	cmd := exec.Command(program, "sql", `CREATE TABLE t (shop CHAR(9), amount DECIMAL(5, 2), paid TIMESTAMP) WITH ('connector' = 'jdbc', 'table-name' = 'keyed', 'url' = `+r.jdbc+`);
		SELECT sum(amount) AS total, max(paid)::date AS day FROM t WHERE shop IN ('it''s', 'B', 'é')`)
	if out, err := cmd.CombinedOutput(); err != nil || string(out) != `{"total":625.00,"day":"2026-03-02"}`+"\n" {
		t.Errorf("gstorm sql: %s, %v", out, err)
	}
}

func (r *readOnce) checkRestarts(t *testing.T, table string) {
	var all []string
	offsets := connectortest.Positions{}
	for _, most := range []int{1, 999, 300, rowsOnce, 1} {
		ids, err := r.read(t, table, offsets, most)
		if !errors.Is(err, gstorm.ErrFinished) {
			must(t, err)
		}
		all = append(all, ids...)
		if table == "keyed" {
			r.run("DELETE FROM keyed WHERE id = " + all[len(all)-1])
		}
	}
	slices.Sort(all)
	if different := len(slices.Compact(all)); len(all) != rowsOnce || different != rowsOnce {
		t.Errorf("%s: %d rows, of which %d differ", table, len(all), different)
	}
}
