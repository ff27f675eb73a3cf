package state

import "encoding/json"

// FolderID is the key of the value, of no component, that has the random name of a topology's state. Names of groups for writers begin with it.
const FolderID = "id"

// Time is the name of the state that says how far time was at a component that is told so, in milliseconds since 1970. Its key is [].
// A spout has the latest event time of each partition in it, under the key [NAME], or [TASK,TASKS] for a task's only partition.
const Time = "gstorm.time"

// Deferred is the name of the state that has, for each key of a bolt, the tuples that wait for one of its timers.
const Deferred = "gstorm.deferred"

// Ended is the name of the state that says that a component has ended, while its topology ends for good. Its key is [].
const Ended = "gstorm.ended"

// Outbox is the name of the state of a writer (gstorm.Writer) that has the tuples which wait to be written. Each of the writer's names is a key.
const Outbox = "outbox"

// Waiting is a value of that state: the groups of tuples that were not written at the commit.
type Waiting struct {
	Next   uint64            `json:"next"`   // number of the next group; those in Groups have the ones before it
	Tuples int               `json:"tuples"` // in all groups
	Groups []json.RawMessage `json:"groups"`
	// Open says that the only group is a part of one that later checkpoints add to (gstorm.GroupSizer).
	Open bool `json:"open,omitempty"`
	// Recorded is the number of the last group that is known to be in the record of the target (gstorm.RecordReader); 0: none is.
	Recorded uint64 `json:"recorded,omitempty"`
	// Target is the hash of that target's identity.
	Target string `json:"target,omitempty"`
	// Since is the number of the last group that an earlier target may have.
	Since uint64 `json:"since,omitempty"`
	// Snapshots is the gstorm.ResnapshotID of the last request for new snapshots of all tables that the sink copies.
	Snapshots string `json:"snapshots,omitempty"`
	// FirstWritten has the earliest time that the task has written in each of some fields; nil: it does not note them.
	FirstWritten map[string]string `json:"first_written,omitzero"`
}

// WrittenTimes returns FirstWritten, which is empty and not nil if the name has had no group.
func (w *Waiting) WrittenTimes() map[string]string {
	if w.FirstWritten == nil && (w.Open || w.Next <= 1) {
		return map[string]string{}
	}
	return w.FirstWritten
}
