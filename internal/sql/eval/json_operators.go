package eval

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// jsonOperators returns PostgreSQL's operators and functions of JSON. Their documents have the type ANY.
func jsonOperators() map[string]compiler {
	step := func(args []Expr) Expr {
		return strict(value.Any.Type(), []Expr{asDocument(args[0]), args[1]}, func(a []any) any { return child(a[0], a[1]) })
	}
	variadic := func(args []Expr) Expr { return descend([]Expr{Arguments(args, "xx*")[0], arrayOf(untyped(args[1:]))}) }
	return map[string]compiler{
		"->":                                   step,
		"->>":                                  asText(step),
		"#>":                                   descend,
		"#>>":                                  asText(descend),
		"JSON_EXTRACT_PATH,JSONB_EXTRACT_PATH": variadic,
		"JSON_EXTRACT_PATH_TEXT,JSONB_EXTRACT_PATH_TEXT": asText(variadic),
		"JSON_BUILD_OBJECT,JSONB_BUILD_OBJECT":           func(args []Expr) Expr { return Expr{Eval: object(untyped(args)).Eval} },
		"JSON_BUILD_ARRAY,JSONB_BUILD_ARRAY":             func(args []Expr) Expr { return Expr{Eval: arrayOf(untyped(args)).Eval} },
		"JSONB_CONCAT": func(args []Expr) Expr {
			args = Arguments(args, "xx")
			return strict(value.Any.Type(), []Expr{asDocument(args[0]), asDocument(args[1])}, mergeJSON)
		},
		"?":  ofDocument("xs", value.Boolean, func(a []any) any { return hasKey(a[0], a[1].(string)) }),
		"?|": hasKeys(true),
		"?&": hasKeys(false),
		"JSON_ARRAY_LENGTH,JSONB_ARRAY_LENGTH": ofDocument("x", value.Integer, func(a []any) any {
			list, is := a[0].([]any)
			if !is {
				value.Fail("%s is no array", value.Show(a[0]))
			}
			return int64(len(list))
		}),
		"JSON_TYPEOF,JSONB_TYPEOF": ofDocument("x", value.Text, func(a []any) any { return cmp.Or(jsonTypes[value.KindOf(a[0])], "string") }),
	}
}

var jsonTypes = map[value.Kind]string{
	value.Boolean: "boolean", value.Integer: "number", value.Exact: "number", value.Double: "number", value.Array: "array", value.Map: "object",
}

// untyped returns expressions whose values keep their own types in a collection.
func untyped(args []Expr) []Expr {
	list := make([]Expr, len(args))
	for i, arg := range args {
		list[i].Eval = arg.Eval
	}
	return list
}

// asDocument parses a STRING. A string of the type ANY is parsed if it has an object or array, as a cell of CSV may.
func asDocument(e Expr) Expr {
	if kind := e.Type.Kind; kind > value.Null && kind < value.Array && kind != value.Text {
		value.Fail("JSON is expected, not %s", e.Type)
	}
	return derived(e, value.Any.Type(), func(row value.Row) any {
		v := e.Eval(row)
		if e.Type.Kind == value.Text {
			return document(v)
		}
		text, _ := v.(string)
		text = strings.TrimSpace(text)
		if strings.HasPrefix(text, "{") || strings.HasPrefix(text, "[") {
			if parsed, ok := parseJSON(text); ok {
				return parsed
			}
		}
		return v
	})
}

func ofDocument(signature string, result value.Kind, compute func(a []any) any) compiler {
	return func(args []Expr) Expr {
		args = Arguments(args, signature)
		args[0] = asDocument(args[0])
		return strict(result.Type(), args, compute)
	}
}

func asText(compile compiler) compiler {
	return func(args []Expr) Expr { return Cast(compile(args), value.Text.Type(), false) }
}

