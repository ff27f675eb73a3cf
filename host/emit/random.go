package emit

import (
	"math/rand/v2"

	"github.com/gstorm/gstorm/internal/value/cacheline"
)

// Random makes the IDs of edges. They are never 0, because an edge with ID 0 would not change the XOR of its tree.
type Random struct{ *rand.PCG }

// NewRandom returns a generator with the seeds of rand.NewPCG. Its state has a cache line of its own.
func NewRandom(seed1, seed2 uint64) *Random {
	return &Random{cacheline.New(*rand.NewPCG(seed1, seed2))}
}

// Uint64 returns a random number that is not 0.
func (r *Random) Uint64() uint64 {
	for {
		if n := r.PCG.Uint64(); n != 0 {
			return n
		}
	}
}

// Fraction returns a random number in [0,1).
func (r *Random) Fraction() float64 { return rand.New(r.PCG).Float64() }
