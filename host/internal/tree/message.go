package tree

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/maphash"
	"strconv"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/host/retry"
	"github.com/gstorm/gstorm/host/tap"
	"github.com/gstorm/gstorm/host/trace"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/internal/value/rowsource"
)

// Message describes the message of a spout while its tree is open.
type Message struct {
	Raw        []byte        // ID of a child's message, as its JSON text
	Value      any           // ID of a Go spout's message
	Generation int32         // number of the process that emitted it; other processes are not told of its end
	span       progress.Span // see tracker.origin
	// Content is a hash that recognises a child's message by its values; 0: not needed
	Content trace.Content
	Again   bool // it is known to have failed before
	Carried bool // a checkpoint has its open tree, and it is acked with that checkpoint instead of at the end of the tree
	// Returnable is set if a bolt that gets its failed tuples again may return the message to its spout, while its tree has a sole tuple.
	Returnable bool
	Unreliable bool // it has no offset, and no ID that Storm would track

	File   *string            // that the tuple was read from; nil: none, or unknown
	Line   int64              // in that file
	Block  rowsource.Messages // that share the tree, which is silent otherwise; nil: none
	Source *gstorm.Source     // source of the tuple; nil: the stream does not exist
	Kept   *Kept              // the tuple; nil: it cannot become a dead letter
}

// repeatKey returns the key that identifies a repeated emission of the message; nil: there is none.
func (m *Message) repeatKey() any { return trace.Message(m.Content, m.Value) }

// Replay reports whether the tuple was a dead letter. The spout is not told of these.
func (m *Message) Replay() bool { return m.Kept != nil && m.Kept.Letter != "" }

// Silent reports whether the spout emitted the tuple without an ID. It has a tree only because of the time, of which nobody is told.
func (m *Message) Silent() bool { return m.Raw == nil && m.Value == nil && !m.Replay() }

// called reports whether the message is part of a call, which is never emitted again.
func (m *Message) called() bool {
	_, called := m.Value.(CallStage)
	return called
}

// CallStage is the ID of the message that begins a tree of a call.
type CallStage struct {
	Call  int64 `json:"call"`
	Stage int   `json:"stage"` // how many stages have ended before
}

// Key returns the key that identifies a message.
func (m *Message) Key() string {
	if m.Raw != nil {
		return retry.Key("", m.Raw)
	}
	return retry.Key("go ", fmt.Appendf(nil, "%T %#v", m.Value, m.Value)) // formatted, because the value may not be comparable and so no map key
}

// Text returns the message's ID as JSON, shortened if it is long.
func (m *Message) Text() string {
	text := m.Raw
	if text == nil {
		var err error
		if text, err = json.Marshal(m.Value); err != nil {
			text, _ = json.Marshal(fmt.Sprint(m.Value)) // text can always be encoded
		}
	}
	return stats.Beginning(text, stats.MostOfValue)
}

// EmissionKey returns the key of a message among those of the same process. Another process may use the same ID for something
// else.
func (m *Message) EmissionKey() string { return strconv.Itoa(int(m.Generation)) + " " + m.Key() }

// Kept is the tuple of a spout's message as it was emitted.
type Kept struct {
	JSON, Packed []byte
	Direct       int
	Letter       string // ID of the dead letter that it replays; "": the spout emitted it
	Position     string // of that letter's row in its source
	Replays      int    // of that letter, before this one
	hash         uint64 // of stream and values; 0: not computed yet
	Failures     retry.FailureCount
}

// Text returns the values as JSON; nil: unknown.
func (k *Kept) Text() ([]byte, error) {
	switch {
	case k == nil:
		return nil, nil
	case k.JSON != nil:
		return k.JSON, nil
	}
	values, err := packed.Values(k.Packed)
	if err != nil {
		return nil, err
	}
	return tap.Text(values), nil
}

// hashSeed is the seed of Kept.hash.
var hashSeed = maphash.MakeSeed()

// Sum returns the hash of a tuple's stream and values.
func (k *Kept) Sum(source *gstorm.Source) uint64 {
	if k.hash != 0 {
		return k.hash
	}
	var h maphash.Hash
	h.SetSeed(hashSeed)
	if source != nil {
		_, _ = h.WriteString(source.Stream) // a hash never returns an error
	}
	_ = h.WriteByte(0)
	_, _ = h.Write(k.JSON)
	_, _ = h.Write(k.Packed)
	k.hash = max(1, h.Sum64())
	return k.hash
}

// Pack returns a packed row without its length.
func Pack(values gstorm.Values) ([]byte, error) {
	row, err := packed.AppendValues(nil, values)
	if err != nil {
		return nil, err
	}
	_, length := binary.Uvarint(row)
	return row[length:], nil
}

// CallStream is the stream of the system component by which the host tells a gstorm.CallBolt of calls. A tuple of a call's tree says that
// all tuples of the call have come. A tuple without a tree has the numbers of the oldest and the newest open call of a function's task:
// all its other calls are over.
const CallStream = "__call"
