package kafka

import (
	"encoding/json"
	"errors"
	"io"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/connectors/internal/sourcetest"
	"github.com/gstorm/gstorm/internal/model/history"
)

// ownTopic is a topic that belongs to a test. Its group has the same name.
type ownTopic struct {
	t       *testing.T
	address string
	client  *kgo.Client
}

func (o ownTopic) spout(start string) gstorm.Spout {
	return connectortest.NewSpout(o.t, spoutDefinition(), map[string]any{"brokers": o.address, "topics": name(o.t), "group": name(o.t), "start": start})
}

func (o ownTopic) send(texts ...string) {
	for _, text := range texts {
		check(o.t, o.client.ProduceSync(o.t.Context(), &kgo.Record{Topic: name(o.t), Key: []byte(text), Value: []byte(text)}).FirstErr())
	}
}

func (o ownTopic) retained() connectortest.Retained {
	trim := func() {
		offsets := kadm.Offsets{}
		offsets.Add(kadm.Offset{Topic: name(o.t), At: 5})
		_, err := kadm.NewClient(o.client).DeleteRecords(o.t.Context(), offsets)
		check(o.t, err)
	}
	return connectortest.Retained{New: func() gstorm.Spout { return o.spout("first") }, Send: o.send, Trim: trim, Gap: "retention has deleted the offsets 0 to 2"}
}

// replay returns the replay of the first partition up to an offset.
func (o ownTopic) replay(offset string, table bool) history.Source {
	return sourcetest.Replay(o.t, o.spout("new"), history.Range{Cut: map[string]json.RawMessage{name(o.t) + "/0": json.RawMessage(offset)}, Table: table})
}

func TestPast(t *testing.T) {
	c, client := cluster(t)
	past(t, c.ListenAddrs()[0], client)
}

// past tests starts, replays and pruning.
func past(t *testing.T, address string, client *kgo.Client) {
	run := func(title, policy string, partitions int32, test func(t *testing.T, o ownTopic)) {
		t.Run(title, func(t *testing.T) {
			_, err := kadm.NewClient(client).CreateTopic(t.Context(), partitions, 1, map[string]*string{"cleanup.policy": &policy}, name(t))
			check(t, err)
			test(t, ownTopic{t, address, client})
		})
	}
	run("history", "delete", 1, func(t *testing.T, o ownTopic) { sourcetest.History(t, o.retained()) })
	run("start", "delete", 1, func(t *testing.T, o ownTopic) { sourcetest.Start(t, o.retained()) })
	run("adhoc", "delete", 1, func(t *testing.T, o ownTopic) {
		sourcetest.AdHoc(t, connectortest.Retained{Send: o.send, New: func() gstorm.Spout {
			return connectortest.NewSpout(t, spoutDefinition(), map[string]any{"brokers": o.address, "topics": name(t)})
		}})
	})
	run("queries", "delete", 1, func(t *testing.T, o ownTopic) {
		if testing.Short() {
			t.Skip("it builds the program gstorm; the slow suites run it")
		}
		sourcetest.Unasked(t, sourcetest.Table{Options: "'connector' = 'kafka', 'brokers' = '" + o.address + "', 'topic' = '" + name(t) + "'", Send: o.send})
	})
	run("earliest", "delete", 1, earliestOnlyResumesAtACheckpoint)
	run("transactions", "delete", 1, replayEndsAtAnyOffsetOfTransactions)
	run("compacted", "compact", 1, compactionIsNoLossForATable)
	run("loaded", "delete", 2, loadedAtTheEndOffsets)
	run("prune", "compact", 3, pruneDeletesTheOtherKeys)
}

func earliestOnlyResumesAtACheckpoint(t *testing.T, o ownTopic) {
	o.send("a", "b")
	for range 2 {
		sourcetest.Read(t, o.spout(startEarliest), nil, "a", "b")
	}
	p := connectortest.Positions{}
	sourcetest.Read(t, o.spout(startEarliest), p, "a")
	sourcetest.Read(t, o.spout(startEarliest), p, "b")
}

func replayEndsAtAnyOffsetOfTransactions(t *testing.T, o ownTopic) {
	producer, err := kgo.NewClient(kgo.SeedBrokers(o.address), kgo.TransactionalID(name(t)))
	check(t, err)
	defer producer.Close()
	for _, text := range []string{"a", "aborted", "b"} {
		check(t, producer.BeginTransaction())
		ownTopic{t, o.address, producer}.send(text)
		check(t, producer.EndTransaction(t.Context(), text != "aborted"))
	}
	for offset, want := range []string{"", "a", "a", "a", "a", "a b", "a b"} {
		sourcetest.Finish(t, o.replay(strconv.Itoa(offset), false), connectortest.Positions{}, false, strings.Fields(want)...)
	}
	committed, _ := kadm.NewClient(o.client).FetchOffsets(t.Context(), name(t)) // an unknown group may be an error
	if len(committed) > 0 {
		t.Errorf("a replay has committed %v", committed)
	}
}

func compactionIsNoLossForATable(t *testing.T, o ownTopic) {
	o.send("a", "b")
	sourcetest.Finish(t, o.replay("1", true), connectortest.Positions{}, false, "a", "b")
	for want, replay := range map[string]history.Source{
		"compaction":    o.replay("1", false),
		"now ends at 1": o.replay("3", true),
		"was deleted":   o.replay(`{"offset":1,"topic_id":"former"}`, true),
	} {
		connectortest.Begin(t, replay, connectortest.Positions{}, connectortest.Task(t, 0, 1)).Fails(want)
	}
}

func loadedAtTheEndOffsets(t *testing.T, o ownTopic) {
	for _, texts := range [][]string{nil, {"a", "b", "c", "d"}} {
		o.send(texts...)
		emitted := 0
		for index := range 3 { // one task has no partition
			spout := o.spout("first")
			r := connectortest.Begin(t, spout, connectortest.Positions{}, connectortest.Task(t, index, 3))
			r.Await(spout.(interface{ Loaded() bool }).Loaded)
			emitted += len(r.Emitted())
			r.End()
		}
		if emitted != len(texts) {
			t.Errorf("loaded after %d of %d messages", emitted, len(texts))
		}
	}
}

func pruneDeletesTheOtherKeys(t *testing.T, o ownTopic) {
	options := map[string]any{"brokers": o.address, "topic": name(t), "key": "k", "tombstone": "gone", "format": "json"}
	pruner := connectortest.NewBolt(t, boltDefinition(), options).(history.Pruner)
	prune := func(want int64, failure error, keys ...string) {
		t.Helper()
		deleted, err := pruner.Prune(t.Context(), nil, func(yield func(*gstorm.Tuple, error) bool) {
			for _, key := range keys {
				if !yield(connectortest.Tuple(gstorm.Fields{"k", "gone"}, key, false), failure) {
					return
				}
			}
		}, nil)
		if deleted != want || !errors.Is(err, failure) {
			t.Fatalf("keeping %q deletes %d keys, want %d: %v", keys, deleted, want, err)
		}
	}
	prune(0, nil)
	o.send("a", "b", "c", "c", "d")
	prune(0, io.ErrUnexpectedEOF, "a")
	prune(2, nil, "a", "b", "new")
	prune(0, nil, "a", "b")
	prune(2, nil)
}
