package job

import (
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// Sort is a column by which a result is shown.
type Sort struct {
	Column                 int
	Descending, NullsFirst bool
}

// takeOrder returns the ORDER BY of a query. Without a LIMIT it does not change which rows there are, and is cut off the statement.
func takeOrder(s *syntax.Statement) []syntax.Order {
	order := s.Query.Order
	if order != nil && s.Query.Limit == nil {
		s.Query.Order, s.End = nil, s.Query.OrderAt
	}
	return order
}

func resolveOrder(q *syntax.Query, order []syntax.Order, p *planner.Plan) (sorts []Sort) {
	for _, o := range order {
		column := -1
		if n, is := o.Expr.Value.(int64); is && n <= int64(len(p.Columns)) {
			column = int(n) - 1
		} else if len(o.Expr.Names) == 1 {
			column = slices.IndexFunc(p.Columns, func(f value.Field) bool { return strings.EqualFold(f.Name, o.Expr.Names[0].Text) })
		}
		if column < 0 && q.Select != nil && !slices.ContainsFunc(q.Select.Items, func(item syntax.Item) bool { return item.Expr.Kind == syntax.Star }) {
			column = slices.IndexFunc(q.Select.Items, func(item syntax.Item) bool { return alike(item.Expr, o.Expr) })
		}
		if column < 0 {
			syntax.Fail(o.Expr.At, "a result is shown in the order of its own columns: add this to SELECT, and name it here")
		}
		sorts = append(sorts, Sort{column, o.Descending, o.NullsFirst})
	}
	return sorts
}

// alike reports whether two expressions are written in the same way. It is false for those with clauses of their own.
func alike(a, b *syntax.Expr) bool {
	for _, e := range []*syntax.Expr{a, b} {
		if e.Filter != nil || e.Order != nil || e.Over != nil || e.Query != nil || e.Type != nil {
			return false
		}
	}
	return a.Kind == b.Kind && a.Op == b.Op && a.Distinct == b.Distinct && value.Show(a.Value) == value.Show(b.Value) && slices.EqualFunc(a.Args, b.Args, alike) &&
		slices.EqualFunc(a.Names, b.Names, func(x, y syntax.Name) bool { return strings.EqualFold(x.Text, y.Text) })
}
