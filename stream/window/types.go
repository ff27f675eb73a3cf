package window

import (
	"fmt"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/expression"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/typed"
)

// typesOf returns the gstorm.Outline.Types of a window with these options and inputs.
func typesOf(v catalog.Values, inputs []gstorm.Fields) func([]gstorm.Types) map[string]gstorm.Types {
	return func(ofInputs []gstorm.Types) map[string]gstorm.Types {
		common, results := typed.Common(ofInputs), gstorm.Types{}
		for _, name := range v.Texts("by") {
			results[name] = common[name]
		}
		if !v.Has("fields") {
			results[tuplesField] = typed.Rows(inputs, common)
		}
		for _, f := range v.Named("fields") {
			results[f.Name] = outputType(fmt.Sprint(f.Value), common)
		}
		return map[string]gstorm.Types{gstorm.DefaultStream: results, LateStream: common}
	}
}

// outputType returns the type of an item of the option fields; "": it has none.
func outputType(text string, fields gstorm.Types) string {
	formula, end, aggregates := "", 0, gstorm.Types{}
	for i, c := range callsIn(text) {
		name := fmt.Sprint("_", i)
		formula += text[end:c.from] + name
		end = c.to
		if t := c.resultType(fields); t != "" {
			aggregates[name] = t
		}
	}
	return expression.TypeOf(formula+text[end:], aggregates)
}

// resultType returns the type of an aggregate; "": it has none. A sum of integers has none, because it may exceed 64 bits.
func (c call) resultType(fields gstorm.Types) string {
	inner := c.inner
	if c.kind == Top {
		inner = inner[:max(strings.LastIndexByte(inner, ','), 0)]
	}
	of := expression.TypeOf(inner, fields)
	t, _ := typed.Parse(of) // "" is ANY
	switch {
	case of == "":
		return ""
	case c.kind == Min, c.kind == Max, c.kind == First, c.kind == Last:
		return of
	case (c.kind == Sum || c.kind == Mean) && (t.Kind == value.Exact || t.Kind == value.Double):
		return typed.Text(t.Loose())
	case c.kind == List:
		return "ARRAY<" + of + ">"
	case c.kind == Top:
		return "ARRAY<ROW<`value` " + of + ", `count` BIGINT>>"
	}
	return ""
}
