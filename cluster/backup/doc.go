// Package backup reads and writes the file with a backup of a cluster: its replicated state and the files of its topologies.
//
// It is a tar archive, so that common tools can read it:
//
//	backup.json             a summary (Summary) with the version of the format
//	state.json              the state, as a snapshot of package fsm
//	bundles/HASH.tar.gz     the files of the topologies
//	states/NAME.savepoint   the last checkpoints of the topologies, if they were asked for; only then is the format 2
//	SHA256SUMS              the checksums of all others, for sha256sum -c; it comes last
package backup
