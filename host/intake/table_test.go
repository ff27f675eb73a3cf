package intake

import (
	"testing"

	"pgregory.net/rapid"
)

func TestTableFindsWhatIsInIt(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var table table
		want := map[uint64]bool{}
		next := uint64(1)
		for range rapid.IntRange(0, 20).Draw(t, "steps") {
			for range rapid.IntRange(0, 200).Draw(t, "added") {
				table.add(next, &Tuple{acc: 3 * next})
				want[next] = true
				next++
			}
			next += rapid.Uint64Range(0, 3).Draw(t, "skipped")
			kept := rapid.Uint64Range(1, 50).Draw(t, "kept")
			for id := range want {
				if id%kept != 0 {
					table.remove(table.get(id))
					delete(want, id)
				}
			}
			for id := range next + 2 {
				if e := table.get(id); e != nil != want[id] || e != nil && e.acc != 3*id {
					t.Fatalf("%d: %v, want %v", id, table.get(id), want[id])
				}
			}
			n := 0
			for e := range table.all {
				n++
				if !want[e.id] || table.get(e.id) != e {
					t.Fatalf("the table yields %d", e.id)
				}
			}
			if n != len(want) || table.n != n {
				t.Fatalf("the table yields %d tuples and counts %d, want %d", n, table.n, len(want))
			}
		}
	})
}
