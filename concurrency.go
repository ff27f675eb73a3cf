package gstorm

// Concurrency lets each task of a bolt call Execute from up to n goroutines at once, for bolts that wait for other systems. Each call has
// its own Collector, and its emits and state updates take effect when it returns. A bolt with state gets one tuple of a key at a time, in
// the order of arrival. The bolt must be safe for concurrent use, and can't use Collector.Hold or ExecuteBatch.
func (d *Declarer) Concurrency(n int) *Declarer { return d.Set(Concurrency, n) }

// concurrency reports concurrency settings that are not on a bolt of the user.
func (v *validation) concurrency() {
	for _, key := range []string{Concurrency, ConcurrencyOrdered} {
		if v.t.Config[key] != nil {
			v.errorf(Position{}, "%s is set for the whole topology: set it for each bolt whose handler may run concurrently", key)
		}
		for i := range v.t.Components {
			if c := &v.t.Components[i]; c.Config[key] != nil && (c.Kind != BoltKind || c.Implementation.Type == BuiltinImplementation) {
				v.errorf(c.At, "%s %q has the setting %s, which is for bolts with your own code", c.Kind, c.ID, key)
			}
		}
	}
}
