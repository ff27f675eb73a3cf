package cli

import (
	"bufio"
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/duckdb"
	"github.com/gstorm/gstorm/internal/testkit/harness"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

var tableFlows = flag.Int("table-flows", 10, "the number of random flows over tables in each language")

// tablePlan is the file plan.json, from which the programs in testdata/tables build a flow. Each step makes rows of id, g and v.
type tablePlan struct {
	Steps   []string `json:"steps"`
	Changes bool     `json:"changes"` // the flow ends with changes, and not with an aggregate
	// An edit changes these.
	Tasks int    `json:"tasks"`
	Name  string `json:"name"`
}

const batchJoin = "SELECT l.id, b.g, coalesce(l.v, 0) + coalesce(b.v, 0) AS v FROM ? l %s JOIN b ON l.g = b.id"

// batchSteps has DuckDB's query for each step. The question mark stands for the rows before it.
var batchSteps = map[string]string{
	"filter":    "SELECT * FROM ? WHERE v % 3 <> 0",
	"map":       "SELECT id, g, 2 * v + 1 AS v FROM ?",
	"flat_map":  "SELECT id, g, v + unnest(range((v % 3)::INT)) AS v FROM ?",
	"peek":      "SELECT * FROM ?",
	"merge":     "SELECT * FROM ? UNION ALL BY NAME SELECT * FROM b",
	"aggregate": "SELECT min(id) AS id, g, sum(v) AS v FROM ? GROUP BY g",
	"top":       "SELECT * FROM ? QUALIFY row_number() OVER (PARTITION BY g ORDER BY id DESC NULLS LAST, v NULLS LAST) <= 2",
	"sql":       "SELECT id, g, v + 1 AS v FROM ?",
	"inner":     fmt.Sprintf(batchJoin, "INNER"),
	"left":      fmt.Sprintf(batchJoin, "LEFT"),
	"outer":     fmt.Sprintf(batchJoin, "FULL"),
}

func newTablePlan(r *rand.Rand) *tablePlan {
	p, names := &tablePlan{Changes: r.IntN(2) == 0, Tasks: 1}, slices.Sorted(maps.Keys(batchSteps))
	for _, i := range r.Perm(len(names))[:2+r.IntN(4)] {
		movesKey := strings.Contains(batchSteps[names[i]], "JOIN") && (slices.Contains(p.Steps, "aggregate") || slices.Contains(p.Steps, "top"))
		if !movesKey { // a field of the key that map keeps has to stay unique
			p.Steps = append(p.Steps, names[i])
		}
	}
	if !slices.Contains(p.Steps, "peek") {
		p.Steps = slices.Insert(p.Steps, r.IntN(len(p.Steps)+1), "peek") // its output tells when to kill
	}
	return p
}

func (p *tablePlan) query() string {
	query := "SELECT * FROM a"
	for _, step := range p.Steps {
		query = strings.Replace(batchSteps[step], "?", "("+query+")", 1)
	}
	if p.Changes {
		return "SELECT id, g, v FROM (" + query + ")"
	}
	return "SELECT count(*), g, sum(v) FROM (" + query + ") GROUP BY g"
}

type tableRow struct {
	ID *int `json:"id"`
	G  *int `json:"g"`
	V  *int `json:"v"`
}

func jsonText(v any) string {
	text, _ := json.Marshal(v)
	return string(text)
}

// changingTable is a table with the file of its change events.
type changingTable struct {
	rows   map[int]tableRow
	events string
}

func (c *changingTable) change(r *rand.Rand, ids int) {
	orNull := func(below int) *int {
		if r.IntN(8) == 0 {
			return nil
		}
		return new(r.IntN(below))
	}
	id := r.IntN(ids)
	if r.IntN(4) == 0 {
		delete(c.rows, id)
		c.events += fmt.Sprintf(`{"op":"d","before":{"id":%d}}`+"\n", id)
		return
	}
	c.rows[id] = tableRow{&id, orNull(6), orNull(20)}
	c.events += fmt.Sprintf(`{"op":"%c","after":%s}`+"\n", "cur"[r.IntN(3)], jsonText(c.rows[id]))
}

func (c *changingTable) query() string {
	rows := append([]tableRow{}, slices.Collect(maps.Values(c.rows))...)
	return fmt.Sprintf(`SELECT unnest(from_json('%s', '[{"id":"INT","g":"INT","v":"INT"}]'), recursive := true)`, jsonText(rows))
}

// runTableJob runs a program on a folder, and kills it after a number of calls of its step peek, unless that is 0.
func runTableJob(t *testing.T, program, folder string, calls int) {
	t.Helper()
	var log bytes.Buffer
	cmd := exec.CommandContext(t.Context(), "gstorm", "run", program, "--state", filepath.Join(folder, "state"), "--set", gstorm.CommitEvery+"=0.01", "--", folder)
	cmd.Stderr = &log
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	isKilled := false
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if calls--; calls == 0 {
			isKilled = cmd.Process.Kill() == nil
		}
	}
	if err := cmd.Wait(); err != nil && !isKilled {
		t.Fatalf("%v\n%s", err, &log)
	}
}

