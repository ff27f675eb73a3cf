// Package shellword quotes the words of commands that users paste into a shell.
package shellword

import (
	"regexp"
	"strings"
)

var plain = regexp.MustCompile(`^[\pL\pN_.:/@%+,=-]+$`)

// Quote returns a word as it is typed into a POSIX shell.
func Quote(word string) string {
	if plain.MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}
