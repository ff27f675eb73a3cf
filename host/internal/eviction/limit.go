package eviction

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/gstorm/gstorm"
)

// ErrOutOfMemory ends a run whose process is about to run out of memory. Limit.Explain adds the details.
var ErrOutOfMemory = errors.New("the worker is running out of memory")

// checkEvery is after how many restored values the memory is checked.
const checkEvery = 1024

// Limit notices when what can't be evicted is about to fill the memory. Any goroutine may use it.
type Limit struct {
	// Heap is host.Options.Heap; nil: there is no limit.
	Heap func() (live, limit int64)

	exceeded atomic.Pointer[[2]int64] // what Heap has returned when that first happened
	restored atomic.Int64
}

// Check returns ErrOutOfMemory once the limit was exceeded.
func (l *Limit) Check() error {
	if l.Heap == nil {
		return nil
	}
	if live, limit := l.Heap(); live > limit {
		l.exceeded.CompareAndSwap(nil, &[2]int64{live, limit})
	}
	if l.exceeded.Load() != nil {
		return ErrOutOfMemory
	}
	return nil
}

// Restored is Check after a value was restored. It only checks now and then.
func (l *Limit) Restored() error {
	if l.restored.Add(1)%checkEvery != 0 {
		return nil
	}
	return l.Check()
}

// Holding is something that a component keeps in memory, such as "timers", and how to keep less.
type Holding struct{ Component, What, Fix string }

// Explain returns the error for the user, after Check has returned one. It names the largest holdings by their counts; 0: it is not known.
func (l *Limit) Explain(counts map[Holding]int) error {
	all := slices.SortedFunc(maps.Keys(counts), func(a, b Holding) int {
		return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a.Component, b.Component), cmp.Compare(a.What, b.What))
	})
	var text strings.Builder
	for _, h := range all[:min(len(all), 3)] {
		if counts[h] > 0 {
			h.What = fmt.Sprint(counts[h], " ", h.What)
		}
		fmt.Fprintf(&text, "%s has %s, which can't spill to disk: %s; ", h.Component, h.What, h.Fix)
	}
	if len(all) == 0 {
		text.WriteString("no component has state that can't spill, so look for large tuples, long lists, and windows with many results; ")
	}
	size := l.exceeded.Load()
	return fmt.Errorf("%w: it needs %d MB, and may use %d MB. %sor give the worker more memory, spread the tasks over more workers, or lower %s",
		ErrOutOfMemory, size[0]>>20, size[1]>>20, text.String(), gstorm.StateMemory)
}
