package spill_test

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/spill/spilltest"
)

func TestASorterYieldsTheLastValueOfEachKeyInOrder(t *testing.T) {
	for name, c := range map[string]struct{ puts, valueBytes, evictEvery int }{
		"one run":                {puts: 100, valueBytes: 5},
		"merges in memory":       {puts: 4000, valueBytes: 50_000},
		"merges of merges, disk": {puts: 30_000, valueBytes: 100, evictEvery: 20},
	} {
		t.Run(name, func(t *testing.T) {
			random := rand.New(rand.NewPCG(1, 2))
			var s spill.Sorter
			s.SpillTo(new(spilltest.Store).Disk())
			model := map[string]string{}
			for i := range c.puts {
				key, value := strconv.Itoa(random.IntN(500))[1:], ""
				if random.IntN(10) > 0 {
					value = strconv.Itoa(i) + strings.Repeat("x", random.IntN(c.valueBytes))
				}
				model[key] = value
				s.Put([]byte(key), []byte(value))
				if c.evictEvery > 0 && i%c.evictEvery == 0 {
					if err := s.Evict(1); err != nil {
						t.Fatal(err)
					}
				}
			}
			for range 2 {
				var keys []string
				for key, value := range s.All {
					if keys = append(keys, string(key)); string(value) != model[string(key)] {
						t.Fatalf("%q has %.10q, want %.10q", key, value, model[string(key)])
					}
				}
				if want := slices.Sorted(maps.Keys(model)); !slices.Equal(keys, want) {
					t.Fatalf("the keys are %q, want %q", keys, want)
				}
			}
		})
	}
}
