// Package progress finds out how far time is: before which moment no tuple can come any more. It is pure: no goroutine, clock or
// I/O. Times are milliseconds since 1970.
//
// Each task that begins trees is an Origin. Its low time is T if all trees have ended that it began before its source had reached
// T + lag: what it emits later is not older than T. So no message between the tuples is needed, and components need not know of
// time. A Clock joins the low times of all origins before a bolt. A Spread finds the spouts that are too far ahead of the others. Parts
// finds the slowest partition of one source. Marks gives each tuple the watermark of its partition, which decides whether it is late.
package progress
