package planner_test

import (
	"strconv"
	"strings"
	"testing"
)

func TestFlatChainsAreNoNesting(t *testing.T) {
	const length = 10_000
	chain := func(link, separator string) string {
		links := make([]string, length)
		for i := range links {
			links[i] = strings.ReplaceAll(link, "#", strconv.Itoa(i))
		}
		return strings.Join(links, separator)
	}
	const from = " FROM (VALUES (1), (9999), (-1)) AS t (a) "
	for name, c := range map[string]struct {
		selected string
		want     int64
	}{
		"OR":        {"count(*)" + from + "WHERE " + chain("a = #", " OR "), 2},
		"AND":       {"count(*)" + from + "WHERE " + chain("a <> #", " AND "), 1},
		"IN":        {"count(*)" + from + "WHERE a IN (" + chain("#", ", ") + ")", 2},
		"rows":      {"count(*)" + from + "WHERE (a, 1) IN (" + chain("(#, 1)", ", ") + ")", 2},
		"HAVING":    {"a" + from + "GROUP BY a HAVING " + chain("min(a) = -#", " OR "), -1},
		"ON":        {"count(*)" + from + "JOIN (VALUES (0)) AS u (b) ON " + chain("a <> b + #", " AND "), 1},
		"sum":       {"min(" + chain("a", " + ") + ")" + from, -length},
		"constants": {chain("1", " + "), length},
		"strings":   {"length(" + chain("a", " || ") + ")" + from + "WHERE a = 1", length},
	} {
		t.Run(name, func(t *testing.T) {
			if got := selectOne(t, c.selected); got != c.want {
				t.Errorf("got %v, want %d", got, c.want)
			}
		})
	}
}

func TestOnlyTyposGetSuggestions(t *testing.T) {
	for expression, suggests := range map[string]bool{
		"lenght('a')": true, "date_trunk('day', now())": true, "1::bigitn": true,
		"sinh(1)": false, "cot(1)": false, "sha512('a')": false, "regexp_matches('a', 'b')": false, "array_positions(ARRAY[1], 1)": false, "to_jsonb(1)": false,
		"sin(DISTINCT 1)": false, "1::inet": false, "1::timetz": false, "from_base64('')": false, "bit_and(1) OVER ()": false,
	} {
		if _, err := compute(expression, nil, nil); err == nil || strings.Contains(err.Error(), "did you mean") != suggests {
			t.Errorf("%s: %v", expression, err)
		}
	}
}
