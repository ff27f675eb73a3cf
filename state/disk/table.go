package disk

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/objstorage"
	"github.com/cockroachdb/pebble/v2/sstable"
)

const (
	tableSuffix = ".table"
	// tableFormat is the format of a table, and of the logs behind it. It is also the highest one that this version reads.
	tableFormat = 3
	// trailerSize is that of the end of a table, which has the place of its summary.
	trailerSize = 8
	// footerSize covers the footer of an sstable, which has no checksum of its own.
	footerSize = 64
	// numberBits is how many low bits of a sequence number have entry.number. The hash is above them.
	numberBits = 39
)

// filterPolicy makes the Bloom filter of a table. Pebble would keep it in its cache, where a large one does not stay.
const filterPolicy = bloom.FilterPolicy(10)

// table is an open file with the net changes of the commits after from, up to part.number, in the order of their keys.
type table struct {
	*part
	from    uint64
	path    string
	summary summary
	sst     *sstable.Reader
	filter  func() ([]byte, error) // reads it once; it is empty if the table has none
}

// summary is the last record of a table.
type summary struct {
	FilterAt int64         `json:"filter_at"` // where the sstable ends
	Footer   uint32        `json:"footer"`    // the CRC-32C of its last footerSize bytes
	Sections []sectionSize `json:"sections"`
	// ListsKeepers says that Sections and the filter also cover those for which sectionID.isOfKeeper holds. Otherwise these can't be read in place.
	ListsKeepers bool `json:"lists_keepers"`
}

// sectionSize has the numbers of a section in one table, or their sums.
type sectionSize struct {
	Prefix  []byte `json:"prefix"`
	Entries int    `json:"entries"`
	Values  int    `json:"values"` // the entries that delete nothing
	Bytes   int64  `json:"bytes"`
	// HasOldSpellings is that of spill.Section.
	HasOldSpellings bool `json:"old_spellings,omitempty"`
}

// entry is a change in a table; see sortkey.go.
type entry struct {
	key, value []byte
	hash       uint16
	isDelete   bool
	number     int // counts the entries of its section in its table
}

func tableName(from, to uint64) string { return fmt.Sprintf("%d-%d%s", from, to, tableSuffix) }

// splitTable returns the numbers in the name of a table. ok is false if it is no such name.
func splitTable(name string) (from, to uint64, ok bool) {
	first, second, _ := strings.Cut(strings.TrimSuffix(name, tableSuffix), "-")
	from, _ = strconv.ParseUint(first, 10, 64) // the comparison below fails after an error
	to, _ = strconv.ParseUint(second, 10, 64)
	return from, to, from < to && name == tableName(from, to)
}

// openTable reads the summary of a table. cache may be nil.
func openTable(p *part, path string, from uint64, cache *blockCache) (*table, error) {
	t := &table{part: p, from: from, path: path}
	summaryAt, err := t.readSummary()
	if err != nil {
		return nil, t.damaged(err)
	}
	t.filter = sync.OnceValues(func() ([]byte, error) { return t.readRecord(t.summary.FilterAt, summaryAt) })
	var options sstable.ReaderOptions
	if cache != nil {
		options = cache.options()
	}
	if t.sst, err = sstable.NewReader(context.Background(), readable{io.NewSectionReader(p, p.begin, t.summary.FilterAt-p.begin)}, options); err != nil {
		return nil, t.damaged(err)
	}
	return t, nil
}

// readSummary returns the place of the summary, and checks the footer against it.
func (t *table) readSummary() (at int64, err error) {
	var trailer [trailerSize]byte
	end := t.size - trailerSize
	if end < t.begin {
		return 0, errShort
	}
	if n, err := t.ReadAt(trailer[:], end); n < trailerSize {
		return 0, short(err)
	}
	at = int64(binary.LittleEndian.Uint64(trailer[:]))
	text, err := t.readRecord(at, end)
	if err == nil {
		err = json.Unmarshal(text, &t.summary)
	}
	if err != nil {
		return 0, err
	}
	sum, err := footerSum(t.part, t.summary.FilterAt)
	if err == nil && sum != t.summary.Footer {
		err = errRecord
	}
	return at, err
}

