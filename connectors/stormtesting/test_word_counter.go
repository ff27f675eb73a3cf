package stormtesting

import (
	"context"
	"errors"
	"fmt"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
)

// TestWordCounter counts how often it has got each first value of a tuple, and emits that value with its count so far,
// fields word and count: Storm's TestWordCounter. The value must be a string.
type TestWordCounter struct {
	catalog.NoTicks
	counts map[string]int
}

// NewTestWordCounter makes one that has counted nothing.
func NewTestWordCounter() *TestWordCounter { return &TestWordCounter{counts: map[string]int{}} }

// Execute counts one tuple. It implements gstorm.Bolt.
func (b *TestWordCounter) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	values, err := t.Decode()
	if err != nil {
		return err
	}
	if len(values) == 0 {
		return errors.New("the tuple has no values, so there is no word to count")
	}
	word, isText := values[0].(string)
	if !isText {
		return fmt.Errorf("the first value of the tuple is %v, expected a string", values[0])
	}
	b.counts[word]++
	out.Emit(word, b.counts[word])
	return nil
}
