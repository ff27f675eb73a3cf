package mqtt

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/eclipse/paho.golang/paho"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/testkit/porttest"
)

// source is a broker that belongs to a test.
type source struct {
	t       *testing.T
	server  connectortest.Server
	publish func(*paho.Publish)
}

func newSource(t *testing.T) source {
	t.Parallel()
	s := server(t)
	sender := connect(t, s, "nothing", func(*paho.Publish) {})
	return source{t, s, func(p *paho.Publish) {
		if _, err := sender.Publish(t.Context(), p); err != nil {
			t.Fatal(err)
		}
	}}
}

func (s source) sender(topic string) func(string) {
	return func(text string) { s.publish(&paho.Publish{QoS: 1, Topic: topic, Payload: []byte(text)}) }
}

func (s source) spout(topic string) gstorm.Spout {
	return connectortest.NewSpout(s.t, spoutDefinition(), map[string]any{"url": "mqtt://" + s.server.Address, "topics": topic, "group": "g"})
}

// begin returns a task that has subscribed.
func (s source) begin(topic string, index, of int) *connectortest.Running {
	task := connectortest.Task(s.t, index, of)
	r := connectortest.Begin(s.t, s.spout(topic), nil, task)
	r.Connected()
	return r
}

func TestChangedTopics(t *testing.T) {
	s := newSource(t)
	connectortest.Changed(t, nil, connectortest.Change{Before: s.spout("a/+/c"), After: s.spout("b"), SendBefore: s.sender("a/b/c"), SendAfter: s.sender("b")})
	s.sender("a/b/c")("unsubscribed")
	r := s.begin("a/#", 0, 1)
	s.sender("a/b/c")("last")
	r.Until("last") // the last acks of a run can be too late, so other messages may come again
	if slices.ContainsFunc(r.Emitted(), func(e connectortest.Emission) bool { return e.Values[0] == "unsubscribed" }) {
		t.Error("the session still had the old subscription")
	}
}

func TestAnOverlappingSubscriptionIsRemoved(t *testing.T) {
	s := newSource(t)
	send := s.sender("a/b")
	s.begin("a/b", 0, 1).End()
	send("queued")
	r := s.begin("a/#", 0, 1)
	r.Want("queued")
	send("1")
	send("2")
	r.Want("1", "2")
}

func TestARetainedMessageComesOnce(t *testing.T) {
	s := newSource(t)
	s.publish(&paho.Publish{Topic: "a", Payload: []byte("retained"), Retain: true}) // QoS 0 is never redelivered
	s.sender("b")("its answer shows that the broker has the retained message")
	r := s.begin("a", 0, 1)
	r.Want("retained")
	r.End()
	r = s.begin("a", 0, 1)
	s.sender("a")("new")
	r.Want("new")
}

func TestFewerTasks(t *testing.T) {
	s := newSource(t)
	send := s.sender("a")
	for i := range 3 {
		s.begin("a", i, 3).End()
	}
	var want, got []string
	sendSome := func() {
		for range 6 {
			want = append(want, fmt.Sprintf("%02d", len(want)))
			send(want[len(want)-1])
		}
	}
	sendSome() // into all three sessions
	r := s.begin("a", 0, 1)
	sendSome()
	for range want {
		got = append(got, r.Take().Values[0].(string))
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

func TestFormerSessionsAreDeleted(t *testing.T) {
	s := newSource(t)
	s.begin("a", 1, 2).End()
	c := &subscription{values: catalog.Values{"url": "mqtt://" + s.server.Address, "topics": []string{"a"}, "group": "g", "qos": 1}}
	if err := c.Connect(t.Context(), connectortest.Task(t, 0, 1)); err != nil || len(c.formers) != 1 {
		t.Fatal(len(c.formers), err)
	}
	defer func() { _ = c.Close() }()
	for f := c.formers[0]; len(c.formers) > 0; {
		f.since = f.since.Add(-drainTime)
		c.retire(t.Context())
	}
	if err := c.adopt(t.Context()); err != nil || len(c.formers) != 0 {
		t.Errorf("%d sessions are left: %v", len(c.formers), err)
	}
}

func TestMoreTasks(t *testing.T) {
	s := newSource(t)
	s.begin("a", 0, 1).End()
	r := s.begin("a", 0, 2)
	s.sender("a")("1")
	s.sender("a")("2")
	r.Want("1", "2")
}

func TestTwoRunsNoticeEachOther(t *testing.T) {
	s := newSource(t)
	first := s.begin("a", 0, 1)
	connectortest.Begin(t, s.spout("a"), nil, connectortest.Task(t, 0, 1))
	first.Fails("another run has the same group")
}

func TestFilters(t *testing.T) {
	for filter, want := range map[string]bool{"a/b": true, "a/+": true, "+/+": true, "#": true, "a/#": true, "a/b/#": true, "+/b/#": true, "a": false, "a/b/+": false, "b/#": false} {
		if got := newFilters([]string{filter}, "g", 1).wants("a/b"); got != want || slices.Contains(matching("a/b"), filter) != want {
			t.Errorf("%s: wants is %v; the matching filters are %v", filter, got, matching("a/b"))
		}
	}
}

func TestOneRefusedMessageFailsAlone(t *testing.T) {
	s := connectortest.Start(t, porttest.Address(t), "", []string{"mosquitto", "/usr/sbin/mosquitto"}, func(s connectortest.Server, port string) (arguments, environment []string) {
		file := filepath.Join(s.Folder, "config")
		if err := os.WriteFile(file, []byte("listener "+port+" 127.0.0.1\nallow_anonymous true\nuser root\nmax_packet_size 1000\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		return []string{"-c", file}, nil
	})
	bolt := connectortest.NewBolt(t, boltDefinition(), map[string]any{"url": "mqtt://" + s.Address, "topic": "{topic}", "format": "list", "fields": "value"})
	connectortest.Open(t, bolt)
	defer connectortest.Close(t, bolt)
	fields := gstorm.Fields{"topic", "value"}
	good := connectortest.Tuple(fields, "a", "b")
	for _, bad := range [][]any{{"a", strings.Repeat("x", 1000)}, {"a\nb", "x"}, {"\xff", "x"}, {"\uffff", "x"}, {"", "x"}, {strings.Repeat("a", 70_000), "x"}, {"$SYS", "x"}} {
		err := bolt.(gstorm.BatchBolt).ExecuteBatch(t.Context(), []*gstorm.Tuple{good, connectortest.Tuple(fields, bad...), good}, nil)
		var failed gstorm.TupleErrors
		if !errors.As(err, &failed) || len(failed) != 1 || failed[1] == nil {
			t.Errorf("%.20q: %v, want an error of the second tuple", bad, err)
		}
	}
}
