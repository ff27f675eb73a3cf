package flowsql

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/sql/syntax"
)

// notInNames matches what a prefix of a field does not have, as in the built-in join.
var notInNames = regexp.MustCompile(`[^\pL\pN_]+`)

// rightKey returns the names that the right side of a join has for its key.
func rightKey(s *gstorm.TableStep) gstorm.Fields {
	names := plan.Names(s.Options["right"])
	if names == nil {
		return s.Fields
	}
	if len(names) != len(s.Fields) {
		fail(s, "join has %d fields of the left side, and %d of the right one", len(s.Fields), len(names))
	}
	return names
}

// rename gives the key of a join's right side the names of the left one.
func (c *script) rename(s *gstorm.TableStep, in *relation) *relation {
	s = new(*s)
	s.Op = "join" // for messages
	key, fields := rightKey(s), in.fields()
	need(s, in, key...)
	items := make([]string, len(fields))
	for i, name := range fields {
		if place := key.Index(name); place >= 0 {
			fields[i] = s.Fields[place]
		}
		items[i] = syntax.Quote(name) + " AS " + syntax.Quote(fields[i])
	}
	unique(s, fields, "leave the one of the right side out with project first")
	return c.view(s, "SELECT %s FROM %s", strings.Join(items, ", "), in.name)
}

// join translates a join of two tables, or a lookup in a table. The result has the fields that the built-in join would make.
func (c *script) join(s *gstorm.TableStep, left, right *relation) *relation {
	on, isOuter := [2]gstorm.Fields{s.Fields, rightKey(s)}, s.Options["outer"] == true
	need(s, left, on[0]...)
	need(s, right, on[1]...)
	if s.Options["lateness"] != nil {
		fail(s, "lateness is for a join with within: this one takes rows at any time")
	}
	var conditions, items []string
	for i, name := range on[0] {
		l, r := "l."+syntax.Quote(name), "r."+syntax.Quote(on[1][i])
		if conditions = append(conditions, l+" = "+r); isOuter {
			l = fmt.Sprintf("COALESCE(%s, %s)", l, r)
		}
		items = append(items, l+" AS "+syntax.Quote(name))
	}
	fields, names, origins := joinedFields(s, on, [2]*relation{left, right})
	unique(s, fields, "rename one with map before the join")
	for side, in := range []*relation{left, right} {
		for _, field := range in.fields() {
			if !on[side].Contains(field) {
				items = append(items, fmt.Sprintf("%c.%s AS %s", "lr"[side], syntax.Quote(field), syntax.Quote(names[side][field])))
			}
		}
	}
	r := c.view(s, "SELECT %s FROM %s ON %s", strings.Join(items, ", "), joinedTables(s, left, right), strings.Join(conditions, " AND "))
	r.origins, r.trustsKey = origins, r.key == nil && (left.trustsKey || right.trustsKey)
	isInner := !isOuter && s.Options["left"] != true
	r.optional = optionalFields(s, on, [2]*relation{left, right}, names)
	findsOne := func(side int, in *relation) bool { return in.key != nil && containsAll(on[side], in.key) }
	isOneToMany := findsOne(0, left) && !findsOne(1, right)
	switch {
	case !r.updating:
	case isInner && isOneToMany && right.key != nil: // the planner's key also has that of the left side
		r.key = renamed(right.key, names[1])
	case r.key != nil:
	case findsOne(0, left) && findsOne(1, right):
		r.key = on[0]
	case !isOuter && findsOne(1, right) && left.key != nil:
		r.key = renamed(left.key, names[0])
	case !isOuter && left.key != nil && right.key != nil:
		r.key = slices.Compact(slices.Sorted(slices.Values(slices.Concat(renamed(left.key, names[0]), renamed(right.key, names[1])))))
	}
	return r
}

// optionalFields returns relation.optional for a join. names is as joinedFields returns it.
func optionalFields(s *gstorm.TableStep, on [2]gstorm.Fields, sides [2]*relation, names [2]map[string]string) (optional []string) {
	mayBeMissing := [2]bool{s.Options["outer"] == true, s.Options["outer"] == true || s.Options["left"] == true}
	for side, in := range sides {
		for _, field := range in.fields() {
			if !on[side].Contains(field) && (mayBeMissing[side] || slices.Contains(in.optional, field)) {
				optional = append(optional, names[side][field])
			}
		}
	}
	return optional
}

// joinedTables returns the FROM clause of a join, without its condition.
func joinedTables(s *gstorm.TableStep, left, right *relation) string {
	kind := "JOIN"
	if s.Options["outer"] == true {
		kind = "FULL JOIN"
	} else if s.Options["left"] == true {
		kind = "LEFT JOIN"
	}
	switch {
	case s.Options["table"] != true:
		return fmt.Sprintf("%s l %s %s r", left.name, kind, right.name)
	case left.updating:
		fail(s, "join with the option table looks up events, and this flow is a table, or has running values or windows that replace each other: remove the option, so that the result follows both tables")
	case s.Options["outer"] == true:
		fail(s, "outer is for a join of two tables: remove the option table, or use left")
	}
	return fmt.Sprintf("(SELECT *, PROCTIME() AS %s FROM %s) l %s %s FOR SYSTEM_TIME AS OF l.%[1]s AS r", hidden, left.name, kind, right.name)
}

// origin is the side of a join from which a field has come, and its name there.
type origin struct{ prefix, name string }

// joinedFields returns the fields of a join's result, for each side the names that its fields have there, and their origins. A name that an earlier
// join has found ambiguous stays so.
func joinedFields(s *gstorm.TableStep, on [2]gstorm.Fields, sides [2]*relation) (fields gstorm.Fields, names [2]map[string]string, origins map[string]origin) {
	fields, origins = slices.Clone(on[0]), map[string]origin{}
	originOf := func(side int, field string) origin {
		return cmp.Or(sides[side].origins[field], origin{notInNames.ReplaceAllString(plan.Names(s.Options["sides"])[side], "_"), field})
	}
	for side, in := range sides {
		names[side] = map[string]string{}
		other := 1 - side
		for _, field := range in.fields() {
			if place := on[side].Index(field); place >= 0 {
				names[side][field] = on[0][place]
				continue
			}
			from, name := originOf(side, field), field
			hasThatName := func(rival string) bool {
				return !on[other].Contains(rival) && (rival == field || originOf(other, rival).name == field)
			}
			if on[0].Contains(field) || slices.ContainsFunc(sides[other].fields(), hasThatName) {
				name = from.prefix + "_" + from.name
				for n := 2; from.isAmong(origins) && fields.Contains(name); n++ { // a table is joined again
					name = fmt.Sprintf("%s_%d_%s", from.prefix, n, from.name)
				}
			}
			fields, names[side][field], origins[name] = append(fields, name), name, from
		}
	}
	return fields, names, origins
}

func (o origin) isAmong(origins map[string]origin) bool {
	return slices.Contains(slices.Collect(maps.Values(origins)), o)
}

func renamed(fields []string, names map[string]string) []string {
	result := make([]string, len(fields))
	for i, name := range fields {
		result[i] = names[name]
	}
	return result
}
