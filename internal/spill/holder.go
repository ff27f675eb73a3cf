package spill

// Holder is state that can spill. Only one goroutine may use it at a time.
type Holder interface {
	// Resident estimates the bytes in memory, and those of the changes for the next checkpoint.
	Resident() (all, pending int64)
	// Evict moves a share between 0 and 1 of the resident bytes to disk, as far as it can.
	Evict(share float64) error
}

// Keeper is a built-in gstorm.Keeper whose state can spill. The host calls its methods between the bolt's other calls.
type Keeper interface {
	Holder
	// SpillTo is called once, before Open. checkpointed says whether the host will call SaveState.
	SpillTo(d *Disk, checkpointed bool)
}

// Restorer is a Keeper that has work to do when it has got all stored values.
type Restorer interface {
	// Restored is called once, after the last call of RestoreState.
	Restored() error
}

// Advancer is a gstorm.TimeBolt whose Advance stops early once its state has spilled, because the results and deletions of a large window would
// not fit in memory. If the bolt is only a gstorm.Ticker, all this holds for its Tick.
type Advancer interface {
	// Behind reports whether an Advance has stopped early. The bolt must then get no tuple and no tick. Each further Advance continues, whatever its
	// watermark. Checkpoints and evictions may come in between. A bolt that is restored from such a checkpoint is behind too, or has an earlier watermark.
	Behind() bool
}

// failure is the value with which Check panics.
type failure struct{ error }

func (f failure) Unwrap() error { return f.error }

// IsNoBug keeps the stack of the panic out of messages.
func (failure) IsNoBug() {}

// Check panics with an error of the disk, so that an operator emits no result for which a value was missing. The run can't continue anyway.
func Check(err error) {
	if err != nil {
		panic(failure{err})
	}
}

// Recover, if deferred, ends a panic of Check, and sets *err to its error.
func Recover(err *error) {
	switch r := recover().(type) {
	case nil:
	case failure:
		*err = r.error
	default:
		panic(r)
	}
}
