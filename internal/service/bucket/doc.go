// Package bucket keeps the checkpoints of a run in an S3 bucket. The run works with a local directory (package state/disk), of which the bucket is
// a mirror, and which the next run downloads.
//
//	PREFIX/head                      JSON: the owner, the objects of the last checkpoint, and the latest changes
//	PREFIX/checkpoints/EPOCH-N.base  all values as of a checkpoint (disk.Copy)
//	PREFIX/checkpoints/EPOCH-N.log   the records of later checkpoints
//	PREFIX/checkpoints/EPOCH-N.file  another file of the directory, such as the dead letters
//	PREFIX/savepoints/               the files of savepoints (package savepoint)
//
// Only head is ever replaced, and only with If-Match. A checkpoint counts when head has it. A run becomes the owner by writing its name and the next
// epoch there, which fences the former owner: its next write fails. Safety therefore needs no clock. Time only decides when a silent owner is
// replaced.
//
// For a handover, a run follows the checkpoints and then writes its name into head as the successor, also with If-Match. The owner takes a last
// checkpoint, releases head and becomes a standby. The successor is on trial until it has shown that it works; if it ends before, the standby takes
// the state back.
//
// A record is the number of a checkpoint and the length of its changes, both as uvarint, and the changes (state.Pack). Records stay in head until
// they fill a log object, so a small checkpoint costs one request.
package bucket
