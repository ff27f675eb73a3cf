package launch

import (
	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/spill/budget"
	"github.com/gstorm/gstorm/internal/sys/memlimit"
)

// garbageShare is the fraction of the budget that a busy worker may take in addition, to collect garbage less often.
const garbageShare = 16

// spill returns when and where the state of a topology spills; nil: never. A dedicated process adapts its garbage collection to the budget.
func (o *Options) spill(config gstorm.Config) *spill.Options {
	if o.Spill == nil {
		return nil
	}
	options := budget.OfWorker(config, o.SpillDir, func(dir string, memory int64) (spill.Store, error) {
		if o.Dedicated {
			memlimit.CollectEarly()
		}
		return o.Spill(dir, memory)
	})
	if options != nil && o.Dedicated {
		memlimit.Pace(options.Budget / garbageShare)
	}
	return options
}

// heap returns host.Options.Heap. In a process that runs more than the worker, the memory says nothing about its state.
func (o *Options) heap() func() (live, limit int64) {
	if !o.Dedicated {
		return nil
	}
	return memlimit.Heap()
}
