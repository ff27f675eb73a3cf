// Package yamltoken splits YAML into tokens, and corrects a fault of the library: within braces, it takes a colon for the end of a key even
// if no space follows, so {brokers: [host:9092]} would have a list of mappings.
package yamltoken

import (
	"slices"
	"strings"

	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/token"
)

// Colons are hidden from the library as characters for private use. Each has its own, so the tokens show where it is.
const firstMask, lastMask = 0xF0000, 0x10FFFD

// Tokenize returns the tokens of a text. A colon within a plain scalar is a part of it, except in the key of a flow mapping: released
// files rely on {a:1}.
func Tokenize(text string) token.Tokens {
	if !strings.Contains(text, "{") || strings.ContainsFunc(text, isMask) {
		return lexer.Tokenize(text)
	}
	runes := []rune(text)
	colons := innerColons(runes)
	masked := slices.Clone(runes)
	for i, at := range colons {
		masked[at] = firstMask + rune(i)
	}
	wanted := masksInValues(lexer.Tokenize(string(masked)))
	if len(wanted) == 0 {
		return lexer.Tokenize(text)
	}
	for _, mask := range wanted {
		runes[colons[mask-firstMask]] = firstMask
	}
	tokens := lexer.Tokenize(string(runes))
	unmask := strings.NewReplacer(string(rune(firstMask)), ":")
	for _, t := range tokens {
		t.Value, t.Origin = unmask.Replace(t.Value), unmask.Replace(t.Origin)
	}
	return tokens
}

func isMask(r rune) bool { return r >= firstMask }

// innerColons returns the indexes of the colons that can be within a plain scalar.
func innerColons(text []rune) (colons []int) {
	for i := 1; i < len(text)-1 && len(colons) <= lastMask-firstMask; i++ {
		if text[i] == ':' && !strings.ContainsRune(`"'`, text[i-1]) && !strings.ContainsRune(" \t\r\n,[]{}\"'", text[i+1]) {
			colons = append(colons, i)
		}
	}
	return colons
}

// masksInValues returns the masks in the plain items of flow sequences and in the plain values of flow mappings.
func masksInValues(tokens token.Tokens) (masks []rune) {
	var open []token.Type
	inValue := false
	for _, t := range tokens {
		switch t.Type {
		case token.SequenceStartType, token.MappingStartType:
			open, inValue = append(open, t.Type), false
		case token.SequenceEndType, token.MappingEndType:
			open = open[:max(len(open)-1, 0)]
		case token.MappingValueType:
			inValue = true
		case token.CollectEntryType:
			inValue = false
		case token.StringType:
			if len(open) > 0 && (inValue || open[len(open)-1] == token.SequenceStartType) {
				masks = append(masks, slices.DeleteFunc([]rune(t.Value), func(r rune) bool { return !isMask(r) })...)
			}
		}
	}
	return masks
}
