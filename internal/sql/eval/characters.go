package eval

import (
	"math"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// fitsMapped is fits for the result of strings.Map.
func fitsMapped(text string, convert func(rune) rune) {
	if len(text) <= longest/utf8.UTFMax {
		return
	}
	size := 0
	for _, r := range text {
		size += max(utf8.RuneLen(convert(r)), 0)
	}
	fits(size)
}

// cased compiles UPPER or LOWER. A letter can have more bytes in the other case.
func cased(whole func(string) string, each func(rune) rune) compiler {
	return function("s", value.Text, func(a []any) any {
		fitsMapped(a[0].(string), each)
		return whole(a[0].(string))
	})
}

func initcap(text string) string {
	inWord := false
	convert := func(r rune) rune {
		first := !inWord
		inWord = unicode.IsLetter(r) || unicode.IsDigit(r)
		if first {
			return unicode.ToUpper(r)
		}
		return unicode.ToLower(r)
	}
	fitsMapped(text, convert)
	inWord = false
	return strings.Map(convert, text)
}

func translate(a []any) any {
	replacements, to := map[rune]rune{}, a[2].(string)
	for _, from := range a[1].(string) {
		r, size := utf8.DecodeRuneInString(to)
		to = to[size:]
		if size == 0 {
			r = -1 // strings.Map drops it
		}
		if _, has := replacements[from]; !has {
			replacements[from] = r
		}
	}
	convert := func(r rune) rune {
		if other, has := replacements[r]; has {
			return other
		}
		return r
	}
	fitsMapped(a[0].(string), convert)
	return strings.Map(convert, a[0].(string))
}

func overlay(a []any) any {
	text, placed, from := a[0].(string), a[1].(string), clamp(a[2].(int64))-1
	if from < 0 {
		value.Fail("the first position is 1")
	}
	return Join([]any{part(text, 0, from), placed, part(text, from+clamp(or(a, 3, characters(placed))), math.MaxInt64)}, "")
}

func codePoint(a []any) any {
	if r, size := utf8.DecodeRuneInString(a[0].(string)); size > 0 {
		return int64(r)
	}
	return int64(0)
}

func character(a []any) any {
	n := a[0].(int64)
	if n < 1 || n > utf8.MaxRune || !utf8.ValidRune(rune(n)) {
		value.Fail("%d is no character of Unicode", n)
	}
	return string(rune(n))
}

// formatted compiles FORMAT, as the CONCAT of its pieces.
func formatted(args []Expr) Expr {
	format, known := constantText(Arguments(args, "s|x*")[0])
	if !known {
		value.Fail("the format must be a constant")
	}
	pieces, unused := []Expr{Constant("")}, args[1:]
	for {
		before, after, found := strings.Cut(format, "%")
		pieces = append(pieces, Constant(before))
		switch {
		case !found && len(unused) == 0:
			return joined(pieces)
		case strings.HasPrefix(after, "%"):
			pieces = append(pieces, Constant("%"))
		case strings.HasPrefix(after, "s") && len(unused) > 0:
			pieces, unused = append(pieces, unused[0]), unused[1:]
		default:
			value.Fail("the format has one %%s for each value, and %%%% for a percent sign; TO_CHAR formats numbers")
		}
		format = after[1:]
	}
}
