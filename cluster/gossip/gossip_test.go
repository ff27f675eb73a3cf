package gossip

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gstorm/gstorm/internal/testkit/porttest"
)

// agent is an agent of a cluster in this process.
type agent struct {
	*Gossip
	options Options
	log     *record
	leave   context.CancelFunc
	ended   chan error
}

// record records what an agent logs.
type record struct {
	mu      sync.Mutex
	text    bytes.Buffer
	changed chan struct{}
}

func (r *record) Write(b []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	close(r.changed)
	r.changed = make(chan struct{})
	return r.text.Write(b)
}

// waitFor waits until a text was logged.
func (r *record) waitFor(t *testing.T, text string) {
	t.Helper()
	for limit := time.After(30 * time.Second); ; {
		r.mu.Lock()
		found, changed := strings.Contains(r.text.String(), text), r.changed
		r.mu.Unlock()
		if found {
			return
		}
		select {
		case <-changed:
		case <-limit:
			t.Fatalf("%q was not logged, but\n%s", text, r.text.String())
		}
	}
}

// String returns the whole log.
func (r *record) String() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.text.String()
}

func options(id string) Options {
	return Options{ID: id, Cluster: "test", Bind: "127.0.0.1:0", Meta: Meta{Name: "host of " + id, Version: "1", Protocol: 1, Oldest: 1}, Pace: 0.1}
}

func start(t *testing.T, o Options) *agent {
	t.Helper()
	a := &agent{log: &record{changed: make(chan struct{})}, ended: make(chan error, 1)}
	o.Logger = slog.New(slog.NewTextHandler(a.log, nil))
	a.options = o
	var err error
	if a.Gossip, err = New(o); err != nil {
		t.Fatal(err)
	}
	a.options.Bind = a.Address() // the same address at the next start
	ctx, cancel := context.WithCancel(context.Background())
	a.leave = cancel
	go func() { a.ended <- a.Run(ctx) }()
	t.Cleanup(func() { _ = a.stop() })
	return a
}

// stop lets the agent leave the cluster properly.
func (a *agent) stop() error {
	a.leave()
	err := <-a.ended
	a.ended <- err // for a second call
	return err
}

// crash ends the agent without telling the others.
func (a *agent) crash(t *testing.T) {
	t.Helper()
	if err := a.Close(); err != nil {
		t.Fatal(err)
	}
	_ = a.stop()
}

// waitUntil waits until an agent sees exactly these others: "ID status" for each.
func (a *agent) waitUntil(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	for limit := time.After(30 * time.Second); ; {
		members, changed := a.Members()
		got = got[:0]
		for _, m := range members {
			got = append(got, fmt.Sprintf("%s %s", m.ID, m.Status))
		}
		if fmt.Sprint(got) == fmt.Sprint(want) {
			return
		}
		select {
		case <-changed:
		case <-limit:
			t.Fatalf("%s sees %q, want %q; its log:\n%s", a.options.ID, got, want, a.log.text.String())
		}
	}
}

func TestTheyFindEachOther(t *testing.T) {
	a := start(t, options("a"))
	second, third := options("b"), options("c")
	second.Join, third.Join = []string{a.Address()}, []string{a.Address()}
	b, c := start(t, second), start(t, third)
	for _, each := range []*agent{a, b, c} {
		each.waitUntil(t, "a alive", "b alive", "c alive")
	}
	members, _ := a.Members()
	if m := members[1]; m.Meta.Name != "host of b" || m.Gossip != b.Address() {
		t.Errorf("%+v", m)
	}

	renamed := Meta{Name: "renamed", Version: "2", Protocol: 1, Oldest: 1}
	if err := c.SetMeta(renamed); err != nil {
		t.Fatal(err)
	}
	for {
		members, changed := a.Members()
		if members[2].Meta == renamed {
			break
		}
		<-changed
	}

	if err := c.stop(); err != nil {
		t.Fatal(err)
	}
	a.waitUntil(t, "a alive", "b alive", "c left")
	b.crash(t)
	a.waitUntil(t, "a alive", "b failed", "c left")
	b = start(t, b.options)
	a.waitUntil(t, "a alive", "b alive", "c left")
	b.waitUntil(t, "a alive", "b alive")
}

