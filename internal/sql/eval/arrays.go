package eval

import (
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// arrays returns PostgreSQL's functions of arrays. Unlike Flink's, most of them take nulls.
func arrays() map[string]compiler {
	all := map[string]compiler{
		"ARRAY_CAT":    func(args []Expr) Expr { return extended(Arguments(args, "aa")) },
		"ARRAY_APPEND": func(args []Expr) Expr { return extended([]Expr{Arguments(args, "ax")[0], arrayOf(args[1:])}) },
		"ARRAY_PREPEND": func(args []Expr) Expr {
			args = Arguments(args, "xa")
			return extended([]Expr{arrayOf(args[:1]), args[1]})
		},
		"ARRAY_REMOVE": func(args []Expr) Expr {
			args = Arguments(args, "ax")
			return strict(args[0].Type, []Expr{args[0], arrayOf(args[1:])}, func(a []any) any {
				unwanted := a[1].([]any)[0]
				return slices.DeleteFunc(slices.Clone(a[0].([]any)), func(v any) bool {
					return v == nil && unwanted == nil || v != nil && unwanted != nil && value.Compare(v, unwanted) == 0
				})
			})
		},
		"ARRAY_LENGTH": func(args []Expr) Expr {
			if len(args) == 1 {
				return cardinality(args)
			}
			return function("ai", value.Integer, dimension)(args)
		},
		"ARRAY_UPPER": function("ai", value.Integer, dimension),
		"@>":          containment,
		"<@":          func(args []Expr) Expr { return containment([]Expr{args[1], args[0]}) },
		"&&":          sharing(func(shared, _ int) bool { return shared > 0 }),
	}
	tests := logic()
	maps.Copy(tests, regexpFunctions())
	tests["LIKE"], tests["ILIKE"] = corrections()["corrected LIKE"], corrections()["corrected ILIKE"]
	for name := range strings.FieldsSeq("= <> < <= > >= LIKE ILIKE ~ ~* !~ !~*") {
		all[name+" ANY"], all[name+" ALL"] = quantified(tests[name], true), quantified(tests[name], false)
	}
	return all
}

func arrayOf(args []Expr) Expr {
	elements, to := Unified(args)
	return Expr{Type: value.ArrayOf(to), Eval: func(row value.Row) any { return collect(elements, row) }}
}

func cardinality(args []Expr) Expr {
	if kind := Arguments(args, "x")[0].Type.Kind; kind == value.Map {
		return strict(value.Integer.Type(), args, func(a []any) any { return int64(len(a[0].(map[string]any))) })
	}
	return function("a", value.Integer, func(a []any) any { return int64(len(a[0].([]any))) })(args)
}

// dimension returns the length of an array in a dimension. An empty array has no dimensions.
func dimension(a []any) any {
	list, n := a[0].([]any), a[1].(int64)
	for ; n > 1 && len(list) > 0; n-- {
		list, _ = list[0].([]any)
	}
	if n < 1 || len(list) == 0 {
		return nil
	}
	return int64(len(list))
}

// arrayLike converts an operand to an array. A string, such as '{1,2}', gets elements of a type.
func arrayLike(e Expr, element value.Type) Expr {
	if e.Type.Kind == value.Text {
		return Cast(e, value.ArrayOf(element.Loose()), false)
	}
	return Argument(e, 'a')
}

// extended compiles || of an array and an array or element. An array that is null counts as empty.
func extended(args []Expr) Expr {
	sides := make([]Expr, 2)
	for i, arg := range args {
		text, _ := constantText(arg)
		if arg.Type.Kind <= value.Null || arg.Type.Kind == value.Array || strings.HasPrefix(text, "{") {
			sides[i] = arrayLike(arg, args[1-i].Type.Inner())
		} else {
			sides[i] = arrayOf([]Expr{arg})
		}
	}
	lists, to := Unified(sides)
	return Expr{Type: to, Eval: func(row value.Row) any {
		both := collect(lists, row)
		switch {
		case both[0] == nil:
			return both[1]
		case both[1] == nil:
			return both[0]
		}
		return append(slices.Clip(both[0].([]any)), both[1].([]any)...)
	}}
}

// quantified compiles a test of a value with each element of an array, until one has the decisive result.
func quantified(test compiler, decisive bool) compiler {
	return func(args []Expr) Expr {
		array := arrayLike(args[1], args[0].Type)
		holds := test([]Expr{Column(0, args[0].Type), Column(1, array.Type.Inner())}).Eval
		pair := make(value.Row, 2)
		return Expr{Type: boolean, Eval: func(row value.Row) any {
			list, given := array.Eval(row).([]any)
			if !given {
				return nil
			}
			var result any = !decisive
			pair[0] = args[0].Eval(row)
			for _, pair[1] = range list {
				switch holds(pair) {
				case decisive:
					return decisive
				case nil:
					result = nil
				}
			}
			return result
		}}
	}
}

// sharing compiles a test of how many of the second array's elements are in the first one.
func sharing(holds func(shared, all int) bool) compiler {
	return func(args []Expr) Expr {
		lists, _ := Unified([]Expr{arrayLike(args[0], args[1].Type.Inner()), arrayLike(args[1], args[0].Type.Inner())})
		return strict(boolean, []Expr{{Eval: lists[0]}, {Eval: lists[1]}}, func(a []any) any {
			has, shared := map[string]bool{}, 0
			for _, v := range a[0].([]any) {
				has[keyOf(v)] = v != nil
			}
			for _, v := range a[1].([]any) {
				if has[keyOf(v)] {
					shared++
				}
			}
			return holds(shared, len(a[1].([]any)))
		})
	}
}

func containment(args []Expr) Expr {
	if args[0].Type.Kind == value.Array || args[1].Type.Kind == value.Array {
		return sharing(func(shared, all int) bool { return shared == all })(args)
	}
	return strict(boolean, []Expr{asDocument(args[0]), asDocument(args[1])}, func(a []any) any {
		if value.KindOf(a[0]) == value.Array && value.KindOf(a[1]) < value.Array {
			return containsJSON(a[0], []any{a[1]})
		}
		return containsJSON(a[0], a[1])
	})
}

func stringToArray(args []Expr) Expr {
	args = append(Arguments(args, "ss|s"), Constant(nil))
	return Expr{Type: value.ArrayOf(value.Text.Type()), Eval: func(row value.Row) any {
		text, given := args[0].Eval(row).(string)
		separator, separated := args[1].Eval(row).(string)
		list := []any{text}
		switch {
		case !given:
			return nil
		case text == "":
			return []any{}
		case separator != "" || !separated:
			list = split(text, separator)
		}
		null := args[2].Eval(row)
		for i := range list {
			if list[i] == null {
				list[i] = nil
			}
		}
		return list
	}}
}

func arrayJoin(a []any) any {
	list := a[0].([]any)
	if len(a) == 3 {
		list = slices.Clone(list)
		for i := range list {
			if list[i] == nil {
				list[i] = a[2]
			}
		}
	}
	return Join(list, a[1].(string))
}
