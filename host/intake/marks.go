package intake

// Marks returns the ID of the newest tuple or tick, and what SetHandled was told: the handlers of all lower IDs than handled have
// returned, and nothing works on those below idle.
func (f *InFlight) Marks() (newest, handled, idle uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.added, f.done, f.idle
}
