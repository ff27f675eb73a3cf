// Package latency stores latencies as distributions, in microseconds, and computes the numbers that users see.
package latency

import (
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Longest is the longest latency that is recorded exactly, in microseconds.
const Longest = int64(time.Hour / time.Microsecond)

// New returns an empty distribution. All distributions from New can be merged.
func New() *hdrhistogram.Histogram { return hdrhistogram.New(1, Longest, 2) }

// Of returns the statistics of a distribution.
func Of(h *hdrhistogram.Histogram) stats.Latency {
	if h.TotalCount() == 0 {
		return stats.Latency{}
	}
	ms := func(us int64) float64 { return float64(us) / 1000 }
	return stats.Latency{
		Count: uint64(h.TotalCount()), Mean: h.Mean() / 1000,
		P50: ms(h.ValueAtQuantile(50)), P99: ms(h.ValueAtQuantile(99)), Max: ms(h.Max()),
	}
}
