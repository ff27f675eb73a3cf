package sink

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/gstorm/gstorm"
)

// A sink that has the keys of Earlier wait gets the tuples of each key once and in order, whatever it refuses and whenever the run is killed.
func TestRefusedTuplesAreNotOvertaken(t *testing.T) {
	const keys = 3
	rapid.Check(t, func(t *rapid.T) {
		r := newWritingRun(3)
		source := &gstorm.Source{Component: "numbers", Stream: "default", Fields: gstorm.Fields{"n"}}
		must := func(err error) {
			if err != nil {
				t.Fatal(err)
			}
		}
		number := func(tuple *gstorm.Tuple) int {
			n, err := tuple.Int("n")
			must(err)
			return int(n)
		}
		var o *Outbox
		sent, stored, written := 0, 0, 0
		next := [keys]int{0, 1, 2}
		record := map[gstorm.Commit][]Unwritten{}
		restart := func(*rapid.T) {
			must(r.start("f", 1))
			o, sent = r.tasks[0], stored
			o.ordered = true
		}
		checkpoint := func(*rapid.T) {
			r.seal()
			r.store()
			stored = sent
		}
		write := func(refusedKey int) {
			g := o.First()
			if g == nil {
				return
			}
			waits := map[int]bool{refusedKey: true}
			for _, tuple := range o.Earlier() {
				waits[number(tuple)%keys] = true
			}
			unwritten, repeated := record[g.Commit]
			for _, tuple := range g.Tuples() {
				switch n := number(tuple); {
				case repeated:
				case waits[n%keys]:
					unwritten = append(unwritten, Unwritten{Tuple: tuple})
				case n != next[n%keys]:
					t.Fatalf("%d is written in place of %d", n, next[n%keys])
				default:
					next[n%keys] += keys
					written++
				}
			}
			record[g.Commit] = unwritten
			must(o.Retry(unwritten))
			o.Written("")
		}
		restart(t)
		t.Repeat(map[string]func(*rapid.T){
			"kill":       restart,
			"checkpoint": checkpoint,
			"write":      func(t *rapid.T) { write(rapid.IntRange(0, keys).Draw(t, "refused")) },
			"keep": func(t *rapid.T) {
				for range rapid.IntRange(1, 10).Draw(t, "n") {
					must(o.Keep(&gstorm.Tuple{Source: source, JSON: fmt.Appendf(nil, "[%d]", sent)}, 0, ""))
					sent++
				}
			},
		})
		for checkpoint(t); o.Behind(); checkpoint(t) {
			write(keys)
		}
		if written != sent {
			t.Fatalf("%d of %d tuples are written", written, sent)
		}
	})
}
