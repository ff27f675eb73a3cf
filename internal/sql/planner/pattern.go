package planner

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
)

// mostStates limits the size of a pattern whose quantifiers are written out.
const mostStates = 2000

// automaton is a pattern as states. One without a variable is a fork: it takes no row.
type automaton struct{ states []operator.State }

// compilePattern returns the states of a pattern, and those at its beginning. None of them leads to a fork.
func compilePattern(pattern *syntax.Pattern) (states []operator.State, first []int) {
	a := &automaton{}
	if first = a.reach(a.add(pattern, operator.Accept), nil, map[int]bool{}); slices.Contains(first, operator.Accept) {
		syntax.Fail(pattern.At, "a pattern that can match no rows is not supported: one of its variables needs at least one row")
	}
	states = make([]operator.State, len(a.states))
	for i, s := range a.states {
		if s.Variable != "" {
			states[i] = operator.State{Variable: s.Variable, Next: a.reach(s.Next[0], nil, map[int]bool{})}
		}
	}
	return states, first
}

func (a *automaton) state(at int, variable string, next ...int) int {
	if len(a.states) == mostStates {
		syntax.Fail(at, "the pattern is too large: with its quantifiers written out it has more than %d parts. Use + and COUNT in DEFINE", mostStates)
	}
	a.states = append(a.states, operator.State{Variable: variable, Next: next})
	return len(a.states) - 1
}

// add adds a pattern that is followed by the state next, and returns its first state.
func (a *automaton) add(p *syntax.Pattern, next int) int {
	switch {
	case p.Variable != "":
		return a.state(p.At, p.Variable, next)
	case p.Sequence != nil:
		for _, part := range slices.Backward(p.Sequence) {
			next = a.add(part, next)
		}
		return next
	case len(p.Choice) == 1:
		return a.add(p.Choice[0], next)
	case p.Choice != nil:
		var firsts []int
		for _, choice := range p.Choice {
			firsts = append(firsts, a.add(choice, next))
		}
		return a.state(p.At, "", firsts...)
	}
	after, optional := next, p.Most-p.Least
	if p.Most < 0 {
		optional = 1
	}
	for range optional {
		fork := a.state(p.At, "")
		if p.Most < 0 {
			next = fork
		}
		ways := []int{a.add(p.Repeated, next), after}
		if p.Reluctant {
			slices.Reverse(ways)
		}
		a.states[fork].Next, next = ways, fork
	}
	for range p.Least {
		next = a.add(p.Repeated, next)
	}
	return next
}

// reach appends the states that take the next row at a state, the preferred one first.
func (a *automaton) reach(state int, found []int, seen map[int]bool) []int {
	if seen[state] {
		return found
	}
	if seen[state] = true; state == operator.Accept || a.states[state].Variable != "" {
		return append(found, state)
	}
	for _, next := range a.states[state].Next {
		found = a.reach(next, found, seen)
	}
	return found
}

// patternText returns a pattern in a canonical spelling.
func patternText(p *syntax.Pattern) string {
	var parts []string
	for _, part := range slices.Concat(p.Sequence, p.Choice) {
		parts = append(parts, patternText(part))
	}
	switch {
	case p.Variable != "":
		return p.Variable
	case len(parts) == 1:
		return parts[0]
	case p.Sequence != nil:
		return "(" + strings.Join(parts, " ") + ")"
	case p.Choice != nil:
		return "(" + strings.Join(parts, " | ") + ")"
	}
	quantifier := fmt.Sprintf("{%d,%d}", p.Least, p.Most)
	if p.Most < 0 {
		quantifier = fmt.Sprintf("{%d,}", p.Least)
	}
	if p.Reluctant {
		quantifier += "?"
	}
	return patternText(p.Repeated) + quantifier
}

// skipOf returns operator.Match.Skip.
func skipOf(kind, variable string) func(variables []string) int {
	return func(variables []string) int {
		switch kind {
		case "PAST":
			return len(variables)
		case "NEXT":
			return 1
		case "FIRST":
			return slices.Index(variables, variable)
		}
		last := len(variables) - 1
		for last >= 0 && variables[last] != variable {
			last--
		}
		return last
	}
}
