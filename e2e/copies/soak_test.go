package copies

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm/internal/sys/processes"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

var soakLength = flag.Duration("soak.for", 0, "how long TestSoakOfTables runs; 0: it is skipped")

const (
	soakItems       = 20_000 // the keys of the captured table
	soakTick        = 250 * time.Millisecond
	soakRowsPerTick = 50               // of changes, and of visits
	soakVisitEvery  = 10 * time.Second // in event time
	soakLatest      = 48 * time.Hour   // the longest delay of a late visit
)

// soakMigrations run in a cycle, so the table keeps its size.
var soakMigrations = []string{
	"ALTER TABLE items ADD stock INT DEFAULT 3 NOT NULL",
	"UPDATE items SET stock = id WHERE id < 2000",
	"ALTER TABLE items ALTER stock TYPE BIGINT",
	"ALTER TABLE items RENAME COLUMN stock TO left_over",
	"ALTER TABLE items DROP COLUMN left_over",
}

// soak is a source and a file of visits with two sets of jobs. Those of the first target are never killed, so that their memory can grow.
type soak struct {
	*life
	visits  *os.File
	now     time.Time      // the event time
	hours   map[string]int // the batch answer: the sum for each hour and page
	targets map[string]*database
	spared  []*job
	killed  []*job
	memory  map[*job][]uint64

	rows, late, migrations, kills int
}

// TestSoakOfTables keeps a copy, totals of captured changes and hourly windows through late rows, migrations and kills. All must equal the batch
// answer ten times on the way, and by verify at the end. It reports how the memory of the jobs has changed.
func TestSoakOfTables(t *testing.T) {
	if *soakLength == 0 {
		t.Skip("-soak.for is not set; make soak-tables runs it")
	}
	s := newSoak(t, startServer(t, postgres))
	input, check, end := time.Tick(soakTick), time.Tick(*soakLength/10), time.After(*soakLength)
	migration, kill, sample := time.Tick(min(time.Minute, *soakLength/12)), time.Tick(min(20*time.Second, *soakLength/12)), time.Tick(*soakLength/200)
	for {
		select {
		case <-input:
			s.changeItems()
			s.addVisits()
		case <-migration:
			s.query(s.source, "%s", soakMigrations[s.migrations%len(soakMigrations)])
			s.migrations++
		case <-kill:
			oneOf(s.life, s.killed...).restart()
			s.kills++
		case <-sample:
			s.sampleMemory()
		case <-check:
			s.awaitBatchAnswer()
		case <-end:
			s.awaitBatchAnswer()
			s.verifyAll()
			s.summarize()
			return
		}
	}
}

func newSoak(t *testing.T, server *server) *soak {
	l := &life{t: t, kind: postgres, random: rand.New(rand.NewPCG(seed.First(), 1)), source: server.create(t, "source")}
	s := &soak{life: l, now: time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC), hours: map[string]int{}, targets: map[string]*database{}, memory: map[*job][]uint64{}}
	s.query(s.source, "CREATE TABLE items (id BIGINT PRIMARY KEY, label VARCHAR(20), amount DECIMAL(12, 2))")
	s.query(s.source, "INSERT INTO items SELECT id, 'new', 1 FROM generate_series(0, %d) id", soakItems-1)
	var err error
	s.visits, err = os.Create(filepath.Join(t.TempDir(), "visits.json"))
	must(t, err)
	t.Cleanup(func() { must(t, s.visits.Close()) })
	s.spared = s.startJobs("spared", server.create(t, "spared"))
	s.killed = s.startJobs("killed", server.create(t, "killed"))
	return s
}

// startJobs starts the three jobs that write to a target. Their names differ by target, because they name the replication slots.
func (s *soak) startJobs(name string, target *database) []*job {
	s.targets[name] = target
	s.query(target, totalsTable, "items")
	s.query(target, "CREATE TABLE hours (page TEXT, window_start TIMESTAMPTZ, window_end TIMESTAMPTZ, ms BIGINT, PRIMARY KEY (page, window_start))")
	fill := strings.NewReplacer("$NAME", name, "$SOURCE", s.source.url, "$TARGET", target.url, "$VISITS", s.visits.Name())
	var jobs []*job
	for _, file := range []string{"copy.yaml", "totals.sql", "hours.rb"} {
		text, err := os.ReadFile(filepath.Join("testdata", "soak", file))
		must(s.t, err)
		jobs = append(jobs, s.newJob(name+"_"+file, fill.Replace(string(text)), "--set", "gstorm.commit.secs=1"))
	}
	return jobs
}