// writtenRows returns the rows of a job's output. It checks that each change replaces a row that exists.
func writtenRows(t *testing.T, p *tablePlan, file string) (rows []string) {
	t.Helper()
	content, _ := os.ReadFile(file) // a job without changes writes no file
	for line := range bytes.Lines(content) {
		var change struct{ Old, New *tableRow }
		var target any = &change
		if !p.Changes {
			target = &change.New
		}
		if err := json.Unmarshal(line, target); err != nil {
			t.Fatal(err)
		}
		if old := change.Old; old != nil {
			i := slices.Index(rows, jsonText([]*int{old.ID, old.G, old.V}))
			if i < 0 {
				t.Fatalf("there is no row for the change %s", line)
			}
			rows = slices.Delete(rows, i, i+1)
		}
		if row := change.New; row != nil {
			rows = append(rows, jsonText([]*int{row.ID, row.G, row.V}))
		}
	}
	return slices.Sorted(slices.Values(rows))
}

// TestFlowsOverTablesEqualTheBatchAnswer: two tables get inserts, updates and deletes in three runs, with kills and edits between them.
func TestFlowsOverTablesEqualTheBatchAnswer(t *testing.T) {
	database := duckdb.Start(t)
	for number, language := range []struct{ program, file string }{{"ruby", "job.rb"}, {"python3", "job.py"}, {"node", "job.mjs"}, {"go", "job.go"}} {
		for seed := range seed.Range(cases.Of(*tableFlows)) {
			t.Run(fmt.Sprintf("%s/%d", language.file, seed), func(t *testing.T) {
				if missing, _ := harness.Lacks("lacks:" + language.program); missing {
					t.Skipf("needs %s", language.program)
				}
				if language.program == "go" {
					cases.Slow(t, "a build")
				}
				t.Parallel()
				checkTableJob(t, database, filepath.Join("testdata", "tables", language.file), rand.New(rand.NewPCG(uint64(seed), uint64(number))))
			})
		}
	}
}

func checkTableJob(t *testing.T, database duckdb.Database, program string, r *rand.Rand) {
	p, folder := newTablePlan(r), t.TempDir()
	a, b := &changingTable{rows: map[int]tableRow{}}, &changingTable{rows: map[int]tableRow{}}
	for run := range 3 {
		for range 1 + r.IntN(300) {
			if a.change(r, 30); r.IntN(3) == 0 {
				b.change(r, 6)
			}
		}
		for name, content := range map[string]string{"a.json": a.events, "b.json": b.events, "plan.json": jsonText(p)} {
			if err := os.WriteFile(filepath.Join(folder, name), []byte(content), 0o666); err != nil {
				t.Fatal(err)
			}
		}
		t.Logf("run %d of %s", run, jsonText(p))
		if r.IntN(2) == 0 {
			runTableJob(t, program, folder, 1+r.IntN(100))
		}
		runTableJob(t, program, folder, 0)
		answer, err := database(fmt.Sprintf("WITH a AS (%s), b AS (%s) %s", a.query(), b.query(), p.query()))
		if err != nil {
			t.Fatal(err)
		}
		var want []string
		for _, row := range answer {
			want = append(want, jsonText(row))
		}
		if diff := cmp.Diff(slices.Sorted(slices.Values(want)), writtenRows(t, p, filepath.Join(folder, "out.json"))); diff != "" {
			t.Fatalf("-want +got:\n%s", diff)
		}
		p.Tasks, p.Name = 1+r.IntN(3), []string{"", "result"}[r.IntN(2)]
	}
}
