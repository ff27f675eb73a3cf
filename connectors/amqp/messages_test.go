package amqp

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rabbitmq/amqp091-go"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

// messages tests what is in messages and where they go, on the server of a channel.
func messages(t *testing.T, channel *amqp091.Channel, url string) {
	declare := func(t *testing.T, name string, arguments amqp091.Table) {
		t.Helper()
		if _, err := channel.QueueDeclare(name, true, false, false, false, arguments); err != nil {
			t.Fatal(err)
		}
	}
	all := func(t *testing.T, queue string) (bodies, ids []string) {
		t.Helper()
		for {
			m, ok, err := channel.Get(queue, true)
			if err != nil {
				t.Fatal(err)
			}
			if !ok {
				return bodies, ids
			}
			bodies, ids = append(bodies, string(m.Body)), append(ids, m.MessageId)
		}
	}
	sink := func(t *testing.T) gstorm.Bolt {
		t.Helper()
		bolt := connectortest.NewBolt(t, boltDefinition(), map[string]any{"url": url, "routing_key": "{to}", "format": "text", "fields": "value"})
		connectortest.Open(t, bolt)
		return bolt
	}
	to := func(queue, value string) *gstorm.Tuple {
		return connectortest.Tuple(gstorm.Fields{"to", "value"}, queue, value)
	}

	t.Run("bytes", func(t *testing.T) {
		declare(t, t.Name(), nil)
		connectortest.Bytes(t, connectortest.NewBolt(t, boltDefinition(), map[string]any{"url": url, "routing_key": t.Name(), "format": "bytes"}),
			connectortest.NewSpout(t, spoutDefinition(), map[string]any{"url": url, "queue": t.Name(), "format": "bytes"}))
	})
	for name, arguments := range map[string]amqp091.Table{"a new queue": nil, "a queue with arguments": {"x-message-ttl": int32(3_600_000)}} {
		t.Run(name+" at a direct exchange", func(t *testing.T) {
			if arguments != nil {
				declare(t, t.Name(), arguments)
			}
			spout := connectortest.NewSpout(t, spoutDefinition(), map[string]any{"url": url, "queue": t.Name(), "exchange": "amq.direct", "metadata": []any{"message_id", "headers"}})
			connectortest.Connect(t, spout, connectortest.Task(t, 0, 1))
			defer connectortest.Close(t, spout)
			err := channel.PublishWithContext(t.Context(), "amq.direct", t.Name(), false, false, amqp091.Publishing{
				Body: []byte("a"), MessageId: "\xfb", Headers: amqp091.Table{"text": "ü", "string": "\xfc", "array": []byte{0xFD}},
			})
			var r connectortest.Recorder
			for err == nil && len(r.Emitted()) == 0 {
				err = spout.Next(t.Context(), gstorm.NewSpoutCollector(&r))
			}
			if err != nil {
				t.Fatal(err)
			}
			want := []any{"a", []byte{0xFB}, map[string]any{"text": "ü", "string": []byte{0xFC}, "array": []byte{0xFD}}}
			if diff := cmp.Diff(want, r.Emitted()[0].Values); diff != "" {
				t.Error(diff)
			}
		})
	}
	t.Run("IDs are unique", func(t *testing.T) {
		declare(t, t.Name(), nil)
		for range 2 {
			bolt := sink(t)
			connectortest.Execute(t, bolt, to(t.Name(), "a"), to(t.Name(), "a"))
			connectortest.Close(t, bolt)
		}
		if _, ids := all(t, t.Name()); len(slices.Compact(slices.Sorted(slices.Values(ids)))) != 4 {
			t.Errorf("the IDs are %q", ids)
		}
	})
	t.Run("refused messages fail alone", func(t *testing.T) {
		open, full := t.Name(), t.Name()+" full"
		declare(t, open, nil)
		declare(t, full, amqp091.Table{"x-max-length": int32(0), "x-overflow": "reject-publish"})
		bolt := sink(t)
		defer connectortest.Close(t, bolt)
		for want, bad := range map[string]*gstorm.Tuple{"a queue is full": to(full, "x"), "is larger than": to(open, strings.Repeat("x", mostBytes+1))} {
			err := bolt.(gstorm.BatchBolt).ExecuteBatch(t.Context(), []*gstorm.Tuple{to(open, "a"), bad, to(open, "b"), to("nowhere", "c")}, nil)
			if failed, ok := err.(gstorm.TupleErrors); !ok || len(failed) != 2 || failed[1] == nil || failed[3] == nil || !strings.Contains(failed[1].Error(), want) {
				t.Errorf("%v, want %q", err, want)
			}
			if bodies, _ := all(t, open); !slices.Equal(slices.Compact(bodies), []string{"a", "b"}) { // a may have lost its confirmation
				t.Errorf("%.20q have arrived", bodies)
			}
		}
	})
}
