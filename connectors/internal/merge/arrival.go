package merge

import (
	"cmp"
	"slices"
	"time"
)

// This file has a replay read files in the order of their arrival. A later file can correct a row of an earlier one, whatever their names and
// event times say.

// Span is the time in which a spout has read a file, in milliseconds since 1970. Offsets store it. Those of 0.4 have zeros, and so come first.
type Span struct {
	Found    int64 `json:"found,omitempty"`    // the same for the files that were found together
	Advanced int64 `json:"advanced,omitempty"` // when its offset has last moved
}

// Extended returns the span of a file whose offset has moved. If the file had no offset before, the span begins at found.
func (s Span) Extended(hadOffset bool, found, now time.Time) Span {
	if !hadOffset {
		s.Found = found.UnixMilli()
	}
	return Span{s.Found, max(s.Found, now.UnixMilli())}
}

// ByArrival returns the ranks of some files for NewOrder. Files whose spans overlap, as those of growing logs do, have the same rank.
func ByArrival(spans []Span) []int {
	order := Sequence(len(spans))
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(spans[a].Found, spans[b].Found) })
	ranks, rank, until := make([]int, len(spans)), -1, int64(0)
	for _, file := range order {
		if rank < 0 || spans[file].Found > until {
			rank++
		}
		ranks[file], until = rank, max(until, spans[file].Advanced)
	}
	return ranks
}

// Sequence returns the ranks by which some files are read one after the other.
func Sequence(files int) []int {
	ranks := make([]int, files)
	for i := range ranks {
		ranks[i] = i
	}
	return ranks
}
