package eval

import (
	"regexp"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/value"
)

func patterns() map[string]compiler {
	return map[string]compiler{
		"LIKE":  like(""),
		"ILIKE": like("(?i)"),
		"SIMILAR TO": func(args []Expr) Expr {
			args = Arguments(args, "ss")
			compiled := prepared(args[1], func(text string) pattern { return compileRegexp(similarRegexp(text)) })
			return strict(boolean, args, func(a []any) any { return compiled(a[1]).matches(a[0].(string)) })
		},
		"STR_TO_MAP": func(args []Expr) Expr {
			text := value.Text.Type()
			pairs, sides := prepared(Expr{}, compileRegexp), prepared(Expr{}, compileRegexp)
			return strict(value.Type{Kind: value.Map, Element: &text}, Arguments(args, "s|ss"), func(a []any) any {
				members := map[string]any{}
				all := pairs(or(a, 1, ",")).Split(a[0].(string), longest/memberSize+1)
				fits(len(a[0].(string)) + len(all)*memberSize)
				for _, pair := range all {
					if parts := sides(or(a, 2, "=")).Split(pair, 2); len(parts) == 2 {
						members[parts[0]] = parts[1]
					} else if pair != "" {
						members[pair] = nil
					}
				}
				return members
			})
		},
		"REGEXP,REGEXP_LIKE": overloaded(3, flagged("ss", boolean, isMatch), matching("ss", boolean, isMatch)),
		"REGEXP_COUNT": matching("ss", value.Integer.Type(), func(r pattern, a []any) any {
			return int64(len(r.all(a[0].(string))))
		}),
		"REGEXP_EXTRACT": matching("ss|i", value.Text.Type(), func(r pattern, a []any) any {
			return r.extract(a[0].(string), group(r, a))
		}),
		"REGEXP_EXTRACT_ALL": matching("ss|i", value.ArrayOf(value.Text.Type()), func(r pattern, a []any) any {
			n, list := group(r, a), []any{}
			var size budget
			for _, at := range r.all(a[0].(string)) {
				list = append(list, size.take(captured(a[0].(string), at, n)))
			}
			return list
		}),
		"REGEXP_REPLACE": overloaded(4, flagged("sss", value.Text.Type(), replaceMatches), matching("sss", value.Text.Type(), replaceMatches)),
	}
}

func group(r pattern, a []any) int {
	n := or(a, 2, int64(0))
	if n < 0 || n > int64(r.NumSubexp()) {
		value.Fail("the regular expression has no group %d", n)
	}
	return int(n)
}

func matching(signature string, result value.Type, compute func(r pattern, a []any) any) compiler {
	return func(args []Expr) Expr {
		args = Arguments(args, signature)
		compiled := prepared(args[1], compileRegexp)
		return strict(result, args, func(a []any) any { return compute(compiled(a[1]), a) })
	}
}

func like(flags string) compiler {
	return func(args []Expr) Expr {
		args, escape := Arguments(args, "ss|s"), ""
		if len(args) == 3 {
			var known bool
			if escape, known = constantText(args[2]); !known || characters(escape) > 1 {
				value.Fail("ESCAPE takes one character")
			}
		}
		compiled := prepared(args[1], func(text string) pattern { return compileRegexp(flags + likeRegexp(text, escape)) })
		return strict(boolean, args, func(a []any) any { return compiled(a[1]).matches(a[0].(string)) })
	}
}

// similarParts matches what SIMILAR TO reads otherwise than a regular expression, and the escapes and classes in which it does not.
var similarParts = regexp.MustCompile(`(?s)\\.|\[\^?\]?(?:\[:\w+:\]|\\.|[^\]])*\]|[%_.^$]`)

func similarRegexp(pattern string) string {
	return `(?s)\A(?:` + similarParts.ReplaceAllStringFunc(pattern, func(part string) string {
		switch {
		case part == "%":
			return ".*"
		case part == "_":
			return "."
		case len(part) == 1:
			return regexp.QuoteMeta(part)
		}
		return part
	}) + `)\z`
}

func likeRegexp(pattern, escape string) string {
	var translated strings.Builder
	escaped := false
	for _, r := range pattern {
		switch character := string(r); {
		case !escaped && character == escape:
			escaped = true
		case !escaped && r == '%':
			translated.WriteString(".*")
		case !escaped && r == '_':
			translated.WriteString(".")
		default:
			escaped = false
			translated.WriteString(regexp.QuoteMeta(character))
		}
	}
	if escaped {
		value.Fail("the pattern %s ends with its escape character", value.Show(pattern))
	}
	return `(?s)\A` + translated.String() + `\z`
}
