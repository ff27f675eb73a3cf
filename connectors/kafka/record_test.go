package kafka

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

// topic is a topic with one partition that belongs to a test.
type topic struct {
	*testing.T
	address, name string
}

func createTopic(t *testing.T, address string, client *kgo.Client, configs map[string]*string) topic {
	t.Helper()
	if _, err := kadm.NewClient(client).CreateTopic(t.Context(), 1, 1, configs, name(t)); err != nil {
		t.Fatal(err)
	}
	return topic{t, address, name(t)}
}

func (t topic) bolt(options map[string]any) gstorm.Bolt {
	all := map[string]any{"brokers": t.address, "topic": t.name}
	maps.Copy(all, options)
	return connectortest.NewBolt(t, boltDefinition(), all)
}

// spout returns a spout with a new group.
func (t topic) spout(options map[string]any) gstorm.Spout {
	all := map[string]any{"brokers": t.address, "topics": t.name, "stop_at_end": true, "group": fmt.Sprint(rand.Uint64())}
	maps.Copy(all, options)
	return connectortest.NewSpout(t, spoutDefinition(), all)
}

// write writes rows with the fields value, key and more as one batch.
func (t topic) write(options map[string]any, rows ...[]any) error {
	bolt := t.bolt(options)
	connectortest.Open(t.T, bolt)
	defer connectortest.Close(t.T, bolt)
	return bolt.(gstorm.BatchBolt).ExecuteBatch(t.Context(), tuples(rows...), nil)
}

func tuples(rows ...[]any) (all []*gstorm.Tuple) {
	for _, row := range rows {
		all = append(all, connectortest.Tuple(gstorm.Fields{"value", "key", "more"}[:len(row)], row...))
	}
	return all
}

// has compares the values of all tuples of the topic, of any stream.
func (t topic) has(options map[string]any, want ...[]any) {
	t.Helper()
	spout := t.spout(options)
	connectortest.Open(t.T, spout)
	defer connectortest.Close(t.T, spout)
	var r connectortest.Recorder
	var err error
	for err == nil {
		err = spout.Next(t.Context(), gstorm.NewSpoutCollector(&r))
	}
	var got [][]any
	for _, e := range r.Emitted() {
		got = append(got, e.Values)
	}
	if diff := cmp.Diff(want, got); diff != "" || !errors.Is(err, gstorm.ErrFinished) {
		t.Errorf("%v, %.2000s", err, diff)
	}
}

func TestRecords(t *testing.T) {
	c, client := cluster(t)
	records(t, c.ListenAddrs()[0], client)
}

