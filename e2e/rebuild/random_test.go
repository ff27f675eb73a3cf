package rebuild

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/sys/pace"
	"github.com/gstorm/gstorm/internal/testkit/duckdb"
	"github.com/gstorm/gstorm/internal/testkit/harness"
	"github.com/gstorm/gstorm/internal/testkit/porttest"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

var edits = flag.Int("edits", 2, "how many random edits each way gets")

// shop is a job with random queries, its input, and DuckDB with the same input.
type shop struct {
	*job
	random  *rand.Rand
	duck    func(statements ...string) [][]any
	db      database // of the sinks
	tables  string   // the declarations that depend on the connectors
	send    func(lines []string)
	change  database // of the table customers; nil: it is a file
	orders  int
	queries map[string]string // by sink or view
	sums    []string          // of the versions of the windows
	copies  int               // the version of the copy
}

const (
	orderColumns = `CREATE TABLE orders (id INT, customer INT, shop STRING, cents INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '10' SECOND) WITH `
	customers    = `CREATE TABLE customers (id INT PRIMARY KEY NOT ENFORCED, region STRING) WITH `
	resultTable  = ` (k VARCHAR(40) PRIMARY KEY, a BIGINT, b BIGINT)`
)

func newShop(t *testing.T, stream uint64) *shop {
	t.Parallel()
	s := &shop{job: newJob(t, "job.sql"), random: seed.Rand(stream), queries: map[string]string{}}
	database := duckdb.Start(t)
	s.duck = func(statements ...string) [][]any {
		rows, err := database(statements...)
		s.must(err)
		return rows
	}
	s.duck("CREATE TABLE orders (id INT, customer INT, shop STRING, cents INT)", "CREATE TABLE customers (id INT PRIMARY KEY, region STRING)", fillCustomers)
	return s
}

const fillCustomers = "INSERT INTO customers SELECT i, 'r' || (i % 5) FROM generate_series(0, 39) AS t(i)"

func (s *shop) onFiles() {
	for i := range 40 {
		s.append("customers.json", fmt.Sprintf(`{"id":%d,"region":"r%d"}`, i, i%5))
	}
	s.send = func(lines []string) { s.append("orders.json", lines...) }
	s.tables = orderColumns + `('connector' = 'filesystem', 'path' = '$DIR/orders.json', 'follow' = 'true', 'poll' = '0.02');` +
		customers + `('connector' = 'filesystem', 'path' = '$DIR/customers.json');`
	s.withSinks(s.sqlite(), `'connector' = 'sqlite', 'path' = '$DIR/out.db'`)
}

