package kafka

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

// reader calls a client step by step, so that a test decides what happens between the steps.
type reader struct {
	*client
	t   *testing.T
	log bytes.Buffer
}

// connected returns a reader of the group g. It commits nothing at its end, as after a crash.
func connected(t *testing.T, address, topic, start string, acceptLoss bool) *reader {
	t.Helper()
	v := catalog.Values{"brokers": []string{address}, "topics": []string{topic}, "group": "g", "start": start}
	pattern, err := topics(v)
	if err != nil {
		t.Fatal(err)
	}
	r := &reader{client: newClient(v, pattern, &recordDecoder{}), t: t}
	r.loaded = true // so that Receive returns no marker
	t.Cleanup(r.disconnect)
	task := connectortest.Task(t, 0, 1)
	task.Logger, task.Config = slog.New(slog.NewTextHandler(&r.log, nil)), gstorm.Config{gstorm.AcceptLoss: acceptLoss}
	if err := r.Connect(t.Context(), task); err != nil {
		t.Fatal(err)
	}
	return r
}

// receives waits for messages with the given values, in any order.
func (r *reader) receives(want ...string) (messages []broker.Message) {
	r.t.Helper()
	var got []string
	for len(got) < len(want) {
		some, err := r.Receive(r.t.Context())
		if err != nil {
			r.t.Fatal(err)
		}
		for _, m := range some {
			got, messages = append(got, string(m.Data)), append(messages, m)
		}
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		r.t.Fatalf("received %q, want %q", got, want)
	}
	return messages
}

// refresh settles messages as if refreshEvery had passed.
func (r *reader) refresh(messages ...broker.Message) {
	r.t.Helper()
	var places []fmt.Stringer
	for _, m := range messages {
		places = append(places, m.Place)
	}
	r.refreshed = time.Time{}
	if err := r.Settle(r.t.Context(), places); err != nil {
		r.t.Fatal(err)
	}
}

func (r *reader) reconnect() error { return r.Connect(r.t.Context(), r.task) }

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func isGap(t *testing.T, err error, want string) {
	t.Helper()
	if !broker.IsPermanent(err) || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "--accept-loss") {
		t.Errorf("%v, want a gap with %q", err, want)
	}
}

