package planner

import (
	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// CompileExpression returns the function of an expression over some columns, for tests that can't be in this package.
func CompileExpression(text string, columns []value.Field) (f eval.Func, err error) {
	statements, err := syntax.Parse("SELECT " + text)
	if err != nil {
		return nil, err
	}
	p, r := newPlanner(&Catalog{}), &relation{}
	err = syntax.Catch(func() {
		for _, field := range columns {
			c := p.newColumn(0, field.Name, field.Type, nil)
			r.layout, r.scope = append(r.layout, c), append(r.scope, binding{name: field.Name, term: p.reference(0, c)})
		}
		f = p.compile(p.bind(statements[0].Query.Select.Items[0].Expr, &scope{bindings: r.scope}), r)
	})
	return f, err
}
