// Package acker finds out when all tuples of a tree were handled, by Storm's XOR algorithm, which needs a few bytes for each
// tree. It is pure: no goroutine, clock or I/O. Times and random numbers are arguments. Times may have any unit, and start at or
// after zero.
//
// Each tree has a Root. Each delivery of a tuple to a task is an edge with a random 64-bit ID. Every ID is XORed into the root's
// entry twice: first by the task that emits the tuple, which is the spout's or the one that acks the parent, and then by the task
// that acks the tuple. So the entry is zero when every delivery was acked, in whatever order the updates arrive. It is zero at
// another time with a probability of 2^-64.
//
//	spout task                         bolt tasks, in any worker
//	Ledger.Open(root)
//	Ledger.Xor(root, a), send  ---a--> Lineage{root: a}
//	Ledger.Close(root)                 Extend: child {root: b}, acc ^= b    ---b--> Lineage{root: b}
//	                           <------ Ack: Updates.Add(root, a ^ acc)              Extend nothing
//	Outcomes: acked            <--------------------------------------------------- Ack: Updates.Add(root, b ^ 0)
//
// Every root that was opened ends exactly once:
//
//	        Open              Close and zero             -> Acked
//	(none) ------> open ----> Fail, FailAll              -> Failed
//	                          Advance past the deadline  -> TimedOut
//	                          Fail with a timeout        -> TimedOut
//	                          Cancel                     (no outcome)
//
// Each spout's task has a Ledger of its own. Root.Task returns the task, so an update can be sent to it without a lookup.
package acker