// TestSyncConnectsGroupsThatHaveNotMet: each of two pairs knows another agent, so none of them looks for more.
func TestSyncConnectsGroupsThatHaveNotMet(t *testing.T) {
	t.Parallel()
	joining := func(id string, addresses ...string) *agent {
		o := options(id)
		o.Join, o.usualProbes = addresses, true
		return start(t, o)
	}
	late := options("c")
	late.Bind, late.usualProbes = porttest.Address(t), true
	b := joining("b", joining("a").Address(), late.Bind)
	b.waitUntil(t, "a alive", "b alive")
	b.Sync() // it returns after the attempt of Run
	c := start(t, late)
	joining("d", c.Address())
	c.waitUntil(t, "c alive", "d alive")
	b.Sync()
	if members, _ := b.Members(); len(members) != 4 {
		t.Errorf("after a sync, the members are %v", members)
	}
}

func TestAnAgentThatFindsItselfLogsNoError(t *testing.T) {
	t.Parallel()
	o := options("a")
	o.Bind = porttest.Address(t)
	o.Join = []string{strings.Replace(o.Bind, "127.0.0.1", "[::ffff:127.0.0.1]", 1)} // like a name, it is not recognised before the handshake
	a := start(t, o)
	for range 20 {
		a.Sync()
	}
	if err := a.stop(); err != nil || strings.Contains(a.log.String(), "ERROR") {
		t.Errorf("%v, with the log\n%s", err, a.log)
	}
}

// TestAllComeBack checks that agents remember the others, also if the agent that all have joined never comes back.
func TestAllComeBack(t *testing.T) {
	first := start(t, options("first"))
	var all []*agent
	for _, id := range []string{"a", "b"} {
		o := options(id)
		o.Join, o.Peers = []string{first.Address()}, filepath.Join(t.TempDir(), "peers")
		all = append(all, start(t, o))
	}
	for _, a := range all {
		a.waitUntil(t, "a alive", "b alive", "first alive")
	}
	first.crash(t)
	all[0].waitUntil(t, "a alive", "b alive", "first failed")
	all[1].waitUntil(t, "a alive", "b alive", "first failed")
	for i, a := range all {
		a.crash(t)
		all[i] = start(t, a.options)
	}
	all[0].waitUntil(t, "a alive", "b alive")
	all[1].waitUntil(t, "a alive", "b alive")
}

// TestStrangersStayOutside checks that both sides log the reason once, that an agent ends if waiting can't help, and that the
// other agents are not disturbed.
func TestStrangersStayOutside(t *testing.T) {
	key, other := make([]byte, 32), make([]byte, 32)
	for _, k := range [][]byte{key, other} {
		if _, err := rand.Read(k); err != nil {
			t.Fatal(err)
		}
	}
	for name, tc := range map[string]struct {
		change func(inside, stranger *Options)
		reason string
		waits  bool
	}{
		"another key":       {func(_, s *Options) { s.Keys = [][]byte{other} }, "its gossip key is not the cluster", false},
		"no key":            {func(_, s *Options) { s.Keys = nil }, "it has no gossip key", false},
		"a needless key":    {func(i, _ *Options) { i.Keys = nil }, "it has a gossip key, but the cluster has none", false},
		"another cluster":   {func(_, s *Options) { s.Cluster = "elsewhere" }, `it belongs to the cluster \"elsewhere\", and this one is \"test\"`, false},
		"no certificate":    {func(i, _ *Options) { i.Secure = true }, "it has no certificate, but the cluster uses them", false},
		"certificates":      {func(_, s *Options) { s.Secure = true }, "it has certificates, and the cluster has none", false},
		"an older protocol": {func(i, _ *Options) { i.Meta.Protocol, i.Meta.Oldest = 3, 2 }, "with protocol 1, and the cluster is gstorm 1 with protocols 2 to 3", false},
		"a newer protocol":  {func(_, s *Options) { s.Meta.Protocol, s.Meta.Oldest = 3, 2 }, "with protocols 2 to 3, and the cluster is gstorm 1 with protocol 1", false},
		"another's data":    {func(i, s *Options) { i.Meta.Cluster, s.Meta.Cluster = "one", "other" }, "its data directory belongs to another cluster", false},
		"a voter's data": {func(i, s *Options) {
			i.Meta.Cluster, s.Meta.Cluster, s.Meta.Logs = "one", "other", true
		}, "its data directory belongs to another cluster", true},
		"the same name": {func(_, s *Options) { s.Meta.Name = "host of inside" }, `has the same name, \"host of inside\": give it another name`, true},
		"the same id":   {func(_, s *Options) { s.ID = "inside" }, "has the same id: was a data directory copied?", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inside, stranger := options("inside"), options("stranger")
			inside.Keys, stranger.Keys = [][]byte{key}, [][]byte{key}
			tc.change(&inside, &stranger)
			a := start(t, inside)
			stranger.Join = []string{a.Address()}
			b := start(t, stranger)
			a.log.waitFor(t, tc.reason)
			if tc.waits {
				b.log.waitFor(t, tc.reason)
				b.waitUntil(t, stranger.ID+" alive")
			} else if err := within(t, b.ended); !errors.As(err, new(*RefusedError)) || !strings.Contains(strconv.Quote(err.Error()), tc.reason) {
				t.Errorf("%v, want %s", err, tc.reason)
			}
			a.waitUntil(t, "inside alive")
			_ = b.stop()
			again := start(t, b.options)
			if !tc.waits {
				_ = within(t, again.ended)
			} else {
				again.log.waitFor(t, tc.reason)
			}
			if n := strings.Count(a.log.String(), tc.reason); n != 1 {
				t.Errorf("it was said %d times:\n%s", n, a.log)
			}
		})
	}
}

