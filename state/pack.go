package state

import (
	"encoding/binary"
	"errors"
	"iter"
	"time"
)

// Packer makes the compact form of changes, in which they are stored and sent. The zero value is ready.
type Packer struct {
	// Text is the result. The caller may put something in front of it before the first change.
	Text []byte

	named            bool
	component, state string // of the last change
	written          int64  // of the last change
}

// Add appends a change.
func (p *Packer) Add(c *Change) {
	p.begin(c)
	p.Text = append(p.Text, c.Value...)
	p.end(c)
}

// begin appends what precedes the value of a change.
func (p *Packer) begin(c *Change) {
	if !p.named || c.Component != p.component || c.State != p.state {
		p.named, p.component, p.state = true, c.Component, c.State
		p.Text = append(p.Text, 0)
		p.Text = append(binary.AppendUvarint(p.Text, uint64(len(c.Component))), c.Component...)
		p.Text = append(binary.AppendUvarint(p.Text, uint64(len(c.State))), c.State...)
	}
	p.Text = append(binary.AppendUvarint(p.Text, uint64(len(c.Key))+1), c.Key...)
	if c.Value == nil {
		p.Text = append(p.Text, 0)
	} else {
		p.Text = binary.AppendUvarint(p.Text, uint64(len(c.Value))+1)
	}
}

// end appends what follows the value.
func (p *Packer) end(c *Change) {
	p.Text = binary.AppendVarint(p.Text, c.Written-p.written)
	p.written = c.Written
}

// Pack returns the compact form of changes.
func Pack(changes []Change) []byte {
	size := 0
	for i := range changes {
		size += len(changes[i].Key) + len(changes[i].Value) + 8 // lengths and time are rarely longer
	}
	p := Packer{Text: make([]byte, 0, size+256)}
	for i := range changes {
		p.Add(&changes[i])
	}
	return p.Text
}

// piece is the size from which on Pieces yields what it has.
const piece = 256 << 10

// usualChange is the size of a small packed change.
const usualChange = 64

// Pieces yields the result of Pack in pieces, without making a copy of it all. Each is valid until the next one.
func Pieces(changes []Change) iter.Seq[[]byte] {
	var memory []byte
	return func(yield func([]byte) bool) {
		if memory == nil && len(changes) > piece/usualChange { // append would grow it by a quarter, and so copy it five times over
			memory = make([]byte, 0, piece+piece/8)
		}
		p := Packer{Text: memory[:0]}
		flush := func() bool {
			memory, p.Text = p.Text, p.Text[:0]
			return yield(memory)
		}
		for i := range changes {
			c := &changes[i]
			if p.begin(c); len(c.Value) < piece {
				p.Text = append(p.Text, c.Value...)
			} else if !flush() || !yield(c.Value) {
				return
			}
			if p.end(c); (len(p.Text) >= piece || i == len(changes)-1) && !flush() {
				return
			}
		}
	}
}

// TimeFor returns how much longer than a small commit one with so many bytes may take to reach the disk of another machine. It allows for
// 10 MB a second.
func TimeFor(bytes int) time.Duration { return time.Duration(bytes) * (time.Second / 10_000_000) }

// ErrPacked is the error of Unpack for a text that no Packer has made.
var ErrPacked = errors.New("invalid packed changes")

// Unpack calls f for each packed change. c.Key is not set: not everybody needs it as a string. c is valid during the call, its value and the
// key as long as the text.
func Unpack(text []byte, f func(c *Change, key []byte) error) error {
	r := packed{text}
	var c Change
	for named := false; len(r.rest) > 0; {
		length := r.uvarint()
		if length == 0 {
			c.Component, c.State = string(r.text(r.uvarint())), string(r.text(r.uvarint()))
			length, named = r.uvarint(), true
		}
		if length == 0 || !named {
			return ErrPacked
		}
		key := r.text(length - 1)
		c.Value = nil
		if length = r.uvarint(); length > 0 {
			c.Value = r.text(length - 1)
		}
		written, n := binary.Varint(r.rest)
		if n <= 0 {
			return ErrPacked
		}
		c.Written += written
		r.rest = r.rest[n:]
		if err := f(&c, key); err != nil {
			return err
		}
	}
	return nil
}

// packed reads numbers and texts. Behind an error, rest is nil and everything is empty.
type packed struct{ rest []byte }

func (r *packed) uvarint() uint64 {
	v, n := binary.Uvarint(r.rest)
	if n <= 0 {
		r.rest = nil
		return 0
	}
	r.rest = r.rest[n:]
	return v
}

func (r *packed) text(length uint64) []byte {
	if length > uint64(len(r.rest)) {
		r.rest = nil
		return nil
	}
	text := r.rest[:length:length]
	r.rest = r.rest[length:]
	return text
}
