package intake

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/gstorm/gstorm/host/acker"
)

const testTimeout = 30 * time.Second

// timedTable is a table with a clock that advances by seconds.
type timedTable struct {
	*InFlight
	now      Moment
	timedOut []uint64
	asked    bool
}

func newTimedTable(tuples int) *timedTable {
	table := &timedTable{InFlight: NewInFlight(testTimeout, nil)}
	table.add(tuples)
	return table
}

func (t *timedTable) add(tuples int) (first uint64) {
	tuple := Tuple{Input: &Input{}, Lineage: acker.First(acker.Edge{Root: acker.NewRoot(1, 1), ID: 1}, 0, 0, 0)}
	return t.Add(slices.Repeat([]Tuple{tuple}, tuples)...)
}

func (t *timedTable) answer(id uint64) { t.Answer(id, id, func(uint64, *Tuple) {}) }

// pass lets seconds pass, with or without backpressure.
func (t *timedTable) pass(seconds int, blocked bool) {
	for range seconds {
		t.now.Wall += time.Second
		if !blocked {
			t.now.Own += time.Second
		}
		t.asked = t.Expire(t.now, func(id uint64, _ *Tuple) { t.timedOut = append(t.timedOut, id) })
	}
}

func (t *timedTable) expect(test *testing.T, want ...uint64) {
	test.Helper()
	if !slices.Equal(t.timedOut, want) {
		test.Fatalf("after %v, %v have timed out, want %v", t.now.Wall, t.timedOut, want)
	}
}

// A bolt answers in order, each tuple in less than the timeout, and may have read ahead. It skips some tuples.
func TestOnlySkippedTuplesTimeOut(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(1, 60).Draw(t, "tuples")
		table := newTimedTable(n)
		if rapid.Bool().Draw(t, "reads ahead") {
			table.SetHandled(table.HeartbeatID(), false)
		}
		var skipped []uint64
		for id := uint64(1); id <= uint64(n); id++ {
			if rapid.IntRange(0, 9).Draw(t, "skip") == 0 {
				skipped = append(skipped, id)
				continue
			}
			table.pass(rapid.IntRange(0, 29).Draw(t, "work"), false)
			table.pass(rapid.SampledFrom([]int{0, 0, 100}).Draw(t, "backpressure"), true)
			table.answer(id)
		}
		table.SetHandled(table.HeartbeatID(), true)
		table.pass(31, false)
		if !slices.Equal(table.timedOut, skipped) {
			t.Fatalf("%v have timed out, and %v were skipped", table.timedOut, skipped)
		}
	})
}

func TestTuplesBehindASlowOneDoNotTimeOut(t *testing.T) {
	table := newTimedTable(900)
	table.pass(30, false)
	table.expect(t)
	for range 10 {
		table.pass(30, false)
		table.add(1)
	}
	table.expect(t, 1)
	if n := table.Awaited(); n != 909 {
		t.Errorf("%d tuples are awaited, want all but the first", n)
	}
}

func TestABoltThatNeverAnswersIsAskedAndItsTuplesAreForgotten(t *testing.T) {
	table := newTimedTable(3)
	table.pass(8, false)
	if !table.asked {
		t.Fatal("no heartbeat is wanted")
	}
	table.SetHandled(table.HeartbeatID(), false)
	table.pass(31, false)
	table.expect(t, 1, 2, 3)
	table.pass(30, false)
	table.add(1)
	if table.Len() != 1 {
		t.Errorf("%d tuples are in the table, want only the new one", table.Len())
	}
}

func TestASkippedTupleTimesOutUnderLastingBackpressure(t *testing.T) {
	table := newTimedTable(2)
	table.answer(2)
	table.pass(100, true)
	table.expect(t)
	table.answer(table.add(1))
	table.pass(1, true)
	table.expect(t, 1)
}

// A batching bolt handles its groups one after the other. It skips the first tuple, while new ones keep coming.
func TestTuplesWaitForTheirBatch(t *testing.T) {
	table := newTimedTable(50)
	table.SetTimeout(testTimeout, true)
	for id := uint64(50); id > 1; id-- {
		table.pass(10, false)
		table.answer(id)
	}
	table.expect(t)
	for range 4 {
		table.pass(10, false)
		table.answer(table.add(1))
	}
	table.expect(t, 1)
}
