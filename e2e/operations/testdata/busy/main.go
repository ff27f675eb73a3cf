// A topology whose bolt computes all the time, for tests of profiles.
package main

import (
	"context"
	"iter"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/plugin"
)

func main() {
	b := gstorm.NewBuilder("busy-go")
	b.Spout("numbers", func() gstorm.Spout { return gstorm.Reliable(numbers) }).Output("default", "n")
	b.BoltFunc("work", work).From("numbers", "", gstorm.Shuffle)
	plugin.Main(b.Topology())
}

func numbers(ctx context.Context, _ *gstorm.TaskContext) iter.Seq2[gstorm.Values, error] {
	return func(yield func(gstorm.Values, error) bool) {
		for n := 0; ctx.Err() == nil && yield(gstorm.Values{n}, nil); n++ {
		}
	}
}

func work(_ context.Context, t *gstorm.Tuple, _ *gstorm.Collector) error {
	n, err := t.Int("n")
	if compute(uint64(n)) == 0 {
		panic("zero")
	}
	return err
}

//go:noinline
func compute(n uint64) uint64 {
	for range 20_000_000 {
		n = n*6364136223846793005 + 1442695040888963407
	}
	return n | 1
}
