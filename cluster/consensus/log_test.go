package consensus

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/testkit/porttest"
)

// member is a member of a cluster in this process.
type member struct {
	*Log
	options Options
	ended   chan struct{} // closed when nobody receives from leading any more
	stop    chan struct{}
}

// pace is slow enough for a machine with a high load.
const pace = 0.3

func newMember(t *testing.T, id string) *member {
	m := &member{options: Options{
		ID: id, Folder: t.TempDir(), Pace: pace, Logger: slog.New(slog.NewTextHandler(t.Output(), nil)).With("member", id),
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "tcp", address)
		},
	}}
	m.start(t)
	t.Cleanup(m.end)
	return m
}

// start opens the log, with the same address as before.
func (m *member) start(t *testing.T) {
	t.Helper()
	if m.options.Address == "" {
		m.options.Address = porttest.Address(t)
	}
	listener, err := net.Listen("tcp", m.options.Address)
	if err != nil {
		t.Fatal(err)
	}
	m.options.Listener = listener
	if m.Log, err = Open(m.options); err != nil {
		t.Fatal(err)
	}
	m.ended, m.stop = make(chan struct{}), make(chan struct{})
	go func() {
		defer close(m.ended)
		for {
			select {
			case <-m.Leading():
			case <-m.stop:
				return
			}
		}
	}()
}

func (m *member) end() {
	if m.Log == nil {
		return
	}
	_ = m.Close()
	close(m.stop)
	<-m.ended
	m.Log = nil
}

func (m *member) server() Server { return Server{m.options.ID, m.options.Address, true} }

// newCluster returns a cluster of n voters. The first one leads.
func newCluster(t *testing.T, n int) []*member {
	var all []*member
	for i := range n {
		all = append(all, newMember(t, fmt.Sprint("node-", i)))
	}
	if err := all[0].Bootstrap(all[0].server()); err != nil {
		t.Fatal(err)
	}
	for _, m := range all[1:] {
		byLeader(t, all, "member", func(leader *member) error { return leader.SetServer(m.server()) })
	}
	for _, m := range all { // a member does not vote for one that it does not know yet
		eventually(t, "configuration", func() bool {
			servers, err := m.Servers()
			return err == nil && len(servers) == n
		})
	}
	return all
}

// byLeader calls do with the leader, and again with the current leader, until it succeeds.
func byLeader(t *testing.T, among []*member, what string, do func(leader *member) error) {
	t.Helper()
	eventually(t, what, func() bool { return do(waitForLeader(t, among)) == nil })
}

// waitForLeader waits until one of the members leads.
func waitForLeader(t *testing.T, among []*member) (leader *member) {
	t.Helper()
	eventually(t, "a leader", func() bool {
		for _, m := range among {
			if m.Log != nil && m.Verify() == nil {
				leader = m
				return true
			}
		}
		return false
	})
	return leader
}

// eventually polls a condition, because raft doesn't report when another member has heard of a leader, or of its loss.
func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(30 * time.Second); !holds(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("no %s", what)
		}
	}
}

// submit submits a topology through the current leader.
func submit(t *testing.T, among []*member, name string) {
	t.Helper()
	eventually(t, "submission of "+name, func() bool {
		err := waitForLeader(t, among).Apply(&fsm.Submit{Name: name, Status: fsm.Active})
		var conflict *fsm.ConflictError
		return err == nil || errors.As(err, &conflict) // it was applied, although its leader could not report it
	})
}

// waitFor waits until a member has a topology.
func waitFor(t *testing.T, m *member, name string) {
	t.Helper()
	for limit := time.After(30 * time.Second); ; {
		state, changed := m.State()
		if _, err := state.Topology(name); err == nil {
			return
		}
		select {
		case <-changed:
		case <-limit:
			t.Fatalf("%s does not have %s", m.options.ID, name)
		}
	}
}

