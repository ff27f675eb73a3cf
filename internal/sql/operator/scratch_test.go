package operator

import (
	"testing"

	"github.com/gstorm/gstorm/internal/value/box"
)

func TestARowThatOutlivesItsStepIsPoisoned(t *testing.T) {
	if !box.Poisons {
		t.Skip("needs -race or -tags poison")
	}
	c := &Context{transient: true}
	kept := c.copyOf([]any{"a"})
	c.beginStep()
	c.copyOf([]any{"a"})
	if kept[0] != box.PoisonText {
		t.Errorf("the row is still %v", kept)
	}
}