// within waits for the end of an agent.
func within(t *testing.T, ended chan error) error {
	t.Helper()
	select {
	case err := <-ended:
		ended <- err
		return err
	case <-time.After(time.Minute):
		t.Fatal("the agent goes on")
		return nil
	}
}

// TestOtherClients checks that a client that is not an agent, or an older agent, gets an explanation, as far as it can
// read it.
func TestOtherClients(t *testing.T) {
	for name, tc := range map[string]struct{ sent, reason string }{
		"no agent":    {"GET / HTTP/1.1\r\n\r\n", "it does not send the handshake of this version"},
		"memberlist":  {"\xf4\x04test\x06", "it does not send the handshake of this version"},
		"a newer one": {"gstorm-gossip/9 whatever\n", `it uses version \"9\" of the handshake, and this gstorm version 1`},
	} {
		t.Run(name, func(t *testing.T) {
			a := start(t, options("a"))
			conn, err := net.Dial("tcp", a.Address())
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			if _, err := conn.Write([]byte(tc.sent)); err != nil {
				t.Fatal(err)
			}
			answer, err := io.ReadAll(conn)
			if err != nil && len(answer) == 0 || !strings.Contains(string(answer), tc.reason) {
				t.Errorf("%q, %v", answer, err)
			}
			a.log.waitFor(t, tc.reason)
		})
	}
}

// TestAnAgentThatCanWaitIsLetInThen checks that an agent can join when another one with its name has left.
func TestAnAgentThatCanWaitIsLetInThen(t *testing.T) {
	a := start(t, options("a"))
	o := options("b")
	o.Join, o.Meta.Name = []string{a.Address()}, "host of c"
	b := start(t, o)
	a.waitUntil(t, "a alive", "b alive")
	o = options("c")
	o.Join = []string{a.Address()}
	c := start(t, o)
	c.log.waitFor(t, "has the same name")
	if err := b.stop(); err != nil {
		t.Fatal(err)
	}
	a.waitUntil(t, "a alive", "b left", "c alive")
	c.waitUntil(t, "a alive", "c alive")
}

// TestOneIDTwice checks that a second agent with the same ID is ignored, and that it learns why.
func TestOneIDTwice(t *testing.T) {
	a := start(t, options("a"))
	o := options("b")
	o.Join = []string{a.Address()}
	b := start(t, o)
	a.waitUntil(t, "a alive", "b alive")
	thief := start(t, o)
	a.log.waitFor(t, "has the same id")
	members, _ := a.Members()
	if members[1].Gossip != b.Address() || b.Address() == thief.Address() {
		t.Errorf("%+v", members[1])
	}
}

// TestKeysChange checks that agents that have both the new and the old key can join agents with either.
func TestKeysChange(t *testing.T) {
	before, after := bytes.Repeat([]byte{1}, 32), bytes.Repeat([]byte{2}, 32)
	o := options("a")
	o.Keys = [][]byte{before, after}
	a := start(t, o)
	o = options("b")
	o.Keys, o.Join = [][]byte{after, before}, []string{a.Address()}
	b := start(t, o)
	a.waitUntil(t, "a alive", "b alive")
	b.waitUntil(t, "a alive", "b alive")
}

func TestWhatCannotBe(t *testing.T) {
	for want, change := range map[string]func(*Options){
		"a shorter name":      func(o *Options) { o.Meta.Name = strings.Repeat("x", 600) },
		"not HOST:PORT":       func(o *Options) { o.Bind = "127.0.0.1" },
		"to advertise":        func(o *Options) { o.Advertise = "there:there" },
		"key of the cluster":  func(o *Options) { o.Keys = [][]byte{{1, 2, 3}} },
		"gossip at 192.0.2.1": func(o *Options) { o.Bind = "192.0.2.1:1" },
	} {
		o := options("a")
		o.Logger = slog.New(slog.DiscardHandler)
		change(&o)
		if g, err := New(o); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
			if err == nil {
				_ = g.Close()
			}
		}
	}
}
