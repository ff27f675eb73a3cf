package host

import (
	"testing"

	"github.com/gstorm/gstorm/host/internal/watermark"
)

// SetFreeTuples makes spouts wait for slower ones after so few tuples, until the test has ended.
func SetFreeTuples(t *testing.T, n uint64) {
	before := watermark.FreeTuples
	watermark.FreeTuples = n
	t.Cleanup(func() { watermark.FreeTuples = before })
}
