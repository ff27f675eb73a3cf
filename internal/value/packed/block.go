package packed

import (
	"encoding/binary"
	"slices"

	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/jsontext"
)

// Block collects packed rows that travel together. The zero value is empty. One goroutine at a time uses it.
type Block struct {
	bytes []byte // as in Rows, with a separator behind each row
	rows  int
}

// NewBlock returns an empty block with memory for so many bytes.
func NewBlock(size int) Block { return Block{bytes: make([]byte, 0, size)} }

// Len returns the number of rows.
func (b *Block) Len() int { return b.rows }

// Size returns the number of their bytes.
func (b *Block) Size() int { return len(b.bytes) }

// Cap returns how many bytes its memory has.
func (b *Block) Cap() int { return cap(b.bytes) }

// Clone returns a copy without spare memory.
func (b *Block) Clone() Block { return Block{slices.Clone(b.bytes), b.rows} }

// Add adds a row. After an error, which is that of AppendValues, the block is as before.
func (b *Block) Add(values []any) error {
	row, err := appendValues(append(b.bytes, 0, 0), values)
	if err == nil {
		b.end(row)
	}
	return err
}

// AddRow adds a copy of a row that is packed already, as Rows.Next returns it.
func (b *Block) AddRow(row []byte) { b.end(append(append(b.bytes, 0, 0), row...)) }

// AddString is Add for a row of one string.
func (b *Block) AddString(text []byte) {
	b.end(appendText(append(b.bytes, 0, 0, ofValues, 1, tagString), text))
}

// AddStringsAndInt is Add for a row of some strings and then an int.
func (b *Block) AddStringsAndInt(texts [][]byte, n int) {
	row := binary.AppendUvarint(append(b.bytes, 0, 0, ofValues), uint64(len(texts)+1))
	for _, text := range texts {
		row = appendText(append(row, tagString), text)
	}
	b.end(binary.AppendVarint(append(row, tagInt), int64(n)))
}

// AddObject adds a row with what jsontext.Picker.Pick returns for a text, and reports whether that accepts it.
func (b *Block) AddObject(p *jsontext.Picker, text string, deepest int) bool {
	spans, ok := p.Scan(text, deepest)
	if !ok {
		return false
	}
	row := binary.AppendUvarint(append(b.bytes, 0, 0, ofValues), uint64(len(spans)))
	for i, s := range spans {
		switch size := s.To - s.From; {
		case s.Kind == jsontext.Null:
			row = append(row, tagNil)
		case s.Kind == jsontext.Other:
			var err error
			if row, err = appendValue(row, p.Decoded(i), 0); err != nil {
				return false
			}
		case size <= 16 && s.From+16 <= len(text): // a copy of constant size needs no call
			row = append(append(row, spanTags[s.Kind], byte(size)), text[s.From:][:16]...)[:len(row)+2+size]
		default:
			row = appendText(append(row, spanTags[s.Kind]), text[s.From:s.To])
		}
	}
	b.end(row)
	return true
}

var spanTags = [...]byte{jsontext.String: tagString, jsontext.Number: tagNumber}

// end takes the block's bytes with a new row behind two free bytes. Even a small length fills both, so that most rows need not move.
func (b *Block) end(all []byte) {
	at := len(b.bytes)
	size := len(all) - at - 2
	if size < 1<<14 {
		all[at], all[at+1] = byte(size)|0x80, byte(size>>7)
	} else {
		all = slices.Replace(all, at, at+2, binary.AppendUvarint(nil, uint64(size))...)
	}
	b.bytes, b.rows = append(all, 0), b.rows+1
}

// Rows returns the rows, which share the block's memory. There must be one.
func (b *Block) Rows() Rows { return Rows{Bytes: b.bytes[:len(b.bytes)-1]} }

// Reset empties the block. Later rows overwrite those before.
func (b *Block) Reset() {
	b.bytes, b.rows = box.Recycled(b.bytes, box.PoisonByte), 0
}
