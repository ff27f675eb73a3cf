package kafka

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/testkit/cases"
)

// proxied is a listener whose address is that of a proxy, which the cluster tells its clients.
type proxied struct {
	net.Listener
	proxy *connectortest.Proxy
}

func (l proxied) Addr() net.Addr {
	address, err := net.ResolveTCPAddr("tcp", l.proxy.Address)
	if err != nil {
		panic(err) // a proxy has one
	}
	return address
}

// cluster is a cluster within this process.
func cluster(t *testing.T, options ...kfake.Opt) (*kfake.Cluster, *kgo.Client) {
	t.Helper()
	c, err := kfake.NewCluster(append(options, kfake.NumBrokers(1))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	client, err := kgo.NewClient(kgo.SeedBrokers(c.ListenAddrs()...))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return c, client
}

// name returns a name that a topic can have, which belongs to the test.
func name(t *testing.T) string {
	return strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' {
			return r
		}
		return '-'
	}, t.Name())
}

// fill creates a topic with messages.
func fill(t *testing.T, client *kgo.Client, topic string, partitions int32, values ...string) {
	t.Helper()
	if _, err := kadm.NewClient(client).CreateTopic(t.Context(), partitions, 1, nil, topic); err != nil {
		t.Fatal(err)
	}
	for i, value := range values {
		r := &kgo.Record{Topic: topic, Key: fmt.Appendf(nil, "k%d", i), Value: []byte(value)}
		if err := client.ProduceSync(t.Context(), r).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestByTheKit(t *testing.T) {
	cases.Heavy(t)
	var proxy *connectortest.Proxy
	c, client := cluster(t, kfake.ListenFn(func(network, address string) (net.Listener, error) {
		l, err := net.Listen(network, address)
		if err != nil {
			return nil, err
		}
		proxy = connectortest.NewProxy(t, l.Addr().String())
		return proxied{l, proxy}, nil
	}))
	breakTopic := func(topic string) func() { return c.Fault(kfake.Fault{Topic: topic, Count: -1}).Remove }
	spoutByTheKit(t, proxy.Address, client, breakTopic)
	sinkByTheKit(t, proxy, client, breakTopic)
}

// spoutByTheKit tests the spout. breakTopic is nil if the cluster can't be broken.
func spoutByTheKit(t *testing.T, address string, client *kgo.Client, breakTopic func(topic string) (mend func())) {
	filled := map[string]bool{}
	kit := connectortest.SpoutKit{
		New: func(t *testing.T) gstorm.Spout {
			topic := name(t)
			if !filled[topic] {
				filled[topic] = true
				fill(t, client, topic, 1, "a", "b", "c", "d")
			}
			return connectortest.NewSpout(t, spoutDefinition(), map[string]any{
				"brokers": address, "topics": topic, "group": topic, "stop_at_end": true, "metadata": []string{"offset", "key"},
			})
		},
		Want:    connectortest.Default([]any{"a", int64(0), "k0"}, []any{"b", int64(1), "k1"}, []any{"c", int64(2), "k2"}, []any{"d", int64(3), "k3"}),
		Resumes: true,
	}
	if breakTopic != nil {
		kit.Break = func(t *testing.T) func() { return breakTopic(name(t)) }
	}
	connectortest.Spout(t, kit)
}

// sinkByTheKit tests the sink with and without transactions. breakTopic is nil if the cluster can't be broken.
func sinkByTheKit(t *testing.T, proxy *connectortest.Proxy, client *kgo.Client, breakTopic func(topic string) (mend func())) {
	for _, transactions := range []bool{false, true} {
		t.Run(fmt.Sprintf("transactions %v", transactions), func(t *testing.T) {
			connectortest.Sink(t, func(t *testing.T) connectortest.Target {
				topic := name(t)
				fill(t, client, topic, 1)
				options := map[string]any{"brokers": proxy.Address, "topic": topic, "format": "json", "transactions": transactions}
				if breakTopic != nil {
					options["timeout"] = 1 // it is waited for
				}
				target := connectortest.Target{
					New:      func() gstorm.Bolt { return connectortest.NewBolt(t, boltDefinition(), options) },
					Read:     func() []string { return read(t, proxy.Address, topic) },
					CutAfter: proxy.CutAfter, Freeze: proxy.Freeze,
				}
				if breakTopic != nil {
					target.Break = func() func() { return breakTopic(topic) }
				}
				return target
			})
		})
	}
}

func TestRefusedInAGroup(t *testing.T) {
	c, client := cluster(t)
	refusedInAGroup(t, c.ListenAddrs()[0], client)
}

// refusedInAGroup writes messages that are not too large for a topic, but together they are, and one that is.
func refusedInAGroup(t *testing.T, address string, client *kgo.Client) {
	t.Helper()
	limit := "2000"
	if _, err := kadm.NewClient(client).CreateTopic(t.Context(), 1, 1, map[string]*string{"max.message.bytes": &limit}, "small"); err != nil {
		t.Fatal(err)
	}
	random := rand.New(rand.NewPCG(1, 2))
	var tuples []*gstorm.Tuple
	for i := range 10 {
		text := make([]byte, 1000)
		if i == 4 {
			text = make([]byte, 5000)
		}
		for j := range text {
			text[j] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-+"[random.IntN(64)] // it can hardly be packed
		}
		tuples = append(tuples, connectortest.Tuple(gstorm.Fields{"value"}, string(text)))
	}
	connectortest.Refused(t, func() gstorm.Bolt {
		return connectortest.NewBolt(t, boltDefinition(), map[string]any{"brokers": address, "topic": "small"})
	}, 4, tuples...)
	if got := read(t, address, "small"); len(got) != 18 {
		t.Errorf("%d messages were written, want 18", len(got))
	}
}

// read returns the field value of all messages of committed transactions in a topic.
func read(t *testing.T, address, topic string) (values []string) {
	t.Helper()
	spout := connectortest.NewSpout(t, spoutDefinition(), map[string]any{"brokers": address, "topics": topic, "group": fmt.Sprint("reader ", time.Now().UnixNano()), "stop_at_end": true})
	connectortest.Open(t, spout)
	var r connectortest.Recorder
	for {
		err := spout.Next(t.Context(), gstorm.NewSpoutCollector(&r))
		if errors.Is(err, gstorm.ErrFinished) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	connectortest.Close(t, spout)
	for _, e := range r.Emitted() {
		var row struct{ Value string }
		if err := json.Unmarshal([]byte(e.Values[0].(string)), &row); err != nil {
			t.Fatal(err)
		}
		values = append(values, row.Value)
	}
	return values
}

// run emits all messages and acks them. It returns their first values and the error that has ended the spout.
func run(t *testing.T, options map[string]any) (values []any, lost []error, err error) {
	t.Helper()
	spout := connectortest.NewSpout(t, spoutDefinition(), options)
	connectortest.Open(t, spout)
	defer connectortest.Close(t, spout)
	var r connectortest.Recorder
	seen := 0
	for err == nil {
		err = spout.Next(t.Context(), gstorm.NewSpoutCollector(&r))
		for _, e := range r.Emitted()[seen:] {
			seen++
			values = append(values, e.Values[0])
			spout.(gstorm.Acknowledger).Ack(e.ID)
		}
	}
	if errors.Is(err, gstorm.ErrFinished) {
		err = nil
	}
	return values, r.Losses(), err
}

// A spout goes on when there was nothing for a while.
func TestIdleTopic(t *testing.T) {
	c, client := cluster(t)
	fill(t, client, "orders-1", 2)
	spout := connectortest.NewSpout(t, spoutDefinition(), map[string]any{"brokers": c.ListenAddrs()[0], "topics": "/orders-.*/"})
	connectortest.Open(t, spout)
	var r connectortest.Recorder
	for began := time.Now(); len(r.Emitted()) == 0; {
		if time.Since(began) > 3*lagEvery/2 {
			if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders-1", Value: []byte("late")}).FirstErr(); err != nil {
				t.Fatal(err)
			}
			began = time.Now()
		}
		if err := spout.Next(t.Context(), gstorm.NewSpoutCollector(&r)); err != nil {
			t.Fatal(err)
		}
	}
	connectortest.Close(t, spout)
}

func TestRemovedMessagesAreTold(t *testing.T) {
	c, client := cluster(t)
	fill(t, client, "orders", 1, "a", "b", "c", "d")
	options := map[string]any{"brokers": c.ListenAddrs()[0], "topics": "orders", "stop_at_end": true, "group": "g"}
	offsets := kadm.Offsets{}
	offsets.AddOffset("orders", 0, 1, -1)
	if err := kadm.NewClient(client).CommitAllOffsets(context.Background(), "g", offsets); err != nil {
		t.Fatal(err)
	}
	if err := c.DeleteRecords("orders", 0, 3); err != nil {
		t.Fatal(err)
	}
	values, lost, err := run(t, options)
	if err != nil || len(values) != 1 || values[0] != "d" || len(lost) != 1 || !strings.Contains(lost[0].Error(), "2 offsets from here on were removed") {
		t.Errorf("%v, lost %v, %v", values, lost, err)
	}
	if values, _, err := run(t, options); err != nil || len(values) != 0 {
		t.Errorf("the next run emits %v, %v", values, err)
	}
}

func TestMistakesAreNamed(t *testing.T) {
	open, client := cluster(t)
	fill(t, client, "orders", 1, "a")
	closed, _ := cluster(t, kfake.EnableSASL(), kfake.Superuser("PLAIN", "app", "wrong"))
	closed.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.SASLAuthenticate}, TopLevel: true, Err: kerr.SaslAuthenticationFailed, Count: -1})
	connectortest.SpoutFails(t, connectortest.NewSpout(t, spoutDefinition(), map[string]any{"brokers": open.ListenAddrs()[0], "topics": "ordres"}), "there is no such topic")
	wrongPassword(t, closed.ListenAddrs()[0])
}

