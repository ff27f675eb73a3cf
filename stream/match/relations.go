package match

import (
	"slices"

	"github.com/gstorm/gstorm/connectors/expression"
)

// relation is a comparison with an earlier step without which a condition is false.
type relation struct {
	expression.Relation
	condition int
	name      int // of the step
}

// relations spare the matcher most checks of conditions with a back reference. Each key summarizes the values that its runs
// compare with, so an event that fails against all of them meets no run.
type relations []relation

// operands returns the field and the member of the i-th relation in an event.
func (all relations) operands(e *Event, i int) (field, member *expression.Operand) {
	if e.operands == nil {
		for _, r := range all {
			e.operands = append(e.operands, expression.OperandOf(e.Values[r.Field]), expression.OperandOf(e.Values[r.Member]))
		}
	}
	return &e.operands[2*i], &e.operands[2*i+1]
}

// fail reports whether an event certainly does not fit a condition in a run.
func (all relations) fail(condition int, e *Event, named []*Event) bool {
	for i := range all {
		if r := &all[i]; r.condition == condition && named[r.name] != nil {
			field, _ := all.operands(e, i)
			if _, member := all.operands(named[r.name], i); r.Fails(field, member) {
				return true
			}
		}
	}
	return false
}

// note adds an event that has got some names to the summaries of its key, if it has any.
func (all relations) note(g *group, e *Event, names ...int) {
	for i := range g.members {
		if slices.Contains(names, all[i].name) {
			_, member := all.operands(e, i)
			all[i].Add(&g.members[i], member)
		}
	}
}

// fewRuns is how many runs a key can have without summaries.
const fewRuns = 16

// narrow returns Event.Fits without the conditions that the event fits in no run of its key.
func (all relations) narrow(g *group, e *Event) uint64 {
	if len(all) == 0 || len(g.runs) <= fewRuns {
		g.members = nil
		return e.Fits
	}
	// Summaries keep the values of runs that have ended, until these are the majority.
	if g.members == nil || slices.ContainsFunc(g.members, func(m expression.Members) bool { return m.Len() > 2*len(g.runs) }) {
		g.members = make([]expression.Members, len(all))
		for _, r := range g.runs {
			for name, named := range r.named {
				if named != nil {
					all.note(g, named, name)
				}
			}
		}
	}
	fits := e.Fits
	for i := range all {
		if field, _ := all.operands(e, i); all[i].FailsAll(field, &g.members[i]) {
			fits &^= 1 << all[i].condition
		}
	}
	return fits
}