// child returns a member, or an element that is counted from 0 or from the end; nil: there is none.
func child(v, step any) any {
	switch step := step.(type) {
	case string:
		if strings.HasPrefix(step, "$.") || strings.HasPrefix(step, "$[") { // MySQL and DuckDB take a path, and null would hide the mistake
			value.Fail("%s is a path, and not a key: write JSON_VALUE(document, %[1]s)", value.Show(step))
		}
		members, _ := v.(map[string]any)
		return members[step]
	case int64:
		list, _ := v.([]any)
		if step < 0 {
			step += int64(len(list))
		}
		if step >= 0 && step < int64(len(list)) {
			return list[step]
		}
	case nil:
	default:
		value.Fail("%s is neither a key nor an index", value.Show(step))
	}
	return nil
}

// descend compiles #>, whose steps are keys or indexes, as the document needs them.
func descend(args []Expr) Expr {
	return strict(value.Any.Type(), []Expr{asDocument(args[0]), arrayLike(args[1], value.Text.Type())}, func(a []any) any {
		v := a[0]
		for _, step := range a[1].([]any) {
			text, _ := step.(string)
			if index, is := value.Int(text); is && value.KindOf(v) == value.Array {
				step = index
			}
			v = child(v, step)
		}
		return v
	})
}

// mostPairs limits how many elements @> compares in two arrays, because each is compared with each.
const mostPairs = 10_000_000

func containsJSON(whole, part any) bool {
	switch part := part.(type) {
	case map[string]any:
		members, is := whole.(map[string]any)
		for name, wanted := range part {
			if member, has := members[name]; !has || !containsJSON(member, wanted) {
				return false
			}
		}
		return is
	case []any:
		list, is := whole.([]any)
		if len(list)*len(part) > mostPairs {
			value.Fail("@> would compare more than %d pairs of elements: cast the operands to arrays", mostPairs)
		}
		return is && !slices.ContainsFunc(part, func(wanted any) bool {
			return !slices.ContainsFunc(list, func(v any) bool { return containsJSON(v, wanted) })
		})
	}
	return value.KindOf(whole) < value.Array && keyOf(whole) == keyOf(part)
}

// mergeJSON returns the members of two objects. Other documents give an array.
func mergeJSON(a []any) any {
	fits(sizeOf(a))
	merged, list, objects := map[string]any{}, []any{}, 0
	for _, v := range a {
		if members, is := v.(map[string]any); is {
			maps.Copy(merged, members)
			objects++
		}
		if elements, is := v.([]any); is {
			list = append(list, elements...)
		} else {
			list = append(list, v)
		}
	}
	if objects == len(a) {
		return merged
	}
	return list
}

func hasKey(document any, key string) bool {
	members, _ := document.(map[string]any)
	list, _ := document.([]any)
	_, has := members[key]
	return has || slices.Contains(list, any(key)) || document == key
}

// hasKeys compiles ?| and ?&, of which the first key with the decisive result decides.
func hasKeys(decisive bool) compiler {
	return func(args []Expr) Expr {
		return strict(boolean, []Expr{asDocument(args[0]), arrayLike(args[1], value.Text.Type())}, func(a []any) any {
			keys := a[1].([]any)
			if list, _ := a[0].([]any); len(list)*len(keys) > mostPairs {
				value.Fail("?| and ?& compare at most %d pairs of elements: cast the operands to arrays, and use && or @>", mostPairs)
			}
			return decisive == slices.ContainsFunc(keys, func(key any) bool { return key != nil && hasKey(a[0], value.String(key)) == decisive })
		})
	}
}

// Collection compiles the array or map that has the rows of a set-returning function of JSON or of patterns.
func Collection(name string, args []Expr) Expr {
	if name == "REGEXP_SPLIT_TO_TABLE" {
		return functions["REGEXP_SPLIT_TO_ARRAY"](args)
	}
	document := asDocument(Arguments(args, "x")[0])
	if strings.HasSuffix(name, "_KEYS") {
		return functions["MAP_KEYS"]([]Expr{document})
	}
	to := value.ArrayOf(value.Any.Type())
	if strings.HasSuffix(name, "_TEXT") {
		to = value.ArrayOf(value.Text.Type())
	}
	if strings.Contains(name, "_EACH") {
		to.Kind = value.Map
	}
	return Cast(document, to, false)
}