// add writes values to a partition, with a client that knows no earlier topic of the name.
func add(t *testing.T, c *kfake.Cluster, topic string, partition int32, values ...string) {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(c.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	check(t, err)
	defer client.Close()
	var records []*kgo.Record
	for _, value := range values {
		records = append(records, &kgo.Record{Topic: topic, Partition: partition, Value: []byte(value)})
	}
	check(t, client.ProduceSync(t.Context(), records...).FirstErr())
}

func recreate(t *testing.T, c *kfake.Cluster, topic string, values ...string) {
	t.Helper()
	check(t, c.DeleteTopic(topic))
	check(t, c.CreateTopic(topic, 1, nil))
	add(t, c, topic, 0, values...)
}

func groupIsAt(t *testing.T, client *kgo.Client, want int64) {
	t.Helper()
	offsets, err := kadm.NewClient(client).FetchOffsets(t.Context(), "g")
	if at, ok := offsets.Lookup("orders", 0); err != nil || !ok || at.At != want {
		t.Errorf("the group is at %v, want %d: %v", at, want, err)
	}
}

func TestRetentionDuringARun(t *testing.T) {
	for _, acceptLoss := range []bool{false, true} {
		c, client := cluster(t)
		fill(t, client, "orders", 1, "a", "b")
		r := connected(t, c.ListenAddrs()[0], "orders", "first", acceptLoss)
		inFlight := r.receives("a", "b")
		check(t, c.DeleteRecords("orders", 0, 2))
		check(t, r.reconnect()) // what was received may be removed
		r.stopConsumer()
		add(t, c, "orders", 0, "c", "d")
		check(t, c.DeleteRecords("orders", 0, 3))
		check(t, r.consume(map[string]map[int32]kgo.Offset{"orders": {0: kgo.NewOffset().At(2)}})) // a consumer that was too slow
		if _, err := r.Receive(t.Context()); err == nil {
			t.Fatal("the consumer has skipped records")
		}
		if !acceptLoss {
			isGap(t, r.reconnect(), "orders/0: the records from offset 2 to 2 were removed")
			continue
		}
		check(t, r.reconnect())
		r.refresh(r.receives("d")...)
		groupIsAt(t, client, 0)
		r.refresh(inFlight...)
		groupIsAt(t, client, 4)
	}
}

func TestATopicIsCreatedAgainDuringARun(t *testing.T) {
	for _, acceptLoss := range []bool{false, true} {
		c, client := cluster(t)
		fill(t, client, "orders", 1, "a")
		r := connected(t, c.ListenAddrs()[0], "orders", "first", acceptLoss)
		old := r.receives("a")
		recreate(t, c, "orders", "x", "y") // the offset exists again
		if !acceptLoss {
			isGap(t, r.reconnect(), "deleted and created again")
			continue
		}
		check(t, r.reconnect())
		r.receives("x", "y")
		r.refresh(old...)
		groupIsAt(t, client, 0)
	}
}

func TestATopicOfAPatternIsDeleted(t *testing.T) {
	c, client := cluster(t)
	fill(t, client, "day-1", 1, "a")
	r := connected(t, c.ListenAddrs()[0], "/day-.*/", "first", false)
	r.receives("a")
	check(t, c.DeleteTopic("day-1"))
	fill(t, client, "day-2", 1, "b")
	check(t, r.reconnect())
	check(t, c.DeleteTopic("day-2"))
	isGap(t, r.reconnect(), "day-2/0: the topic was deleted before the records from offset 0 on were read")
}

func TestPositionsKnowTheirTopic(t *testing.T) {
	c, client := cluster(t)
	fill(t, client, "orders", 1, "a")
	begin := func() gstorm.Spout {
		return connectortest.NewSpout(t, spoutDefinition(), map[string]any{"brokers": c.ListenAddrs()[0], "topics": "orders", "stop_at_end": true})
	}
	p, spout := connectortest.Positions{"orders/0": json.RawMessage("1")}, begin() // an earlier version's position gets the ID
	check(t, p.Open(t, spout, 0, 1))
	for spout.Next(t.Context(), nil) == nil {
	}
	p.Add(t, spout)
	connectortest.Close(t, spout)
	recreate(t, c, "orders", "x", "y")
	connectortest.SpoutGap(t, begin, p, "orders/0: it was read up to offset 0, and then the topic was deleted and created again", "x")
}

// A commit can reach the new topic before the spout notices it.
func TestAnOffsetOfAnEarlierTopicSkipsNothing(t *testing.T) {
	c, client := cluster(t)
	fill(t, client, "orders", 1, "x", "y")
	for _, stale := range []kadm.Offset{{At: 1, Metadata: `{"gstorm_run":"r","topic_id":"other"}`}, {At: 9}} {
		stale.Topic, stale.LeaderEpoch = "orders", -1
		check(t, kadm.NewClient(client).CommitAllOffsets(t.Context(), "g", kadm.OffsetsList{stale}.Offsets()))
		values, lost, err := run(t, map[string]any{"brokers": c.ListenAddrs()[0], "topics": "orders", "stop_at_end": true, "group": "g"})
		if err != nil || len(values) != 2 || len(lost) != 1 || !strings.Contains(lost[0].Error(), "created again") {
			t.Errorf("%v, lost %v, %v", values, lost, err)
		}
	}
}

func TestStartNewStoresWhereItBegan(t *testing.T) {
	c, client := cluster(t)
	fill(t, client, "orders", 1, "old")
	connected(t, c.ListenAddrs()[0], "orders", broker.StartNew, false).disconnect()
	_, err := kadm.NewClient(client).CreatePartitions(t.Context(), 1, "orders")
	check(t, err)
	add(t, c, "orders", 0, "a")
	add(t, c, "orders", 1, "b")
	connected(t, c.ListenAddrs()[0], "orders", broker.StartNew, false).receives("a", "b")
}

func TestChangedTopicsTakeEffect(t *testing.T) {
	c, client := cluster(t)
	fill(t, client, "first", 1, "a")
	fill(t, client, "second", 1, "b")
	for _, step := range []struct{ topics, want []any }{{[]any{"first"}, []any{"a"}}, {[]any{"second"}, []any{"b"}}, {[]any{"first", "second"}, nil}} {
		values, _, err := run(t, map[string]any{"brokers": c.ListenAddrs()[0], "topics": step.topics, "stop_at_end": true})
		if err != nil || !slices.Equal(values, step.want) {
			t.Errorf("%v: %v, %v", step.topics, values, err)
		}
	}
}

func TestQuietOffsetsAreCommittedAgain(t *testing.T) {
	c, client := cluster(t)
	fill(t, client, "orders", 1, "a")
	r := connected(t, c.ListenAddrs()[0], "orders", "first", false)
	r.refresh(r.receives("a")...)
	commits := c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.OffsetCommit}, Observe: true, Count: -1})
	r.refresh()
	if commits.Hits() == 0 {
		t.Error("nothing was committed")
	}
}

func TestTwoRunsNoticeEachOther(t *testing.T) {
	c, client := cluster(t)
	fill(t, client, "orders", 1)
	first, second := connected(t, c.ListenAddrs()[0], "orders", "first", false), connected(t, c.ListenAddrs()[0], "orders", "first", false)
	second.refresh()
	first.refresh() // a predecessor that ends late
	for range 2 * rivalAfter {
		second.refresh()
	}
	if second.log.Len() > 0 {
		t.Errorf("a false alarm: %s", &second.log)
	}
	for range rivalAfter {
		first.refresh()
		second.refresh()
	}
	for _, r := range []*reader{first, second} {
		if !strings.Contains(r.log.String(), "commits offsets to the same group") {
			t.Errorf("the log has no warning: %s", &r.log)
		}
	}
}

// A fetch has more records than Receive returns at once. Those that wait are neither lost nor doubled by a new connection, and the
// memory of records is reused without changing messages.
func TestLargeFetchesArriveOnceInOrder(t *testing.T) {
	c, _ := cluster(t, kfake.SeedTopics(3, "orders"))
	want, total := map[string][]string{}, 0
	for partition, n := range []int{3*atOnce + 1, 7, 2 * atOnce} {
		part := fmt.Sprint("orders/", partition)
		for i := range n {
			want[part] = append(want[part], fmt.Sprint(part, " ", i))
		}
		for batch := range slices.Chunk(want[part], 700) {
			add(t, c, "orders", int32(partition), batch...)
		}
		total += n
	}
	r := connected(t, c.ListenAddrs()[0], "orders", "first", false)
	var messages []broker.Message
	for calls := 1; len(messages) < total; calls++ {
		some, err := r.Receive(t.Context())
		check(t, err)
		if messages = append(messages, some...); calls == 2 {
			check(t, r.reconnect())
		}
	}
	got := map[string][]string{}
	for _, m := range messages {
		got[m.Part] = append(got[m.Part], string(m.Data))
	}
	for part := range want {
		if !slices.Equal(got[part], want[part]) {
			t.Errorf("%s: %d messages, want %d in order", part, len(got[part]), len(want[part]))
		}
	}
}
