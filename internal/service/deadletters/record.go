package deadletters

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"encoding/json"
	"hash/crc32"
	"maps"
	"slices"
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

// record is a line of the file. One field is set, except that Gone may accompany Copy or Dropped.
type record struct {
	Put    *Letter  `json:"put,omitempty"`    // a letter; it replaces one with the same ID
	Gone   []string `json:"gone,omitempty"`   // IDs of removed letters
	Asked  []string `json:"asked,omitempty"`  // IDs of letters that have to be replayed
	Failed *failure `json:"failed,omitempty"` // a failed replay

	// Releases up to 0.4 ignore these two, so they can't replay a letter that stays in a checkpoint.
	Copy    *Letter  `json:"copy,omitempty"`    // Put for the copy of a checkpointed letter
	Dropped []string `json:"dropped,omitempty"` // IDs of copies that a user has dropped
}

func putRecord(l *Letter) *record {
	if l.IsCopy() {
		return &record{Copy: l, Gone: []string{l.ID}} // Gone hides an imported letter from those releases
	}
	return &record{Put: l}
}

// failure is a replay that has failed.
type failure struct {
	ID    string             `json:"id"`
	At    time.Time          `json:"at"`
	Cause stats.FailureCause `json:"cause"`
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// sumDigits is the length of the checksum before a record, including the space after it.
const sumDigits = 9

// appendRecord appends a record's line.
func appendRecord(dst []byte, r *record) ([]byte, error) {
	var text bytes.Buffer
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false) // keeps the text as the component has written it
	if err := e.Encode(r); err != nil {
		return dst, err
	}
	var sum [4]byte
	line := text.Bytes() // ends with a line feed
	dst = hex.AppendEncode(dst, crc32sum(sum[:0], line[:len(line)-1]))
	dst = append(dst, ' ')
	return append(dst, line...), nil
}

func crc32sum(dst, text []byte) []byte {
	n := crc32.Checksum(text, castagnoli)
	return append(dst, byte(n>>24), byte(n>>16), byte(n>>8), byte(n))
}

// readRecord reads a line without its line feed.
func readRecord(line []byte) (r record, ok bool) {
	if len(line) < sumDigits || line[sumDigits-1] != ' ' {
		return r, false
	}
	var said, is [4]byte
	if n, err := hex.Decode(said[:], line[:sumDigits-1]); err != nil || n != len(said) {
		return r, false
	}
	text := line[sumDigits:]
	if !bytes.Equal(said[:], crc32sum(is[:0], text)) {
		return r, false
	}
	return r, json.Unmarshal(text, &r) == nil
}

// index is the current state that results from all lines.
type index struct {
	letters map[string]*Letter
	order   []string         // IDs in the order in which they were added; some may be removed already
	damaged int              // number of invalid lines
	bytes   int64            // size of all lines
	dead    int64            // size of the lines about removed letters and of invalid lines
	size    map[string]int64 // for each ID in order
}

func newIndex() *index { return &index{letters: map[string]*Letter{}, size: map[string]int64{}} }

// read applies complete lines.
func (x *index) read(text []byte) {
	for line := range bytes.Lines(text) {
		x.bytes += int64(len(line))
		line = bytes.TrimSuffix(line, []byte{'\n'})
		if len(line) == 0 {
			continue
		}
		if r, ok := readRecord(line); ok {
			x.apply(&r, int64(len(line))+1)
		} else {
			x.damaged++
			x.dead += int64(len(line)) + 1
		}
	}
}

func (x *index) apply(r *record, size int64) {
	switch put := cmp.Or(r.Put, r.Copy); {
	case put != nil:
		if _, ordered := x.size[put.ID]; !ordered {
			x.order = append(x.order, put.ID)
		}
		x.dead += x.size[put.ID]
		x.letters[put.ID], x.size[put.ID] = put, size
		return
	case r.Failed != nil:
		if l := x.letters[r.Failed.ID]; l != nil {
			l.noteFailure(r.Failed.At, r.Failed.Cause)
		}
	}
	for _, id := range r.Asked {
		if l := x.letters[id]; l != nil {
			l.Asked = true
		}
	}
	for _, id := range r.Dropped {
		if l := x.letters[id]; l != nil {
			x.letters[id] = &Letter{ID: id, Task: l.Task, Storage: InCheckpoint, Submission: l.Submission, Dropped: true}
		}
	}
	for _, id := range r.Gone {
		if x.letters[id] != nil {
			x.dead, x.size[id] = x.dead+x.size[id], 0
			delete(x.letters, id)
		}
	}
	x.dead += size
	if len(x.order) > 2*len(x.letters)+64 {
		x.order = slices.DeleteFunc(x.order, func(id string) bool { return x.letters[id] == nil })
		maps.DeleteFunc(x.size, func(id string, _ int64) bool { return x.letters[id] == nil })
	}
}

// all returns the letters, the oldest first.
func (x *index) all() []*Letter {
	return slices.DeleteFunc(x.entries(), func(l *Letter) bool { return l.Dropped })
}

// entries is all with the dropped copies.
func (x *index) entries() []*Letter {
	list := make([]*Letter, 0, len(x.letters))
	for _, id := range x.order {
		if l := x.letters[id]; l != nil {
			list = append(list, l)
		}
	}
	return list
}
