package cluster

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

const blocksScript = `
CREATE TABLE orders (amount INT, ts TIMESTAMP(3), %s WATERMARK FOR ts AS ts - INTERVAL '5' SECOND)
  WITH ('connector' = 'kafka', 'topic' = 'orders', 'properties.bootstrap.servers' = '%s', 'properties.group.id' = '%s', 'format' = 'json',
    'scan.startup.mode' = 'earliest-offset', 'scan.bounded.mode' = 'latest-offset');
CREATE TABLE sums WITH ('connector' = 'filesystem', 'path' = 'sums.json');
INSERT INTO sums SELECT window_end, count(*) AS n, sum(amount) AS total FROM TUMBLE(orders, ts, INTERVAL '1' MINUTE) GROUP BY window_start, window_end;`

// With checkpoints, records travel in blocks. Results, late rows, messages, dead letters and the group's offsets are those of single tuples.
func TestBlocksFromKafkaChangeNothing(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	program, err := programtest.Gstorm()
	check(err)
	const partitions, each = 3, 3000
	server, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(partitions, "orders"))
	check(err)
	t.Cleanup(server.Close)
	client, err := kgo.NewClient(kgo.SeedBrokers(server.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	check(err)
	t.Cleanup(client.Close)
	odd := map[int]string{
		1490: `[{"amount":1,"ts":"2026-03-02 10:24:50"},{"amount":2,"ts":"2026-03-02 10:24:50"}]`,
		1492: "",
		1494: `{"amount":1,"ts":"soon"}`,
		1496: "\uFEFF" + `{"amount":7,"ts":"2026-03-02 10:24:56"}`,
		1500: `{"amount":"much","ts":"2026-03-02 10:25:00"}`,
		2000: `{"amount":`,
		2500: `{"amount":1000000,"ts":"2026-03-02 10:00:00"}`,
	}
	var records []*kgo.Record
	for partition := range int32(partitions) {
		for i := range each {
			value, isOdd := odd[i]
			if !isOdd || partition != 1 {
				value = fmt.Sprintf(`{"amount":%d,"ts":"2026-03-02 10:%02d:%02d"}`, i%89, i/60, i%60)
			}
			records = append(records, &kgo.Record{Topic: "orders", Partition: partition, Value: []byte(value)})
		}
	}
	check(client.ProduceSync(t.Context(), records...).FirstErr())

	var want []byte
	for _, c := range []struct{ group, flags, column string }{
		{"single", "", ""}, {"blocks", "--state state", ""}, {"metadata", "--state state", "p INT METADATA FROM 'partition',"},
	} {
		directory := t.TempDir()
		says := func(arguments string, parts ...string) {
			command := exec.CommandContext(t.Context(), program, strings.Fields(arguments)...)
			command.Dir, command.Env = directory, append(os.Environ(), "XDG_STATE_HOME="+directory)
			out, _ := command.CombinedOutput() // a run with lost records fails
			for _, part := range parts {
				if !strings.Contains(string(out), part) {
					t.Errorf("%s: gstorm %s does not say %q:\n%s", c.group, arguments, part, out)
				}
			}
		}
		check(os.WriteFile(filepath.Join(directory, "shop.sql"), fmt.Appendf(nil, blocksScript, c.column, server.ListenAddrs()[0], c.group), 0o600))
		says("run shop.sql "+c.flags, "topic orders, partition 1, offset 2000", "has the time of the tuple")
		says("dead-letters shop --run --json", "topic orders, partition 1, offset 1500")
		got, err := os.ReadFile(filepath.Join(directory, "sums.json"))
		check(err)
		if want == nil {
			want = got
		}
		if !bytes.Equal(got, want) || bytes.Count(got, []byte("\n")) != each/60 {
			t.Errorf("%s:\n%s\nwant\n%s", c.group, got, want)
		}
		offsets, err := kadm.NewClient(client).FetchOffsets(t.Context(), c.group)
		check(err)
		for partition := range int32(partitions) {
			if at, _ := offsets.Lookup("orders", partition); at.At != each {
				t.Errorf("%s: the group is at %d in partition %d", c.group, at.At, partition)
			}
		}
	}
}

const filteredCallsScript = `
CREATE FUNCTION share RETURNS BIGINT AS 'share.rb:share' WITH ('dead_letter_on' = 'ZeroDivisionError');
CREATE TABLE orders (id BIGINT, parts BIGINT) WITH ('connector' = 'filesystem', 'path' = 'orders.json');
CREATE TABLE shares WITH ('connector' = 'filesystem', 'path' = 'shares.json');
INSERT INTO shares SELECT id, share(id, parts) AS share FROM orders WHERE id % 3 = 0;`

// A filter removes rows from the middle of a block. The others keep their places in the source, which their dead letters name.
func TestCallsBehindAFilterKeepTheirLines(t *testing.T) {
	program, err := programtest.Gstorm()
	if err != nil {
		t.Fatal(err)
	}
	const lines, failing, invalid = 3000, 1503, 2400
	var orders, want strings.Builder
	for id := 1; id <= lines; id++ {
		parts := map[int]string{failing: "0", invalid: `"many"`}[id]
		fmt.Fprintf(&orders, `{"id":%d,"parts":%s}`+"\n", id, cmp.Or(parts, "2"))
		if id%3 == 0 && parts == "" {
			fmt.Fprintf(&want, `{"id":%d,"share":%d}`+"\n", id, id/2)
		}
	}
	directory := t.TempDir()
	for name, text := range map[string]string{
		"shop.sql":    filteredCallsScript,
		"share.rb":    "def share(id, parts) = id / parts",
		"orders.json": orders.String(),
	} {
		if err := os.WriteFile(filepath.Join(directory, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	output := func(arguments ...string) string {
		command := exec.CommandContext(t.Context(), program, append(arguments, "--state", "state")...)
		command.Dir, command.Env = directory, append(os.Environ(), "XDG_STATE_HOME="+directory)
		out, _ := command.CombinedOutput() // a run with dead letters fails
		return string(out)
	}
	log := output("run", "shop.sql")
	if got, err := os.ReadFile(filepath.Join(directory, "shares.json")); err != nil || string(got) != want.String() {
		t.Errorf("the result has %d bytes, not %d: %v\n%s", len(got), want.Len(), err, log)
	}
	letters := output("dead-letters", "shop", "--json")
	for _, line := range []int{failing, invalid} {
		if !strings.Contains(letters, fmt.Sprintf("orders.json, line %d", line)) {
			t.Errorf("no dead letter names line %d:\n%s", line, letters)
		}
	}
}
