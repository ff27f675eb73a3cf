package s3

import (
	"bytes"
	"crypto/sha256"
	"log/slog"

	"github.com/gstorm/gstorm/internal/model/history"
)

// This file warns of an object that repeats a recent one, as after the retry of an upload under a new name, or a move below the prefix.
// Its rows are read all the same, because equal events are valid input.

const (
	// mostRecent is of how many objects the offset has a hash of the ETag.
	mostRecent = 2000
	// hashBytes is the length of such a hash.
	hashBytes = 8
	// An object with fewer lines and fewer bytes than these may equal another by chance.
	fewestDistinctLines, fewestDistinctBytes = 2, 128
)

// noteContent is called at the end of the open object. It warns if a recent object had its ETag, and otherwise adds that to the position.
func (b *bucket) noteContent() {
	if hasKey := b.isExport || b.values.Has(history.LogKeyOption); hasKey || b.line == 0 {
		return
	}
	info, err := b.object.Stat() // the download has brought it
	isTiny := b.line < fewestDistinctLines && info.Size < fewestDistinctBytes
	if err != nil || info.ETag == "" || isTiny {
		return
	}
	sum := sha256.Sum256([]byte(info.ETag))
	hash, recent := sum[:hashBytes], b.last.recent
	if bytes.Contains(recent, hash) {
		b.task.Logger.Warn("an object has the same content as one that was read, so its rows count again: a table with a key, or a step that removes duplicates, prevents that. "+
			"Archive objects outside of the prefix. If it was sent twice, remove it, and start with --reset-state SPOUT and --rebuild NAME for each query or branch after the spout, with --write if their sinks have keys. "+
			"An object that is no longer there counts as a gap: if no other is gone, add --accept gaps,totals,deletes",
			slog.String("object", b.last.Object), slog.String("etag", info.ETag))
		return
	}
	kept := recent[max(0, len(recent)-(mostRecent-1)*hashBytes):]
	b.last = b.last.clone()
	b.last.recent = append(kept, hash...) // earlier positions only see their own part of the array
}
