package launch

import (
	"cmp"
	"os"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/sys/memlimit"
)

// garbageShare is the fraction of the budget that a busy worker may take in addition, to collect garbage less often.
const garbageShare = 16

// spill returns when and where the state of a topology spills; nil: never. A dedicated process adapts its garbage collection to the budget.
func (o *Options) spill(config gstorm.Config) *spill.Options {
	if o.Spill == nil {
		return nil
	}
	megabytes, set, _ := config.Float(gstorm.StateMemory) // Validate has checked both
	dir, _ := config[gstorm.StateSpillDir].(string)
	budget := int64(min(megabytes, 1<<30) * (1 << 20))
	if !set {
		budget = memlimit.Available() / 2
	}
	if budget == 0 {
		return nil
	}
	if o.Dedicated {
		memlimit.Pace(budget / garbageShare)
	}
	return &spill.Options{Budget: budget, Open: func(memory int64) (spill.Store, error) {
		if o.Dedicated {
			memlimit.CollectEarly()
		}
		return o.Spill(cmp.Or(dir, o.SpillDir, os.TempDir()), memory)
	}}
}
