// Package entrykey writes and reads the key under which a checkpoint has an entry of SQL's state: [HASH,FORMAT,TABLE,"NAME"]. See spec/sql.md.
package entrykey

import (
	"github.com/gstorm/gstorm/internal/value/base64text"
	"github.com/gstorm/gstorm/internal/value/jsontext"
)

// The formats of SQL's state whose keys have this form.
const (
	Usual        = '2'
	FollowsClock = '3' // of a stage whose conditions follow the clock
)

// Key is a key in its parts.
type Key struct {
	Hash   uint16 // of the entry's partition
	Format byte
	Table  int
	Name   []byte // the entry's key in its table
}

// Append appends the text of the key.
func (k *Key) Append(dst []byte) []byte {
	dst = append(jsontext.AppendInt(append(dst, '['), int64(k.Hash)), ',', k.Format, ',')
	dst = append(jsontext.AppendInt(dst, int64(k.Table)), ',')
	return append(base64text.Append(dst, k.Name), ']')
}

// Parse sets the key, and reports whether Append would write exactly that text. It reuses the memory of Name.
func (k *Key) Parse(text []byte) bool {
	if len(text) == 0 || text[0] != '[' || text[len(text)-1] != ']' {
		return false
	}
	hash, rest := cutNumber(text[1 : len(text)-1])
	if len(rest) < len("2,") || hash > 0xffff || rest[1] != ',' {
		return false
	}
	k.Hash, k.Format = uint16(hash), rest[0]
	if k.Format != Usual && k.Format != FollowsClock {
		return false
	}
	k.Table, rest = cutNumber(rest[2:])
	name, ok := base64text.AppendExact(k.Name[:0], rest)
	k.Name = name
	return ok
}

// mostDigits keeps a number from overflowing.
const mostDigits = 18

// cutNumber reads digits without a leading zero, and a comma. rest is nil if the text does not begin with these.
func cutNumber(text []byte) (n int, rest []byte) {
	for i, c := range text {
		switch hasLeadingZero := i > 1 && text[0] == '0'; {
		case c == ',' && i > 0 && !hasLeadingZero:
			return n, text[i+1:]
		case c < '0' || c > '9' || i == mostDigits:
			return 0, nil
		}
		n = 10*n + int(c-'0')
	}
	return 0, nil
}
