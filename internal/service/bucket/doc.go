// Package bucket keeps the checkpoints of a run in an S3 bucket. The run works with a local directory (package state/disk), of which the bucket is
// a mirror, and which the next run downloads.
//
//	PREFIX/head                          JSON: the owner, the objects of the last checkpoint, and the latest changes
//	PREFIX/checkpoints/EPOCH-N-TAG.base  all values as of a checkpoint (disk.Copy)
//	PREFIX/checkpoints/EPOCH-N-TAG.table a table of the directory; its tables replace the base, and head then has format 2
//	PREFIX/checkpoints/EPOCH-N-TAG.log   the records of later checkpoints
//	PREFIX/checkpoints/EPOCH-N-TAG.file  another file of the directory, such as the dead letters
//	PREFIX/checkpoints/used              shows that head has existed, if no other object does
//	PREFIX/savepoints/                   the files of savepoints (package savepoint)
//
// Only head is ever replaced, and only with If-Match. A checkpoint counts when head has it. A run becomes the owner by writing its name and the next
// epoch there, which fences the former owner: its next write fails. Safety therefore needs no clock. Time only decides when a silent owner is
// replaced.
//
// For a handover, a run follows the checkpoints and then writes its name into head as the successor, also with If-Match. The owner takes a last
// checkpoint, releases head and becomes a standby. The successor is on trial until it has shown that it works; if it ends before, the standby takes
// the state back.
//
// A record is the number of a checkpoint and the length of its changes, both as uvarint, and the changes (state.Pack). The last few records stay in
// head, so most checkpoints cost one request. Then they move into a log object, which may take in the last small logs, so that head stays small.
//
// A write of head that was given up can land at any later time, but only while head still has the ETag that it names. So it is either the one
// successor of that head, which the owner finds when its next write fails, or has no effect. That also makes it safe to send a slow write again
// while it is still in progress, which keeps the heartbeats going. All other objects are written once, under keys that are never used again.
//
// People and lifecycle rules change buckets too. The owner overwrites an older head of its own, and audits: it lists the objects, and uploads its
// directory again if one is lost. A run that starts from an older head must leave the newer objects, so TAG is random, and the objects of former
// owners are only deleted once the sinks have had time to refuse the state.
package bucket
