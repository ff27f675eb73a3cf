package disk

import (
	"encoding/binary"
	"errors"

	"github.com/gstorm/gstorm/internal/value/base64text"
	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/entrykey"
	"github.com/gstorm/gstorm/state"
)

// This file has the form of a change in a table. Its key begins with the prefix of its section:
//
//	space      valueSpace or sampleSpace
//	component  a length as uvarint, and bytes
//	state      the same
//	format     that of an entrykey.Key, followed by its table as uvarint; plainFormat for any other key
//
// Then comes the key of the change, or the name of an entrykey.Key. So a section has the entries of a query's table in their own order. The hash of such
// a key is in Pebble's sequence number, because keys that differ only in it are different values.
//
// A value is the time of writing as a varint, plainValue or decodedValue, and the JSON text or the bytes of its string in base64.
//
// A sample has an entry for some keys of a section. Its key is their spill.SampleHash, and its value their size as uvarint, followed by their time of writing as varint.

const (
	valueSpace  = 1
	sampleSpace = 2

	plainFormat = 0

	plainValue   = 0
	decodedValue = 1
)

var errEntry = errors.New("it has an entry that can't be read")

// sectionID is what the changes of a section have in common.
type sectionID struct {
	space            byte
	component, state string
	format           byte
	table            int
}

func (s *sectionID) prefix() []byte {
	text := []byte{s.space}
	text = append(binary.AppendUvarint(text, uint64(len(s.component))), s.component...)
	text = append(binary.AppendUvarint(text, uint64(len(s.state))), s.state...)
	if text = append(text, s.format); s.format != plainFormat {
		text = binary.AppendUvarint(text, uint64(s.table))
	}
	return text
}

// isOfKeeper reports whether the section has what a spout or a built-in bolt keeps under keys in JSON.
func (s *sectionID) isOfKeeper() bool { return s.format == plainFormat && s.state == "" }

// valueForm returns the form of the values of a section that is read in place.
func (s *sectionID) valueForm() byte {
	if s.format == plainFormat {
		return plainValue
	}
	return decodedValue
}

// sectionOf returns the section of a key in a table, and the length of its prefix.
func sectionOf(key []byte) (s sectionID, length int, err error) {
	rest := key
	take := func(n uint64) (text []byte) {
		if n > uint64(len(rest)) {
			err = errEntry
			return make([]byte, 1)
		}
		text, rest = rest[:n], rest[n:]
		return text
	}
	number := func() uint64 {
		n, size := binary.Uvarint(rest)
		if size <= 0 {
			err = errEntry
			return 0
		}
		rest = rest[size:]
		return n
	}
	s.space = take(1)[0]
	s.component = string(take(number()))
	s.state = string(take(number()))
	if s.format = take(1)[0]; s.format != plainFormat {
		s.table = int(number())
	}
	return s, len(key) - len(rest), err
}

// appendKey appends the key of the change that has a name and a hash in the section.
func (s *sectionID) appendKey(dst, name []byte, hash uint16) []byte {
	if s.format == plainFormat {
		return append(dst, name...)
	}
	parts := entrykey.Key{Hash: hash, Format: s.format, Table: s.table, Name: name}
	return parts.Append(dst)
}

// appendValue appends the value of a change that deletes nothing. Only those of queries are worth an attempt to decode them.
func appendValue(dst []byte, c *state.Change, isOfQuery bool) []byte {
	dst = binary.AppendVarint(dst, c.Written)
	if isOfQuery {
		if decoded, ok := base64text.AppendExact(append(dst, decodedValue), c.Value); ok {
			return decoded
		}
	}
	return append(append(dst, plainValue), c.Value...)
}

// splitValue reads what appendValue has written.
func splitValue(value []byte) (written int64, form byte, content []byte, err error) {
	written, size := binary.Varint(value)
	if size <= 0 || size == len(value) {
		return 0, 0, nil, errEntry
	}
	return written, value[size], value[size+1:], nil
}

// decoder makes changes of the entries of tables.
type decoder struct {
	keepsValues bool // they stay valid after the next call

	section sectionID
	prefix  []byte // of section; nil: there is none yet
	change  state.Change
	key     []byte
	text    []byte
	memory  box.Slab[byte]
}

// enter sets the section to that of a key, and reports whether that is another one.
func (d *decoder) enter(key []byte) (isNew bool, err error) {
	if d.prefix != nil && len(key) >= len(d.prefix) && string(key[:len(d.prefix)]) == string(d.prefix) {
		return false, nil
	}
	var length int
	d.section, length, err = sectionOf(key)
	d.prefix = append([]byte(nil), key[:length]...)
	return true, err
}

// decode returns the change of an entry of the current section. It has no Key, as in state.Unpack.
func (d *decoder) decode(e *entry) (c *state.Change, key []byte, err error) {
	const block = 32 << 10
	written, form, content, err := splitValue(e.value)
	if err != nil {
		return nil, nil, err
	}
	if form == decodedValue {
		d.text = base64text.Append(d.text[:0], content)
		content = d.text
	}
	if d.keepsValues && len(content) > 0 {
		content = append(d.memory.Take(len(content), block)[:0], content...)
	}
	d.change = state.Change{Component: d.section.component, State: d.section.state, Value: content[:len(content):len(content)], Written: written}
	d.key = d.section.appendKey(d.key[:0], e.key[len(d.prefix):], e.hash)
	return &d.change, d.key, nil
}
