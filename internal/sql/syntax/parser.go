package syntax

import (
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
)

// deepest limits the nesting of expressions and queries, and so the stacks of all that walks them.
const deepest = 500

// longestChain limits the binary operators of a statement. A chain of them is no nesting, but its tree is as deep as it is long.
const longestChain = 100_000

// reserved are the words that can't be an alias without AS, or begin an expression as a name.
var reserved = strings.Fields(`ALL AND AS ASC BETWEEN BY CASE CROSS DESC DISTINCT ELSE EMIT END EXCEPT FETCH FOR FROM FULL GROUP HAVING IN INNER INTERSECT INTO IS
	JOIN LEFT LIKE LIMIT MATCH_RECOGNIZE NATURAL NOT OFFSET ON OR ORDER OUTER QUALIFY RIGHT SELECT THEN UNION USING WHEN WHERE WINDOW WITH WITHIN CREATE INSERT`)

// parser reads tokens. Its methods call Fail.
type parser struct {
	tokens  []Token
	at      int
	depth   int
	chained int    // see longestChain
	ignored []Name // see Statement.Ignored
}

func (p *parser) ahead(n int) Token { return p.tokens[min(p.at+n, len(p.tokens)-1)] }
func (p *parser) peek() Token       { return p.ahead(0) }

func (p *parser) next() Token {
	t := p.peek()
	p.at = min(p.at+1, len(p.tokens)-1)
	return t
}

// sees reports whether the words come next.
func (p *parser) sees(words ...string) bool {
	for i, word := range words {
		if !p.ahead(i).Is(word) {
			return false
		}
	}
	return true
}

// take is sees, and skips the words.
func (p *parser) take(words ...string) bool {
	if !p.sees(words...) {
		return false
	}
	p.at += len(words)
	return true
}

// takeOne skips and returns the first of the words that comes next; "": none does.
func (p *parser) takeOne(words ...string) string {
	for _, word := range words {
		if p.take(word) {
			return word
		}
	}
	return ""
}

func (p *parser) expect(words ...string) {
	for _, word := range words {
		if !p.take(word) {
			p.missing(word)
		}
	}
}

func (p *parser) missing(what string) { Fail(p.peek().At, "%s is expected here", what) }

// refuse fails if the words come next.
func (p *parser) refuse(advice string, words ...string) {
	if p.sees(words...) {
		Fail(p.peek().At, "%s is not supported%s", strings.TrimSuffix(strings.Join(words, " "), " ("), advice)
	}
}

// nest counts a level. The caller restores p.depth.
func (p *parser) nest() {
	if p.depth++; p.depth > deepest {
		Fail(p.peek().At, "it is nested more than %d levels deep", deepest)
	}
}

// chain counts a binary operator.
func (p *parser) chain() {
	p.chained++
	if p.chained > longestChain {
		Fail(p.peek().At, "the statement has more than %d operators: put the values in a table, and join it", longestChain)
	}
}

func (p *parser) restore(depth int) { p.depth = depth }

func isName(t Token) bool {
	return t.Kind == Quoted && t.Text != "" || t.Kind == Word && !slices.Contains(reserved, strings.ToUpper(t.Text))
}

// name reads an identifier where no keyword can stand.
func (p *parser) name(what string) Name {
	if t := p.peek(); t.Kind != Word && t.Kind != Quoted || t.Text == "" {
		p.missing(what)
	}
	t := p.next()
	return Name{t.Text, t.At}
}

func (p *parser) text(what string) Name {
	if p.peek().Kind != String {
		p.missing(what + " in single quotes")
	}
	t := p.next()
	return Name{t.Text, t.At}
}

// list reads items that are separated by commas.
func list[T any](p *parser, item func() T) (items []T) {
	for items = append(items, item()); p.take(","); {
		items = append(items, item())
	}
	return items
}

// enclosed reads a list in parentheses, which may be empty.
func enclosed[T any](p *parser, item func() T) (items []T) {
	if p.expect("("); !p.sees(")") {
		items = list(p, item)
	}
	if !p.take(")") {
		p.missing("a comma or )")
	}
	return items
}

func (p *parser) names() []Name {
	return enclosed(p, func() Name { return p.name("the name of a column") })
}

// Meant returns ", did you mean X?" if a name is similar to one of the others, else a list of them if they are few.
func Meant(name string, names []string) string {
	for _, spelling := range []string{name, strings.ToLower(name), strings.ToUpper(name)} {
		if near := gstorm.Nearest(spelling, names); near != "" {
			return ", did you mean " + near + "?"
		}
	}
	return listed(names)
}

func listed(names []string) string {
	if len(names) == 0 || len(names) > 30 {
		return ""
	}
	return " (there are: " + strings.Join(names, ", ") + ")"
}
