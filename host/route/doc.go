// Package route chooses the tasks that get the tuples of one task on one stream, according to the groupings of a
// plan. It is pure: no goroutine, no clock, no I/O; random choices depend on a seed.
//
// # Groupings
//
// A stream may have several consumers. Each gets the tuple by its own grouping, in the order of the plan.
//
//   - shuffle: the consumer's tasks take turns, in an order that is shuffled once. The counts of two tasks differ by at most one.
//     A block of rows is cut into up to four parts instead, each for the task that has got the fewest rows.
//   - local_or_shuffle: shuffle among the tasks in the emitter's worker, or among all tasks if it has none.
//   - fields: the hash of the key chooses one of plan.KeyGroups groups, and the consumer's table has the group's task. The key
//     is the list of the fields' values, in the order in which the grouping names them.
//   - partial_key: two independent hashes choose two candidate tasks for each key, which differ if there are several tasks. The
//     tuple goes to the candidate that this emitter has used less, or to the first one if they are equal.
//   - all: every task. global: the task with the lowest ID. none: a random task for each tuple.
//   - direct: the emitter names the task. As in Storm, an emit on such a stream must name a task, and the task must consume the
//     stream with the direct grouping; otherwise it is an error.
//
// # The hash of a value
//
// Values come from several languages, as JSON text or as Go values. Equal values must have the same hash in every
// notation, because tuples with the same key must go to the same task. Values are equal by these rules:
//
//   - Numbers are equal if their exact values are equal: 1, 1.0, 1e0 and 10e-1 are equal, and so are 0 and -0, but
//     18446744073709551616 and 18446744073709551617 differ, although they are the same float64. A Go float has the value of its
//     shortest decimal form, which is also its JSON text: float32(0.1) is 0.1. NaN and the infinities are not valid.
//   - Strings are equal if they are the same sequence of Unicode code points, escaped or not: "\u00e9" equals "é". There is no
//     normalisation. Invalid Unicode (a lone surrogate, a byte that is not UTF-8) counts as U+FFFD.
//   - A number never equals a string: 1 and "1" differ. true, false and null equal only themselves.
//   - Lists are equal if their elements are equal, in order. Maps are equal if they have the same keys with equal values, in any
//     order. For an object with a repeated key, the hash is undefined.
//
// The hash is the same in every process and every version of gstorm, because tasks on different machines, before and
// after an upgrade, must agree on the task of a key. It does not protect against keys that were chosen to collide.
package route
