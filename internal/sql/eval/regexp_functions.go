package eval

import (
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// regexpFunctions returns PostgreSQL's operators and functions of regular expressions. In these, a dot also matches a line break.
func regexpFunctions() map[string]compiler {
	test := func(flags string, wanted bool) compiler {
		return func(args []Expr) Expr {
			return flagged("ss", boolean, func(r pattern, a []any) any { return r.matches(a[0].(string)) == wanted })(append(args[:2:2], Constant(flags)))
		}
	}
	list := value.ArrayOf(value.Text.Type())
	return map[string]compiler{
		"~": test("", true), "~*": test("i", true), "!~": test("", false), "!~*": test("i", false),
		"REGEXP_SUBSTR": func(args []Expr) Expr {
			return flagged("ss", value.Text.Type(), func(r pattern, a []any) any { return r.extract(a[0].(string), 0) })(Arguments(args, "ss"))
		},
		"REGEXP_MATCH": flagged("ss", list, firstMatch),
		"REGEXP_SPLIT_TO_ARRAY": flagged("ss", list, func(r pattern, a []any) any {
			text, from := a[0].(string), 0
			var pieces []any
			for _, at := range r.all(text) {
				if at[0] < len(text) && at[1] > from {
					pieces = append(pieces, text[from:at[0]])
					from = at[1]
				}
			}
			fits(sizeOf(pieces))
			return append(pieces, text[from:])
		}),
	}
}

// flagged is matching for a function whose optional last argument has PostgreSQL's flags.
func flagged(signature string, result value.Type, compute func(r pattern, a []any) any) compiler {
	return func(args []Expr) Expr {
		args = Arguments(args, signature+"|s")
		flags, known := "", true
		if len(args) > len(signature) {
			flags, known = constantText(args[len(signature)])
		}
		if !known || strings.Trim(flags, "gicnm") != "" {
			value.Fail("the flags are a constant with the letters g, i, c, n and m")
		}
		mode := "(?s)"
		if strings.ContainsAny(flags, "nm") {
			mode = "(?m)"
		}
		if strings.LastIndex(flags, "i") > strings.LastIndex(flags, "c") {
			mode += "(?i)"
		}
		compiled := prepared(args[1], func(text string) pattern { return compileRegexp(mode + wordBoundaries.Replace(text)) })
		return strict(result, args, func(a []any) any { return compute(compiled(a[1]), a) })
	}
}

var wordBoundaries = strings.NewReplacer(`\\`, `\\`, `\y`, `\b`, `\Y`, `\B`)

// overloaded compiles the calls with a number of arguments in one way, and the others in another.
func overloaded(count int, with, otherwise compiler) compiler {
	return func(args []Expr) Expr {
		if len(args) == count {
			return with(args)
		}
		return otherwise(args)
	}
}

func isMatch(r pattern, a []any) any { return r.matches(a[0].(string)) }

// firstMatch returns the groups of the first match, or the match if there are none.
func firstMatch(r pattern, a []any) any {
	text := a[0].(string)
	at := r.FindStringSubmatchIndex(text)
	if at == nil {
		return nil
	}
	var size budget
	var groups []any
	for pair := range slices.Chunk(at[min(2, len(at)-2):], 2) {
		if pair[0] < 0 {
			groups = append(groups, nil)
		} else {
			groups = append(groups, size.take(text[pair[0]:pair[1]]))
		}
	}
	return groups
}

// orPattern compiles SUBSTRING with a regular expression in place of the position.
func orPattern(byPosition compiler) compiler {
	return func(args []Expr) Expr {
		if len(args) != 2 {
			return byPosition(args)
		}
		if text, known := constantText(args[1]); !known || value.Catch(func() { value.Number(text) }) == nil {
			return byPosition(args)
		}
		return flagged("ss", value.Text.Type(), func(r pattern, a []any) any { return r.extract(a[0].(string), min(r.NumSubexp(), 1)) })(args)
	}
}

// all returns the positions of all matches and of their groups. They count against the size limit.
func (p pattern) all(text string) [][]int {
	each := memberSize + elementSize*(p.NumSubexp()+1)
	found := p.FindAllStringSubmatchIndex(text, longest/each+1)
	fits(len(found) * each)
	return found
}

// captured returns a group of a match, or "".
func captured(text string, at []int, group int) string {
	if 2*group >= len(at) || at[2*group] < 0 {
		return ""
	}
	return text[at[2*group]:at[2*group+1]]
}

// replaceMatches computes REGEXP_REPLACE. With flags it is PostgreSQL's, which needs g to replace all matches.
func replaceMatches(r pattern, a []any) any {
	text, replacement, postgres := a[0].(string), a[2].(string), len(a) == 4
	var matches [][]int
	if strings.Contains(or(a, 3, "g"), "g") {
		matches = r.all(text)
	} else {
		matches = r.FindAllStringSubmatchIndex(text, 1)
	}
	limit(int64(len(matches)), replacement)
	pieces := func(add func(string)) {
		from := 0
		for _, at := range matches {
			add(text[from:at[0]])
			expand(replacement, postgres, text, at, add)
			from = at[1]
		}
		add(text[from:])
	}
	size := 0
	pieces(func(piece string) { size += len(piece) })
	fits(size)
	var result strings.Builder
	result.Grow(size)
	pieces(func(piece string) { result.WriteString(piece) })
	return result.String()
}

// expand adds the pieces of one replacement. \1 is a group; so is $1, except for PostgreSQL, which has \& and \\ instead.
func expand(replacement string, postgres bool, text string, at []int, add func(string)) {
	for {
		i := strings.IndexAny(replacement, `$\`)
		if i < 0 || i == len(replacement)-1 {
			add(replacement)
			return
		}
		add(replacement[:i])
		reference := replacement[i : i+2]
		switch digit := reference[1] - '0'; {
		case digit <= 9 && (!postgres || reference[0] == '\\' && digit > 0):
			add(captured(text, at, int(digit)))
		case postgres && reference == `\&`:
			add(captured(text, at, 0))
		case postgres && reference == `\\`:
			add(`\`)
		default:
			reference = reference[:1]
			add(reference)
		}
		replacement = replacement[i+len(reference):]
	}
}
