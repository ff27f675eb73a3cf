package redelivery

import (
	"sync"
	"time"

	"github.com/gstorm/gstorm/internal/sys/backoff"
)

// PoisonAttempts is how often in a row a tuple fails before it can count as poison.
const PoisonAttempts = 5

// Poison tells a tuple that a bolt can't handle from an outage, in which the bolt handles none. The zero value is ready, and any goroutine may use it.
type Poison struct {
	mu     sync.Mutex
	tuples map[uint64]suspect // by fingerprint
}

type suspect struct {
	acked  uint64 // number of the bolt's acks at the tuple's first failure
	proven bool   // it stays poison when its spout replays it
}

// Failed records that a tuple has failed so often in a row, and reports whether it is poison. acked is the number of the bolt's acks.
func (p *Poison) Failed(fingerprint uint64, failures int, acked uint64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.tuples == nil || len(p.tuples) >= maxFailureCounts {
		p.tuples = map[uint64]suspect{}
	}
	s, known := p.tuples[fingerprint]
	if !known || failures == 1 {
		s.acked = acked
	}
	enough := failures >= PoisonAttempts
	s.proven = s.proven || enough && acked > s.acked
	p.tuples[fingerprint] = s
	return s.proven
}

// IsProven reports whether Failed has found a tuple to be poison.
func (p *Poison) IsProven(fingerprint uint64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.tuples[fingerprint].proven
}

// CrashDelay is Delay for poison that crashes its bolt's process. A few dozen such tuples would otherwise keep the bolt restarting.
func CrashDelay(failures int) time.Duration {
	return backoff.Policy{First: Delay(1), Max: 10 * time.Minute}.Delay(failures)
}

// ScatteredDelay is Delay for the tuples of a failed batch that the host can't end. It spreads them over later batches, so that
// one bad tuple does not keep failing the same others. fraction is a random number from 0 to 1.
func ScatteredDelay(failures int, fraction float64) time.Duration {
	return time.Duration(float64(Delay(failures)) * (0.5 + fraction))
}
