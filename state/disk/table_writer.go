package disk

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"

	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/jsontext"
	"github.com/gstorm/gstorm/state"
)

const (
	// tableBlock is the size of a block. A lookup reads one, and a merge makes a system call for each.
	tableBlock = 4 << 10
	// mostFiltered is the number of entries above which a table gets no filter, because that needs memory for each. Most keys are found in such a table anyway.
	mostFiltered = 4 << 20
	writeBuffer  = 256 << 10
)

// writeTable writes the first lines and the entries of a table to an empty file. It sets the fields begin and size.
func writeTable(p *part, topology string, entries *merged, keepsDeletes bool) error {
	p.format = tableFormat
	if err := p.append(header{p.format, topology}.text()); err != nil {
		return err
	}
	p.begin = p.size
	out := &writable{to: p}
	out.buffer = bufio.NewWriterSize(io.NewOffsetWriter(p, p.size), writeBuffer)
	w := &tableWriter{
		sst:    sstable.NewRawWriter(out, sstable.WriterOptions{TableFormat: sstable.TableFormatPebblev2, BlockSize: tableBlock, Compression: sstable.NoCompression}),
		filter: filterPolicy.NewWriter(pebble.TableFilter),
	}
	var failed error
	err := entries.each(nil, func(e *entry, _ int) bool {
		if keepsDeletes || !e.isDelete {
			failed = w.add(e)
		}
		return failed == nil
	})
	if err := errors.Join(err, failed, w.sst.Close()); err != nil {
		return err
	}
	return w.finish(p)
}

// tableWriter gets the entries of a table in their order.
type tableWriter struct {
	sst      sstable.RawWriter
	filter   pebble.FilterWriter // nil: there are too many entries
	filtered int
	sections []sectionSize
	section  *sectionSize // of the last entry; nil: there is none

	isOfKeeper bool   // see sectionID.isOfKeeper
	canonical  []byte // scratch memory
}

func (w *tableWriter) add(e *entry) error {
	if w.section == nil || !bytes.HasPrefix(e.key, w.section.Prefix) {
		if err := w.begin(e.key); err != nil {
			return err
		}
	}
	s, kind := w.section, pebble.InternalKeyKindDelete
	if !e.isDelete {
		kind = pebble.InternalKeyKindSet
		s.Values, s.Bytes = s.Values+1, s.Bytes+int64(len(e.key)-len(s.Prefix)+len(e.value))
	}
	sequence := pebble.SeqNum(uint64(e.hash)<<numberBits | uint64(s.Entries))
	s.Entries++
	if w.isOfKeeper && !s.HasOldSpellings {
		s.HasOldSpellings = w.mayBeOldSpelling(e.key[len(s.Prefix):])
	}
	if w.filter != nil {
		if w.filtered++; w.filtered > mostFiltered {
			w.filter = nil
		} else {
			w.filter.AddKey(e.key)
		}
	}
	return w.sst.Add(pebble.MakeInternalKey(e.key, sequence, kind), e.value, false)
}

// begin begins the section of a key.
func (w *tableWriter) begin(key []byte) error {
	id, length, err := sectionOf(key)
	w.sections = append(w.sections, sectionSize{Prefix: slices.Clone(key[:length])})
	w.section, w.isOfKeeper = &w.sections[len(w.sections)-1], id.space == valueSpace && id.isOfKeeper()
	return err
}

// mayBeOldSpelling reports whether a key is not canonical, or has a number that a released version may have rounded.
func (w *tableWriter) mayBeOldSpelling(key []byte) bool {
	var err error
	w.canonical, err = state.Key(w.canonical[:0], key)
	return err != nil || !bytes.Equal(w.canonical, key) || jsontext.MayHaveLargeNumber(box.View(key))
}

// finish appends what follows the sstable.
func (w *tableWriter) finish(p *part) (err error) {
	s := summary{FilterAt: p.size, Sections: w.sections, ListsKeepers: true}
	if s.Footer, err = footerSum(p, p.size); err != nil {
		return err
	}
	var filter []byte
	if w.filter != nil && w.filtered > 0 {
		filter = w.filter.Finish(nil)
	}
	if err := p.appendRecord(p.number, slices.Values([][]byte{filter})); err != nil {
		return err
	}
	summaryAt := p.size
	text, _ := json.Marshal(s) // it has only bytes and numbers
	if err := p.appendRecord(p.number, slices.Values([][]byte{text})); err != nil {
		return err
	}
	return p.append(binary.LittleEndian.AppendUint64(nil, uint64(summaryAt)))
}

// writable is the objstorage.Writable that appends to a part. The caller syncs and closes that.
type writable struct {
	to     *part
	buffer *bufio.Writer
}

func (w *writable) Write(text []byte) error {
	w.to.size += int64(len(text))
	_, err := w.buffer.Write(text)
	return err
}

func (w *writable) Finish() error { return w.buffer.Flush() }

func (w *writable) Abort() {}
