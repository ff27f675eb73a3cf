package task

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/spill"
)

// ErrOutOfMemory ends a run whose process is about to run out of memory. Env.OutOfMemory explains it.
var ErrOutOfMemory = errors.New("the worker is running out of memory")

// checkMemoryEvery is after how many restored values the memory is checked.
const checkMemoryEvery = 1024

// LacksMemory reports whether the process is about to run out of memory. Any goroutine may call it.
func (w *Env) LacksMemory() bool {
	if w.Heap == nil {
		return false
	}
	live, limit := w.Heap()
	if live > limit {
		w.lacking.CompareAndSwap(nil, &[2]int64{live, limit})
	}
	return w.lacking.Load() != nil
}

// restoredOne is called for each restored value. It returns ErrOutOfMemory if no more fit.
func (w *Env) restoredOne() error {
	if w.restoredValues.Add(1)%checkMemoryEvery == 0 && w.LacksMemory() {
		return ErrOutOfMemory
	}
	return nil
}

// holding is something that a component keeps in memory, whatever the budget.
type holding struct{ component, what, fix string }

// holdings calls add with what the task keeps, and how many there are; 0: that is not known.
func (t *Task) holdings(add func(what, fix string, n int)) {
	m := t.Memory
	if m.Timers != nil && len(m.Timers.waiting) > 0 {
		add("timers", "set fewer or shorter timers, or use a state with a ttl", len(m.Timers.waiting))
	}
	if m.Table != nil {
		if name, change := m.Table.Unevictable(); name != "" {
			add(fmt.Sprintf("values of the state %q", name), change, m.Table.Len())
		}
	}
	if k, ok := m.bolt.(spill.Keeper); ok && m.spills {
		if resident, _ := k.Resident(); resident > 2*t.Env.Spiller.Disk().Resident() {
			add("MB of state", "look for tuples with Go structs, and for many that are out of order", int(resident>>20))
		}
		return
	}
	if _, keeps := m.bolt.(gstorm.Keeper); !keeps {
		return
	}
	n := m.stored.Len()
	if counter, ok := m.bolt.(interface{ Keys() int }); ok {
		n += counter.Keys()
	}
	add("keys", "keep them for a shorter time, or use standard SQL, a window or declared state, which spill", n)
}

// OutOfMemory returns the error of a run that has ended with ErrOutOfMemory. It names the components that keep the most. No task may be running.
func (w *Env) OutOfMemory() error {
	counts := map[holding]int{}
	var all []holding
	for _, t := range w.Own {
		t.holdings(func(what, fix string, n int) {
			h := holding{t.Component.ID, what, fix}
			if _, known := counts[h]; !known {
				all = append(all, h)
			}
			counts[h] += n
		})
	}
	slices.SortStableFunc(all, func(a, b holding) int { return cmp.Compare(counts[b], counts[a]) })
	var text strings.Builder
	for _, h := range all[:min(len(all), 3)] {
		if counts[h] > 0 {
			h.what = fmt.Sprint(counts[h], " ", h.what)
		}
		fmt.Fprintf(&text, "%s has %s, which can't spill to disk: %s; ", w.Reports.Describe(h.component), h.what, h.fix)
	}
	if len(all) == 0 {
		text.WriteString("no component has state that can't spill, so look at large tuples, lists and windows that close at once; ")
	}
	size := w.lacking.Load()
	return fmt.Errorf("%w: it needs %d MB, and may use %d MB. %sor give the worker more memory, spread the tasks over more workers, or lower %s",
		ErrOutOfMemory, size[0]>>20, size[1]>>20, text.String(), gstorm.StateMemory)
}
