// Package syntax parses standard SQL with the streaming forms of Flink. It is pure.
package syntax

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Error is a problem at an offset of a script.
type Error struct {
	At      int
	Message string
}

// Error implements error.
func (e *Error) Error() string { return e.Message }

// Fail panics with an *Error.
func Fail(at int, format string, args ...any) { panic(&Error{at, fmt.Sprintf(format, args...)}) }

// Catch calls f, and returns the *Error with which it has failed, or nil.
func Catch(f func()) (err error) {
	defer func() {
		switch problem := recover().(type) {
		case nil:
		case *Error:
			err = problem
		default:
			panic(problem)
		}
	}()
	f()
	return nil
}

// TokenKind is the kind of a Token.
type TokenKind int

// The kinds of tokens.
const (
	End      TokenKind = iota
	Word               // a name or a keyword
	Quoted             // a name in double quotes or backticks
	String             // in single quotes
	Number             // with or without a fraction and exponent
	Duration           // a number with units, such as 1h30m
	Symbol
)

// Token is a part of a script.
type Token struct {
	Kind    TokenKind
	Text    string // without quotes
	At, End int    // offsets
}

// Is reports whether the token is a symbol, or a keyword in any case.
func (t Token) Is(what string) bool {
	return t.Kind == Symbol && t.Text == what || t.Kind == Word && strings.EqualFold(t.Text, what)
}

var symbols = strings.Fields("#>> #> @> <@ !~* !~ ~* ~ ->> -> => <= >= <> != == || && :: - + * / % = < > ( ) , . { } | [ ] ; ? ^ $ & :")

// Scan divides a script into tokens, without comments. The last one has the kind End. It calls Fail.
func Scan(text string) (tokens []Token) {
	for at, r := range text {
		if r == utf8.RuneError && !strings.HasPrefix(text[at:], "\uFFFD") {
			Fail(at, "the text is not valid UTF-8")
		}
	}
	for at := 0; ; {
		t := next(text, skip(text, at))
		if tokens, at = append(tokens, t), t.End; t.Kind == End {
			return tokens
		}
	}
}

// EachToken calls visit with each token of a script and the one after it, as far as they can be read.
func EachToken(text string, visit func(t, next Token)) {
	_ = Catch(func() { // an error ends the tokens
		for t := next(text, skip(text, 0)); t.Kind != End; {
			after := next(text, skip(text, t.End))
			visit(t, after)
			t = after
		}
	})
}

// Plain returns a script without its comments, and with one space wherever it has space between tokens; "" if it can't be read.
func Plain(text string) string {
	var plain strings.Builder
	_ = Catch(func() { // Scan fails before anything is written
		end := 0
		for _, t := range Scan(text) {
			if t.At > end && plain.Len() > 0 && t.Kind != End {
				plain.WriteByte(' ')
			}
			plain.WriteString(text[t.At:t.End])
			end = t.End
		}
	})
	return plain.String()
}

// Complete reports whether a text ends with a semicolon, or has an error that no further line can fix.
func Complete(text string) (complete bool) {
	err := Catch(func() {
		tokens := Scan(text)
		complete = len(tokens) > 1 && tokens[len(tokens)-2].Is(";")
	})
	return complete || err != nil && !strings.HasPrefix(err.Error(), "the closing")
}

// skip returns the offset after spaces and comments.
func skip(text string, at int) int {
	for {
		at = span(text, at, unicode.IsSpace)
		switch rest := text[at:]; {
		case strings.HasPrefix(rest, "--"):
			at = span(text, at, func(r rune) bool { return r != '\n' && r != '\r' })
		case strings.HasPrefix(rest, "/*+") && strings.HasPrefix(strings.TrimSpace(rest[3:]), "OPTIONS"):
			Fail(at, "the hint OPTIONS is not supported: declare another table with these options")
		case strings.HasPrefix(rest, "/*"):
			length := strings.Index(rest[2:], "*/")
			if length < 0 {
				Fail(at, "the closing */ is missing")
			}
			at += length + 4
		default:
			return at
		}
	}
}

func span(text string, at int, in func(rune) bool) int {
	return len(text) - len(strings.TrimLeftFunc(text[at:], in))
}

func isDigit(r rune) bool { return r >= '0' && r <= '9' }
func inWord(r rune) bool  { return r == '_' || unicode.IsLetter(r) || unicode.IsNumber(r) }

func next(text string, at int) Token {
	rest := text[at:]
	token := func(kind TokenKind, end int) Token { return Token{kind, text[at:end], at, end} }
	r, _ := utf8.DecodeRuneInString(rest)
	switch {
	case rest == "":
		return token(End, at)
	case r == '\'' || r == '"' || r == '`':
		return quoted(text, at)
	case isDigit(r) || r == '.' && len(rest) > 1 && isDigit(rune(rest[1])):
		end := numberEnd(text, at)
		if units := span(text, end, inWord); units > end {
			return token(Duration, units)
		}
		return token(Number, end)
	case strings.HasPrefix(rest, "E'"), strings.HasPrefix(rest, "e'"):
		return escapedString(text, at)
	case inWord(r):
		return token(Word, span(text, at, inWord))
	case strings.ContainsRune("‘’“”", r):
		Fail(at, "strings are in straight quotes: 'text'")
	}
	for _, symbol := range symbols {
		if strings.HasPrefix(rest, symbol) {
			return token(Symbol, at+len(symbol))
		}
	}
	Fail(at, "%q has no meaning here", r)
	return Token{}
}

func numberEnd(text string, at int) int {
	end := span(text, at, isDigit)
	if strings.HasPrefix(text[end:], ".") {
		end = span(text, end+1, isDigit)
	}
	if digits := end + 1; end < len(text) && text[end]|0x20 == 'e' {
		if digits < len(text) && (text[digits] == '+' || text[digits] == '-') {
			digits++
		}
		if after := span(text, digits, isDigit); after > digits {
			return after
		}
	}
	return end
}

func quoted(text string, at int) Token {
	quote, kind := text[at:at+1], Quoted
	if quote == "'" {
		kind = String
	}
	for end := at + 1; ; end++ {
		length := strings.Index(text[end:], quote)
		if length < 0 {
			Fail(at, "the closing %s is missing", quote)
		}
		if end += length + 1; !strings.HasPrefix(text[end:], quote) {
			return Token{kind, strings.ReplaceAll(text[at+1:end-1], quote+quote, quote), at, end}
		}
	}
}

// Quote returns a name as a script can have it.
func Quote(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

// QuoteAll returns names as Quote does, separated by commas.
func QuoteAll(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = Quote(name)
	}
	return strings.Join(quoted, ", ")
}
