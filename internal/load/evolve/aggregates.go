package evolve

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/stream/window"
)

// spaces matches string literals, and the white space between them.
var spaces = regexp.MustCompile("(?s)('(?:[^'\\\\]|\\\\.)*'|\"(?:[^\"\\\\]|\\\\.)*\"|`[^`]*`)|\\s+")

// flat returns the aggregates of a window in the order in which it stores them, without white space.
func flat(outputs ...window.Output) (list []string) {
	for _, o := range outputs {
		for _, aggregate := range o.Aggregates {
			list = append(list, spaces.ReplaceAllString(aggregate, "$1"))
		}
	}
	return list
}

func functionOf(aggregate string) string {
	function, _, _ := strings.Cut(aggregate, "(")
	return function
}

// sharesAggregates reports whether two windows have an aggregate or the name of one in common.
func sharesAggregates(o, n *part) bool {
	return overlap(flat(o.Aggregates...), flat(n.Aggregates...)) || slices.ContainsFunc(o.Aggregates, func(a window.Output) bool { return outputOf(n, a.Name) != nil })
}

// output is a field of a window, with the place of its first aggregate.
type output struct {
	window.Output
	first int
}

func outputOf(d *part, name string) *output {
	first := 0
	for _, o := range d.Aggregates {
		if o.Name == name {
			return &output{o, first}
		}
		first += len(o.Aggregates)
	}
	return nil
}

func (o *output) String() string { return strings.Join(o.Aggregates, " and ") }

// arrange decides which stored aggregate each aggregate of a new window continues; -1: none. A field continues all its aggregates or none, because a
// quotient of a full sum and a partial count would be wrong. types is window.Conversion.Types.
func (d *deciding) arrange(o, n *part) (from []int, types map[int]string) {
	types = map[int]string{}
	stored := flat(o.Aggregates...)
	for _, fresh := range n.Aggregates {
		own, places := flat(fresh), make([]int, len(fresh.Aggregates))
		name, before := ref{n.ID, fresh.Name}, outputOf(o, fresh.Name)
		for i, aggregate := range own {
			if places[i] = slices.Index(stored, aggregate); before != nil && slices.Contains(flat(before.Output), aggregate) {
				places[i] = before.first + slices.Index(flat(before.Output), aggregate)
			}
		}
		renamed := slices.IndexFunc(d.edits, func(e edit) bool { return e.verb == Rename && e.from.component == o.ID && e.to == name })
		switch old := (ref{o.ID, fresh.Name}); {
		case renamed >= 0:
			places = d.renameAggregates(d.edits[renamed], outputOf(o, d.edits[renamed].from.state), own)
		case before != nil && d.clearing(old) != nil:
			places = nil
			d.addRow(Row{State: name.String(), Plan: IsReset, Details: strings.Join(fresh.Aggregates, " and ")})
		case !slices.Contains(places, -1):
		case before != nil:
			places = nil
			keep := ""
			if sameFunctions(flat(before.Output), own) {
				keep = fmt.Sprintf(", or %s to continue with the stored values", flag(Rename, old.String()+"="+name.String()))
			}
			d.refuse(old, size{}, "%s was %s and is %s now, so open windows would mix both: add %s to start it empty%s", old, before, &output{Output: fresh}, flag(Reset, old.String()), keep+d.orRebuild(n))
		default:
			places = nil
			d.addRow(Row{State: name.String(), Plan: IsNew, Details: strings.Join(fresh.Aggregates, " and ") + ", which lacks the earlier tuples of open windows"})
			if h := d.inv.components[o.ID]; h != nil && h.hasFloor {
				d.Warnings = append(d.Warnings, fmt.Sprintf("%s is new, so it is partial in open windows, and in closed ones that late rows correct: %s --write computes it from all rows",
					name, rebuildChoice(d.version.RebuildName(n.ID))))
			}
		}
		converted, conflict := retypeAggregates(o, n, &output{fresh, len(from)}, places)
		maps.Copy(types, converted)
		if conflict != "" {
			places = nil
			old := ref{o.ID, fresh.Name}
			if before == nil {
				old.state = "" // the stored field has another name
			}
			d.refuse(old, size{}, "%s: %s, so open windows would mix both: add %s to start it empty%s", old, conflict, flag(Reset, old.String()), d.orRebuild(n))
		}
		if places == nil {
			places = slices.Repeat([]int{-1}, len(own))
		}
		from = append(from, places...)
	}
	for _, gone := range o.Aggregates {
		if before := outputOf(o, gone.Name); outputOf(n, gone.Name) == nil && !slices.Contains(from, before.first) {
			d.addRow(Row{State: ref{o.ID, gone.Name}.String(), Plan: IsDropped, Details: before.String() + " of the open windows"})
		}
	}
	return from, types
}

// retypeAggregates returns the types to which the stored values of a field are converted, or the change of a type that they can't follow.
func retypeAggregates(o, n *part, field *output, places []int) (types map[int]string, conflict string) {
	types = map[int]string{}
	for i, place := range places {
		before, after := o.Compared[place], n.Compared[field.first+i]
		continues, converts := window.Retype(field.Aggregates[i], before, after)
		if !continues {
			return nil, fmt.Sprintf("the values of %s were %s and are %s now", field.Aggregates[i], cmp.Or(before, "untyped"), cmp.Or(after, "untyped"))
		}
		if converts {
			types[field.first+i] = after
		}
	}
	return types, ""
}

func (d *deciding) renameAggregates(e edit, before *output, own []string) (places []int) {
	if before == nil || !sameFunctions(flat(before.Output), own) {
		d.refuse(e.from, size{}, "%s: the stored values are not those of the same aggregate functions", e.flag())
		return nil
	}
	for i := range own {
		places = append(places, before.first+i)
	}
	return places
}

func sameFunctions(a, b []string) bool {
	return slices.EqualFunc(a, b, func(x, y string) bool { return functionOf(x) == functionOf(y) })
}
