// Package parallel runs a query in several tasks, with the effect of running it in one. It has no goroutine, clock or I/O of its own: it
// talks to the other tasks through lockstep.Peers.
//
// Each task has the whole tree of operators, and the state of some partitions. The planner marks an exchange wherever the key changes. If rows
// passed exchanges at their own pace, the two halves of an update could overtake each other, LAST_VALUE would depend on timing, a row
// that fails late could not be undone, and checkpoints would hold rows that an edited query can't read. So the tasks work in synchronous rounds:
//
//  1. Each input row, or each result that a watermark releases, is a step. The tasks number the steps of a round in the order in which a
//     single task would run them.
//  2. Exchanges divide the tree into levels. A task runs its part of all steps on one level, in their order, and then sends each task one
//     message with the rows for the next level. Changes of one step that come from several tasks are applied together.
//  3. Each message also has the first step that its sender has not completed, because it has failed or the messages are full. After the last
//     level all tasks know that limit. They undo the steps from there on, emit the results of those before, and continue behind the failed step.
//
// The invariants:
//
//   - Each partition gets its changes in the order of the steps, so it has the state that it would have in one task.
//   - Between rounds no row is in flight. The union of the tasks' states is then the state of one task, whatever their number.
//   - A step has all its effects in all tasks, or none.
//
// The price is that a level takes as long as its slowest task, and that its messages grow with the square of the tasks. A bolt for each
// level, as in Flink, has neither cost. But it needs more state before keyed sinks, and one task wherever the order of arrival matters.
package parallel
