// Package window puts values into windows, by key, and aggregates them: windows of a length, that may overlap (Sliding), sessions
// that end after a gap (Sessions), and windows of a number of values (Counting). It is pure: no goroutine or clock, and no I/O but to the disk
// to which the bolt lets it spill. Times are milliseconds since 1970.
//
//	w, err := window.NewSliding(window.Bounds{Length: time.Minute}, []window.Aggregate{{Kind: window.Count}, {Kind: window.Sum}})
//	inTime, err := w.Add(key, at, []any{nil, price})
//	w.Advance(to, func(c *window.Closed) { ... }) // when nothing older than to can come any more
//
// The order in which values come does not change a result, but for values of the same time in First, Last and List.
package window
