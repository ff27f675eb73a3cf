package launch

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/gstorm/gstorm/internal/load/evolve"
	"github.com/gstorm/gstorm/state"
)

// conversion takes stored values through a plan.
type conversion struct {
	plan    *evolve.Plan
	use     func(*state.Change) error // gets the values of the new version
	isNoted bool                      // it collects the deletes and puts for the method changes

	deletes, puts []state.Change
	failed        error // of use
}

// add converts a stored value.
func (v *conversion) add(c *state.Change) error {
	stays := c.Component == state.Description
	err := v.plan.Convert(c, func(next *state.Change, isUsed bool) {
		hasSameKey := next.Component == c.Component && next.State == c.State && next.Key == c.Key
		stays = stays || hasSameKey
		v.put(next, isUsed, v.isNoted && hasSameKey && bytes.Equal(next.Value, c.Value))
	})
	if !stays && v.isNoted {
		v.deletes = append(v.deletes, state.Change{Component: c.Component, State: c.State, Key: c.Key})
	}
	return cmp.Or(err, v.failed)
}

// finish follows the last stored value.
func (v *conversion) finish() error {
	err := v.plan.Finish(func(next *state.Change, isUsed bool) { v.put(next, isUsed, false) })
	return cmp.Or(err, v.failed)
}

func (v *conversion) put(next *state.Change, isUsed, isStored bool) {
	if v.isNoted && !isStored {
		v.puts = append(v.puts, *next)
		v.puts[len(v.puts)-1].Value = slices.Clone(next.Value)
	}
	if isUsed && v.failed == nil {
		v.failed = v.use(next)
	}
}

// changes returns what makes the stored state that of the plan. Deletions come first, because a moved value may take the place of another one.
func (v *conversion) changes() []state.Change {
	description, _ := v.plan.Description()
	description.Written = time.Now().UnixMilli()
	for i := range v.deletes {
		v.deletes[i].Written = description.Written
	}
	return slices.Concat(v.deletes, []state.Change{description}, v.puts)
}
