// Package rebuild computes the state of a branch again from the history of its sources, while the rest of the topology runs on.
//
// The cut is the offsets of the checkpoint at which the branch was emptied. The shared spouts continue after it, and hidden tasks
// (plan.Plan.WithRebuild) supply what is before it:
//
//	spout  ──► shared bolt ──► buffer ─┐
//	                                   ├─► branch ──► gate ──► sink
//	reader ──► its copy    ──► valve  ─┘
//
// A tap gives the copy of a temporal join the versions that were added after the cut, as a buffer does for one in the branch.
//
// The phases are those of plan.Phase:
//
//  1. Readers emit the history. Buffers store the live tuples and ack them, so other consumers do not wait. Gates keep the last result
//     of each key, or drop results that the former version has written.
//  2. When all is settled (barrier.go), gates delete the obsolete rows of their sinks and send what they have kept.
//  3. Buffers send their tuples.
//  4. Relays only forward, and keep captured transactions whole. The next start leaves them out.
//
// These invariants give exactly-once results:
//
//   - No live tuple of a stream enters the branch before the gates are open, and no result of the history reaches a gate after that.
//   - Until then a bolt's watermark follows the readers, and stops where that of the former version was. So exactly the windows that
//     were written close behind the gates. The watermark then stands until the buffers are empty. After a reset of files, the watermark stops
//     earlier if the files end earlier, unless a sink keeps the former results.
//   - A spout that is reset has no cut, so all that it emits counts as history. With a range, it therefore postpones its new files.
//   - Hidden tasks are ordinary tasks to checkpoints, which also store the phase. A crash resumes.
//
// Readers could instead read on until they meet the shared spouts, which would need no buffer. But both would have to stop at one offset
// in all workers, and a database's changes can't be read twice without a second replication slot.
package rebuild
