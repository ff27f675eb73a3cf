package rights_test

import (
	"path"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/gstorm/gstorm/internal/service/rights"
)

// TestRightsSurviveTheirText compares a union of grants, written and read again, with path.Match.
func TestRightsSurviveTheirText(t *testing.T) {
	name := rapid.StringOfN(rapid.RuneFrom([]rune("ab ,;%#é\u00a0")), 1, 3, -1)
	plain := []string{"status", "views", "call"} // these include no others
	rapid.Check(t, func(t *rapid.T) {
		var all rights.Rights
		model := map[string][]string{}
		for range rapid.IntRange(1, 3).Draw(t, "grants") {
			verb, pattern := rapid.SampledFrom(plain).Draw(t, "verb"), name.Draw(t, "name")+rapid.SampledFrom([]string{"", "*"}).Draw(t, "end")
			one, err := rights.Grant([]string{verb}, []string{pattern})
			if err != nil {
				t.Fatal(err)
			}
			all, model[verb] = all.With(one), append(model[verb], pattern)
		}
		again, err := rights.Parse(all.String())
		if err != nil || len(strings.Fields(all.String())) != 1 || !again.Limited() {
			t.Fatalf("%q: %v", all, err)
		}
		topology := name.Draw(t, "topology")
		for _, v := range rights.Verbs {
			want := slices.ContainsFunc(model[string(v)], func(pattern string) bool { ok, _ := path.Match(pattern, topology); return ok })
			if again.May(v, topology) != want || again.May(v, "") {
				t.Fatalf("%s: %s on %q is not %v", again, v, topology, want)
			}
		}
	})
}

func TestWhatIsNotUnderstoodGrantsNothing(t *testing.T) {
	for _, text := range []string{"", "call", "call:", ":a", "read;", "root", "admin:a", "fly:a", "call:a*b", "call:**", "call:a,", "call:%", "call:a.b", "call:a:b", "operate;x"} {
		if r, err := rights.Parse(text); err == nil || slices.ContainsFunc(rights.Verbs, r.MaySome) || r.Has(rights.Read) {
			t.Errorf("%q is %q, %v", text, r, err)
		}
	}
}