// onServers uses a real Kafka if GSTORM_TEST_KAFKA has one.
func (s *shop) onServers(t *testing.T) {
	broker := porttest.Address(t)
	if jars := os.Getenv("GSTORM_TEST_KAFKA"); jars != "" {
		connectortest.Kafka(t, jars, broker, broker, porttest.Address(t), porttest.Address(t))
	} else {
		fake, err := kfake.NewCluster(kfake.NumBrokers(1))
		s.must(err)
		t.Cleanup(fake.Close)
		broker = fake.ListenAddrs()[0]
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(broker), kgo.DefaultProduceTopic("orders"), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	s.must(err)
	t.Cleanup(client.Close)
	_, err = kadm.NewClient(client).CreateTopic(t.Context(), 3, 1, nil, "orders")
	s.must(err)
	s.send = func(lines []string) {
		var records []*kgo.Record
		for _, line := range lines {
			records = append(records, kgo.StringRecord(line))
		}
		s.must(client.ProduceSync(t.Context(), records...).FirstErr())
	}
	url, change := s.postgres(t)
	s.change = change
	s.change("CREATE TABLE customers (id INT PRIMARY KEY, region TEXT);" + fillCustomers)
	s.tables = orderColumns + `('connector' = 'kafka', 'topic' = 'orders', 'properties.bootstrap.servers' = '` + broker + `', 'scan.startup.mode' = 'earliest-offset');` +
		customers + `('connector' = 'postgres_changes', 'url' = '` + url + `', 'table-name' = 'customers');`
	s.withSinks(s.change, `'connector' = 'postgres', 'url' = '`+url+`'`)
}

func (s *shop) withSinks(db database, options string) {
	s.db = db
	for _, name := range []string{"totals", "steady"} {
		db("CREATE TABLE " + name + resultTable)
		s.tables += "\nCREATE TABLE " + name + resultTable + " WITH (" + options + ", 'table-name' = '" + name + "');"
	}
	s.queries["steady"] = "SELECT region, count(*), sum(cents) FROM orders o JOIN customers c ON c.id = o.customer GROUP BY region"
	s.edit("totals", "seen", "minutes")
	s.feed()
}

func (s *shop) oneOf(choices ...string) string { return choices[s.random.IntN(len(choices))] }

func (s *shop) query(view bool) string {
	where := s.oneOf("cents >= 0", "cents > 500", "customer % 3 = 1", "shop <> 's1' AND customer < 25")
	key, from := s.oneOf("shop", "CAST(customer AS STRING)", "shop || CAST(o.id % 300 AS STRING)"), "orders o"
	switch s.random.IntN(5) {
	case 0:
		key, from = "region", "orders o JOIN customers c ON c.id = o.customer"
	case 1:
		key, from = "coalesce(region, 'none') || shop", "orders o LEFT JOIN customers c ON c.id = o.customer + 20"
	case 2:
		if !view {
			return fmt.Sprintf("SELECT CAST(id AS STRING), cents, n FROM (SELECT id, cents, row_number() OVER (PARTITION BY shop ORDER BY cents DESC, id) AS n FROM orders WHERE %s) t WHERE n <= 3", where)
		}
	}
	return fmt.Sprintf("SELECT %s AS k, %s AS a, %s AS b FROM %s WHERE %s GROUP BY 1 %s", key, s.oneOf("count(*)", "count(DISTINCT customer)", "min(cents)"),
		s.oneOf("sum(cents)", "max(cents)", "sum(cents % 7)"), from, where, s.oneOf("", "HAVING count(*) % 3 > 0"))
}

// edit gives some queries a new text and all a new number of tasks, and returns the flags that rebuild them.
func (s *shop) edit(names ...string) (flags []string) {
	for _, name := range names {
		flags = append(flags, "--rebuild", name)
		switch name {
		case "minutes":
			s.sums = append(s.sums, fmt.Sprintf("sum(cents * %d)", len(s.sums)+1))
		case "copied":
			s.copies++
		default:
			s.queries[name] = s.query(name == "seen")
		}
	}
	s.write(s.file, fmt.Sprintf(`SET 'parallelism.default' = '%s';
%s -- after %d orders
CREATE TABLE minutes (m INT, version INT, total BIGINT) WITH ('connector' = 'filesystem', 'path' = '$DIR/minutes.json');
CREATE TABLE copied (id INT) WITH ('connector' = 'filesystem', 'path' = '$DIR/copied.json');
INSERT INTO steady %s;
INSERT INTO totals %s;
CREATE MATERIALIZED VIEW seen AS %s;
INSERT INTO minutes SELECT min(id) / 60, %d, %s FROM TUMBLE(orders, ts, INTERVAL '1' MINUTE) GROUP BY window_start, window_end;
INSERT INTO copied SELECT id FROM orders WHERE cents > -1 - %d;`,
		s.oneOf("1", "2", "3", "7"), s.tables, s.orders, s.queries["steady"], s.queries["totals"], s.queries["seen"], len(s.sums)-1, s.sums[len(s.sums)-1], s.copies))
	return flags
}

// feed adds orders, one for each second, up to the middle of a minute.
func (s *shop) feed() {
	var lines, rows []string
	for end := (s.orders/60+2+s.random.IntN(8))*60 + 30; s.orders < end; s.orders++ {
		customer, shop, cents := s.random.IntN(40), s.random.IntN(4), s.random.IntN(1000)
		lines = append(lines, fmt.Sprintf(`{"id":%d,"customer":%d,"shop":"s%d","cents":%d,"ts":%d}`, s.orders, customer, shop, cents, 1_700_000_040+s.orders))
		rows = append(rows, fmt.Sprintf("(%d,%d,'s%d',%d)", s.orders, customer, shop, cents))
	}
	s.duck("INSERT INTO orders VALUES " + strings.Join(rows, ","))
	if s.change != nil {
		statement := fmt.Sprintf("DELETE FROM customers WHERE id = %d; INSERT INTO customers VALUES (%d, 'r%d') ON CONFLICT (id) DO UPDATE SET region = excluded.region",
			s.random.IntN(40), s.random.IntN(40), s.random.IntN(9))
		s.change(statement)
		s.duck(statement)
	}
	s.send(lines)
}

func (s *shop) answer(format, query string) (lines []string) {
	for _, row := range s.duck(query) {
		lines = append(lines, fmt.Sprintf(format, row...))
	}
	return lines
}

func (s *shop) sinkAgrees(name string) {
	want := s.answer("%v %v %v", s.queries[name])
	s.until(name, func() string { return differ(want, s.db("SELECT k || ' ' || a || ' ' || b FROM "+name)) })
}

// agree waits until all outputs have DuckDB's answers. Each window has that of one version.
func (s *shop) agree() {
	s.sinkAgrees("steady")
	s.sinkAgrees("totals")
	s.has("copied.json", s.answer(`{"id":%v}`, "SELECT id FROM orders")...)
	want := s.answer(`["%v",%v,%v]`, s.queries["seen"])
	s.until("seen", func() string { return differ(want, s.view("seen")) })
	totals := s.duck("SELECT " + strings.Join(s.sums, ", ") + " FROM orders GROUP BY id / 60 ORDER BY id / 60")
	s.until("minutes", func() string {
		var want []string
		got := s.lines("minutes.json")
		for m, versions := range totals[:len(totals)-1] {
			row := struct{ Version int }{len(s.sums) - 1}
			if m < min(len(got), len(totals)-2) {
				s.must(json.Unmarshal([]byte(got[m]), &row))
			}
			want = append(want, fmt.Sprintf(`{"m":%d,"version":%d,"total":%v}`, m, row.Version, versions[row.Version]))
		}
		return differ(want, got)
	})
}

// someQueries chooses the queries of an edit. After a kill, that without state may have carried tuples, for which its rebuild is refused.
func (s *shop) someQueries(drained bool) []string {
	names := []string{"totals", "seen", "minutes"}
	if drained {
		names = append(names, "copied")
	}
	s.random.Shuffle(len(names), func(i, k int) { names[i], names[k] = names[k], names[i] })
	return names[:1+s.random.IntN(len(names))]
}

// pause stops the reader of the history after some tuples.
func pause(spout string, tuples int) []string {
	return []string{"--set", fmt.Sprintf(`%s={"%s~reader0": %d}`, pace.PauseAfter, spout, tuples)}
}

// writeDueWindows runs the job again for as long as the plan of a rebuild asks for that.
func (s *shop) writeDueWindows(flags []string) {
	for {
		plan, _ := s.plan("--rebuild", "minutes.sql")
		if !strings.Contains(plan, "emitting the results of its watermark") {
			return
		}
		s.Log("the job was stopped between two portions of windows")
		s.start(flags...)
		s.feed()
		s.agree()
		s.signal(syscall.SIGTERM)
	}
}

// editUnderKills edits a job that runs on one machine.
func (s *shop) editUnderKills(flags ...string) {
	flags = append(flags, "--drain-limit", "1m")
	s.start(flags...)
	s.agree()
	for range *edits {
		s.feed()
		end := []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM}[s.random.IntN(2)]
		s.signal(end)
		s.writeDueWindows(flags)
		names := s.someQueries(end == syscall.SIGTERM)
		rebuild := append(s.edit(names...), flags...)
		s.feed()
		s.start(append(pause("orders", 1+s.random.IntN(100)), rebuild...)...)
		s.logs(pace.Stored)
		s.sinkAgrees("steady")
		const checksum = "SELECT k || ' ' || a || ' ' || b FROM totals"
		stale := s.db(checksum)
		s.feed()
		s.sinkAgrees("steady")
		if diff := differ(stale, s.db(checksum)); diff != "" && slices.Contains(names, "totals") {
			s.Fatalf("the sink has changed during the replay:\n%s", diff)
		}
		for range 3 {
			s.signal(syscall.SIGKILL)
			if s.random.IntN(2) == 0 { // for good, because the flag would repeat a complete rebuild afterwards
				rebuild = flags
			}
			s.start(rebuild...)
			s.logs("the run resumes")
			s.feed()
			<-time.After(time.Duration(s.random.IntN(300)) * time.Millisecond) // the next kill may hit any phase
		}
		s.agree()
		s.until("the end of the rebuild", func() string {
			if plan, ok := s.plan(); !ok || strings.Contains(plan, "the rebuild resumes") {
				return plan
			}
			return ""
		})
	}
}