// wrongPassword tests a spout whose password the cluster refuses.
func wrongPassword(t *testing.T, address string) {
	t.Helper()
	options := map[string]any{"brokers": address, "topics": "orders", "user": "app", "password": connectortest.WrongSecret, "sasl": "plain"}
	connectortest.SpoutFails(t, connectortest.NewSpout(t, spoutDefinition(), options), "refuses the options user and password")
}

// What was removed behind a stored position would be missing in the state, so the run ends with what is gone.
func TestGapsBehindPositions(t *testing.T) {
	c, client := cluster(t)
	fill(t, client, "orders", 1, "a", "b", "c", "d")
	begin := func() gstorm.Spout {
		return connectortest.NewSpout(t, spoutDefinition(), map[string]any{"brokers": c.ListenAddrs()[0], "topics": "orders"})
	}
	if err := c.DeleteRecords("orders", 0, 3); err != nil {
		t.Fatal(err)
	}
	connectortest.SpoutGap(t, begin, connectortest.Positions{"orders/0": []byte("1")}, "orders/0: the records from offset 1 to 2 were removed", "d")
	connectortest.SpoutGap(t, begin, connectortest.Positions{"orders/0": []byte("9")}, "orders/0: it was read up to offset 8, and now ends at 3", "d")
}

// Tools see by the group how far a run with positions is, also if an earlier run has died before it could tell.
func TestTheGroupIsToldOfPositions(t *testing.T) {
	c, client := cluster(t)
	fill(t, client, "orders", 1, "a", "b")
	spout := connectortest.NewSpout(t, spoutDefinition(), map[string]any{"brokers": c.ListenAddrs()[0], "topics": "orders", "group": "g", "stop_at_end": true})
	if err := (connectortest.Positions{"orders/0": []byte("2")}).Open(t, spout, 0, 1); err != nil {
		t.Fatal(err)
	}
	var err error
	for err == nil {
		err = spout.Next(t.Context(), gstorm.NewSpoutCollector(&connectortest.Recorder{}))
	}
	if !errors.Is(err, gstorm.ErrFinished) {
		t.Error(err)
	}
	connectortest.Close(t, spout)
	told, err := kadm.NewClient(client).FetchOffsets(t.Context(), "g")
	if at, ok := told.Lookup("orders", 0); err != nil || !ok || at.At != 2 {
		t.Errorf("the group is at %v, %v", at, err)
	}
}

