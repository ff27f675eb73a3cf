package keeper

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/disk"
)

func (c *country) holders() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state.Commits["carts-1"].Nodes
}

func TestALargeCommitHasMoreTimeToReachTheSecondNode(t *testing.T) {
	value := json.RawMessage(`"` + strings.Repeat("x", 15_000_000) + `"`)
	changes := state.Pack([]state.Change{{Component: "cart", State: "items", Key: "[1]", Value: value}})
	for rate, want := range map[int][]string{12_000_000: {"n1", "n2"}, 4_000_000: {"n1"}} {
		synctest.Test(t, func(t *testing.T) {
			c := newCountry(t, 2) // a small commit has a second
			c.bytesPerSecond = rate
			if err := c.nodes["n1"].Commit(t.Context(), &Record{Topology: "carts-1", Number: 1, Changes: changes}); err != nil {
				t.Fatal(err)
			}
			if got := c.holders(); !slices.Equal(got, want) {
				t.Errorf("with %d bytes a second the commit is on %v, want %v", rate, got, want)
			}
		})
	}
}

func TestANewSecondNodeGetsTheCommitsThatCameDuringItsCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCountry(t, 1)
		c.copyEnds = make(chan struct{})
		first := c.nodes["n1"]
		for number := range uint64(9) {
			if number == 3 {
				c.start("n2")
			}
			changes := state.Pack([]state.Change{{Component: "cart", State: "items", Key: "[" + string(rune('0'+number)) + "]", Value: json.RawMessage("1")}})
			for range 2 { // as if the answer was lost
				if err := first.Commit(t.Context(), &Record{Topology: "carts-1", After: number, Number: number + 1, Changes: changes}); err != nil {
					t.Fatal(err)
				}
			}
			synctest.Wait()
		}
		if got := c.holders(); len(got) != 1 {
			t.Fatalf("during the copy the commit is on %v", got)
		}
		close(c.copyEnds)
		synctest.Wait()
		if got := c.holders(); !slices.Equal(got, []string{"n1", "n2"}) {
			t.Fatalf("after the copy the commit is on %v", got)
		}
		c.stop("n1")
		var text bytes.Buffer
		even := Selection{Has: func(c *state.Change) bool { return c.Key[1]%2 == 0 }}
		if err := c.nodes["n2"].Read(t.Context(), "carts-1", even, func(uint64) {}, &text); err != nil {
			t.Fatal(err)
		}
		keys := ""
		_, number, err := disk.ReadCopy(&text, func(c *state.Change) error {
			keys += c.Key
			return nil
		})
		if keys != "[0][2][4][6][8]" || number != 9 || err != nil {
			t.Errorf("the second node has %s as of commit %d, %v", keys, number, err)
		}
	})
}

func TestABacklogIsLimited(t *testing.T) {
	b, err := newBacklog(t.TempDir(), 0)
	if err != nil {
		t.Fatal(err)
	}
	defer b.close()
	b.most = 10
	for number, full := range []bool{false, false, true} {
		if err := b.add(&Record{Number: uint64(number + 1), Changes: make([]byte, 6)}); (err != nil) != full {
			t.Errorf("commit %d: %v", number+1, err)
		}
	}
}

func TestASecondNodeThatReturnsKeepsItsTables(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCountry(t, 1)
		last := uint64(0)
		commit := func(size int) {
			value := json.RawMessage(strings.Repeat("1", size))
			changes := state.Pack([]state.Change{{Component: "cart", State: "items", Key: fmt.Sprintf("[%d]", last), Value: value}})
			if err := c.nodes["n1"].Commit(t.Context(), &Record{Topology: "carts-1", After: last, Number: last + 1, Changes: changes, Sorts: true}); err != nil {
				t.Fatal(err)
			}
			last++
			synctest.Wait()
		}
		commit(65 << 20)
		commit(1)
		c.start("n2")
		commit(1)
		table := filepath.Join(c.folder, "n2", "carts-1", "0-1.table")
		first, err := os.Stat(table)
		if err != nil {
			t.Fatal(err)
		}
		c.stop("n2")
		commit(1)
		c.start("n2")
		commit(1)
		if again, err := os.Stat(table); err != nil || !os.SameFile(first, again) || len(c.holders()) != 2 {
			t.Fatalf("the state is on %v, and the table of n2 was replaced or is gone: %v", c.holders(), err)
		}
		values := uint64(0)
		if number, err := c.nodes["n2"].Visit("carts-1", func(*state.Change) error { values++; return nil }); err != nil || number != last || values != last {
			t.Errorf("n2 has %d values as of commit %d, want %d: %v", values, number, last, err)
		}
	})
}
