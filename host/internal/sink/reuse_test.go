package sink

import (
	"bytes"
	"slices"
	"testing"

	"github.com/gstorm/gstorm"
)

// A sink may finish a group while a checkpoint that has it again is not encoded yet.
func TestACheckpointHasAGroupThatWasWrittenMeanwhile(t *testing.T) {
	o := newOutbox("out", 0, make(chan struct{}, 1))
	o.most = 1
	o.name("state", true)
	keep := func(row string) {
		if err := o.Keep(&gstorm.Tuple{Source: &gstorm.Source{}, JSON: []byte(row)}, 0, ""); err != nil {
			t.Fatal(err)
		}
	}
	write := func() {
		o.First().Spent = true
		o.Written("")
	}
	keep(`["a"]`)
	keep(`["b"]`)
	o.Seal(1)
	o.decide()
	write()
	changes := o.Seal(2)
	write()
	keep(`["c"]`)
	keep(`["d"]`)
	if got := slices.Collect(changes); len(got) != 1 || !bytes.Contains(got[0].Value, []byte(`["b"]`)) {
		t.Errorf("the checkpoint has %v", got)
	}
}
