package deadletters

import (
	"encoding/json"
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/sql/callrow"
)

// Letter is a tuple that could not be processed, with everything that is known about it. A spout has emitted it, or a bolt with
// windows as a result, or a writer could not write it, or it is the call of a bolt for a timer. Values has its values as a JSON array. For components in Go, Packed has the values in gstorm's own format,
// which is used for a replay.
type Letter struct {
	ID        string             `json:"id"`
	Component string             `json:"component"` // id of the spout, or of the bolt with the windows, or of the writer
	Task      int                `json:"task"`
	Stream    string             `json:"stream"`           // of a writer: that by which the tuple came, see InputStream
	Direct    int                `json:"direct,omitempty"` // the task that the tuple was emitted to directly; 0: chosen by the groupings
	Message   string             `json:"message"`          // message id as JSON, possibly shortened; of a result its time; of a bad tuple its source position
	Time      int64              `json:"time,omitempty"`   // event time of a result, in ms since 1970
	Fields    []string           `json:"fields"`
	Values    json.RawMessage    `json:"values"`
	Packed    []byte             `json:"packed,omitempty"`
	Failures  uint64             `json:"failures"`
	First     time.Time          `json:"first"`
	Last      time.Time          `json:"last"`
	Cause     stats.FailureCause `json:"cause"`
	Replays   int                `json:"replays,omitempty"`
	Asked     bool               `json:"asked,omitempty"`     // it has to be replayed
	Adoptions int                `json:"adoptions,omitempty"` // how often List.Adopt has moved it
	// Signature is gstorm.CallSignature, if the tuple is a call of a function of SQL.
	Signature []string `json:"signature,omitempty"`
	// Outdated says that the letter's sink has got a newer row of its key, which a replay must not overwrite.
	Outdated bool `json:"outdated,omitempty"`
	// Rebuild is Rebuild.Began of the last rebuild that has moved the letter from FormerStream to RebuiltStream.
	Rebuild      int64  `json:"rebuild,omitempty"`
	FormerStream string `json:"former_stream,omitempty"`
	// Known is set by Journal.Put if it has the letter already.
	Known bool `json:"-"`

	Storage  Storage `json:"storage,omitempty"`
	Sequence int     `json:"sequence,omitempty"` // orders checkpointed letters with the same First
	// MaybeHandled says that the letter was made outside the checkpoints of its state, which may therefore have its tuple's effects.
	MaybeHandled bool `json:"maybe_handled,omitempty"`
	// These belong to a list's copy of a checkpointed letter.
	Dropped    bool   `json:"dropped,omitempty"`    // its worker has to remove it
	Submission string `json:"submission,omitempty"` // the ID of the topology on a cluster
	// Dir is the state whose list has the letter. Only a command that shows several lists sets it.
	Dir string `json:"-"`
	// LeftOver is set if a checkpoint had the letter, and its topology or a spout before it has since started with empty state.
	LeftOver bool `json:"left_over,omitempty"`
}

// Storage says where a letter is stored.
type Storage string

// The places of a letter.
const (
	Unclaimed    Storage = ""           // in a list, until a run with stored state imports it. Releases up to 0.4 wrote only these
	InList       Storage = "list"       // in a list; a run with checkpoints imports it only for a replay
	InCheckpoint Storage = "checkpoint" // in a checkpoint; a list has only a copy
)

// IsCopy reports whether a letter of a list is the copy of a checkpointed one.
func (l *Letter) IsCopy() bool { return l.Storage == InCheckpoint }

// WhyLeftOver is why a replay of all letters skips one.
const WhyLeftOver = "it is left over from an earlier state, and the current one may have read its row again: replay or drop it with --left-over"

// noteFailure records a failed replay.
func (l *Letter) noteFailure(at time.Time, cause stats.FailureCause) {
	l.Asked, l.Last, l.Cause = false, at, cause
	l.Failures++
	l.Replays++
}

// Show returns the letter in a form for people.
func (l *Letter) Show() stats.DeadLetter {
	shown := stats.DeadLetter{
		ID: l.ID, Component: l.Component, Task: l.Task, Stream: l.Stream, Message: l.Message, Fields: l.Fields, Failures: l.Failures,
		First: l.First, Last: l.Last, Cause: l.Cause, CauseID: l.Cause.ID(), State: stats.LetterWaiting, Replays: l.Replays, MaybeHandled: l.MaybeHandled,
	}
	shown.Dir, shown.LeftOver = l.Dir, l.LeftOver
	if shown.Fields == nil {
		shown.Fields = []string{}
	}
	if l.Asked {
		shown.State = stats.LetterReplaying
	}
	shown.Values, shown.More, _ = stats.ShowValues(l.readableValues(), l.Fields) // the values are always a valid array
	return shown
}

// Position returns Message as plain text; "": there is none.
func (l *Letter) Position() (text string) {
	if json.Unmarshal([]byte(l.Message), &text) != nil {
		return l.Message
	}
	return text
}

// readableValues returns Values, with the row of a call by its columns.
func (l *Letter) readableValues() json.RawMessage { return callrow.Readable(l.Values, l.Signature) }
