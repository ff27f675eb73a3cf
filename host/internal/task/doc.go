// Package task has what all tasks have in common, whether their component is Go code (package native) or a child process (package
// process): state and timers, the loop of a spout, and what the tasks of a worker share ([Env]).
//
// The states of a task:
//
//	starting ----> running ----> draining ----> stopped
//	   ^  \           |  \          |              ^
//	   |   \          |   `---------|--------------+   aborted, or the topology failed
//	   |    `---------+-------------'                  its process died: its tuples failed, it starts again
//	   `--------------'
//
// A crashed process fails its tuples at once, and its queue is kept for its successor. The task that holds a tuple times it out, not the
// ledger, so time in queues and pipes does not count. Fields with declared types are converted to one form when a tuple leaves the
// queue (typed_inputs.go), and routing hashes keys in that form.
//
// Where a bolt declares state, or with checkpoints, a failed tuple does not fail its tree. It is redelivered to its bolt, and blocks its key
// meanwhile (redeliver.go, stuck.go). Concurrent bolts run one tuple of a key at a time. The task owns the state (memory.go); processes
// only have copies, which it tells them to evict. Timers are state too: a due one becomes a tuple that begins a tree.
//
// A tuple is lost if it was not handled and will not be replayed (losses.go): one without a tree when it fails, and a spout's failed message
// if it was not emitted again, with the same id or values, by the end of the run.
package task