// records tests what is in records on a cluster.
func records(t *testing.T, address string, client *kgo.Client) {
	run := func(name string, configs map[string]*string, test func(topic)) {
		t.Run(name, func(t *testing.T) { test(createTopic(t, address, client, configs)) })
	}
	must := func(t topic, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	run("bytes", nil, func(t topic) {
		connectortest.Bytes(t.T, t.bolt(map[string]any{"format": "bytes"}), t.spout(map[string]any{"format": "bytes"}))
	})
	run("integer keys", nil, func(t topic) {
		var rows [][]any
		for n := range int64(1000) {
			rows = append(rows, []any{"v", n})
		}
		must(t, t.write(map[string]any{"format": "text", "fields": "value", "key": "key", "key_format": "int32"}, rows...))
		t.has(map[string]any{"metadata": "key", "key_format": "int32"}, rows...)
	})
	run("binary keys and headers", nil, func(t topic) {
		must(t, t.write(map[string]any{"format": "text", "fields": "value", "key": "key", "headers": "more"}, []any{"v", []byte{0xFC}, []byte{0xFD}}))
		t.has(map[string]any{"metadata": []any{"key", "headers"}, "key_format": "bytes", "header_format": "bytes"}, []any{"v", []byte{0xFC}, map[string]any{"more": []byte{0xFD}}})
		at := "topic " + t.name + ", partition 0, offset 0: "
		t.has(map[string]any{"metadata": "key"}, []any{"v", at + "the key can't be read as text, which the option key_format says: it is not UTF-8", []byte{0xFC}})
		t.has(map[string]any{"metadata": "headers"}, []any{"v", at + `the header "more" is not UTF-8: set the option header_format to bytes`, map[string]any{"more": []byte{0xFD}}})
		t.has(nil, []any{"v"})
	})
	run("tombstones", nil, func(t topic) {
		must(t, t.write(map[string]any{"format": "text", "fields": "value", "key": "key", "tombstone": "more"}, []any{"", "", false}, []any{"v", "a", nil}, []any{"v", "a", true}))
		t.has(map[string]any{"metadata": []any{"key", "tombstone"}}, []any{"", "", false}, []any{"v", "a", false}, []any{nil, "a", true})
		t.has(nil, []any{""}, []any{"v"}, []any{""})
	})
	run("large", map[string]*string{"max.message.bytes": new("4000000")}, func(t topic) {
		large := make([]byte, 3<<20)
		_, _ = rand.NewChaCha8([32]byte{}).Read(large) // it never fails
		must(t, t.write(map[string]any{"format": "bytes"}, []any{large}))
		spout := t.spout(map[string]any{"format": "bytes"})
		connectortest.Open(t.T, spout)
		defer connectortest.Close(t.T, spout)
		var r connectortest.Recorder
		for len(r.Emitted()) == 0 {
			must(t, spout.Next(t.Context(), gstorm.NewSpoutCollector(&r)))
		}
		if !bytes.Equal(r.Emitted()[0].Values[0].([]byte), large) {
			t.Error("the message has changed")
		}
	})
	// Only the broker knows that the record is too large, because the option allows it.
	noise := make([]byte, 5000)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise) // it never fails
	for name, c := range map[string]struct {
		configs map[string]*string
		bad     []any
	}{
		"too large":     {map[string]*string{"max.message.bytes": new("2000")}, []any{noise, "k"}},
		"without a key": {map[string]*string{"cleanup.policy": new("compact")}, []any{"v", nil}},
	} {
		run(name, c.configs, func(t topic) { failsAlone(t, c.bad) })
	}
}

// failsAlone writes a tuple that the topic refuses between others: without transactions, with them, and as groups that are repeated.
func failsAlone(t topic, bad []any) {
	t.Helper()
	options := map[string]any{"format": "text", "fields": "value", "key": "key", "max_message_bytes": 10_000}
	good := [][]any{{"a", "1"}, {"b", "2"}, {"c", "3"}, {"d", "4"}}
	rows := slices.Insert(slices.Clone(good), 1, bad)
	for _, options["transactions"] = range []bool{false, true} {
		if failed, ok := t.write(options, rows...).(gstorm.TupleErrors); !ok || len(failed) != 1 || failed[1] == nil {
			t.Errorf("transactions %v: %v, want an error of tuple 1", options["transactions"], failed)
		}
	}
	connectortest.Refused(t.T, func() gstorm.Bolt { return t.bolt(options) }, 1, tuples(rows...)...)
	t.has(map[string]any{"metadata": "key"}, slices.Repeat(good, 4)...)
}

// The bolt does not know the rule by which a batch is refused, as if it could not describe the topic.
func TestAnInvalidRecordFailsAlone(t *testing.T) {
	c, client := cluster(t)
	c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Err: kerr.InvalidRecord, Count: -1, When: func(r kmsg.Request) bool {
		return bytes.Contains(r.(*kmsg.ProduceRequest).Topics[0].Partitions[0].Records, []byte("invalid"))
	}})
	failsAlone(createTopic(t, c.ListenAddrs()[0], client, nil), []any{"invalid", nil})
}

