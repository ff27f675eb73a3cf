package redis

import (
	"errors"
	"net"
	"strings"
	"testing"

	"github.com/gomodule/redigo/redis"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/testkit/porttest"
)

// source is a stream that belongs to a test.
type source struct {
	t            *testing.T
	client       redis.Conn
	address, key string
}

func (s source) spout(more ...string) gstorm.Spout {
	options := map[string]any{"url": at(s.address), "stream": s.key, "value": "n", "group": "g"}
	for i := 0; i < len(more); i += 2 {
		options[more[i]] = more[i+1]
	}
	return connectortest.NewSpout(s.t, spoutDefinition(), options)
}

func (s source) begin(p connectortest.Positions, more ...string) *connectortest.Running {
	return connectortest.Begin(s.t, s.spout(more...), p, connectortest.Task(s.t, 0, 1))
}

// script runs Lua, so that the spout sees all of its commands or none.
func (s source) script(lua string, arguments ...string) {
	do(s.t, s.client, "EVAL", redis.Args{lua, 1, s.key}.AddFlat(arguments)...)
}

const addAll = "for _, n in ipairs(ARGV) do redis.call('XADD', KEYS[1], '*', 'n', n) end"

func (s source) send(texts ...string) { s.script(addAll, texts...) }
func (s source) trim()                { do(s.t, s.client, "XTRIM", s.key, "MAXLEN", 0) }

func TestRetention(t *testing.T) {
	client, server := server(t)
	connectortest.Retention(t, func(t *testing.T) connectortest.Retained {
		s := source{t, client, server.Address, t.Name()}
		return connectortest.Retained{New: func() gstorm.Spout { return s.spout() }, Send: s.send, Trim: s.trim, Gap: "were removed before they were read"}
	})
}

func TestAGapIsReportedUntilItIsAccepted(t *testing.T) {
	client, server := server(t)
	connectortest.WithAndWithoutState(t, func(t *testing.T, p connectortest.Positions) {
		s := source{t, client, server.Address, t.Name()}
		s.send("a")
		r := s.begin(p)
		r.Want("a")
		r.End()
		s.send("b", "c")
		s.trim()
		s.send("d")
		for range 2 {
			s.begin(p).Fails("2 entries after")
		}
	})
}

func TestAStreamThatIsCreatedAgain(t *testing.T) {
	client, server := server(t)
	connectortest.WithAndWithoutState(t, func(t *testing.T, p connectortest.Positions) {
		s := source{t, client, server.Address, t.Name()}
		do(t, client, "XADD", s.key, "1-1", "n", "a")
		r := s.begin(p)
		r.Want("a")
		s.script("redis.call('DEL', KEYS[1]) "+addAll, "b", "c")
		r.Fails("deleted", "--accept-loss")
	})
}

func TestAChangedKeyTakesEffect(t *testing.T) {
	client, server := server(t)
	connectortest.WithAndWithoutState(t, func(t *testing.T, p connectortest.Positions) {
		before, after := source{t, client, server.Address, t.Name() + "1"}, source{t, client, server.Address, t.Name() + "2"}
		connectortest.Changed(t, p, connectortest.Change{
			Before: before.spout(), After: after.spout(), SendBefore: func(text string) { before.send(text) }, SendAfter: func(text string) { after.send(text) },
		})
	})
}

func TestStartNewStoresWhereItBegan(t *testing.T) {
	client, server := server(t)
	connectortest.WithAndWithoutState(t, func(t *testing.T, p connectortest.Positions) {
		s := source{t, client, server.Address, t.Name()}
		s.send("old")
		r := s.begin(p, "start", "new")
		r.Connected()
		r.End()
		s.trim()
		s.send("between")
		s.begin(p, "start", "new").Want("between")
	})
}