func TestRandomEditsInADirectory(t *testing.T) {
	s := newShop(t, 1)
	s.onFiles()
	s.editUnderKills()
}

func TestRandomEditsWithSpilledState(t *testing.T) {
	s := newShop(t, 2)
	s.onFiles()
	s.editUnderKills("--set", "gstorm.state.memory.mb=0.05")
}

func TestRandomEditsWithKafkaAndPostgreSQL(t *testing.T) {
	s := newShop(t, 3)
	s.onServers(t)
	s.editUnderKills()
}

func TestRandomEditsInABucket(t *testing.T) {
	s := newShop(t, 4)
	s.onFiles()
	backend := s3mem.New()
	s.must(backend.CreateBucket("state"))
	server := httptest.NewServer(gofakes3.New(backend).Server())
	t.Cleanup(func() {
		s.signal(syscall.SIGKILL)
		server.Close()
	})
	s.state = "s3://state/job"
	s.env = append(s.env, "AWS_ENDPOINT_URL="+server.URL, "AWS_REGION=eu-west-1", "AWS_ACCESS_KEY_ID=dummy", "AWS_SECRET_ACCESS_KEY=dummy", "AWS_EC2_METADATA_DISABLED=true")
	s.editUnderKills("--handover", "job", "--instance", "one")
}