// footerSum returns summary.Footer of an sstable that ends at a place.
func footerSum(p *part, end int64) (uint32, error) {
	if end < p.begin+footerSize {
		return 0, errShort
	}
	var footer [footerSize]byte
	if n, err := p.ReadAt(footer[:], end-footerSize); n < footerSize {
		return 0, short(err)
	}
	return crc32.Checksum(footer[:], castagnoli), nil
}

// readRecord returns the content of the record between two places.
func (t *table) readRecord(from, to int64) ([]byte, error) {
	if from < t.begin || from >= to {
		return nil, errShort
	}
	r := newReader(&part{file: t.file, begin: from, size: to}, nil)
	content, err := r.next()
	if err == nil && (r.number != t.number || r.at != to) {
		err = errRecord
	}
	return content, err
}

// damaged returns err as a *DamagedError; nil for nil.
func (t *table) damaged(err error) error {
	if err == nil {
		return nil
	}
	return &DamagedError{t.path, nowhere, err}
}

// mayHave returns false only if the table has no entry with a key.
func (t *table) mayHave(key []byte) (bool, error) {
	filter, err := t.filter()
	return len(filter) == 0 || filterPolicy.MayContain(pebble.TableFilter, filter, key), t.damaged(err)
}

// sizeOf returns the numbers of the section with a prefix; zeros if the table lacks it.
func (t *table) sizeOf(prefix []byte) sectionSize {
	i := slices.IndexFunc(t.summary.Sections, func(s sectionSize) bool { return string(s.Prefix) == string(prefix) })
	if i < 0 {
		return sectionSize{}
	}
	return t.summary.Sections[i]
}

// verify reads all bytes of the table.
func (t *table) verify() error {
	_, err := t.filter()
	return t.damaged(errors.Join(err, t.sst.ValidateBlockChecksums()))
}

// Close closes the file.
func (t *table) Close() error { return errors.Join(t.sst.Close(), t.part.Close()) }

// readable is the objstorage.Readable of a part of a file. It does not close the file.
type readable struct{ in *io.SectionReader }

func (r readable) ReadAt(_ context.Context, to []byte, at int64) error {
	if n, err := r.in.ReadAt(to, at); n < len(to) {
		return short(err)
	}
	if len(to) > largeBlock && !hasBlockChecksum(to) {
		return errRecord
	}
	return nil
}

// largeBlock is the size above which a read is that of one block with a large value. If the checksum of a block is wrong, Pebble computes it again
// with each of 300,000 bits flipped, which takes minutes for a megabyte. So these blocks are checked before Pebble gets them.
const largeBlock = 16 << 10

// hasBlockChecksum reports whether a block ends with the CRC-32C of its other bytes, masked as in Pebble's package internal/crc.
func hasBlockChecksum(block []byte) bool {
	const maskRotation, maskDelta = -15, 0xa282ead8
	end := len(block) - crc32.Size
	return bits.RotateLeft32(crc32.Checksum(block[:end], castagnoli), maskRotation)+maskDelta == binary.LittleEndian.Uint32(block[end:])
}

func (r readable) Close() error { return nil }

func (r readable) Size() int64 { return r.in.Size() }

func (r readable) NewReadHandle(objstorage.ReadBeforeSize) objstorage.ReadHandle {
	return new(objstorage.MakeNoopReadHandle(r))
}

// blockCache keeps the blocks that were read last of some tables, above all those of their indexes.
type blockCache struct {
	cache *pebble.Cache
	last  sstable.ReaderOptions
}

func newBlockCache(bytes int64) *blockCache {
	c := &blockCache{cache: pebble.NewCache(bytes)}
	c.last.CacheOpts.CacheHandle = c.cache.NewHandle()
	return c
}

// options returns those for another table.
func (c *blockCache) options() sstable.ReaderOptions {
	c.last.CacheOpts.FileNum++
	return c.last
}

func (c *blockCache) close() {
	c.last.CacheOpts.CacheHandle.Close()
	c.cache.Unref()
}