func TestASecondRunWaits(t *testing.T) {
	client, server := server(t)
	do(t, client, "XADD", "stream", "*", "n", "a")
	do(t, client, "RPUSH", "list", "a")
	for _, kind := range []string{"stream", "list"} {
		begin := func(task *gstorm.TaskContext) *connectortest.Running {
			return connectortest.Begin(t, connectortest.NewSpout(t, spoutDefinition(), map[string]any{"url": at(server.Address), kind: kind}), nil, task)
		}
		first := begin(connectortest.Task(t, 0, 1))
		first.Await(func() bool { return len(first.Emitted()) == 1 })
		task := connectortest.Task(t, 0, 1)
		second := begin(task)
		second.Await(func() bool { return task.Metrics.(*connectortest.Metrics).Value("connected") != nil })
		if task.Metrics.(*connectortest.Metrics).Value("connected") == true {
			t.Errorf("%s: the second run reads the pending messages of the first", kind)
		}
		first.End()
		second.Take()
		second.End()
	}
}

func TestTrimmedEntriesOfAFormerTaskAreLost(t *testing.T) {
	client, server := server(t)
	s := source{t, client, server.Address, "s"}
	s.send("a")
	former := connectortest.Begin(t, s.spout(), nil, connectortest.Task(t, 1, 2))
	former.Await(func() bool { return len(former.Emitted()) == 1 })
	former.End()
	s.trim()
	r := s.begin(nil)
	r.Await(func() bool { return len(r.Losses()) == 1 })
	if n, err := redis.Int(client.Do("XGROUP", "CREATECONSUMER", "s", "g", consumer(1))); n != 1 || err != nil {
		t.Errorf("the consumer of the former task still exists: %v", err)
	}
}

func TestAnEntryThatIsNotUTF8IsInvalid(t *testing.T) {
	client, server := server(t)
	do(t, client, "XADD", "s", "*", "n", "\xff")
	r := connectortest.Begin(t, connectortest.NewSpout(t, spoutDefinition(), map[string]any{"url": at(server.Address), "stream": "s"}), nil, connectortest.Task(t, 0, 1))
	if e := r.Take(); e.Stream != "errors" || !strings.Contains(e.Values[1].(string), `"n" is not valid UTF-8`) {
		t.Errorf("%v", e)
	}
}

func TestAClusterIsRefused(t *testing.T) {
	_, bus, err := net.SplitHostPort(porttest.Address(t))
	if err != nil {
		t.Fatal(err)
	}
	_, s := server(t, "--cluster-enabled", "yes", "--cluster-port", bus)
	for _, kind := range []string{"stream", "list"} {
		connectortest.SpoutFails(t, connectortest.NewSpout(t, spoutDefinition(), map[string]any{"url": at(s.Address), kind: "k"}), "Redis Cluster")
	}
	bolt := connectortest.NewBolt(t, boltDefinition(), map[string]any{"url": at(s.Address), "command": []string{"INCR", "{value}"}})
	if err := bolt.(gstorm.Opener).Open(t.Context(), connectortest.Task(t, 0, 1)); !errors.Is(err, errCluster) {
		t.Errorf("the bolt: %v", err)
	}
	connectortest.Close(t, bolt)
}

func TestAMissingGroupFailsItsCommandAlone(t *testing.T) {
	client, s := server(t)
	do(t, client, "XGROUP", "CREATE", "s", "g", "0", "MKSTREAM")
	fields := gstorm.Fields{"value"}
	connectortest.Refused(t, func() gstorm.Bolt {
		return connectortest.NewBolt(t, boltDefinition(), map[string]any{"url": at(s.Address), "command": []string{"XGROUP", "SETID", "s", "{value}", "0"}})
	}, 0, connectortest.Tuple(fields, "other"), connectortest.Tuple(fields, "g"))
}

func TestAFullServerIsStillRead(t *testing.T) {
	client, server := server(t)
	s := source{t, client, server.Address, "s"}
	s.send("a")
	do(t, client, "XGROUP", "CREATE", "s", "g", "0")
	do(t, client, "CONFIG", "SET", "maxmemory", "1")
	s.begin(nil).Want("a")
}

// Redis 7.0 does not write the count of a group to its log, or to replicas.
func TestARestartOfTheServerIsNoGap(t *testing.T) {
	client, server := server(t, "--appendonly", "yes", "--appendfsync", "always")
	s := source{t, client, server.Address, "s"}
	r := s.begin(nil)
	r.Connected()
	s.send("a", "b")
	r.Want("a", "b")
	r.End()
	s.trim()
	s.send("c")
	server.Restart()
	s.begin(nil).Want("c")
}
