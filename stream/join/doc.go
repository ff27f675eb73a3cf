// Package join puts together tuples of several streams that have the same key. Join is pure: no goroutine or clock, and no I/O but to the disk to which the bolt lets it spill. Times are
// milliseconds since 1970.
//
//	j := join.New(join.Rules{Sides: 2, Within: 60_000})
//	inTime := j.Add(side, key, at, values)
//	j.Advance(to, func(at int64, rows []*join.Row) { ... }) // when nothing older than to can come any more
//
// Rows are taken in the order of their times, not in that in which they come. So the results do not depend on how fast each stream is.
package join
