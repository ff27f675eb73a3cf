// Package trend tells steady growth from bursts, noise and values that fill and empty. It is pure.
package trend

import (
	"math"
	"time"
)

// Spans are the times over which growth is measured, the shortest first.
var Spans = []time.Duration{21 * time.Second, 2 * time.Minute, 10 * time.Minute, time.Hour}

const (
	// resolution is how many times as old as its distance from its neighbors a point may be.
	resolution = 20
	// even is the part of the mean growth that each third of a span must have.
	even = 0.6
	// fallen is the part of its highest value at which a series counts as emptied.
	fallen = 0.75
	// peakLasts is for how long the peak before that is remembered.
	peakLasts = 25 * time.Hour
)

// Series has a value over the longest of Spans, in about 150 points. The zero value is empty.
type Series struct {
	points     []point // the oldest first
	high, peak float64 // the highest value since it last fell, and before that
	fell       time.Time
}

// point has the lowest value from its time until the next point.
type point struct {
	at  time.Time
	low float64
}

// Add adds a value, which is not older than the last one.
func (s *Series) Add(at time.Time, value float64) {
	if at.Sub(s.fell) > peakLasts {
		s.peak = 0
	}
	if s.high = max(s.high, value); value < fallen*s.high {
		s.peak, s.high, s.fell = max(s.peak, s.high), value, at
	}
	all := append(s.points, point{at, value})
	for len(all) > 1 && at.Sub(all[1].at) >= Spans[len(Spans)-1] {
		all = all[1:]
	}
	kept := all[:1]
	for i := 1; i < len(all); i++ {
		if before := &kept[len(kept)-1]; i+1 < len(all) && all[i+1].at.Sub(before.at) < at.Sub(all[i].at)/resolution {
			before.low = min(before.low, all[i].low)
		} else {
			kept = append(kept, all[i])
		}
	}
	s.points = kept
}

// Last returns the newest value; 0 for nil.
func (s *Series) Last() float64 {
	if s == nil || len(s.points) == 0 {
		return 0
	}
	return s.points[len(s.points)-1].low
}

// Peak returns the highest value from which the series has fallen by a quarter in the last day; 0: it has not.
func (s *Series) Peak() float64 { return s.peak }

// Growth returns the growth per second if it was steady over a span, and otherwise 0. Steady means that the lowest values of the three thirds
// of the span, and then the newest value, each exceed the one before by about as much.
func (s *Series) Growth(span time.Duration) float64 {
	if !s.covers(span) {
		return 0
	}
	now := s.points[len(s.points)-1].at
	levels := [4]float64{math.Inf(1), math.Inf(1), math.Inf(1), s.Last()}
	oldest := time.Duration(0) // the age of the lowest value of the first third
	for _, p := range s.points {
		if age := now.Sub(p.at); age <= span {
			third := min(int(3*(span-age)/span), 2)
			if third == 0 && p.low < levels[0] {
				oldest = age
			}
			levels[third] = min(levels[third], p.low)
		}
	}
	step := (levels[3] - levels[0]) / 3
	for i := range 3 {
		if rise := levels[i+1] - levels[i]; math.IsInf(levels[i], 1) || rise <= 0 || rise < even*step {
			return 0
		}
	}
	return 3 * step / oldest.Seconds()
}

// Settled reports whether the series is known not to have grown by more than a part of its value over a span. It is true for nil.
func (s *Series) Settled(span time.Duration, part float64) bool {
	if s == nil {
		return true
	}
	if !s.covers(span) {
		return false
	}
	return s.Rise(span) <= part*s.Last()
}

// Rise returns by how much the value has risen over a span, or over the known part of it; 0: it has not.
func (s *Series) Rise(span time.Duration) float64 {
	if s == nil || len(s.points) == 0 {
		return 0
	}
	now, then := s.points[len(s.points)-1].at, s.points[0].low
	for _, p := range s.points {
		if now.Sub(p.at) >= span {
			then = p.low
		}
	}
	return max(s.Last()-then, 0)
}

func (s *Series) covers(span time.Duration) bool {
	return s != nil && len(s.points) > 0 && s.points[len(s.points)-1].at.Sub(s.points[0].at) >= span
}
