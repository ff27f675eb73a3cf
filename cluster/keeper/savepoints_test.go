package keeper

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/state"
)

// twoCommits returns the only node of a cluster, whose topology has committed the values 1 and then 2.
func twoCommits(t *testing.T) *Keeper {
	k := newCountry(t, 1).nodes["n1"]
	for i, value := range []string{"1", "2"} {
		changes := state.Pack([]state.Change{{Component: "cart", Key: "[]", Value: []byte(value)}})
		if err := k.Store(t.Context(), &Record{Topology: "carts-1", After: uint64(i), Number: uint64(i + 1), Changes: changes}); err != nil {
			t.Fatal(err)
		}
	}
	return k
}

func TestAForkLeavesOutAnUndecidedCommit(t *testing.T) {
	k := twoCommits(t)
	if err := k.Append(&Record{Topology: "carts-1", After: 2, Number: 3, Changes: state.Pack([]state.Change{{Component: "cart", Key: "[]", Value: []byte("3")}})}); err != nil {
		t.Fatal(err)
	}
	if number, err := k.Fork(t.Context(), "carts-1", "saved", 0); number != 2 || err != nil {
		t.Fatalf("commit %d, %v", number, err)
	}
	got := ""
	if _, err := k.Visit("saved", func(c *state.Change) error {
		got += string(c.Value)
		return nil
	}); got != "2" || err != nil {
		t.Errorf("the savepoint has %q (%v)", got, err)
	}
	if _, err := k.Fork(t.Context(), "carts-1", "other", 7); !errors.Is(err, ErrNotHere) {
		t.Errorf("a commit that the node lacks: %v", err)
	}
}

func TestADamagedLastCommitIsNotReadAsTheOneBefore(t *testing.T) {
	k := twoCommits(t)
	log := filepath.Join(k.options.Folder, "carts-1", "0.log")
	info, err := os.Stat(log)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(log, info.Size()-1); err != nil {
		t.Fatal(err)
	}
	if err := k.Each(t.Context(), "carts-1", func(*state.Change) error { return nil }); err == nil || !strings.Contains(err.Error(), "damaged") {
		t.Errorf("the error is %v", err)
	}
}

func TestAFailedFillKeepsTheState(t *testing.T) {
	k, broken := twoCommits(t), errors.New("the source breaks off")
	if err := k.Fill("carts-1", 9, func(add func(*state.Change) error) error {
		return errors.Join(add(&state.Change{Component: "cart", Key: "[]", Value: []byte("9")}), broken)
	}); !errors.Is(err, broken) {
		t.Errorf("the error is %v", err)
	}
	if number, err := k.Last("carts-1"); number != 2 || err != nil {
		t.Errorf("the node has commit %d (%v)", number, err)
	}
}
