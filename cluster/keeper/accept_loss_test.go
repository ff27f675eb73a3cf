package keeper

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/disk"
)

// The topology waits while all nodes with the last commit are away. If they are lost for good, it goes on with an older commit or without any, and
// what they have counts no more when they come back.
func TestNodesThatAreLostForGood(t *testing.T) {
	for _, older := range []bool{true, false} {
		t.Run(fmt.Sprint(older), func(t *testing.T) {
			c := newCountry(t, 3)
			c.stop("n2")
			commit := func(node string, after, number uint64) error {
				p := state.Packer{}
				p.Add(&state.Change{Key: state.FolderID, Value: json.RawMessage(`"a"`)})
				p.Add(&state.Change{Component: "cart", State: "n", Key: `["k"]`, Value: fmt.Append(nil, number)})
				return c.nodes[node].Store(t.Context(), &Record{Topology: "carts-1", After: after, Number: number, Changes: p.Text})
			}
			read := func() (values string, err error) {
				var text bytes.Buffer
				if err := c.nodes["n3"].Read(t.Context(), "carts-1", Selection{}, func(uint64) {}, &text); err != nil {
					return "", err
				}
				_, _, err = disk.ReadCopy(&text, func(change *state.Change) error {
					values += change.Key + "=" + string(change.Value) + " "
					return nil
				})
				return values, err
			}
			last, has, want := uint64(0), uint64(0), ""
			if older { // the other node has the first commit
				last, has, want = 1, 1, `["k"]=1 `
				if err := commit("n3", 0, 1); err != nil {
					t.Fatal(err)
				}
			}
			c.stop("n3")
			if err := commit("n1", last, last+1); err != nil {
				t.Fatal(err)
			}
			next := last + 2
			c.start("n3")
			if _, err := c.nodes["n3"].AcceptLoss(t.Context(), "carts-1", next); !errors.As(err, new(*fsm.ConflictError)) {
				t.Errorf("nothing is lost, and yet: %v", err)
			}
			c.stop("n1")
			if _, err := read(); err == nil || !strings.Contains(err.Error(), "gstorm state carts --accept-loss") {
				t.Errorf("without the nodes: %v", err)
			}
			left, err := c.nodes["n3"].AcceptLoss(t.Context(), "carts-1", next)
			if err != nil || left.Has != has {
				t.Fatalf("%+v, %v", left, err)
			}
			if got, err := read(); err != nil || got != want {
				t.Errorf("it goes on with %q, %v, want %q", got, err, want)
			}
			c.start("n1")
			if err := commit("n1", next-1, next+10); !errors.As(err, new(*fsm.BehindError)) {
				t.Errorf("a commit behind the lost one: %v", err)
			}
			if err := commit("n3", next, next+1); err != nil {
				t.Error(err)
			}
		})
	}
}
