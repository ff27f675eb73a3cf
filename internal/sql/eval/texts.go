package eval

import (
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"math"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/gstorm/gstorm/internal/sql/value"
)

func texts() map[string]compiler {
	return map[string]compiler{
		"LOWER":                               cased(strings.ToLower, unicode.ToLower),
		"UPPER":                               cased(strings.ToUpper, unicode.ToUpper),
		"MD5":                                 mapping(func(s string) string { return fmt.Sprintf("%x", md5.Sum([]byte(s))) }),
		"SHA256":                              mapping(func(s string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(s))) }),
		"TO_BASE64":                           mapping(toBase64),
		"INITCAP":                             mapping(initcap),
		"TRANSLATE":                           function("sss", value.Text, translate),
		"OVERLAY":                             function("ssi|i", value.Text, overlay),
		"FORMAT":                              formatted,
		"ASCII":                               function("s", value.Integer, codePoint),
		"CHR":                                 function("i", value.Text, character),
		"OCTET_LENGTH":                        function("s", value.Integer, func(a []any) any { return int64(len(a[0].(string))) }),
		"REVERSE":                             mapping(reverse),
		"LENGTH,CHAR_LENGTH,CHARACTER_LENGTH": function("s", value.Integer, func(a []any) any { return characters(a[0].(string)) }),

		"TRIM,BTRIM": trimming(strings.Trim),
		"LTRIM":      trimming(strings.TrimLeft),
		"RTRIM":      trimming(strings.TrimRight),
		"LPAD":       padding(func(text, pad string) string { return pad + text }),
		"RPAD":       padding(func(text, pad string) string { return text + pad }),

		"STARTS_WITH": predicate(strings.HasPrefix),
		"ENDS_WITH":   predicate(strings.HasSuffix),
		"CONTAINS":    predicate(strings.Contains),

		"||":        concatenate,
		"CONCAT":    func(args []Expr) Expr { return joined(append([]Expr{Constant("")}, args...)) },
		"CONCAT_WS": joined,

		"SUBSTRING,SUBSTR": orPattern(function("si|i", value.Text, func(a []any) any {
			if or(a, 2, int64(0)) < 0 {
				value.Fail("the length of a substring is negative")
			}
			from := clamp(a[1].(int64)) - 1
			if len(a) == 2 {
				return part(a[0].(string), from, math.MaxInt64)
			}
			return part(a[0].(string), from, from+clamp(a[2].(int64)))
		})),
		"LEFT": function("si", value.Text, func(a []any) any {
			text, n := a[0].(string), clamp(a[1].(int64))
			if n < 0 {
				n += characters(text)
			}
			return part(text, 0, n)
		}),
		"RIGHT": function("si", value.Text, func(a []any) any {
			text, n := a[0].(string), clamp(a[1].(int64))
			if n < 0 {
				return part(text, -n, math.MaxInt64)
			}
			return part(text, characters(text)-n, math.MaxInt64)
		}),
		"STRPOS,INSTR": function("ss", value.Integer, func(a []any) any {
			if before, _, found := strings.Cut(a[0].(string), a[1].(string)); found {
				return characters(before) + 1
			}
			return int64(0)
		}),
		"REPLACE": function("sss", value.Text, func(a []any) any {
			text, from, to := a[0].(string), a[1].(string), a[2].(string)
			if from == "" {
				return text
			}
			fits(len(text) + strings.Count(text, from)*(len(to)-len(from)))
			return strings.ReplaceAll(text, from, to)
		}),
		"REPEAT": function("si", value.Text, func(a []any) any { return repeat(a[0].(string), a[1].(int64)) }),
		"SPLIT,STRING_TO_ARRAY": func(args []Expr) Expr {
			return strict(value.ArrayOf(value.Text.Type()), Arguments(args, "ss"), func(a []any) any {
				return split(a[0].(string), a[1].(string))
			})
		},
		"SPLIT_INDEX": function("ssi", value.Text, func(a []any) any { return piece(a[0].(string), a[1].(string), a[2].(int64)) }),
		"SPLIT_PART":  function("ssi", value.Text, splitPart),
	}
}

// countPieces returns how many strings strings.Split gives.
func countPieces(text, separator string) int {
	if separator == "" {
		return utf8.RuneCountInString(text)
	}
	return strings.Count(text, separator) + 1
}

