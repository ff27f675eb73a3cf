package launch

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/adapters"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

func takeBuilt(t *testing.T, b *gstorm.Builder) *Loaded {
	t.Helper()
	l, err := Loader{Adapters: Adapters(), Builtins: builtin.All()}.Take(t.Context(), b.Topology(), Selection{Request: adapters.Request{}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l
}

func validWorker(t *testing.T, l *Loaded) *Worker {
	t.Helper()
	if err := l.Invalid(); err != nil {
		t.Fatal(err)
	}
	w, err := newWorker(t, l, Options{})
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// operatorsAfterRun runs a topology to its end.
func operatorsAfterRun(t *testing.T, l *Loaded) map[string][]stats.Operator {
	t.Helper()
	w := validWorker(t, l)
	if err := w.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	snapshot := w.Snapshot()
	return snapshot.Operators()
}

// counts returns a line for each operator, without its position.
func counts(all map[string][]stats.Operator) (lines []string) {
	for _, id := range slices.Sorted(maps.Keys(all)) {
		for _, o := range all[id] {
			about, _, _ := strings.Cut(o.About, " (")
			line := fmt.Sprintf("%s: %d > %d", about, o.In, o.Out)
			if o.Entries > 0 {
				line += fmt.Sprint(", entries ", o.Entries)
			}
			if o.Null != nil {
				line += fmt.Sprint(", null ", o.Null)
			}
			lines = append(lines, line)
		}
	}
	return lines
}

func TestBuiltinBoltsReportTheirOperators(t *testing.T) {
	type options = map[string]any
	b := gstorm.NewBuilder("builtins")
	b.BuiltinSpout("numbers", "generate", options{"count": 100})
	add := func(id, name, from string, o options) *gstorm.Declarer {
		return b.BuiltinBolt(id, name, o).From(from, "", gstorm.Global)
	}
	add("a", "map", "numbers", options{"fields": []any{options{"k": "n % 2"}, options{"note": "nil"}}})
	add("b", "map", "numbers", options{"fields": []any{options{"k": `"01"`}}})
	add("c", "filter", "a", options{"when": "k > 1"})
	add("d", "join", "a", options{"on": "k", "within": 60}).From("b", "", gstorm.Global)
	add("e", "count", "a", options{"by": "k"})
	add("f", "window", "a", options{"by": "k", "tuples": 10})
	add("g", "dedupe", "a", options{"by": "k"})
	all := operatorsAfterRun(t, takeBuilt(t, b))
	want := []string{
		"map k, note: 100 > 100, null [note]", "map k: 100 > 100", "filter k > 1: 100 > 0", "join of a and b on k within 1m0s: 200 > 0",
		"count by k: 100 > 100, entries 2", "window of 10 tuples by k: 100 > 10", "dedupe by k: 100 > 2, entries 2, null [note]",
	}
	if diff := cmp.Diff(want, counts(all)); diff != "" {
		t.Fatal(diff)
	}
	if got := fmt.Sprint(all["c"][0].Sample.Seen); got != "[{k [0 1] false}]" {
		t.Errorf("the filter has seen %s", got)
	}
	join := all["d"][0]
	if *join.Join != (stats.JoinFigures{In: [2]uint64{100, 100}, Bounded: true}) || fmt.Sprint(join.Sample.Seen[1]) != `{b.k ["01"] false}` {
		t.Errorf("the join has %+v and %v", join.Join, join.Sample.Seen)
	}
}
