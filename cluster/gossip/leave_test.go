package gossip

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/hashicorp/memberlist"
)

// TestAllAgreeWhoHasLeft checks that an agent of many that leaves properly has left for all others, and has failed for none.
func TestAllAgreeWhoHasLeft(t *testing.T) {
	var all []*agent
	for i := range 8 {
		o := options(fmt.Sprintf("a%d", i))
		if o.usualProbes = true; i > 0 {
			o.Join = []string{all[0].Address()}
		}
		all = append(all, start(t, o))
	}
	want := func(left int) (list []string) {
		for i := range all {
			status := Alive
			if i < left {
				status = Left
			}
			list = append(list, fmt.Sprintf("a%d %s", i, status))
		}
		return list
	}
	for _, a := range all {
		a.waitUntil(t, want(0)...)
	}
	for i, a := range all[:4] {
		if err := a.stop(); err != nil {
			t.Fatal(err)
		}
		for _, other := range all[i+1:] {
			other.waitUntil(t, want(i+1)...)
		}
	}
}

// TestDepartures checks departure messages. They can arrive before the failure is detected, after it, or never, and are valid only
// for one process of an agent.
func TestDepartures(t *testing.T) {
	for name, tc := range map[string]struct {
		departures [2]int64 // before the failure is detected, and after it; 0: none
		want       Status
	}{
		"none":               {[2]int64{}, Failed},
		"before":             {[2]int64{7, 0}, Left},
		"after":              {[2]int64{0, 7}, Left},
		"of an earlier life": {[2]int64{6, 6}, Failed},
	} {
		t.Run(name, func(t *testing.T) {
			a := start(t, options("a"))
			meta, err := json.Marshal(announcement{Meta: options("b").Meta, Began: 7})
			if err != nil {
				t.Fatal(err)
			}
			addDepartures := func(began int64) {
				if began != 0 {
					delegate{a.Gossip}.NotifyMsg(fmt.Appendf(nil, `{"b":%d}`, began))
				}
			}
			b := &memberlist.Node{Name: "b", Meta: meta}
			events{a.Gossip}.NotifyJoin(b)
			addDepartures(tc.departures[0])
			events{a.Gossip}.NotifyLeave(b)
			addDepartures(tc.departures[1])
			a.waitUntil(t, "a alive", "b "+string(tc.want))
		})
	}
}
