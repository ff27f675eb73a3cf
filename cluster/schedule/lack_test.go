package schedule

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestLackIsWhatMoreNodesWouldHaveToOffer(t *testing.T) {
	big := Topology{Name: "big", Workers: 3, Whole: true, Components: []Component{{ID: "model", Tasks: []int{1, 2, 3}, Memory: 600}}}
	nodes := []Node{{ID: "a", Slots: 1, Memory: 1000}}
	if diff := cmp.Diff(&Lack{Workers: 2, Tasks: []Need{{Count: 2, Memory: 600}}}, Place(nodes, []Topology{big})[0].Lack); diff != "" {
		t.Error(diff)
	}
	nodes[0].Memory = 0
	if diff := cmp.Diff(&Lack{Workers: 2}, Place(nodes, []Topology{big})[0].Lack); diff != "" {
		t.Error(diff)
	}
	nodes[0].Slots = 3
	if lack := Place(nodes, []Topology{big})[0].Lack; lack != nil {
		t.Errorf("with room for all: %+v", lack)
	}
}
