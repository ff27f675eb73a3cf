package eval

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/value"
)

func collections() map[string]compiler {
	return map[string]compiler{
		"ARRAY":                      arrayOf,
		"MAP":                        object,
		"ROW":                        record,
		"[]":                         element,
		".":                          member,
		"CARDINALITY":                cardinality,
		"ARRAY_CONTAINS":             function("ax", value.Boolean, func(a []any) any { return position(a[0].([]any), a[1]) > 0 }),
		"ARRAY_POSITION":             function("ax", value.Integer, func(a []any) any { return position(a[0].([]any), a[1]) }),
		"ARRAY_JOIN,ARRAY_TO_STRING": function("as|s", value.Text, arrayJoin),
		"ARRAY_CONCAT":               arrayConcat,
		"ARRAY_SORT": sameKind("a", func(a []any) any {
			return slices.SortedStableFunc(slices.Values(a[0].([]any)), func(x, y any) int { return strings.Compare(keyOf(x), keyOf(y)) })
		}),
		"ARRAY_DISTINCT": sameKind("a", func(a []any) any {
			seen := map[string]int{}
			return slices.DeleteFunc(slices.Clone(a[0].([]any)), func(v any) bool { seen[keyOf(v)]++; return seen[keyOf(v)] > 1 })
		}),
		"ARRAY_SLICE": sameKind("aii", func(a []any) any {
			list := a[0].([]any)
			to := min(max(a[2].(int64), 0), int64(len(list)))
			return list[min(max(a[1].(int64), 1)-1, to):to:to]
		}),
		"MAP_KEYS": func(args []Expr) Expr {
			return strict(value.ArrayOf(value.Text.Type()), Arguments(args, "m"), func(a []any) any {
				return listOf(slices.Sorted(maps.Keys(a[0].(map[string]any))))
			})
		},
	}
}

// All computes a list of expressions.
func All(list []Func, row value.Row) value.Row {
	values := make(value.Row, len(list))
	for i, f := range list {
		values[i] = f(row)
	}
	return values
}

func keyOf(v any) string { return string(value.AppendKey(nil, v)) }

func position(list []any, wanted any) int64 {
	return int64(slices.IndexFunc(list, func(v any) bool { return v != nil && value.Compare(v, wanted) == 0 })) + 1
}

func arrayConcat(args []Expr) Expr {
	arrays, to := Unified(Arguments(args, "aa"))
	return strict(to, []Expr{{Eval: arrays[0]}, {Eval: arrays[1]}}, func(a []any) any {
		fits(sizeOf(a[0]) + sizeOf(a[1]))
		return append(slices.Clip(a[0].([]any)), a[1].([]any)...)
	})
}

// object compiles a map of keys and values in turn.
func object(args []Expr) Expr {
	if len(args)%2 != 0 {
		value.Fail("it takes keys and values in turn")
	}
	var keys, values []Expr
	for pair := range slices.Chunk(args, 2) {
		keys, values = append(keys, Argument(pair[0], 's')), append(values, pair[1])
	}
	members, to := Unified(values)
	return Expr{Type: value.Type{Kind: value.Map, Element: &to}, Eval: func(row value.Row) any {
		var size budget
		result := make(map[string]any, len(keys))
		for i, key := range keys {
			name, given := key.Eval(row).(string)
			if !given {
				value.Fail("the key of a map is null")
			}
			size += budget(len(name))
			result[name] = size.take(members[i](row))
		}
		return result
	}}
}

func record(args []Expr) Expr {
	to := value.Struct.Type()
	for i, arg := range args {
		to.Fields = append(to.Fields, value.Field{Name: fmt.Sprintf("f%d", i+1), Type: arg.Type})
	}
	return Expr{Type: to, Eval: func(row value.Row) any {
		var size budget
		result := make(map[string]any, len(args))
		for i, arg := range args {
			result[to.Fields[i].Name] = size.take(arg.Eval(row))
		}
		return result
	}}
}

// element compiles an index, counted from 1, or a key.
func element(args []Expr) Expr {
	if kind := args[0].Type.Kind; kind >= value.Map || kind == value.Any && args[1].Type.Kind == value.Text {
		return member(args)
	}
	return strict(args[0].Type.Inner(), Arguments(args, "ai"), func(a []any) any {
		if list, index := a[0].([]any), a[1].(int64); index >= 1 && index <= int64(len(list)) {
			return list[index-1]
		}
		return nil
	})
}

func member(args []Expr) Expr {
	of := args[0].Type
	result := of.Inner()
	if of.Kind == value.Struct && args[1].Constant {
		name, _ := args[1].Eval(nil).(string)
		i := slices.IndexFunc(of.Fields, func(f value.Field) bool { return strings.EqualFold(f.Name, name) })
		if i < 0 {
			value.Fail("there is no field %s in %s", name, of)
		}
		result, args = of.Fields[i].Type, []Expr{args[0], Constant(of.Fields[i].Name)}
	} else if of.Kind != value.Any {
		args = Arguments(args, "ms")
	}
	return strict(result, Arguments(args, "xs"), func(a []any) any {
		members, is := a[0].(map[string]any)
		if !is {
			value.Fail("%s has no field %s", value.Show(a[0]), a[1])
		}
		return members[a[1].(string)]
	})
}
