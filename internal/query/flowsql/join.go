package flowsql

import (
	"fmt"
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
	fields, names := joinedFields(s, on, [2]gstorm.Fields{left.fields(), right.fields()})
	unique(s, fields, "rename one with map before the join")
	for side, in := range []*relation{left, right} {
		for _, field := range in.fields() {
			if !on[side].Contains(field) {
				items = append(items, fmt.Sprintf("%c.%s AS %s", "lr"[side], syntax.Quote(field), syntax.Quote(names[side][field])))
			}
		}
	}
	r := c.view(s, "SELECT %s FROM %s ON %s", strings.Join(items, ", "), joinedTables(s, left, right), strings.Join(conditions, " AND "))
	findsOne := func(side int, in *relation) bool { return in.key != nil && containsAll(on[side], in.key) }
	switch {
	case r.key != nil || !r.updating:
	case findsOne(0, left) && findsOne(1, right):
		r.key = on[0]
	case !isOuter && findsOne(1, right) && left.key != nil:
		r.key = renamed(left.key, names[0])
	case !isOuter && left.key != nil && right.key != nil:
		r.key = slices.Compact(slices.Sorted(slices.Values(slices.Concat(renamed(left.key, names[0]), renamed(right.key, names[1])))))
	}
	return r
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

// joinedFields returns the fields of a join's result, and for each side the names that its fields have there.
func joinedFields(s *gstorm.TableStep, on, sides [2]gstorm.Fields) (fields gstorm.Fields, names [2]map[string]string) {
	fields, prefixes := slices.Clone(on[0]), plan.Names(s.Options["sides"])
	for side, own := range sides {
		names[side] = map[string]string{}
		for _, name := range own {
			if place := on[side].Index(name); place >= 0 {
				names[side][name] = on[0][place]
				continue
			}
			names[side][name] = name
			if other := 1 - side; on[0].Contains(name) || sides[other].Contains(name) && !on[other].Contains(name) {
				names[side][name] = notInNames.ReplaceAllString(prefixes[side], "_") + "_" + name
			}
			fields = append(fields, names[side][name])
		}
	}
	return fields, names
}

func renamed(fields []string, names map[string]string) []string {
	result := make([]string, len(fields))
	for i, name := range fields {
		result[i] = names[name]
	}
	return result
}