func TestKeyFormats(t *testing.T) {
	registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/schemas/ids/7" && r.URL.Path != "/subjects/orders-key/versions/latest" {
			http.NotFound(w, r)
			return
		}
		_, _ = io.WriteString(w, `{"id":7,"schema":"\"string\""}`) // the client would report it
	}))
	defer registry.Close()
	for _, c := range []struct {
		options        catalog.Values
		value, refused any
		key, invalid   string
	}{
		{catalog.Values{"key_format": "int32"}, int64(-2), int64(1 << 31), "\xff\xff\xff\xfe", "abc"},
		{catalog.Values{"key_format": "int64"}, int64(1<<53 + 1), 1.5, "\x00\x20\x00\x00\x00\x00\x00\x01", "abcd"},
		{catalog.Values{"key_format": "json"}, map[string]any{"id": json.Number("1")}, "\xfc", `{"id":1}`, "\"\xfc\""},
		{catalog.Values{"key_format": "json"}, []any{"a", "b"}, "\xfc", `["a","b"]`, "1\n2"},
		{catalog.Values{"key_format": "avro", "key_schema": `"long"`}, int64(1), "a", "\x02", "\x02\x02"},
		{catalog.Values{"key_format": "avro", "registry": registry.URL, "topic": "orders"}, "a", true, "\x00\x00\x00\x00\x07\x02a", "a"},
	} {
		e, err := newKeyEncoder(c.options)
		d, wrong := newKeyDecoder(c.options)
		if err != nil || wrong != nil {
			t.Fatal(err, wrong)
		}
		if key, err := e.encode(t.Context(), tuples([]any{c.value})[0], "value"); string(key) != c.key || err != nil {
			t.Errorf("%v: %v is written as %q, %v", c.options, c.value, key, err)
		}
		if value, err := d.decode(t.Context(), []byte(c.key)); !cmp.Equal(value, c.value) || err != nil {
			t.Errorf("%v: %q is read as %v, %v", c.options, c.key, value, err)
		}
		if key, err := e.encode(t.Context(), tuples([]any{c.refused})[0], "value"); err == nil {
			t.Errorf("%v: %v is written as %q", c.options, c.refused, key)
		}
		if value, err := d.decode(t.Context(), []byte(c.invalid)); err == nil || errors.Is(err, codec.ErrRegistry) {
			t.Errorf("%v: %q is read as %v, %v", c.options, c.invalid, value, err)
		}
	}
}

func TestKeyOptionsThatDoNotFit(t *testing.T) {
	for want, options := range map[string]map[string]any{
		"need the option key":         {"tombstone": "gone"},
		"needs key_format: avro":      {"key": "k", "key_schema": `"long"`},
		"needs the option key_schema": {"key": "k", "key_format": "avro"},
	} {
		options["brokers"], options["topic"] = "localhost:9092", "t"
		d := boltDefinition()
		if _, err := d.Build(options, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: %v", options, err)
		}
	}
}

func TestARegistryFaultConsumesNoKey(t *testing.T) {
	registry := httptest.NewServer(http.NotFoundHandler())
	defer registry.Close()
	c, client := cluster(t)
	topic := createTopic(t, c.ListenAddrs()[0], client, nil)
	check(t, topic.write(map[string]any{"key": "key"}, []any{"v", []byte("\x00\x00\x00\x00\x07\x02a")}))
	spout := topic.spout(map[string]any{"metadata": "key", "key_format": "avro", "registry": registry.URL, "on_error": "skip", "group": "g"})
	connectortest.SpoutFails(t, spout, "check the option registry")
	topic.has(map[string]any{"group": "g", "format": "json", "fields": "value"}, []any{"v"})
}

func TestTheBoltWritesToATopicThatWasCreatedAgain(t *testing.T) {
	c, client := cluster(t)
	topic := createTopic(t, c.ListenAddrs()[0], client, nil)
	bolt := topic.bolt(map[string]any{"format": "text"})
	connectortest.Open(t, bolt)
	defer connectortest.Close(t, bolt)
	connectortest.Execute(t, bolt, tuples([]any{"old"})...)
	recreate(t, c, topic.name)
	if bolt.Execute(t.Context(), tuples([]any{"new"})[0], nil) != nil { // the first attempt notices it
		connectortest.Execute(t, bolt, tuples([]any{"new"})...)
	}
	topic.has(nil, []any{"new"})
}
