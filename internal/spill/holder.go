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
