package nats

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/testkit/porttest"
)

// source is a stream that belongs to a test.
type source struct {
	t       *testing.T
	js      jetstream.JetStream
	address string
}

func newSource(t *testing.T, js jetstream.JetStream, s connectortest.Server) source {
	create(t, js)
	return source{t, js, s.Address}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (s source) spout(more ...string) gstorm.Spout {
	options := map[string]any{"url": at(s.address), "stream": name(s.t)}
	for i := 0; i < len(more); i += 2 {
		options[more[i]] = more[i+1]
	}
	return connectortest.NewSpout(s.t, spoutDefinition(), options)
}

func (s source) begin(p connectortest.Positions, more ...string) *connectortest.Running {
	return connectortest.Begin(s.t, s.spout(more...), p, connectortest.Task(s.t, 0, 1))
}

func (s source) sendTo(subject string, texts ...string) {
	for _, text := range texts {
		_, err := s.js.PublishAsync(name(s.t)+"."+subject, []byte(text))
		must(s.t, err)
	}
	<-s.js.PublishAsyncComplete()
}

func (s source) send(texts ...string) { s.sendTo("x", texts...) }

func (s source) stream() jetstream.Stream {
	stream, err := s.js.Stream(s.t.Context(), name(s.t))
	must(s.t, err)
	return stream
}

func (s source) purge() { must(s.t, s.stream().Purge(s.t.Context())) }

func TestRetention(t *testing.T) {
	t.Parallel()
	js, server := server(t)
	connectortest.Retention(t, func(t *testing.T) connectortest.Retained {
		s := newSource(t, js, server)
		return connectortest.Retained{New: func() gstorm.Spout { return s.spout() }, Send: s.send, Trim: s.purge, Gap: "were removed before they were read"}
	})
}

func TestLimitsBetweenRuns(t *testing.T) {
	t.Parallel()
	js, server := server(t)
	connectortest.WithAndWithoutState(t, func(t *testing.T, p connectortest.Positions) {
		s := newSource(t, js, server)
		config := s.stream().CachedInfo().Config
		config.MaxMsgs = 1
		_, err := js.UpdateStream(t.Context(), config)
		must(t, err)
		s.send("a")
		r := s.begin(p)
		r.Want("a")
		r.End()
		s.send("b", "c", "d")
		s.begin(p).Fails("the messages from 2 to 3 were removed")
	})
}

// The messages that other tasks get, and single deleted ones, are missing in what a task sees, but they are no gap.
func TestSkippedMessagesThatAreNoGap(t *testing.T) {
	t.Parallel()
	js, server := server(t)
	s := newSource(t, js, server)
	s.send("a", "deleted", "b")
	must(t, s.stream().DeleteMsg(t.Context(), 2))
	r := s.begin(nil)
	r.Want("a", "b")
	r.End()
	var w watch
	for _, at := range []jetstream.SequencePair{{Consumer: 1, Stream: 11}, {Consumer: 5, Stream: 15}, {Consumer: 9, Stream: 16}} {
		if from := w.skipped(&jetstream.MsgMetadata{Sequence: at, NumDelivered: 1}); from != 0 {
			t.Errorf("%v: a gap from %d", at, from)
		}
	}
}

func TestAStreamThatIsCreatedAgain(t *testing.T) {
	t.Parallel()
	js, server := server(t)
	connectortest.WithAndWithoutState(t, func(t *testing.T, p connectortest.Positions) {
		s := newSource(t, js, server)
		proxy := connectortest.NewProxy(t, server.Address)
		s.address = proxy.Address
		s.send("a")
		r := s.begin(p)
		r.Want("a")
		restore := proxy.Cut() // so that the spout does not see the time without a stream
		must(t, js.DeleteStream(t.Context(), name(t)))
		create(t, js)
		s.send("b", "c")
		restore()
		r.Fails("deleted and created again", "--accept-loss")
		if p != nil {
			r.End()
			connectortest.SpoutGap(t, func() gstorm.Spout { return s.spout() }, p, "deleted and created again", "b")
		}
	})
}

func TestChangedSubjects(t *testing.T) {
	t.Parallel()
	js, server := server(t)
	connectortest.WithAndWithoutState(t, func(t *testing.T, p connectortest.Positions) {
		s := newSource(t, js, server)
		c := connectortest.Change{
			Before: s.spout("subjects", name(t)+".a"), After: s.spout("subjects", name(t)+".b"),
			SendBefore: func(text string) { s.sendTo("a", text) }, SendAfter: func(text string) { s.sendTo("b", text) },
		}
		if p == nil {
			c.Refusal = "set another group"
		}
		connectortest.Changed(t, p, c)
		if p == nil {
			s.begin(nil).Fails("the option subjects says all subjects")
		}
	})
}

func TestStartNewStoresWhereItBegan(t *testing.T) {
	t.Parallel()
	js, server := server(t)
	connectortest.WithAndWithoutState(t, func(t *testing.T, p connectortest.Positions) {
		s := newSource(t, js, server)
		s.send("old")
		spout := s.spout("start", "new")
		r := connectortest.Begin(t, spout, p, connectortest.Task(t, 0, 1))
		r.Connected()
		r.Await(func() bool {
			p.Add(t, spout)
			return p == nil || len(p) > 0
		})
		r.End()
		s.send("between")
		s.begin(p, "start", "new").Want("between")
	})
}

// listen returns a spout without a stream that the server knows.
func listen(t *testing.T, s connectortest.Server, options map[string]any) *connectortest.Running {
	options["url"], options["subjects"] = at(s.Address), "news"
	r := connectortest.Begin(t, connectortest.NewSpout(t, spoutDefinition(), options), nil, connectortest.Task(t, 0, 1))
	r.Connected()
	return r
}

func TestABurstIsBuffered(t *testing.T) {
	t.Parallel()
	js, s := server(t)
	r := listen(t, s, map[string]any{})
	const burst = 20_000
	for range burst {
		must(t, js.Conn().Publish("news", []byte("text")))
	}
	must(t, js.Conn().Flush())
	for range burst {
		r.Want("text")
	}
}

func TestEachDroppedMessageIsLost(t *testing.T) {
	t.Parallel()
	_, s := server(t)
	c := &subjects{connection: connection{values: map[string]any{"url": []string{at(s.Address)}, "subjects": []string{"news"}}}}
	must(t, c.Connect(t.Context(), connectortest.Task(t, 0, 1)))
	defer func() { must(t, c.Close()) }()
	must(t, c.subscriptions[0].SetPendingLimits(10, -1))
	const sent = 3 * atOnce
	for range sent {
		must(t, c.conn.Publish("news", nil))
	}
	must(t, c.conn.Flush())
	counts := map[bool]int{}
	for counts[true]+counts[false] < sent {
		messages, err := c.Receive(t.Context())
		must(t, err)
		for _, m := range messages {
			counts[errors.Is(m.Err, errDropped)]++
		}
	}
	if counts[true] == 0 || counts[true]+counts[false] != sent {
		t.Errorf("of %d messages, %d have arrived and %d are lost", sent, counts[false], counts[true])
	}
}

func TestAHeaderThatIsNotUTF8IsInvalid(t *testing.T) {
	t.Parallel()
	js, s := server(t)
	r := listen(t, s, map[string]any{"metadata": "headers"})
	must(t, js.Conn().PublishMsg(&nats.Msg{Subject: "news", Header: nats.Header{"Key": {"\xff"}}, Data: []byte("text")}))
	if e := r.Take(); e.Stream != "errors" || !strings.Contains(e.Values[1].(string), `"Key" is not valid UTF-8`) {
		t.Errorf("%v", e)
	}
}

func TestOneRefusedMessageFailsAlone(t *testing.T) {
	t.Parallel()
	s := connectortest.Start(t, porttest.Address(t), "", []string{"nats-server"}, func(s connectortest.Server, port string) (arguments, environment []string) {
		file := filepath.Join(s.Folder, "config")
		must(t, os.WriteFile(file, []byte(`max_payload: 1000
authorization {users: [{user: app, password: "`+connectortest.Secret+`", permissions: {publish: {deny: "*.denied"}}}]}`), 0o600))
		return []string{"-c", file, "-a", "127.0.0.1", "-p", port, "-js", "-sd", s.Folder}, nil
	})
	conn, err := nats.Connect(at(s.Address))
	must(t, err)
	defer conn.Close()
	js, err := jetstream.New(conn)
	must(t, err)
	create(t, js)
	fields := gstorm.Fields{"value", "subject"}
	good := connectortest.Tuple(fields, "a", "x")
	for _, stored := range []bool{true, false} {
		for want, bad := range map[string]*gstorm.Tuple{
			"max_payload":      connectortest.Tuple(fields, strings.Repeat("b", 990), "x"), // only with its ID
			"may not publish":  connectortest.Tuple(fields, "b", "denied"),
			"max_control_line": connectortest.Tuple(fields, "b", strings.Repeat("x", 100_000)),
		} {
			bolt := connectortest.NewBolt(t, boltDefinition(), map[string]any{"url": at(s.Address), "subject": name(t) + ".{subject}", "format": "list", "fields": "value", "stored": stored})
			connectortest.Open(t, bolt)
			var failed gstorm.TupleErrors
			for range 5 { // the server closes the connection for a long subject
				if err = bolt.(gstorm.Writer).Write(t.Context(), gstorm.Commit{Writer: "w", Number: 1}, []*gstorm.Tuple{good, bad, good}, nil); errors.As(err, &failed) {
					break
				}
			}
			if len(failed) != 1 || failed[1] == nil || !strings.Contains(failed[1].Error(), want) {
				t.Errorf("stored: %v: %v, want %q for the second tuple", stored, err, want)
			}
			connectortest.Close(t, bolt)
		}
	}
}
