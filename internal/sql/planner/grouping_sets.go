package planner

import (
	"fmt"
	"slices"

	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// groupSets is group for several sets of keys. It repeats each row for each set, with the number of the set and with copies of the
// keys that are null unless they are in it. Keys of all sets need no copy, so a window stays one.
func (p *planner) groupSets(r *relation, at int, sets [][]*term, terms []*term) *relation {
	in := func(set []*term, key *term) bool {
		return slices.ContainsFunc(set, func(t *term) bool { return t.key == key.key })
	}
	all := collect(slices.Concat(sets...), func(*term) bool { return true })
	varying, common := divide(all, func(key *term) bool {
		return slices.ContainsFunc(sets, func(set []*term) bool { return !in(set, key) })
	})
	r, columns := p.extend(r, varying...)
	sources, members := r.indexes(columns), make([][]bool, len(sets))
	var totals []value.Row
	for n, set := range sets {
		for _, key := range varying {
			members[n] = append(members[n], in(set, key))
		}
		if len(set) == 0 {
			totals = append(totals, append(make(value.Row, len(varying)), int64(n)))
		}
	}
	r = r.then(&operator.Expand{More: func(row value.Row) []value.Row {
		copies := make([]value.Row, len(sets))
		for n := range copies {
			copies[n] = append(make(value.Row, len(sources), len(sources)+1), int64(n))
			for i, source := range sources {
				if members[n][i] {
					copies[n][i] = row[source]
				}
			}
		}
		return copies
	}}, "Repeat for %d grouping sets", len(sets))
	var facts []*term
	for _, set := range sets {
		facts = append(facts, fact("set", "("+nameTerms(set)+")", set...))
	}
	noteClause(r.node, "GROUP BY", facts...)

	width, copies := len(r.layout), map[string]*column{}
	for _, key := range varying {
		copies[key.key] = p.columnOf(key)
		r.layout = append(r.layout, copies[key.key])
	}
	number := p.newColumn(at, "grouping set", value.Integer.Type(), nil)
	r.layout = append(r.layout, number)

	var substitute func(t *term) *term
	substitute = func(t *term) *term {
		switch {
		case copies[t.key] != nil:
			return p.reference(t.at, copies[t.key])
		case in(common, t), t.aggregate != nil && t.aggregate.over == nil:
			return t
		case t.op != "GROUPING":
			return p.mapArgs(t, substitute)
		}
		bits := make([]int64, len(sets))
		for _, arg := range t.args {
			if !in(all, arg) {
				syntax.Fail(arg.at, "GROUPING takes columns of GROUP BY, and %s is none", arg.text)
			}
			for n, set := range sets {
				if bits[n] <<= 1; !in(set, arg) {
					bits[n]++
				}
			}
		}
		return p.newTerm(t.at, fmt.Sprint("grouping ", bits), []*term{p.reference(t.at, number)}, func(args []eval.Expr) eval.Expr {
			return eval.Expr{Type: t.shape.Type, Eval: func(row value.Row) any { return bits[args[0].Eval(row).(int64)] }}
		})
	}
	for i, t := range terms {
		terms[i] = substitute(t)
	}
	return p.group(r, at, slices.Concat(common, p.references(r.layout[width:])), terms, totals...)
}
