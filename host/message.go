package host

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
)

// message describes the message of a spout while its tree is open.
type message struct {
	raw        []byte        // ID of a child's message, as its JSON text
	value      any           // ID of a Go spout's message
	generation int32         // number of the process that emitted it; other processes are not told of its end
	span       progress.Span // see tracker.origin
	// content is a hash that recognises a child's message by its values; 0: not needed
	content trace.Content
	again   bool // it is known to have failed before

	file   *string        // that the tuple was read from; nil: none, or unknown
	line   int64          // in that file
	source *gstorm.Source // source of the tuple; nil: the stream does not exist
	kept   *keptTuple     // the tuple; nil: it cannot become a dead letter
}

// repeatKey returns the key that identifies a repeated emission of the message; nil: there is none.
func (m *message) repeatKey() any { return trace.Message(m.content, m.value) }

// replay reports whether the tuple was a dead letter. The spout is not told of these.
func (m *message) replay() bool { return m.kept != nil && m.kept.letter != "" }

// silent reports whether the spout emitted the tuple without an ID. It has a tree only because of the time, of which nobody is told.
func (m *message) silent() bool { return m.raw == nil && m.value == nil && !m.replay() }

// called reports whether the message is part of a call, which is never emitted again.
func (m *message) called() bool {
	_, called := m.value.(callStage)
	return called
}

// callStage is the ID of the message that begins a tree of a call.
type callStage struct {
	Call  int64 `json:"call"`
	Stage int   `json:"stage"` // how many stages have ended before
}

// key returns the key that identifies a message.
func (m *message) key() string {
	if m.raw != nil {
		return retry.Key("", m.raw)
	}
	return retry.Key("go ", fmt.Appendf(nil, "%T %#v", m.value, m.value)) // formatted, because the value may not be comparable and so no map key
}

// text returns the message's ID as JSON, shortened if it is long.
func (m *message) text() string {
	text := m.raw
	if text == nil {
		var err error
		if text, err = json.Marshal(m.value); err != nil {
			text, _ = json.Marshal(fmt.Sprint(m.value)) // text can always be encoded
		}
	}
	return stats.Beginning(text, stats.MostOfValue)
}

// emissionKey returns the key of a message among those of the same process. Another process may use the same ID for something
// else.
func (m *message) emissionKey() string { return strconv.Itoa(int(m.generation)) + " " + m.key() }

// keptTuple is the tuple of a spout's message as it was emitted.
type keptTuple struct {
	json, packed []byte
	direct       int
	letter       string // ID of the dead letter that it replays; "": the spout emitted it
	hash         uint64 // of stream and values; 0: not computed yet
	failures     retry.FailureCount
}

// text returns the values as JSON; nil: unknown.
func (k *keptTuple) text() ([]byte, error) {
	switch {
	case k == nil:
		return nil, nil
	case k.json != nil:
		return k.json, nil
	}
	values, err := packed.Values(k.packed)
	if err != nil {
		return nil, err
	}
	return tap.Text(values), nil
}

// hashSeed is the seed of keptTuple.hash.
var hashSeed = maphash.MakeSeed()

// sum returns the hash of a tuple's stream and values.
func (k *keptTuple) sum(source *gstorm.Source) uint64 {
	if k.hash != 0 {
		return k.hash
	}
	var h maphash.Hash
	h.SetSeed(hashSeed)
	if source != nil {
		_, _ = h.WriteString(source.Stream) // a hash never returns an error
	}
	_ = h.WriteByte(0)
	_, _ = h.Write(k.json)
	_, _ = h.Write(k.packed)
	k.hash = max(1, h.Sum64())
	return k.hash
}

// pack returns a packed row without its length.
func pack(values gstorm.Values) ([]byte, error) {
	row, err := packed.AppendValues(nil, values)
	if err != nil {
		return nil, err
	}
	_, length := binary.Uvarint(row)
	return row[length:], nil
}

// callStream is the stream of the system component by which the host tells a gstorm.CallBolt of calls. A tuple of a call's tree says that
// all tuples of the call have come. A tuple without a tree has the numbers of the oldest and the newest open call of a function's task:
// all its other calls are over.
const callStream = "__call"
