package keeper

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

// started returns a topology whose first commit is on n1 and n2.
func started(t *testing.T, nodes int) *topology {
	t.Helper()
	c := newCountry(t, 1)
	p := &topology{country: c, history: map[uint64]version{}}
	p.mustCommit()
	for i := 2; i <= nodes; i++ {
		c.start(fmt.Sprint("n", i))
	}
	p.replicate("n1", "n1", "n2")
	return p
}

func (p *topology) mustCommit() {
	p.Helper()
	if !p.commit() {
		p.Fatal("no commit")
	}
}

func (p *topology) replicate(from string, to ...string) {
	p.Helper()
	if err := p.nodes[from].Replicate(p.Context(), "carts-1", to); err != nil {
		p.Fatal(err)
	}
}

func (p *topology) wantHolders(when string, want ...string) {
	p.Helper()
	if got := slices.Sorted(slices.Values(p.holders())); !slices.Equal(got, want) {
		p.Fatalf("%s the holders are %v, want %v", when, got, want)
	}
}

func (p *topology) hasFiles(node string) bool {
	_, err := os.Stat(filepath.Join(p.folder, node, "carts-1"))
	return err == nil
}

func TestReplicasMoveWithoutACommit(t *testing.T) {
	p := started(t, 4)
	p.replicate("n1", "n3", "n4")
	p.wantHolders("after the move", "n3", "n4")
	p.stop("n1")
	p.stop("n2")
	p.stop("n3")
	if !p.load() {
		t.Fatal("the state can't be read")
	}
	p.mustCommit()
}

func TestTheFormerHoldersGetTheCommitsUntilAMoveHasEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := started(t, 3)
		p.mustCommit()
		from := p.holders()[0]
		stays := map[string]string{"n1": "n2", "n2": "n1"}[from]
		p.replicate(from, "n1", "n2") // moves may follow each other without a commit
		p.nodes[stays].options.Shunned = func(node string) bool { return node == from }
		p.nodes[stays].lead = map[string]string{} // a worker starts there
		p.copyEnds = make(chan struct{})
		moved := make(chan error)
		go func() { moved <- p.nodes[from].Replicate(t.Context(), "carts-1", []string{stays, "n3"}) }()
		synctest.Wait()
		for number := p.number; p.number < number+3; p.number++ {
			p.history[p.number+1] = version{p.number, p.history[p.number].values}
			if err := p.nodes[stays].Store(t.Context(), &Record{Topology: "carts-1", After: p.number, Number: p.number + 1}); err != nil {
				t.Fatal(err)
			}
			p.wantHolders("during the copy", "n1", "n2")
		}
		close(p.copyEnds)
		if err := <-moved; err != nil {
			t.Fatal(err)
		}
		for range 10 { // by way of any node
			p.mustCommit()
			p.wantHolders("after the move", stays, "n3")
		}
	})
}

func TestAFailedMoveKeepsTheHolders(t *testing.T) {
	p := started(t, 3)
	p.stop("n3")
	if err := p.nodes["n1"].Replicate(t.Context(), "carts-1", []string{"n2", "n3"}); err == nil {
		t.Error("the state has moved to a node that is down")
	}
	p.start("n3")
	if err := p.nodes["n3"].Replicate(t.Context(), "carts-1", []string{"n2", "n3"}); !errors.Is(err, ErrNotHere) {
		t.Errorf("a node without the state moves it: %v", err)
	}
	p.wantHolders("in the end", "n1", "n2")
}

func TestAMoveRestoresAHolderThatHasLostItsFiles(t *testing.T) {
	p := started(t, 3)
	p.stop("n2")
	if err := os.RemoveAll(filepath.Join(p.folder, "n2")); err != nil {
		t.Fatal(err)
	}
	p.start("n2")
	p.replicate("n1", "n2", "n3")
	p.stop("n1")
	p.stop("n3")
	if !p.load() {
		t.Error("n2 is a holder without the state")
	}
}

func TestANodeThatIsBehindOverwritesNoReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := started(t, 3)
		old := p.number
		p.replicate("n1", "n2", "n3")
		p.mustCommit()
		if err := p.nodes["n1"].Commit(t.Context(), &Record{Topology: "carts-1", After: old, Number: p.number + 1}); err == nil {
			t.Fatal("a commit counts that follows an old one")
		}
		synctest.Wait()
		for _, node := range []string{"n2", "n3"} {
			if last, err := p.nodes[node].Last("carts-1"); last != p.number {
				t.Errorf("%s has commit %d, want %d: %v", node, last, p.number, err)
			}
		}
	})
}