func split(text, separator string) []any {
	fits(len(text) + countPieces(text, separator)*elementSize)
	return listOf(strings.Split(text, separator))
}

func splitPart(a []any) any {
	text, separator, n := a[0].(string), a[1].(string), a[2].(int64)
	if n < 0 {
		n += int64(countPieces(text, separator)) + 1
	}
	found, _ := piece(text, separator, n-1).(string)
	return found
}

func toBase64(text string) string {
	fits(base64.StdEncoding.EncodedLen(len(text)))
	return base64.StdEncoding.EncodeToString([]byte(text))
}

func mapping(f func(string) string) compiler {
	return function("s", value.Text, func(a []any) any { return f(a[0].(string)) })
}

func predicate(f func(text, part string) bool) compiler {
	return function("ss", value.Boolean, func(a []any) any { return f(a[0].(string), a[1].(string)) })
}

func trimming(f func(text, cutset string) string) compiler {
	return function("s|s", value.Text, func(a []any) any { return f(a[0].(string), or(a, 1, " ")) })
}

func padding(join func(text, pad string) string) compiler {
	return function("si|s", value.Text, func(a []any) any {
		text, length, pad := a[0].(string), clamp(a[1].(int64)), or(a, 2, " ")
		missing := length - characters(text)
		if missing <= 0 {
			return part(text, 0, length)
		}
		width := max(characters(pad), 1)
		rest := part(pad, 0, missing%width)
		fits(len(text) + int(min(missing/width, int64(longest)+1))*len(pad) + len(rest))
		return join(text, strings.Repeat(pad, int(missing/width))+rest)
	})
}

func characters(text string) int64 { return int64(utf8.RuneCountInString(text)) }

// clamp keeps sums of positions from overflowing.
func clamp(n int64) int64 { return min(max(n, -1<<40), 1<<40) }

// part returns the characters from one index, counted from 0, up to another.
func part(text string, from, to int64) string {
	begin, end, index := len(text), len(text), int64(0)
	for at := range text {
		if index == max(from, 0) {
			begin = at
		}
		if index >= to {
			end = at
			break
		}
		index++
	}
	return text[min(begin, end):end]
}

// piece returns the part of a text after a number of separators, or nil.
func piece(text, separator string, index int64) any {
	for ; len(separator) == 1 && index >= 0; index-- {
		end := strings.IndexByte(text, separator[0])
		switch {
		case index == 0 && end < 0:
			return text
		case index == 0:
			return text[:end]
		case end < 0:
			return nil
		}
		text = text[end+1:]
	}
	for found := range strings.SplitSeq(text, separator) {
		if index--; index == -1 {
			return found
		}
	}
	return nil
}

func reverse(text string) string {
	var reversed strings.Builder
	reversed.Grow(len(text))
	for text != "" {
		r, size := utf8.DecodeLastRuneInString(text)
		reversed.WriteRune(r)
		text = text[:len(text)-size]
	}
	return reversed.String()
}

func repeat(text string, times int64) string {
	limit(times, text)
	return strings.Repeat(text, int(max(times, 0)))
}

func listOf(texts []string) []any {
	list := make([]any, len(texts))
	for i, text := range texts {
		list[i] = text
	}
	return list
}

func concatenate(args []Expr) Expr {
	if args[0].Type.Kind == value.Array {
		return arrayConcat(args)
	}
	return strict(value.Text.Type(), args, func(a []any) any {
		left, right := textOf(a[0]), textOf(a[1])
		fits(len(left) + len(right))
		return left + right
	})
}

// joined compiles CONCAT_WS, which skips nulls.
func joined(args []Expr) Expr {
	args = Arguments(args, "sx*")
	return Expr{Type: value.Text.Type(), Eval: func(row value.Row) any {
		separator, given := args[0].Eval(row).(string)
		if !given {
			return nil
		}
		var size budget
		values := make([]any, len(args)-1)
		for i, arg := range args[1:] {
			values[i] = size.take(arg.Eval(row))
		}
		return Join(values, separator)
	}}
}

// Join returns the values that are not null as one string. It fails at the size limit of values.
func Join(values []any, separator string) string {
	parts, size := make([]string, 0, len(values)), -len(separator)
	for _, v := range values {
		if v != nil {
			text := textOf(v)
			size += len(separator) + len(text)
			fits(size)
			parts = append(parts, text)
		}
	}
	return strings.Join(parts, separator)
}
