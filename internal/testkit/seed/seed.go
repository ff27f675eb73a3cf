// Package seed gives random tests their seed, which is GSTORM_SEED. It is 1 in make test and the gate, and fresh in make test-all.
package seed

import (
	"fmt"
	"iter"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
)

// stride is the distance between the ranges of two consecutive seeds.
const stride = 1 << 20

var value = sync.OnceValue(func() uint64 {
	seed, err := Parse(os.Getenv("GSTORM_SEED"))
	if err != nil {
		panic(err)
	}
	fmt.Fprintf(os.Stderr, "random tests use GSTORM_SEED=%d\n", seed)
	return seed
})

// Parse returns the seed that a value of GSTORM_SEED stands for, or an error that says which values are valid.
func Parse(text string) (uint64, error) {
	if text == "" {
		return 1, nil
	}
	seed, err := strconv.ParseUint(text, 10, 32)
	if err != nil || seed == 0 {
		return 0, fmt.Errorf("GSTORM_SEED is %q: set it to a whole number from 1 to 4294967295, or unset it", text)
	}
	return seed, nil
}

// Value returns GSTORM_SEED, or 1 if it is not set, as under a plain go test. The first call prints the seed, so the output of a
// package that fails has it. Value panics if the variable is not a positive number of 32 bits.
func Value() uint64 { return value() }

// Rand returns a new generator that depends only on Value and stream.
func Rand(stream uint64) *rand.Rand { return rand.New(rand.NewPCG(Value(), stream)) }

// First returns the first of the consecutive seeds of a test that tries many. It is 0 if Value is 1.
func First() uint64 { return (Value() - 1) * stride }

// Range yields n consecutive seeds, beginning with First. Before them it yields failed, the seeds with which the test has ever failed.
func Range[N int | int64 | uint64](n N, failed ...N) iter.Seq[N] {
	return func(yield func(N) bool) {
		for _, seed := range failed {
			if !yield(seed) {
				return
			}
		}
		for i := range uint64(max(n, 0)) {
			if !yield(N(First() + i)) {
				return
			}
		}
	}
}

// Shared is a generator for faults that several goroutines inject. Its sequence depends only on Value, but which call gets which number
// depends on the order of the goroutines and on the tests that have run before.
var Shared = rand.New(new(lockedSource))

type lockedSource struct {
	mu     sync.Mutex
	random *rand.Rand
}

func (s *lockedSource) Uint64() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.random == nil { // only tests that draw a number print the seed
		s.random = Rand(0)
	}
	return s.random.Uint64()
}