func TestACommitInFlightDoesNotUndoAMove(t *testing.T) {
	p := started(t, 3)
	r := &Record{Topology: "carts-1", After: p.number, Number: p.number + 1}
	if err := p.nodes["n1"].Append(r); err != nil { // its decision is delayed
		t.Fatal(err)
	}
	p.replicate("n2", "n2", "n3")
	p.stop("n2")
	p.stop("n3")
	if err := p.nodes["n1"].Commit(t.Context(), r); !errors.As(err, new(*fsm.BehindError)) {
		t.Errorf("the commit of a former holder ends with %v", err)
	}
	p.wantHolders("after the late commit", "n2", "n3")
}

func TestAStaleCopyStaysUntilTwoHoldersConfirm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := started(t, 3)
		p.replicate("n1", "n2", "n3")
		if p.nodes["n1"].Clean(t.Context()); !p.hasFiles("n1") {
			t.Fatal("a copy was removed that a command in flight may name")
		}
		time.Sleep(time.Minute)
		p.stop("n3")
		if p.nodes["n1"].Clean(t.Context()); !p.hasFiles("n1") {
			t.Fatal("a copy was removed while a holder is down")
		}
		p.start("n3")
		for _, k := range p.nodes {
			time.Sleep(time.Minute)
			k.Clean(t.Context())
		}
		if p.hasFiles("n1") || !p.hasFiles("n2") || !p.hasFiles("n3") {
			t.Errorf("n1, n2 and n3 have files: %t, %t, %t", p.hasFiles("n1"), p.hasFiles("n2"), p.hasFiles("n3"))
		}
	})
}

func TestTheHolderIsFoundAfterARecovery(t *testing.T) {
	p := started(t, 3)
	p.state = p.state.Recovered(time.Now(), "")
	p.replicate("n3")
	p.wantHolders("after the search", "n1")
}

// TestALateCopyReplacesNoCommitThatMayCount: n3 gets a commit, and an older copy arrives before the log names n3 as a holder.
func TestALateCopyReplacesNoCommitThatMayCount(t *testing.T) {
	p := started(t, 3)
	var late bytes.Buffer
	err := p.nodes["n1"].Copy(t.Context(), "carts-1", Selection{}, func(uint64) {}, &late)
	arrives := func() error { return p.nodes["n3"].Replace("carts-1", bytes.NewReader(late.Bytes())) }
	r := &Record{Topology: "carts-1", After: p.number, Number: p.number + 1}
	if err := errors.Join(err, arrives(), p.nodes["n3"].Append(r)); err != nil {
		t.Fatal(err)
	}
	for _, when := range []string{"before", "after"} {
		refused := arrives()
		if last, err := p.nodes["n3"].Last("carts-1"); refused == nil || last != r.Number {
			t.Fatalf("%s the decision, n3 has commit %d instead of %d: %v", when, last, r.Number, errors.Join(refused, err))
		}
		if err := p.nodes["n1"].Commit(t.Context(), r); err != nil {
			t.Fatal(err)
		}
	}
}

// TestNoMoveLosesACommit: while messages get lost, replicas move at random, concurrently with commits. Every holder has the last commit.
func TestNoMoveLosesACommit(t *testing.T) {
	for history := range 5 {
		t.Run(fmt.Sprint(history), func(t *testing.T) {
			t.Parallel()
			p := started(t, 4)
			p.faults = true
			running := true
			for range 60 {
				nodes, from := p.up(), p.holders()
				seed.Shared.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
				moved, holder := make(chan error, 1), p.nodes[from[seed.Shared.IntN(len(from))]]
				go func() { moved <- holder.Replicate(t.Context(), "carts-1", nodes[:2]) }()
				for range seed.Shared.IntN(3) {
					running = (running || p.load()) && p.commit()
				}
				<-moved
				p.mu.Lock()
				kept := p.state.Commits["carts-1"]
				p.mu.Unlock()
				for _, node := range kept.Nodes {
					if last, err := p.nodes[node].Last("carts-1"); last < kept.Number {
						t.Fatalf("holder %s has commit %d, want %d: %v", node, last, kept.Number, err)
					}
				}
			}
			p.mu.Lock()
			p.faults = false
			p.mu.Unlock()
			if !p.load() {
				t.Errorf("the state on %v can't be read", p.holders())
			}
		})
	}
}
