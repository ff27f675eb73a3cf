package expression

import (
	"github.com/expr-lang/expr/ast"

	"github.com/gstorm/gstorm/internal/sql/dialect"
)

// Relation is a comparison of a field with a member of another one, such as ip != login.ip, without which a condition is false.
// Testing it on operands that were prepared once takes a small fraction of the time of the condition.
type Relation struct {
	Field, Other, Member string

	compute  func(a, b scalar) scalar
	swapped  bool // the member is on the left
	equality bool
	ordering bool
}

// Operand is a value that was prepared for Relation.Fails.
type Operand struct {
	value scalar
	// What queries compare the value as, when they order it and when they test for equality. They may convert it if the other differs.
	orderedAs, equalAs kinds
}

// kinds is a set of kinds. Numbers are all real.
type kinds uint8

// converted has more than one kind.
const converted = ^kinds(0)

// as returns what a query compares an operand as.
func (r *Relation) as(o *Operand) kinds {
	if r.ordering {
		return o.orderedAs
	}
	return o.equalAs
}

// mayConvert reports whether the relation may convert operands of these kinds.
func (r *Relation) mayConvert(k kinds) bool { return k&(k-1) != 0 }

// OperandOf prepares a value of a tuple.
func OperandOf(value any) Operand {
	o := Operand{value: scalarOf(value)}
	if o.value.kind != null {
		o.orderedAs = 1 << o.value.hashed().kind
		o.equalAs = o.orderedAs
	}
	if o.value.kind == text {
		ordered, equal := dialect.IsText(o.value.text)
		if !ordered {
			o.orderedAs = converted
		}
		if !equal {
			o.equalAs = converted
		}
	}
	return o
}

// Fails reports whether the comparison is certainly false.
func (r *Relation) Fails(field, member *Operand) bool {
	if r.mayConvert(r.as(field) | r.as(member)) {
		return false
	}
	if r.swapped {
		field, member = member, field
	}
	s := r.compute(field.value, member.value)
	return s.kind == truth && s.whole == 0
}

// Relations returns the relations among the parts of a condition that are joined by and.
func (e *Expression) Relations() []Relation {
	if e.typed != nil {
		return e.typed.relations()
	}
	return relationsIn(e.program.Node())
}

func relationsIn(node ast.Node) []Relation {
	n, ok := node.(*ast.BinaryNode)
	switch {
	case !ok:
		return nil
	case n.Operator == "and" || n.Operator == "&&":
		return append(relationsIn(n.Left), relationsIn(n.Right)...)
	case wanted[n.Operator] == 0:
		return nil
	}
	for i, sides := range [][2]ast.Node{{n.Left, n.Right}, {n.Right, n.Left}} {
		if chain, optional := sides[1].(*ast.ChainNode); optional {
			sides[1] = chain.Node
		}
		field, isField := sides[0].(*ast.IdentifierNode)
		member, isMember := sides[1].(*ast.MemberNode)
		if !isField || !isMember {
			continue
		}
		other, isName := member.Node.(*ast.IdentifierNode)
		if name, isText := member.Property.(*ast.StringNode); isName && isText {
			return []Relation{{
				Field: field.Value, Other: other.Value, Member: name.Value,
				compute: operators[n.Operator], swapped: i == 1, equality: n.Operator == "==", ordering: n.Operator != "==" && n.Operator != "!=",
			}}
		}
	}
	return nil
}

// Members summarizes the members that a field is compared with. The zero value has none.
type Members struct {
	n           int
	kinds       kinds
	least, most scalar
	unordered   bool                // not all can be compared with each other
	all         map[scalar]struct{} // only for ==
}

// Len returns how many members were added.
func (m *Members) Len() int { return m.n }

// hashed returns a scalar that is the same for all that are equal.
func (s scalar) hashed() scalar {
	if f, isNumber := s.float(); isNumber {
		return scalar{kind: real, real: f}
	}
	return s
}

// Add adds a member to a summary.
func (r *Relation) Add(m *Members, member *Operand) {
	s := member.value
	m.kinds |= r.as(member)
	if m.n++; m.n == 1 {
		m.least, m.most, m.all = s, s, map[scalar]struct{}{}
	}
	if r.equality {
		m.all[s.hashed()] = struct{}{}
		return
	}
	switch below := ordered(s, m.least, less); {
	case below.kind != truth:
		m.unordered = true
	case below.whole == 1:
		m.least = s
	case ordered(s, m.most, more).whole == 1:
		m.most = s
	}
}

// FailsAll reports whether the comparison is certainly false for all members of a summary.
func (r *Relation) FailsAll(field *Operand, m *Members) bool {
	if r.mayConvert(r.as(field) | m.kinds) {
		return false
	}
	if !r.equality {
		return !m.unordered && r.Fails(field, &Operand{value: m.least}) && r.Fails(field, &Operand{value: m.most})
	}
	_, unknown := m.all[scalar{}]
	_, found := m.all[field.value.hashed()]
	return !unknown && !found && field.value.kind != unsure
}
