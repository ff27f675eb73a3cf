package operator

import (
	"fmt"
	"math"
	"slices"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// mostPartials limits the partial matches of a partition. Aggregates in conditions can double them with each row.
const mostPartials = 100_000

// postponedState stands in a stored search for the state of the row at which no match has been begun yet.
const postponedState = -2

// partial is a match that waits for its next row. Rows are known by their numbers of arrival.
type partial struct {
	state       int
	first, last int64
	// since is the time of the first row, and latest the highest of those of the partial matches that it stands for.
	since, latest int64
	accumulators  value.Row
	trail         *trail // not stored
}

// trail has the variables of a match's rows, from the last.
type trail struct {
	variable string
	before   *trail
}

// search is the state of Match for a partition.
type search struct {
	*Match
	context   *Context
	partition string
	partials  []partial // the preferred one first
	best      *partial  // is complete, and counts unless one of partials gets so
	postponed int64     // the first row at which no match has been begun; 0: none
	fresh     int64     // the row that is being added, and so can still be refused
	again     bool      // the rows have been seen, and their errors reported
}

func (m *Match) load(c *Context, partition string) *search {
	s := &search{Match: m, context: c, partition: partition}
	for _, stored := range m.Searches.Get(partition) {
		v := stored.([]any)
		p := partial{state: int(v[0].(int64)), first: v[1].(int64), last: v[2].(int64), since: v[3].(int64), latest: v[4].(int64), accumulators: v[5:]}
		switch p.state {
		case Accept:
			s.best = &p
		case postponedState:
			s.postponed = p.first
		default:
			s.partials = append(s.partials, p)
		}
	}
	return s
}

// save stores the search, deletes the rows that it can't need from the time now on, and reports whether anything is left.
func (s *search) save(now int64) bool {
	all, first := s.partials, int64(math.MaxInt64)
	if s.best != nil {
		all = append(all, *s.best)
	}
	if s.postponed > 0 {
		all = append(all, partial{state: postponedState, first: s.postponed})
	}
	var stored value.Row
	for _, p := range all {
		stored, first = append(stored, append(value.Row{int64(p.state), p.first, p.last, p.since, p.latest}, p.accumulators...)), min(first, p.first)
	}
	s.Searches.Put(s.partition, stored)
	for n, row := s.row(0); row != nil && (n < first || s.expired(timeAt(row, s.Time), now)); n, row = s.row(n) {
		s.Rows.Put(s.partition+timeKey(n), nil)
	}
	return stored != nil
}

// row returns the first row from a number on, or nil.
func (s *search) row(from int64) (n int64, row value.Row) {
	s.Rows.Scan(s.partition, timeKey(from), func(key string, r value.Row) bool { n, row = value.IntAt(key[len(s.partition):]), r; return false })
	return n, row
}

func (s *search) expired(since, now int64) bool { return s.Within > 0 && now-since >= s.Within }

// decided drops the partial matches that are too old, and reports whether the search has to restart: see conclude.
func (s *search) decided(now int64) bool {
	s.partials = slices.DeleteFunc(s.partials, func(p partial) bool { return s.expired(p.latest, now) })
	return s.exhausted() || s.best != nil && s.expired(s.best.since, now)
}

func (s *search) exhausted() bool { return len(s.partials) == 0 && (s.best != nil || s.postponed > 0) }

// settle concludes the matches that no row from the time now on can change.
func (s *search) settle(now int64) {
	for s.decided(now) {
		s.run(s.conclude())
	}
}

// run passes the rows from a number on through the pattern.
func (s *search) run(from int64) {
	for n, row := s.row(from); row != nil; n, row = s.row(from) {
		at := timeAt(row, s.Time)
		if s.decided(at) {
			from = s.conclude()
			continue
		}
		// Earlier beginnings are preferred. If they don't merge, later ones wait, because a match of an earlier one may skip them.
		if s.postponed == 0 && len(s.partials) > len(s.States) {
			s.postponed = n
		}
		s.step(n, row, s.best == nil && s.postponed == 0)
		switch from = n + 1; {
		case s.best != nil && s.expired(s.best.since, at):
			// It is too long itself, but stands for a later one that is not. The rows that are in time tell which.
			for from, row = s.row(s.best.first); s.expired(timeAt(row, s.Time), at); {
				from, row = s.row(from + 1)
			}
			s.best, s.partials, s.postponed = nil, nil, 0
		case len(s.partials) > mostPartials:
			s.report(fmt.Sprintf("more than %d partial matches of a partition were dropped: narrow DEFINE or WITHIN", mostPartials))
			s.partials = nil
		}
		if s.exhausted() {
			from = s.conclude()
		}
	}
}

// step gives a row to the partial matches, and with begin to a new one.
func (s *search) step(n int64, row value.Row, begin bool) {
	type future struct {
		state        int
		accumulators string
	}
	waiting, places, failed := s.partials, map[future]int{}, s.again
	if at := timeAt(row, s.Time); begin {
		for _, state := range s.First {
			waiting = append(waiting, partial{state: state, first: n, since: at, latest: at, accumulators: make(value.Row, len(s.Running.List))})
		}
	}
	s.partials = nil
	for _, p := range waiting {
		state, fits := &s.States[p.state], false
		if n == s.fresh {
			fits = s.take(&p, state, row)
		} else if err := value.Catch(func() { fits = s.take(&p, state, row) }); err != nil && !failed {
			failed = true
			s.report("a row does not count as " + state.Variable + ": " + err.Error())
		}
		if !fits {
			continue
		}
		if p.last = n; s.again {
			p.trail = &trail{state.Variable, p.trail}
		}
		key := rowKey(p.accumulators)
		for _, p.state = range state.Next {
			if p.state == Accept {
				best := p
				s.best = &best
				return // the others are less preferred
			}
			if i, merged := places[future{p.state, key}]; merged {
				s.partials[i].latest = max(s.partials[i].latest, p.latest)
			} else {
				places[future{p.state, key}], s.partials = len(s.partials), append(s.partials, p)
			}
		}
	}
}

// take adds a row to the accumulators of a partial match, and reports whether it fits a state.
func (s *search) take(p *partial, state *State, row value.Row) bool {
	row = append(append(make(value.Row, 0, len(row)+1+len(p.accumulators)), row...), state.Variable)
	p.accumulators = slices.Clone(p.accumulators)
	s.Running.add(p.accumulators, "", Change{row, 1}, p.last+1)
	return state.Condition == nil || state.Condition(s.Running.results(row, p.accumulators, "")) == true
}

// conclude queues the best match, if there is one, and returns the row at which the search restarts.
func (s *search) conclude() (from int64) {
	if from, s.postponed, s.partials = s.postponed, 0, nil; s.best == nil {
		return from
	}
	// Partial matches don't store the variables of their rows, which would be quadratic. A search from the first row alone finds them.
	alone := &search{Match: s.Match, again: true}
	var rows value.Row
	var numbers []int64
	for n, row := s.row(s.best.first); row != nil && n <= s.best.last; n, row = s.row(n + 1) {
		alone.step(n, row, rows == nil)
		rows, numbers = append(rows, row), append(numbers, n)
	}
	numbers, s.best = append(numbers, s.best.last+1), nil
	if alone.best == nil || alone.best.last != numbers[len(rows)-1] {
		s.report("a match was dropped, because its conditions gave other results the second time")
		return numbers[1]
	}
	variables := make([]string, len(rows))
	for i, t := len(rows)-1, alone.best.trail; t != nil; i, t = i-1, t.before {
		rows[i], variables[i] = append(slices.Clip(rows[i].([]any)), t.variable), t.variable
	}
	s.found(rows)
	skip := s.Skip(variables)
	if skip < 1 {
		s.report("AFTER MATCH SKIP TO names the first row of a match, or a variable without rows; the search resumes at its second row")
	}
	return numbers[max(skip, 1)]
}

func (s *search) report(message string) { s.found(value.Row{message}) }

// found adds an entry to Match.Found.
func (s *search) found(e value.Row) {
	hash := (&Stored{values: len(s.Partition)}).Hash(s.partition)
	s.Found.Put(timeKey(s.context.Next())+hashKey(hash), e)
}

// hashOfFound returns the hash of the partition of an entry of Found. A message has none.
func (m *Match) hashOfFound(e value.Row) uint16 {
	if row, is := e[0].([]any); is {
		return ByColumns(m.Partition).Hash(row)
	}
	return 0
}
