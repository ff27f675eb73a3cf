package operator

import "github.com/gstorm/gstorm/internal/sql/value"

// In an entry that is edited, the accumulator of a count or of a sum of integers is a *value.Tally. A row then costs no allocation.

// largestTallied is the size below which integers can be added without an overflow.
const largestTallied = 1 << 62

// tally adds a count and a sum to the accumulator at a place. It returns false, and changes nothing that is stored, if that can't be a tally.
func (s *Store) tally(place *any, sums bool, count, sum int64) bool {
	t, is := (*place).(*value.Tally)
	if !is {
		if t = s.newTally(*place, sums); t == nil {
			return false
		}
		s.assign(place, t)
	}
	if max(t.Sum, sum) >= largestTallied || min(t.Sum, sum) <= -largestTallied {
		return false
	}
	s.tallies = append(s.tallies, tallied{t, *t})
	if t.Count, t.Sum = t.Count+count, t.Sum+sum; t.Count <= 0 {
		t.Count, t.Sum = 0, 0
	}
	return true
}

// newTally returns the tally for an accumulator of Sums, or nil if its sum is no integer.
func (s *Store) newTally(accumulator any, sums bool) *value.Tally {
	made := value.Tally{Sums: sums}
	if row, has := accumulator.([]any); has {
		if made.Count = row[0].(int64); sums {
			if made.Sum, has = row[1].(int64); !has {
				return nil
			}
		}
	}
	t := &s.free.Take(1, 8)[0]
	*t = made
	return t
}

// rowOf returns an accumulator as a Function gets it.
func rowOf(accumulator any) value.Row {
	if t, is := accumulator.(*value.Tally); is {
		return t.Row()
	}
	row, _ := accumulator.([]any)
	return row
}
