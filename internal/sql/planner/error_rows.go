package planner

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/operator"
)

// tolerate has the nodes from n down make error rows of the updating rows that they can't compute. lookup reads n as its table, or is nil.
func (s *Stage) tolerate(n *operator.Node, lookup *operator.Lookup) {
	own, _ := n.Operator.(*operator.Lookup)
	for i, input := range n.Inputs {
		_, isMessage := input.Operator.(*operator.Calls)
		if notesOf(input).updating && !isMessage && n.MayFail() {
			if n.Tolerance == nil {
				n.Tolerance = &operator.Tolerance{Key: keyPlaces(notesOf(n.Inputs[0])), Lookup: lookup}
			}
			n.Tolerance.Inputs[i], s.tolerant = true, true
		}
		switch {
		case own == nil || i == 0:
			s.tolerate(input, lookup)
		case !own.Versioned: // a version is never retracted
			s.tolerate(input, own)
		}
	}
}

// keyPlaces returns the places of a node's key in its rows, as far as they have it.
func keyPlaces(of *notes) (places []int) {
	for _, c := range of.key {
		if i := slices.Index(of.layout, c); i >= 0 {
			places = append(places, i)
		}
	}
	return places
}

// ReportsErrors reports whether the stage can have error rows and its input does not end, so that operator.Flow.ReportErrors has to be called.
func (s *Stage) ReportsErrors() bool { return s.tolerant && s.endless() }

func (s *Stage) endless() bool {
	return slices.ContainsFunc(s.Inputs, func(in Input) bool {
		if in.Table == nil {
			return s.plan.Stages[in.Stage].endless()
		}
		return !in.Table.Bounded
	})
}