func TestRandomEditsOnAgents(t *testing.T) {
	s := newShop(t, 5)
	s.must(os.Mkdir(s.path("code"), 0o700))
	s.file = "code/job.sql"
	s.onFiles()
	c := harness.NewCluster(t, 3)
	s.cluster = c
	flags := append([]string{s.path(s.file), "--set", "topology.workers=3"}, settings...)
	c.Must(append([]string{"submit"}, flags...)...)
	s.agree()
	for range *edits {
		s.feed()
		c.Must(slices.Concat([]string{"upgrade", "job"}, flags, s.edit(s.someQueries(true)...), pause("orders", 50))...)
		s.feed()
		s.sinkAgrees("steady")
		c.Until("status shows the rebuild", func() bool { return strings.Contains(c.Must("status", "job"), "% of the history") })
		for _, pid := range c.Agents[s.random.IntN(3)].Workers() {
			s.must(syscall.Kill(pid, syscall.SIGKILL))
		}
		s.feed()
		s.sinkAgrees("steady")
		c.Must(append([]string{"upgrade", "job"}, flags...)...)
		s.feed()
		s.agree()
		c.Until("the rebuild is complete", func() bool {
			return !strings.Contains(c.Must(append([]string{"upgrade", "job", "--dry-run"}, flags...)...), "the rebuild resumes")
		})
	}
}
