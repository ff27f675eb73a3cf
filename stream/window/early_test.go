package window_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/builtin"
)

var earlyKinds = []map[string]any{
	{"length": 4}, {"length": 12, "slide": 2}, {"length": 7, "slide": 3, "offset": 1}, {"gap": 3}, {"tuples": 3}, {"tuples": 4, "slide": 2},
}

// earlyHost returns a host whose bolt has the option early; nil: it has none.
func earlyHost(t rapid.TB, kind map[string]any, early any) *keptHost {
	options := map[string]any{"by": "user", "early": early, "fields": []any{map[string]any{"n": "count()"}, map[string]any{"all": "list(v)"}, map[string]any{"sum": "sum(v)"}}}
	maps.Copy(options, kind)
	h := newKeptHost(options, gstorm.Fields{"user"})
	if err := h.start(1); err != nil {
		t.Fatal(err)
	}
	return h
}

// take returns the results since the last call without the field final, sorted.
func (h *keptHost) take() (early, final []string) {
	for _, r := range h.results {
		if before, after, found := strings.Cut(r, "bool(false), "); found {
			early = append(early, before+after)
		} else {
			final = append(final, strings.Replace(r, "bool(true), ", "", 1))
		}
	}
	h.results = nil
	slices.Sort(early)
	slices.Sort(final)
	return early, final
}

// The model is a bolt without early results whose input ends: an early result is what it emits then, and has not emitted at the last
// early results. After a restart, all open windows have one.
func TestEarlyResultsAreThoseOfAnInputThatEnds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		must := func(err error) {
			if err != nil {
				t.Fatal(err)
			}
		}
		kind, ticks := rapid.SampledFrom(earlyKinds).Draw(t, "kind"), rapid.Bool().Draw(t, "ticks")
		h := earlyHost(t, kind, map[bool]any{false: true, true: 5}[ticks])
		var steps []keptStep
		var shown, finals []string
		watermark := int64(1000)
		must(h.advance(watermark))
		steps = append(steps, keptStep{at: watermark})
		for i := range rapid.IntRange(1, 20).Draw(t, "steps") {
			action := rapid.SampledFrom([]string{"give", "give", "give", "advance", "tick", "restart"}).Draw(t, "action")
			switch action {
			case "give":
				at, user := watermark+1000*rapid.Int64Range(-5, 12).Draw(t, "at"), rapid.SampledFrom([]any{"ann", nil}).Draw(t, "user")
				steps = append(steps, keptStep{at: at, tuple: gstorm.Values{user, "", i}})
				must(h.give(at, gstorm.Values{user, "", i}))
			case "advance":
				watermark += 1000 * rapid.Int64Range(1, 5).Draw(t, "by")
				steps = append(steps, keptStep{at: watermark})
				must(h.advance(watermark))
			case "tick":
				must(h.tasks[0].(gstorm.Ticker).Tick(context.Background(), gstorm.NewCollector(h)))
			case "restart":
				must(errors.Join(h.save(), h.start(1), h.advance(watermark)))
				shown = nil
			}
			early, final := h.take()
			finals = slices.Sorted(slices.Values(append(finals, final...)))

			model := earlyHost(t, kind, nil)
			must(model.play(steps, false))
			_, wantFinals := model.take()
			must(model.advance(math.MaxInt64))
			var want []string
			if _, open := model.take(); !ticks || action == "tick" || action == "restart" {
				want = slices.DeleteFunc(slices.Clone(open), func(r string) bool { return slices.Contains(shown, r) })
				shown = open
			}
			if fmt.Sprint(want, wantFinals) != fmt.Sprint(early, finals) {
				t.Fatalf("after %s, -want +got:\n%s%s", action, cmp.Diff(want, early), cmp.Diff(wantFinals, finals))
			}
		}
	})
}

func TestEarlyResultsAreNotCountedAgain(t *testing.T) {
	for _, test := range []struct {
		early      any
		when, want string
	}{
		{true, "n > 1", `bolt "total" would get each window of "windows" several times`},
		{5, "final and n > 1", ""},
		{false, "n > 1", ""},
		{"soon", "true", "it must be true, false or a number of seconds"},
		{0, "true", "it must be at least 0.001"},
	} {
		b := topology(map[string]any{"length": 60, "early": test.early, "fields": []any{map[string]any{"n": "count()"}}}, gstorm.Global)
		b.BuiltinBolt("some", "filter", map[string]any{"when": test.when}).From("windows", "", gstorm.Shuffle)
		b.BuiltinBolt("total", "window", map[string]any{"length": 3600}).From("some", "", gstorm.Global)
		made := b.Topology()
		made.SettleBuiltins(builtin.All().Outline)
		problems := made.Validate(builtin.All().Outline).Errors()
		if len(problems) == 0 != (test.want == "") || !strings.Contains(fmt.Sprint(problems), test.want) {
			t.Errorf("early: %v, when: %s: %v, want %q", test.early, test.when, problems, test.want)
		}
	}
}