func (s *soak) changeItems() {
	var rows []string
	for _, id := range s.random.Perm(soakItems)[:soakRowsPerTick] {
		rows = append(rows, fmt.Sprintf("(%d, 'label%d', %d / 100.0)", id, s.random.IntN(500), s.random.IntN(100_000)))
	}
	s.query(s.source, "DELETE FROM items WHERE id = %d; INSERT INTO items (id, label, amount) VALUES %s ON CONFLICT (id) DO UPDATE SET label = excluded.label, amount = excluded.amount",
		s.random.IntN(soakItems), strings.Join(rows, ", "))
	s.rows += len(rows) + 1
}

func (s *soak) addVisits() {
	var lines strings.Builder
	for range soakRowsPerTick {
		s.now = s.now.Add(soakVisitEvery)
		at, page, ms := s.now, fmt.Sprint("page", s.random.IntN(20)), s.random.IntN(1000)
		if s.random.IntN(20) == 0 {
			at = at.Add(-time.Duration(s.random.Int64N(int64(soakLatest)))).Truncate(time.Second)
			s.late++
		}
		fmt.Fprintf(&lines, `{"at": %q, "page": %q, "ms": %d}`+"\n", at.Format(time.RFC3339), page, ms)
		s.hours[fmt.Sprint(at.Truncate(time.Hour).Unix(), " ", page)] += ms
	}
	_, err := s.visits.WriteString(lines.String())
	must(s.t, err)
	s.rows += soakRowsPerTick
}

// awaitBatchAnswer waits until both targets have all input.
func (s *soak) awaitBatchAnswer() {
	limit := time.Now().Add(*patience)
	for range time.Tick(time.Second) {
		for _, j := range slices.Concat(s.spared, s.killed) {
			if j.stopped() {
				s.t.Fatalf("%s has stopped:\n%s", j.name, j.log()[j.logStart:])
			}
		}
		difference := s.differenceOf("spared") + s.differenceOf("killed")
		if difference == "" {
			s.t.Logf("equal after %d rows", s.rows)
			return
		}
		if time.Now().After(limit) {
			s.t.Fatal(difference)
		}
	}
}

// differenceOf names the tables of a target that are not the batch answer. Hours that may still be open are left out.
func (s *soak) differenceOf(target string) (found string) {
	compare := func(table string, want []string, query string) {
		got, err := s.targets[target].query(query)
		if slices.Sort(got); !slices.Equal(slices.Sorted(slices.Values(want)), got) {
			found += fmt.Sprintf("%s.%s has %d rows that are not the %d of the batch answer (%v)\n", target, table, len(got), len(want), err)
		}
	}
	columns := s.query(s.source, "SELECT column_name FROM information_schema.columns WHERE table_name = 'items'")
	items := "SELECT CONCAT_WS('|', " + strings.Join(columns, ", ") + ") FROM items"
	compare("items", s.query(s.source, "%s", items), items)

	const totals = "SELECT CONCAT_WS('|', label, n, total, largest) FROM "
	compare("items_totals", s.query(s.source, totals+"("+totalsQuery+") answer", "items"), totals+"items_totals")

	closedBefore := s.now.Add(-2 * time.Hour).Truncate(time.Hour).Unix()
	var hours []string
	for key, ms := range s.hours {
		if key < fmt.Sprint(closedBefore) { // all have ten digits
			hours = append(hours, fmt.Sprint(key, " ", ms))
		}
	}
	compare("hours", hours, fmt.Sprintf("SELECT CONCAT_WS(' ', EXTRACT(EPOCH FROM window_start)::BIGINT, page, ms) FROM hours WHERE window_start < TO_TIMESTAMP(%d)", closedBefore))
	return found
}

func (s *soak) verifyAll() {
	for _, j := range slices.Concat(s.spared, s.killed) {
		if report, err := j.verify(); err != nil {
			s.t.Errorf("verify %s: %v\n%s", j.name, err, report)
		}
	}
}

func (s *soak) sampleMemory() {
	for _, j := range s.spared {
		process, err := processes.Look(j.cmd.Process.Pid, false)
		if err != nil {
			s.t.Fatalf("%s: %v\n%s", j.name, err, j.log())
		}
		s.memory[j] = append(s.memory[j], process.Memory)
	}
}

// summarize reports the median of the resident memory in each quarter of the run.
func (s *soak) summarize() {
	s.t.Logf("%d rows, %d of them late, %d migrations, %d kills", s.rows, s.late, s.migrations, s.kills)
	for _, j := range s.spared {
		var medians []uint64
		samples := s.memory[j]
		for i := range 4 {
			quarter := slices.Sorted(slices.Values(samples[i*len(samples)/4 : (i+1)*len(samples)/4]))
			medians = append(medians, quarter[len(quarter)/2]>>20)
		}
		s.t.Logf("%s: %v MB in the four quarters", j.name, medians)
	}
}