func TestAllApplyTheSame(t *testing.T) {
	all := newCluster(t, 3)
	submit(t, all, "words")
	for _, m := range all {
		waitFor(t, m, "words")
	}
	leader := waitForLeader(t, all)
	err := leader.Apply(&fsm.Submit{Name: "words", Status: fsm.Active})
	if conflict := new(fsm.ConflictError); !errors.As(err, &conflict) {
		t.Errorf("submitted twice: %v", err)
	}
	for _, m := range all {
		if m == leader {
			continue
		}
		err := m.Apply(&fsm.Kill{Name: "words"})
		if other := new(NotLeaderError); !errors.As(err, &other) || other.Leader.ID != leader.options.ID || other.Leader.Address != leader.options.Address {
			t.Errorf("a command for one that does not lead: %v", err)
		}
	}
}

// TestLossOfTheLeader checks that one of three members can be lost, and that it catches up when it comes back.
func TestLossOfTheLeader(t *testing.T) {
	all := newCluster(t, 3)
	submit(t, all, "before")
	for round := range 3 {
		lost := waitForLeader(t, all)
		lost.end()
		submit(t, all, fmt.Sprint("meanwhile-", round))
		lost.start(t)
		waitFor(t, lost, fmt.Sprint("meanwhile-", round))
		waitFor(t, lost, "before")
	}
}

// TestAllEndAndComeBack checks that nothing that was confirmed is lost, whether it is in the log or in a snapshot.
func TestAllEndAndComeBack(t *testing.T) {
	all := newCluster(t, 3)
	submit(t, all, "in-the-snapshot")
	for _, m := range all {
		waitFor(t, m, "in-the-snapshot")
		if err := m.Snapshot(); err != nil {
			t.Fatal(err)
		}
	}
	submit(t, all, "in-the-log")
	for _, m := range all {
		m.end()
	}
	for _, m := range all {
		m.start(t)
	}
	submit(t, all, "after")
	for _, m := range all {
		for _, name := range []string{"in-the-snapshot", "in-the-log", "after"} {
			waitFor(t, m, name)
		}
	}
}

// TestOneGrows checks that a single agent is a cluster, which can get more members, and that a minority can't decide anything.
func TestOneGrows(t *testing.T) {
	all := newCluster(t, 1)
	submit(t, all, "alone")
	second := newMember(t, "second")
	byLeader(t, all, "member without a vote", func(leader *member) error {
		return leader.SetServer(Server{second.options.ID, second.options.Address, false})
	})
	waitFor(t, second, "alone")
	if servers, err := all[0].Servers(); err != nil || !slices.Equal(servers, []Server{all[0].server(), {second.options.ID, second.options.Address, false}}) {
		t.Errorf("%+v, %v", servers, err)
	}
	byLeader(t, all, "second vote", func(leader *member) error { return leader.SetServer(second.server()) })
	all = append(all, second)
	submit(t, all, "together")
	waitFor(t, second, "together")
	all[0].end()
	eventually(t, "end of the leadership", func() bool { return second.Leader().ID == "" })
	err := second.Apply(&fsm.Kill{Name: "alone"})
	if other := new(NotLeaderError); !errors.As(err, &other) || !strings.Contains(err.Error(), "a quorum") {
		t.Errorf("one of two: %v", err)
	}
	all[0].start(t)
	leader := waitForLeader(t, all)
	for _, m := range all {
		if m != leader {
			if err := leader.RemoveServer(m.options.ID); err != nil {
				t.Fatal(err)
			}
		}
	}
	submit(t, []*member{leader}, "alone-again")
}

// TestHandOver checks that a leader that is stopped first hands its role to another member.
func TestHandOver(t *testing.T) {
	all := newCluster(t, 3)
	submit(t, all, "words")
	var before *member
	byLeader(t, all, "other leader", func(leader *member) error {
		before = leader
		return leader.HandOver()
	})
	eventually(t, "other leader", func() bool { return waitForLeader(t, all) != before })
}

