package disk

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/state"
)

// Many keys share long beginnings, and large outboxes replace small ones and each other. Some commits exceed the memory for sorting.
func TestATableHasTheLastChangeOfEachKey(t *testing.T) {
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		name := func() string {
			shared := strings.Repeat("k", []int{0, 15, 16, 40}[random.IntN(4)])
			return shared + []string{"", "\x00", "\x00\x00", fmt.Sprint(random.IntN(300))}[random.IntN(4)]
		}
		var changes []state.Change
		for i := range 50 << (seed % 8) {
			c := ofQuery(1, uint16(random.IntN(2)), name(), []string{"", fmt.Sprint(i)}[min(1, random.IntN(5))])
			if random.IntN(20) == 0 {
				c = state.Change{Component: "sink", State: state.Outbox, Key: fmt.Sprintf("[%d]", random.IntN(12))}
				if size := random.IntN(4) * largeOutbox * 3 / 4; size > 0 {
					c.Value = fmt.Appendf(nil, "%*d", size, i)
				}
			}
			changes = append(changes, c)
		}
		unsorted := t.TempDir()
		s := mustOpen(t, unsorted)
		mustCommit(t, s, 1, changes...)
		mustClose(t, s)
		if _, got := sortedDirectory(t, changes); !maps.Equal(got, items(t, unsorted)) {
			t.Errorf("seed %d: the table has other values than the log", seed)
		}
	}
}
