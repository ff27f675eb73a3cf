package packed

import "bytes"

// Rows are the rows of several tuples as they follow each other in a frame, with one byte between two of them. They are packed rows,
// each after its length, or JSON arrays of numbers and strings without escapes and white space.
type Rows struct {
	Bytes []byte
	JSON  bool
	// Texts is true only if each row is packed and has a text as its only value. Such rows need no further check.
	Texts bool
}

// OneText reports whether a packed row has a text of less than 128 bytes as its only value. That is the most frequent row.
func OneText(row []byte) bool {
	n := len(row) - 4
	return n >= 0 && n < 0x80 && [4]byte(row) == [4]byte{ofValues, 1, tagString, byte(n)}
}

// More reports whether there are any rows.
func (r *Rows) More() bool { return len(r.Bytes) > 0 }

// Next removes and returns the first row. There must be one.
func (r *Rows) Next() (row []byte) {
	if r.JSON {
		return r.nextArray()
	}
	if end := 1 + int(r.Bytes[0]); end <= 0x80 && end < len(r.Bytes) { // a short row, and not the last one
		row, r.Bytes = r.Bytes[1:end:end], r.Bytes[end+1:]
		return row
	}
	if len(r.Bytes) > 2 && r.Bytes[0] >= 0x80 && r.Bytes[1] < 0x80 { // as in a Block
		if end := 2 + (int(r.Bytes[0]&0x7f) | int(r.Bytes[1])<<7); end < len(r.Bytes) {
			row, r.Bytes = r.Bytes[2:end:end], r.Bytes[end+1:]
			return row
		}
	}
	read := reader{row: r.Bytes}
	row, err := read.text()
	if err != nil || read.at == len(read.row) {
		r.Bytes = nil
	} else {
		r.Bytes = read.row[read.at+1:]
	}
	return row
}

func (r *Rows) nextArray() (row []byte) {
	end := 1
	for r.Bytes[end] != ']' {
		if r.Bytes[end] == '"' {
			end += 1 + bytes.IndexByte(r.Bytes[end+1:], '"')
		}
		end++
	}
	end++
	row = r.Bytes[:end:end]
	r.Bytes = r.Bytes[min(end+1, len(r.Bytes)):]
	return row
}