// TestUnknownCommand checks that a member stops at a command that it doesn't know.
func TestUnknownCommand(t *testing.T) {
	all := newCluster(t, 1)
	submit(t, all, "words")
	if f := all[0].raft.Apply([]byte(`{"do":"levitate","with":{}}`), time.Second); f.Error() != nil {
		t.Fatal(f.Error())
	}
	<-all[0].Failed()
	if unknown := new(fsm.UnknownCommandError); !errors.As(all[0].Err(), &unknown) || unknown.Command != "levitate" {
		t.Errorf("%v", all[0].Err())
	}
	if err := all[0].Apply(&fsm.Kill{Name: "words"}); err == nil {
		t.Error("it goes on")
	}
	if state, _ := all[0].State(); state.Topologies["words"].Status != fsm.Active {
		t.Error("it has applied what came after")
	}
	if err := all[0].Snapshot(); err == nil || errors.Is(err, raft.ErrNothingNewToSnapshot) {
		t.Errorf("its state was written down: %v", err)
	}
}

// TestOlderMember checks that a command is refused, with the name of the member, if a member of the log would not know it and
// would exit. The command can be written when that member was upgraded.
func TestOlderMember(t *testing.T) {
	all := newCluster(t, 3)
	submit(t, all, "words") // all members know this command
	var speaks sync.Map     // ID to protocol
	for _, m := range all {
		speaks.Store(m.options.ID, 2)
	}
	for _, m := range all {
		m.end()
		m.options.AgentInfo = func(id string) AgentInfo {
			protocol, _ := speaks.Load(id)
			return AgentInfo{Name: "machine-" + id, Version: "0.1.0", Protocol: protocol.(int)}
		}
		m.start(t)
	}
	newer := &fsm.SetSecret{Name: "PASSWORD", Sealed: []byte("sealed")}
	speaks.Store("node-1", 1)
	err := waitForLeader(t, all).Apply(newer)
	if old := new(OutdatedError); !errors.As(err, &old) || len(old.Members) != 1 || !strings.Contains(err.Error(), "machine-node-1 (gstorm 0.1.0)") {
		t.Fatalf("one member is too old: %v", err)
	}
	if state, _ := waitForLeader(t, all).State(); len(state.Secrets) > 0 {
		t.Error("it was written all the same")
	}
	submit(t, all, "others")
	speaks.Store("node-1", 2)
	byLeader(t, all, "command of protocol 2", func(leader *member) error {
		err := leader.Apply(newer)
		if state, _ := leader.State(); err == nil && (state.Secrets["PASSWORD"] == nil || state.Protocol != 2) {
			t.Errorf("secrets %v, protocol %d", state.Secrets, state.Protocol)
		}
		return err
	})
}

// TestANewMemberAtAnOldAddress checks that a member that has lost its disk counts as a new one. It doesn't vote or store anything
// in the name of the old member, and can join as a separate member.
func TestANewMemberAtAnOldAddress(t *testing.T) {
	all := newCluster(t, 3)
	leader := waitForLeader(t, all)
	i := (slices.Index(all, leader) + 1) % 3
	old := all[i].server()
	all[i].end()
	fresh := &member{options: all[i].options}
	fresh.options.ID, fresh.options.Folder = "fresh", t.TempDir()
	fresh.start(t)
	t.Cleanup(fresh.end)
	submit(t, all, "first")
	submit(t, all, "second")
	waitFor(t, all[3-slices.Index(all, leader)-i], "second")
	if fresh.Applied() != 0 || fresh.Term() != 0 {
		t.Errorf("it has taken part as %s: up to %d, in term %d", old.ID, fresh.Applied(), fresh.Term())
	}
	byLeader(t, all, "new member", func(leader *member) error { return leader.SetServer(fresh.server()) })
	byLeader(t, all, "removal of the old one", func(leader *member) error { return leader.RemoveServer(old.ID) })
	waitFor(t, fresh, "second")
}
