package eval

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/value"
)

func documents() map[string]compiler {
	return map[string]compiler{
		"JSON_VALUE": querying(value.Text, func(v any, _ bool) any {
			if kind := value.KindOf(v); kind == value.Null || kind >= value.Array {
				return nil
			}
			return value.String(v)
		}),
		"JSON_QUERY": querying(value.Text, func(v any, found bool) any {
			if !found {
				return nil
			}
			return jsonOf(v)
		}),
		"JSON_EXISTS":         querying(value.Boolean, func(_ any, found bool) any { return found }),
		"PARSE_JSON":          function("s", value.Any, func(a []any) any { return document(a[0]) }),
		"TO_JSON,JSON_STRING": function("x", value.Text, func(a []any) any { return jsonOf(a[0]) }),
		"IS JSON":             function("s", value.Boolean, func(a []any) any { _, valid := parseJSON(a[0].(string)); return valid }),
		"JSON_OBJECT":         encoding(object),
		"JSON_ARRAY":          encoding(arrayOf),
	}
}

// encoding compiles a collection as JSON text. Its values keep their own types.
func encoding(build compiler) compiler {
	return func(args []Expr) Expr {
		return strict(value.Text.Type(), []Expr{build(untyped(args))}, func(a []any) any { return jsonOf(a[0]) })
	}
}

// document parses a string. Other values are documents already.
func document(v any) any {
	text, is := v.(string)
	if !is {
		return v
	}
	parsed, valid := parseJSON(text)
	if !valid {
		value.Fail("%s is not valid JSON", value.Show(text))
	}
	return parsed
}

var pathStep = regexp.MustCompile(`^(?:\.([^.\["*]+)|\."([^"]*)"|\['([^']*)'\]|\[(\d{1,9})\])`)

// jsonPath returns the names and indexes of a path such as $.items[0].name.
func jsonPath(path string) (steps []any) {
	rest, rooted := strings.CutPrefix(strings.TrimPrefix(path, "lax "), "$")
	for rest != "" || !rooted {
		step := pathStep.FindStringSubmatch(rest)
		if step == nil || !rooted {
			value.Fail("the JSON path %s is not supported: it has names and indexes, such as '$.items[0].name'", value.Show(path))
		}
		if index, err := strconv.Atoi(step[4]); err == nil {
			steps = append(steps, index)
		} else {
			steps = append(steps, step[1]+step[2]+step[3])
		}
		rest = rest[len(step[0]):]
	}
	return steps
}

func querying(result value.Kind, compute func(v any, found bool) any) compiler {
	return func(args []Expr) Expr {
		args = Arguments(args, "xs")
		path := prepared(args[1], jsonPath)
		return strict(result.Type(), args, func(a []any) any {
			v, found := document(a[0]), true
			for _, step := range path(a[1]) {
				list, _ := v.([]any)
				members, _ := v.(map[string]any)
				if name, is := step.(string); is {
					v, found = members[name]
				} else if v, found = nil, step.(int) < len(list); found {
					v = list[step.(int)]
				}
			}
			return compute(v, found)
		})
	}
}
