package faults

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
)

const hoursTable = `CREATE TABLE hours (began TIMESTAMP PRIMARY KEY NOT ENFORCED, cents BIGINT)
WITH ('connector' = 'upsert-kafka', 'brokers' = '%[1]s', 'topic' = 'hours', 'key.format' = 'json', 'value.format' = 'json');
`

const hourlyJob = hoursTable + `CREATE TABLE sales (at TIMESTAMP, cents INT, WATERMARK FOR at AS at)
WITH ('connector' = 'kafka', 'brokers' = '%[1]s', 'topic' = 'sales', 'format' = 'json', 'scan.startup.mode' = 'earliest-offset');
INSERT INTO hours SELECT window_start, sum(cents) FROM TUMBLE(sales, at, INTERVAL '1' HOUR) GROUP BY window_start, window_end;
`

// TestCatchUpWithKafkaAndABucket: each run reads what the topic has and exits. Open windows wait, and late rows correct closed ones.
func TestCatchUpWithKafkaAndABucket(t *testing.T) {
	t.Parallel()
	b := newBucketRuns(t)
	fake, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "sales", "hours"))
	b.must(err)
	t.Cleanup(fake.Close)
	brokers := fake.ListenAddrs()[0]
	kafka, err := kgo.NewClient(kgo.SeedBrokers(brokers))
	b.must(err)
	t.Cleanup(kafka.Close)
	b.must(os.WriteFile(filepath.Join(b.dir, "job.sql"), fmt.Appendf(nil, hourlyJob, brokers), 0o600))
	b.must(os.WriteFile(filepath.Join(b.dir, "total.sql"), fmt.Appendf(nil, hoursTable+"SELECT sum(cents) AS total FROM hours", brokers), 0o600))

	cents := 1
	for _, run := range []struct {
		times []string
		total int
	}{{[]string{"10:05", "11:05"}, 1}, {nil, 1}, {[]string{"10:30"}, 101}, {[]string{"11:10", "12:00"}, 1111}} {
		for _, at := range run.times {
			b.must(kafka.ProduceSync(t.Context(), &kgo.Record{Topic: "sales", Value: fmt.Appendf(nil, `{"at": "2026-03-02T%s:00Z", "cents": %d}`, at, cents)}).FirstErr())
			cents *= 10
		}
		if log, err := b.command("run", "job.sql", "--state", "s3://state/hourly", "--catch-up").CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, log)
		}
		changes, err := b.command("run", "total.sql", "--state", t.TempDir(), "--catch-up").Output()
		b.must(err)
		if last := changes[max(0, strings.LastIndex(string(changes), "{")):]; !strings.Contains(string(last), fmt.Sprintf(`"total":%d,`, run.total)) {
			t.Errorf("after the rows of %v, the total should be %d:\n%s", run.times, run.total, changes)
		}
	}
}

// TestDeadLettersInABucketBetweenRuns: a scheduled job has no run that could take the request for a replay.
func TestDeadLettersInABucketBetweenRuns(t *testing.T) {
	t.Parallel()
	b := newBucketRuns(t)
	write := func(name, text string) { b.must(os.WriteFile(filepath.Join(b.dir, name), []byte(text), 0o600)) }
	expect := func(want string, args ...string) {
		t.Helper()
		output, err := b.command(append(args, "--state", "s3://state/prices")...).CombinedOutput()
		if err != nil || strings.Count(string(output), want) != 1 {
			t.Fatalf("%v should print %q once: %v: %s", args, want, err, output)
		}
	}
	write("orders.json", `{"item": "jam"}`+"\n")
	write("prices.sql", "CREATE FUNCTION price AS 'price.py:price' WITH ('dead_letter_on' = 'KeyError');\nSELECT price(item) AS cents FROM 'orders.json';")
	write("price.py", "def price(item): return {}[item]")
	expect("1 dead letter of prices", "run", "prices.sql", "--catch-up")
	expect("KeyError", "dead-letters", "prices")
	expect("1 dead letters to be replayed", "dead-letters", "prices", "replay", "--all")
	write("price.py", "def price(item): return 250")
	expect(`"cents":250`, "run", "prices.sql", "--catch-up")
	expect("there are no dead letters", "dead-letters", "prices")
}