// A run that began with new messages goes on there, also in partitions from which it has emitted nothing.
func TestPositionsOfQuietPartitions(t *testing.T) {
	c, client := cluster(t)
	fill(t, client, "orders", 1, "old")
	options := map[string]any{"brokers": c.ListenAddrs()[0], "topics": "orders", "start": "new", "stop_at_end": true}
	p := connectortest.Positions{}
	for _, want := range []int{0, 1} {
		spout := connectortest.NewSpout(t, spoutDefinition(), options)
		if err := p.Open(t, spout, 0, 1); err != nil {
			t.Fatal(err)
		}
		var r connectortest.Recorder
		var err error
		for err == nil {
			err = spout.Next(t.Context(), gstorm.NewSpoutCollector(&r))
		}
		if !errors.Is(err, gstorm.ErrFinished) || len(r.Emitted()) != want {
			t.Errorf("%v, %v, want %d messages", err, r.Emitted(), want)
		}
		p.Add(t, spout)
		connectortest.Close(t, spout)
		if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("new")}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestARowChoosesItsTopic(t *testing.T) {
	c, client := cluster(t)
	address := c.ListenAddrs()[0]
	if _, err := kadm.NewClient(client).CreateTopics(t.Context(), 1, 1, nil, "usual", "urgent"); err != nil {
		t.Fatal(err)
	}
	row := func(value string, topic any) *gstorm.Tuple {
		return connectortest.Tuple(gstorm.Fields{"value", "to"}, value, topic)
	}
	connectortest.Refused(t, func() gstorm.Bolt {
		return connectortest.NewBolt(t, boltDefinition(), map[string]any{"brokers": address, "topic": "usual", "topic_field": "to"})
	}, 1, row("a", "urgent"), row("b", "missing"), row("c", nil))
	for topic, want := range map[string]string{"urgent": "[a a]", "usual": "[c c]"} { // the kit writes the rows twice
		if got := fmt.Sprint(read(t, address, topic)); got != want {
			t.Errorf("topic %s has %s, want %s", topic, got, want)
		}
	}
}
