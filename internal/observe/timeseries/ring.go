package timeseries

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
)

// A ring is a file of fixed size: a header, followed by blocks, which are written one after the other. The newest block replaces
// the oldest one. A block is a list of records. Its first record is complete; the others only have the differences to the record
// before. All numbers are little-endian.
//
//	header  "gstorm past 1\n\n\n", length (4), CRC-32C of the text (4), the text: JSON of a head
//	block   number (8), from 1; the CRC-32C of that (4); then records
//	record  length of the rest (4), CRC-32C of the block's number and the rest (4), the rest: varints with the
//	        differences of the time in ms and of each value; a 0 is followed by the number of further zeros
//
// Old records that are still in a reused block have a checksum with another block number, so the reader stops there. It ignores a
// damaged record and everything after it in the block. The next writer begins a new block.
type ring struct {
	file   *os.File
	head   head
	at     int64  // offset of the first block
	number uint64 // number of the current block
	used   int    // bytes that are used in it
	time   int64
	last   []uint64
	begin  bool // the next record begins a new block
	text   []byte
}

// head describes the format of a ring.
type head struct {
	Width  int             `json:"width"` // values per record
	Block  int             `json:"block"` // size of a block in bytes
	Blocks int             `json:"blocks"`
	Meta   json.RawMessage `json:"meta"` // describes the values
}

const (
	magic      = "gstorm past 1\n\n\n"
	headStart  = len(magic) + 8
	blockHead  = 12
	recordHead = 8

	maxMeta   = 8 << 20
	maxWidth  = 1 << 20
	maxBlock  = 16 << 20
	maxBlocks = 64
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// longest returns the maximum size of a record with a number of values.
func longest(width int) int { return recordHead + binary.MaxVarintLen64*(width+1) }

func (h *head) check() error {
	switch {
	case h.Width < 0 || h.Width > maxWidth:
		return fmt.Errorf("records of %d values", h.Width)
	case h.Block < blockHead+longest(h.Width) || h.Block > maxBlock:
		return fmt.Errorf("blocks of %d bytes, for records of %d values", h.Block, h.Width)
	case h.Blocks < 2 || h.Blocks > maxBlocks:
		return fmt.Errorf("%d blocks", h.Blocks)
	}
	return nil
}

func (h *head) size() int { return h.Block * h.Blocks }

// headText returns the beginning of the file.
func (h *head) headText() ([]byte, error) {
	text, err := json.Marshal(h)
	if err == nil && len(text) > maxMeta {
		err = fmt.Errorf("its header has %d bytes", len(text))
	}
	if err != nil {
		return nil, err
	}
	all := append([]byte(magic), make([]byte, 8)...)
	binary.LittleEndian.PutUint32(all[len(magic):], uint32(len(text)))
	binary.LittleEndian.PutUint32(all[len(magic)+4:], crc32.Checksum(text, castagnoli))
	return append(all, text...), nil
}

// createRing creates a ring with some records. It writes a temporary file and then renames it to path.
func createRing(path string, h head, records []record) (*ring, error) {
	if err := h.check(); err != nil {
		return nil, err
	}
	text, err := h.headText()
	if err != nil {
		return nil, err
	}
	file, err := os.OpenFile(path+".new", os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, err
	}
	r := &ring{file: file, head: h, at: int64(len(text)), begin: true, last: make([]uint64, h.Width)}
	_, err = file.WriteAt(text, 0)
	for i := range records {
		if err == nil {
			err = r.append(records[i].at, records[i].values)
		}
	}
	if err == nil {
		err = os.Rename(path+".new", path)
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return r, nil
}

// resumeRing opens a ring whose contents were read, for writing.
func resumeRing(path string, c *contents) (*ring, error) {
	file, err := os.OpenFile(path, os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	return &ring{file: file, head: c.head, at: int64(c.start), number: c.number, begin: true, last: make([]uint64, c.head.Width)}, nil
}

// beginBlock makes the next record begin a new block.
func (r *ring) beginBlock() { r.begin = true }

// append adds a record. After an error the next record begins a new block.
func (r *ring) append(at int64, values []uint64) error {
	text := r.text[:0]
	if !r.begin {
		text = r.encode(text, at, values)
		r.begin = r.used+len(text) > r.head.Block
	}
	offset := r.used
	if r.begin {
		r.number++
		r.time = 0
		clear(r.last)
		text = binary.LittleEndian.AppendUint64(text[:0], r.number)
		text = binary.LittleEndian.AppendUint32(text, crc32.Checksum(text, castagnoli))
		text = r.encode(text, at, values)
		offset = 0
	}
	r.text, r.begin = text, true
	if _, err := r.file.WriteAt(text, r.at+int64(r.number%uint64(r.head.Blocks))*int64(r.head.Block)+int64(offset)); err != nil {
		return err
	}
	r.begin, r.used, r.time = false, offset+len(text), at
	copy(r.last, values)
	return nil
}

// encode appends a record to a text.
func (r *ring) encode(text []byte, at int64, values []uint64) []byte {
	start := len(text)
	text = append(text, make([]byte, recordHead)...)
	text = binary.AppendVarint(text, at-r.time)
	for i := 0; i < len(values); i++ {
		d := int64(values[i] - r.last[i])
		text = binary.AppendVarint(text, d)
		if d != 0 {
			continue
		}
		run := 0
		for i+1+run < len(values) && values[i+1+run] == r.last[i+1+run] {
			run++
		}
		text = binary.AppendUvarint(text, uint64(run))
		i += run
	}
	rest := text[start+recordHead:]
	binary.LittleEndian.PutUint32(text[start:], uint32(len(rest)))
	binary.LittleEndian.PutUint32(text[start+4:], check(r.number, rest))
	return text
}

// check returns the checksum of a record in a block.
func check(number uint64, rest []byte) uint32 {
	var n [8]byte
	binary.LittleEndian.PutUint64(n[:], number)
	return crc32.Update(crc32.Checksum(n[:], castagnoli), castagnoli, rest)
}

func (r *ring) close() error {
	if r == nil {
		return nil
	}
	return r.file.Close()
}

// ringSize returns the maximum size of a ring.
func ringSize(file *os.File) (int64, error) {
	start := make([]byte, headStart)
	if _, err := file.ReadAt(start, 0); err != nil {
		return 0, err
	}
	length := binary.LittleEndian.Uint32(start[len(magic):])
	if length > maxMeta {
		return 0, errors.New("it is not a time series file")
	}
	text := make([]byte, length)
	if _, err := file.ReadAt(text, int64(headStart)); err != nil {
		return 0, err
	}
	var h head
	err := json.Unmarshal(text, &h)
	return int64(headStart) + int64(length) + int64(h.size()), err
}
