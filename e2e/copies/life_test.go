package copies

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm/internal/testkit/harness"
)

// A life has rounds of events, each followed by a quiet point.
const rounds, eventsInRound = 5, 6

// life is a source, a target, the two jobs between them, and what has happened to all of these.
type life struct {
	t      *testing.T
	kind   string
	seed   uint64
	random *rand.Rand
	// timing decides in steps that depend on the jobs' speed, so that these do not change what random yields.
	timing   *rand.Rand
	separate bool // each table has its own sink, and the test migrates the copy

	source, target *database
	tables         []*table // parents first
	aggregated     []*table
	partitioned    *table
	copy, totals   *job
	application    *application // nil with separate sinks

	serial  int
	repairs []string // the statements that end the target's refusals
	history []string
	stops   int
}

func newLife(t *testing.T, s *server, seed uint64) *life {
	l := &life{
		t: t, kind: s.kind, seed: seed, random: rand.New(rand.NewPCG(seed, 1)), timing: rand.New(rand.NewPCG(seed, 2)), separate: seed%2 == 1,
		source: s.create(t, "source"), target: s.create(t, "target"),
	}
	l.createTables()
	if !l.separate {
		l.application = newApplication(l)
	}
	l.copy = l.newJob("copy.yaml", l.copyTopology())
	l.totals = l.newJob("totals.sql", l.totalsScript())
	l.application.watchBalances(s)
	return l
}

func (l *life) jobs() []*job { return []*job{l.copy, l.totals} }

func (l *life) live() {
	defer l.report()
	for range rounds {
		for range eventsInRound {
			l.event()
			for range l.random.IntN(4) {
				l.transaction()
			}
			l.application.advance()
			if l.random.IntN(2) == 0 {
				l.pause()
			}
		}
		l.repairTarget()
		l.quietPoint()
	}
	for _, j := range l.jobs() {
		report, err := j.verify()
		for tries := 0; strings.Contains(report, "loaded again meanwhile") && tries < 5; tries++ { // the last cascade may still be repaired
			report, err = j.verify()
		}
		if err != nil {
			l.t.Errorf("verify %s: %v\n%s", j.name, err, report)
		}
	}
}

// pause lets the jobs advance, so that events meet them at different points. No result depends on its length.
func (l *life) pause() { <-time.After(time.Duration(l.timing.IntN(400)) * time.Millisecond) }

// quietPoint waits until the target equals the source. It continues jobs that have stopped as their messages say.
func (l *life) quietPoint() {
	l.note("quiet point")
	for _, t := range l.tables { // a target with these rows has had all earlier changes
		l.exec(l.source, "DELETE FROM %s WHERE id = 0", t)
		l.exec(l.source, "INSERT INTO %s (id, label, amount) VALUES (0, 'mark', %d)", t, l.next())
	}
	look := time.NewTicker(100 * time.Millisecond)
	defer look.Stop()
	limit := time.Now().Add(*patience)
	for range look.C {
		differences := l.differences()
		if i := slices.IndexFunc(l.jobs(), (*job).stopped); i >= 0 {
			l.resume(l.jobs()[i])
			limit = time.Now().Add(*patience)
			continue
		}
		if differences == "" {
			break
		}
		if time.Now().After(limit) {
			l.t.Fatalf("the target differs from the source, and no job has stopped:\n%s", differences)
		}
	}
	for _, j := range l.jobs() {
		clear(j.requested)
	}
}

// resume starts a job that has stopped with --resnapshot, and sometimes kills it again soon.
func (l *life) resume(j *job) {
	l.stops++
	j.restart(j.checkStop()...)
	if l.timing.IntN(3) == 0 {
		l.pause()
		j.restart()
	}
	for _, t := range l.tables { // only the new process can copy this
		l.exec(l.source, "UPDATE %s SET amount = amount + 0.01 WHERE id = 0", t)
	}
}

// differences returns the first rows that only one side has, for each table and aggregate.
func (l *life) differences() string {
	var found strings.Builder
	compare := func(columns []string, source, target string) {
		query := "SELECT CONCAT_WS('|', COALESCE(CONCAT(" + strings.Join(columns, "), ''), COALESCE(CONCAT(") + "), '')) FROM %s ORDER BY 1"
		want := l.query(l.source, query, source)
		got, err := l.target.query(fmt.Sprintf(query, target))
		if err != nil { // the sink may not have added a column yet
			fmt.Fprintln(&found, target, err)
		}
		if missing, surplus := without(want, got), without(got, want); len(missing)+len(surplus) > 0 {
			fmt.Fprintf(&found, "%s lacks %d rows %q, and has %d others %q\n", target, len(missing), missing[:min(3, len(missing))], len(surplus), surplus[:min(3, len(surplus))])
		}
	}
	for _, t := range l.tables {
		columns := []string{"id", "parent", "place", "label", "amount", "MD5(note)"}
		for _, name := range t.added {
			columns = append(columns, "CAST("+name+" AS DECIMAL(12, 2))")
		}
		compare(columns, t.name, t.name)
	}
	for _, t := range l.aggregated {
		compare([]string{"label", "n", "total", "largest"}, fmt.Sprintf("("+totalsQuery+") answer", t), t.name+"_totals")
	}
	return found.String() + l.application.differences()
}

func without(rows, others []string) []string {
	return slices.DeleteFunc(slices.Clone(rows), func(row string) bool { return slices.Contains(others, row) })
}

func (l *life) report() {
	if !l.t.Failed() {
		l.t.Logf("%d steps, %d stops", len(l.history), l.stops)
		return
	}
	l.t.Logf("history:\n%s", strings.Join(l.history, "\n"))
	for _, j := range l.jobs() {
		l.t.Logf("log of %s:\n%s", j.name, harness.LastLines(j.log(), 100))
	}
	l.t.Logf("to repeat it: go test ./e2e/copies -run /%s -life.seed %d", l.kind, l.seed)
}

func (l *life) note(format string, args ...any) {
	l.history = append(l.history, time.Now().Format("15:04:05.000 ")+fmt.Sprintf(format, args...))
}

// exec runs a statement, and adds it to the history.
func (l *life) exec(db *database, format string, args ...any) {
	l.note("%s: %.300s", db.name, fmt.Sprintf(format, args...))
	l.query(db, format, args...)
}

func (l *life) query(db *database, format string, args ...any) []string {
	sql := fmt.Sprintf(format, args...)
	rows, err := db.query(sql)
	for err != nil && strings.Contains(strings.ToLower(err.Error()), "deadlock") { // of DDL and a job
		rows, err = db.query(sql)
	}
	if err != nil {
		l.t.Fatalf("%s: %.300s: %v", db.name, sql, err)
	}
	return rows
}

// next returns a number that the life has not used.
func (l *life) next() int {
	l.serial++
	return l.serial
}

// dialect returns the text for the life's server.
func (l *life) dialect(forPostgres, forMySQL string) string {
	if l.kind == postgres {
		return forPostgres
	}
	return forMySQL
}

// shuffled returns the names of tables in a random order, with commas.
func (l *life) shuffled(tables []*table) string {
	var names []string
	for _, i := range l.random.Perm(len(tables)) {
		names = append(names, tables[i].name)
	}
	return strings.Join(names, ", ")
}

func oneOf[T any](l *life, choices ...T) T { return choices[l.random.IntN(len(choices))] }
