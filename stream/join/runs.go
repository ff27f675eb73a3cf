package join

import (
	"math"
	"slices"

	"github.com/gstorm/gstorm/internal/model/late"
)

// At the end of the input, an inner join, or one with allowed lateness, emits all results and keeps its rows. The next run takes those
// after the watermark again, in order with its own, and omits the results that have none of its own. Rows are told apart by their
// numbers, so none is stored twice.

// runGap separates the numbers of two runs' rows. The first task stores the boundary for all, and no other has had so many more rows.
const runGap = 1 << 36

// runs is how a Join continues after the end of its input.
type runs struct {
	continues bool   // the next run gets its rows
	keepsAll  bool   // it does, and the input has ended
	joined    uint64 // all results among the rows with lower numbers were emitted
}

// resumeAfter takes the result of joinedBelow.
func (j *Join) resumeAfter(joined uint64) {
	j.joined, j.number = joined, max(j.number, joined)
}

// joinedBelow returns runs.joined for the next run.
func (j *Join) joinedBelow() uint64 {
	if j.continues && j.reached == math.MaxInt64 {
		return j.number + runGap
	}
	return j.joined
}

func (j *Join) withoutRepeats(emit func(int64, []*Row)) func(int64, []*Row) {
	if j.joined == 0 {
		return emit
	}
	return func(at int64, rows []*Row) {
		if slices.ContainsFunc(rows, func(r *Row) bool { return r != nil && r.number >= j.joined }) {
			emit(at, rows)
		}
	}
}

// warnOfSplit warns if an earlier run may have deleted the partners of a row.
func (b *bolt) warnOfSplit(at int64) {
	hasKeptRows := b.rules.Tables != nil || b.join.continues && b.join.joined > 0
	if !hasKeptRows && b.policy.Splits(at-b.rules.Within) {
		b.policy.WarnOfSplit(late.SplitJoin)
	}
}
