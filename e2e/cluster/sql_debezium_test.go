package cluster

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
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

// stockScript sums a table from Debezium into a topic in Protobuf, and copies that topic to one in JSON.
const stockScript = `
CREATE TABLE items (id INT PRIMARY KEY NOT ENFORCED, shelf STRING, price DECIMAL(9, 2))
  WITH ('connector' = 'kafka', 'topic' = 'items', {brokers}, 'format' = 'debezium-json', 'debezium-json.schema-include' = 'true');
CREATE TABLE shelves (shelf STRING PRIMARY KEY NOT ENFORCED, cents BIGINT)
  WITH ('connector' = 'upsert-kafka', 'topic' = 'shelves', {brokers}, 'key.format' = 'raw', 'value.format' = 'protobuf',
    'value.protobuf.message-class-name' = 'com.example.Stock$Shelf', 'schema' = 'stock.proto');
CREATE TABLE copied (shelf STRING PRIMARY KEY NOT ENFORCED, cents BIGINT)
  WITH ('connector' = 'upsert-kafka', 'topic' = 'copied', {brokers}, 'key.format' = 'raw', 'value.format' = 'json');
INSERT INTO shelves SELECT shelf, CAST(SUM(price) * 100 AS BIGINT) FROM items GROUP BY shelf;
INSERT INTO copied SELECT * FROM shelves;`

func TestSQLOnRealKafkaWithDebeziumAndProtobuf(t *testing.T) {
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
	address := porttest.Address(t)
	server := connectortest.Kafka(t, jars, address, address, porttest.Address(t), porttest.Address(t))
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.DefaultProduceTopic("items"), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	check(err)
	t.Cleanup(client.Close)
	_, err = kadm.NewClient(client).CreateTopics(t.Context(), 1, 1, nil, "items", "shelves", "copied")
	check(err)
	client.AddConsumeTopics("copied")

	type item struct {
		shelf string
		cents int
	}
	items, random := map[int]item{}, rand.New(rand.NewPCG(1, 1))
	row := func(id int) string {
		return fmt.Sprintf(`{"id":%d,"shelf":%q,"price":%q}`, id, items[id].shelf, base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint16(nil, uint16(items[id].cents))))
	}
	change := func(shelves ...string) {
		const columns = `"fields":[{"field":"price","type":"bytes","name":"org.apache.kafka.connect.data.Decimal","parameters":{"scale":"2"}}]`
		records := []*kgo.Record{{Value: []byte("no event")}}
		event := func(op, before, after string) {
			records = append(records, &kgo.Record{Value: fmt.Appendf(nil, `{"schema":{"fields":[{"field":"before",%s},{"field":"after",%[1]s}]},"payload":{"op":%q,"before":%s,"after":%s}}`, columns, op, before, after)})
		}
		for range 1000 {
			id, other := random.IntN(30), random.IntN(30)
			before, next := row(id), item{shelves[random.IntN(len(shelves))], random.IntN(2000) - 500}
			switch was := items[id]; {
			case was == item{}:
				items[id] = next
				event("c", "null", row(id))
			case random.IntN(4) == 0:
				delete(items, id)
				event("d", fmt.Sprintf(`{"id":%d}`, id), "null")
				records = append(records, &kgo.Record{})
			case items[other] == item{}:
				delete(items, id)
				items[other] = was
				event("u", before, row(other))
			default:
				items[id] = next
				event("u", "null", row(id))
			}
		}
		check(client.ProduceSync(t.Context(), records...).FirstErr())
	}
	got := map[string]string{}
	agree := func() {
		t.Helper()
		want, sums := map[string]string{}, map[string]int{}
		for _, i := range items {
			sums[i.shelf] += i.cents
			want[i.shelf] = fmt.Sprintf(`{"shelf":%q,"cents":%d}`, i.shelf, sums[i.shelf])
		}
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
		defer cancel()
		for !cmp.Equal(want, got) {
			for r := range client.PollFetches(ctx).RecordsAll() {
				if got[string(r.Key)] = string(r.Value); r.Value == nil {
					delete(got, string(r.Key))
				}
			}
			if ctx.Err() != nil {
				t.Fatalf("-want +got:\n%s", cmp.Diff(want, got))
			}
		}
	}

	folder := t.TempDir()
	check(os.WriteFile(filepath.Join(folder, "stock.sql"), []byte(strings.ReplaceAll(stockScript, "{brokers}", "'properties.bootstrap.servers' = '"+address+"'")), 0o600))
	check(os.WriteFile(filepath.Join(folder, "stock.proto"), []byte(`syntax = "proto3"; package stock; message Item {} message Shelf { string shelf = 1; sint64 cents = 2; }`), 0o600))
	var cmd *exec.Cmd
	kill := func() { _, _ = cmd.Process.Kill(), cmd.Wait() }
	start := func() {
		cmd = exec.Command(gstorm, "run", filepath.Join(folder, "stock.sql"), "--state", filepath.Join(folder, "state"))
		cmd.Stderr, cmd.Env = t.Output(), append(os.Environ(), "XDG_STATE_HOME="+folder)
		check(cmd.Start())
	}
	change("a", "b")
	start()
	t.Cleanup(kill)
	agree()
	change("b", "c")
	kill()
	change("c", "d")
	start()
	agree()
	change("d", "e")
	server.Restart()
	change("e", "f")
	agree()
}
