package eval

import (
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// Searching for a pattern's literal first changes no match.
func TestPatternsFindWhatPackageRegexpDoes(t *testing.T) {
	parts := []string{"a", "ab", "é€", "[ab]", "[^a]", ".", "(b)", "(a.)", "(?i:ab)", "a*", "b?", "(a|é)", "^", "$", `\b`, "(?m:^)", `\x{FFFD}`}
	joined := func(of []string, most int) *rapid.Generator[string] {
		return rapid.Map(rapid.SliceOfN(rapid.SampledFrom(of), 0, most), func(s []string) string { return strings.Join(s, "") })
	}
	rapid.Check(t, func(t *rapid.T) {
		p := compileRegexp(joined(parts, 4).Draw(t, "pattern"))
		for _, text := range rapid.SliceOfN(joined([]string{"a", "b", "ab", "AB", "é", "€", "😀", " ", "\n", "\xff", "\x82", "-----"}, 12), 30, 30).Draw(t, "texts") {
			found := p.FindStringSubmatchIndex(text)
			for group := range p.NumSubexp() + 1 {
				var want any
				if found != nil && found[2*group] >= 0 {
					want = text[found[2*group]:found[2*group+1]]
				}
				if got := p.extract(text, group); got != want || p.matches(text) != (found != nil) {
					t.Fatalf("group %d of %s in %q is %q, want %q", group, p, text, got, want)
				}
			}
		}
	})
}
