package cluster

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/testkit/porttest"
	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

// regionsScript sums payments by minute and by the region that their user had then, and keeps the number of users in each region.
const regionsScript = `
CREATE TABLE users (id INT PRIMARY KEY NOT ENFORCED, region STRING, ts TIMESTAMP(3) METADATA FROM 'timestamp', WATERMARK FOR ts AS ts)
  WITH ('connector' = 'upsert-kafka', 'topic' = 'users', {brokers}, 'key.format' = 'json', 'value.format' = 'json');
CREATE TABLE payments (id INT, amount INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '1' SECOND)
  WITH ('connector' = 'kafka', 'topic' = 'payments', {brokers}, 'format' = 'json', 'scan.startup.mode' = 'earliest-offset');
CREATE TABLE sums (at_minute STRING, region STRING, total BIGINT) WITH ('connector' = 'kafka', 'topic' = 'sums', {brokers}, 'format' = 'json');
CREATE TABLE regions (region STRING PRIMARY KEY NOT ENFORCED, n BIGINT)
  WITH ('connector' = 'upsert-kafka', 'topic' = 'regions', {brokers}, 'key.format' = 'raw', 'value.format' = 'json');
CREATE VIEW located AS SELECT p.ts, p.amount, u.region FROM payments p JOIN users FOR SYSTEM_TIME AS OF p.ts u ON u.id = p.id;
INSERT INTO sums SELECT DATE_FORMAT(window_start, 'HH:mm'), region, SUM(amount)
  FROM TABLE(TUMBLE(TABLE located, DESCRIPTOR(ts), INTERVAL '1' MINUTE)) GROUP BY window_start, window_end, region;
INSERT INTO regions SELECT region, COUNT(*) FROM users GROUP BY region;`

func TestSQLOnRealKafkaThroughKills(t *testing.T) {
	jars := os.Getenv("GSTORM_TEST_KAFKA")
	if jars == "" {
		t.Skip("GSTORM_TEST_KAFKA is not set: make test-servers downloads Kafka and runs this test")
	}
	check := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	gstorm, err := programtest.Gstorm()
	check(err)
	const partitions = 3
	address := porttest.Address(t)
	connectortest.Kafka(t, jars, address, address, porttest.Address(t), porttest.Address(t))
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.TransactionalID("test"), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	check(err)
	t.Cleanup(client.Close)
	for topic, policy := range map[string]string{"users": "compact", "payments": "delete", "sums": "delete", "regions": "compact"} {
		_, err := kadm.NewClient(client).CreateTopic(t.Context(), partitions, 1, map[string]*string{"cleanup.policy": &policy}, topic)
		check(err)
	}
	client.AddConsumeTopics("sums", "regions")
	transact := func(end kgo.TransactionEndTry, records ...*kgo.Record) {
		check(client.BeginTransaction())
		check(client.ProduceSync(t.Context(), records...).FirstErr())
		check(client.EndTransaction(t.Context(), end))
	}

	now, random := time.Now().UTC().Add(-time.Hour).Truncate(time.Minute), rand.New(rand.NewPCG(1, 1))
	regionOf, totals := map[int]string{}, map[string]int{}
	user := func(id int, region string) *kgo.Record {
		r := &kgo.Record{Topic: "users", Partition: int32(id % partitions), Timestamp: now, Key: fmt.Appendf(nil, `{"id":%d}`, id)}
		if delete(regionOf, id); region != "" {
			regionOf[id], r.Value = region, fmt.Appendf(nil, `{"id":%d,"region":%q}`, id, region)
		}
		return r
	}
	payment := func(id, amount int) *kgo.Record {
		return &kgo.Record{Topic: "payments", Partition: int32(id % partitions), Value: fmt.Appendf(nil, `{"id":%d,"amount":%d,"ts":%q}`, id, amount, now.Format("2006-01-02 15:04:05.000"))}
	}
	// change writes two minutes of events. Each call has other regions, so the earlier ones lose their users.
	change := func(regions ...string) {
		var records []*kgo.Record
		transact(kgo.TryAbort, payment(1, 1_000_000))
		for range 2400 {
			id, amount := random.IntN(20), random.IntN(100)
			if now = now.Add(50 * time.Millisecond); random.IntN(10) == 0 {
				records = append(records, user(id, regions[random.IntN(len(regions))]))
			} else if records = append(records, payment(id, amount)); regionOf[id] != "" {
				totals[fmt.Sprintf(`{"at_minute":%q,"region":%q`, now.Format("15:04"), regionOf[id])] += amount
			}
		}
		now = now.Add(2 * time.Minute)
		for id := 100; id < 100+partitions; id++ { // these move the watermarks of all partitions, and join nothing
			records = append(records, user(id, ""), payment(id, 1))
		}
		transact(kgo.TryCommit, records...)
	}

	type result struct {
		Sums    []string
		Regions map[string]string
	}
	got := result{Regions: map[string]string{}}
	agree := func() {
		t.Helper()
		want, counts := result{Regions: map[string]string{}}, map[string]int{}
		for _, start := range slices.Sorted(maps.Keys(totals)) {
			want.Sums = append(want.Sums, fmt.Sprintf(`%s,"total":%d}`, start, totals[start]))
		}
		for _, region := range regionOf {
			counts[region]++
			want.Regions[region] = fmt.Sprintf(`{"region":%q,"n":%d}`, region, counts[region])
		}
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
		defer cancel()
		for !cmp.Equal(want, got) {
			for r := range client.PollFetches(ctx).RecordsAll() {
				if r.Topic == "sums" {
					got.Sums = append(got.Sums, string(r.Value))
				} else if got.Regions[string(r.Key)] = string(r.Value); r.Value == nil {
					delete(got.Regions, string(r.Key))
				}
			}
			if slices.Sort(got.Sums); ctx.Err() != nil {
				t.Fatalf("-want +got:\n%s", cmp.Diff(want, got))
			}
		}
	}

	folder := t.TempDir()
	check(os.WriteFile(filepath.Join(folder, "regions.sql"), []byte(strings.ReplaceAll(regionsScript, "{brokers}", "'properties.bootstrap.servers' = '"+address+"'")), 0o600))
	var cmd *exec.Cmd
	kill := func() { _, _ = cmd.Process.Kill(), cmd.Wait() }
	start := func() {
		cmd = exec.Command(gstorm, "run", "regions.sql", "--state", "state", "--set", "gstorm.time.idle.secs=3600")
		cmd.Dir, cmd.Stderr, cmd.Env = folder, t.Output(), append(os.Environ(), "XDG_STATE_HOME="+folder)
		check(cmd.Start())
	}
	change("north", "south", "")
	start()
	t.Cleanup(kill)
	agree()
	for _, region := range []string{"east", "west"} {
		change(region, "north", "")
		kill()
		change(region, "")
		start()
		agree()
		change(region, "south", "")
		agree()
	}
}
