package eval

import (
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// pattern is a regular expression with a text that each match has. Package regexp only searches quickly for one at the very beginning.
type pattern struct {
	*regexp.Regexp
	literal string // "": there is none
	before  int    // the most bytes of a match before it; unlimited: any number, or they depend on what precedes the match
}

const unlimited = 1 << 30

func compileRegexp(text string) pattern {
	r, err := regexp.Compile(text)
	if err != nil {
		value.Fail("%v (the syntax is that of RE2)", err)
	}
	p := pattern{Regexp: r}
	tree, _ := syntax.Parse(text, syntax.Perl) // as Compile has done
	before := 0
	for _, part := range sequence(tree) {
		if part.Op == syntax.OpLiteral && part.Flags&syntax.FoldCase == 0 && !slices.Contains(part.Rune, utf8.RuneError) && len(string(part.Rune)) > len(p.literal) {
			p.literal, p.before = string(part.Rune), before
		}
		switch part.Op {
		case syntax.OpLiteral:
			before += utf8.UTFMax * len(part.Rune)
		case syntax.OpCharClass, syntax.OpAnyChar, syntax.OpAnyCharNotNL:
			before += utf8.UTFMax
		default:
			before = unlimited
		}
		before = min(before, unlimited)
	}
	return p
}

// sequence returns the parts that each match consists of, in order.
func sequence(r *syntax.Regexp) (parts []*syntax.Regexp) {
	if r.Op != syntax.OpConcat && r.Op != syntax.OpCapture {
		return []*syntax.Regexp{r}
	}
	for _, sub := range r.Sub {
		parts = append(parts, sequence(sub)...)
	}
	return parts
}

// narrow returns an end of a text that has the same first match; ok is false if there is none.
func (p pattern) narrow(text string) (end string, ok bool) {
	at := strings.Index(text, p.literal)
	from := max(at-p.before, 0)
	for from > 0 && !utf8.RuneStart(text[from]) {
		from--
	}
	return text[from:], at >= 0
}

func (p pattern) matches(text string) bool {
	text, ok := p.narrow(text)
	return ok && p.MatchString(text)
}

// extract returns a group of the first match, or nil.
func (p pattern) extract(text string, group int) any {
	text, ok := p.narrow(text)
	if !ok {
		return nil
	}
	if found := p.FindStringSubmatchIndex(text); found != nil && found[2*group] >= 0 {
		return text[found[2*group]:found[2*group+1]]
	}
	return nil
}
