package manual

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// relevance ranks a page for a term: first by whether its title has the term, then by the number of headings that have it, then by how
// often it occurs. Case is ignored, and the term may be the start of a longer word.
func relevance(p page, term *regexp.Regexp) []int {
	count := func(text string) int { return len(term.FindAllStringIndex(text, -1)) }
	return []int{min(1, count(p.headings[0])), count(strings.Join(p.headings, "\n")), count(p.text)}
}

func TestASearchFindsThePageOfEachTermFirst(t *testing.T) {
	all := pages(t, "docs/")
	entries := regexp.MustCompile(`(?m)^\| \[([^]]+)\]\(([^)#]+)`).FindAllStringSubmatch(read(t, "docs/glossary.md"), -1)
	if len(entries) < 30 {
		t.Fatalf("only %d terms were found", len(entries))
	}
	for _, entry := range entries {
		term, want := regexp.MustCompile(`(?i)\b`+regexp.QuoteMeta(entry[1])), "docs/"+entry[2]
		best := relevance(parse(want, read(t, want)), term)
		for _, p := range all {
			if other := relevance(p, term); p.path != want && slices.Compare(other, best) >= 0 {
				t.Errorf("%q: %s ranks %v, and %s only %v", entry[1], p.path, other, want, best)
				break
			}
		}
	}
}
