package bucket

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
)

const (
	headKey = "head"
	dataDir = "checkpoints/"
	usedKey = dataDir + "used"
	// sumField begins the last field of head, the checksum of all bytes before it. Earlier versions ignore it, and write heads without it.
	sumField = `,"head_crc32c":`
	// format is the highest one of head and of the records. Bases and tables have the formats of package disk.
	format = 2
	// unsortedFormat is that of a head without tables, which earlier versions read too.
	unsortedFormat = 1
)

// head is the content of the object head. A value is not changed once it is written.
type head struct {
	Format   int    `json:"gstorm_bucket"`
	Topology string `json:"topology"`
	Owner    string `json:"owner,omitempty"` // differs between all runs; "": the last one has ended
	Epoch    uint64 `json:"epoch"`           // counts the owners
	// Writes counts the owner's attempts to write. So no two heads have the same content, from which their ETags may be computed.
	Writes uint64 `json:"writes"`

	Group     string     `json:"group,omitempty"`     // Handover.Group of the last owner
	Address   string     `json:"address,omitempty"`   // Handover.Address of the owner
	Successor *Successor `json:"successor,omitempty"` // written by that run
	Trial     *trial     `json:"trial,omitempty"`     // the last owner has not passed it
	Rejected  *trial     `json:"rejected,omitempty"`  // the last one that has failed

	Leader *Contact `json:"leader,omitempty"` // of the last owner; nil: it has no Peers
	Runs   int      `json:"runs,omitempty"`   // the number of its Peers.Hosts
	Next   *Contact `json:"next,omitempty"`   // written by a run that gathers its revision. Other runs than the owner write nothing else

	Cluster *clusterClaim `json:"cluster,omitempty"` // see Writer

	Number uint64            `json:"checkpoint"` // the last one; 0: there is none
	Base   *object           `json:"base,omitempty"`
	Tables []object          `json:"tables,omitempty"` // in order; there is no base then
	Logs   []object          `json:"logs,omitempty"`   // in order; the first may begin with records that the base or the tables have too
	Tail   []byte            `json:"tail,omitempty"`   // the records after those of the logs
	Sum    uint32            `json:"tail_crc32c"`
	Files  map[string]object `json:"files,omitempty"` // by name
}

// object is an object that head refers to.
type object struct {
	Key    string `json:"key"`
	After  uint64 `json:"after,omitempty"`      // the checkpoint that a table follows
	Number uint64 `json:"checkpoint,omitempty"` // the last one that it has
	Size   int64  `json:"size"`
	Sum    uint32 `json:"crc32c"`
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// named returns the objects that h refers to.
func (h *head) named() []object {
	return slices.Concat(h.Logs, slices.Collect(maps.Values(h.Files)), h.compacted())
}

// compacted returns the base or the tables.
func (h *head) compacted() []object {
	if h.Base != nil {
		return []object{*h.Base}
	}
	return h.Tables
}

// compactedUpTo returns the last checkpoint in the base or the tables; 0: there are none.
func (h *head) compactedUpTo() uint64 {
	if all := h.compacted(); len(all) > 0 {
		return all[len(all)-1].Number
	}
	return 0
}

// dropLogsUpTo removes the logs that have no checkpoint after a number.
func (h *head) dropLogsUpTo(number uint64) {
	h.Logs = slices.DeleteFunc(slices.Clone(h.Logs), func(log object) bool { return log.Number <= number })
}

// keys returns the keys of the objects that h refers to.
func (h *head) keys() (keys []string) {
	for _, o := range h.named() {
		keys = append(keys, o.Key)
	}
	return keys
}

// sizes returns the bytes of the base or the tables, and those of all records.
func (h *head) sizes() (base, records int64) {
	for _, o := range h.compacted() {
		base += o.Size
	}
	for _, log := range h.Logs {
		records += log.Size
	}
	return base, records + int64(len(h.Tail))
}

// epochOf returns the epoch of the owner that has written an object. ok is false if the key is not one of this package.
func epochOf(key string) (epoch uint64, ok bool) {
	digits, _, found := strings.Cut(strings.TrimPrefix(key, dataDir), "-")
	epoch, err := strconv.ParseUint(digits, 10, 64)
	return epoch, found && err == nil && strings.HasPrefix(key, dataDir)
}

// readHead returns head and its ETag. The error is ErrMissing if there is none.
func readHead(ctx context.Context, objects Objects) (*head, string, error) {
	content, etag, err := objects.Get(ctx, headKey)
	if err != nil {
		return nil, "", err
	}
	text, err := io.ReadAll(content)
	if err = errors.Join(err, content.Close()); err != nil {
		return nil, "", fmt.Errorf("%s: %w", objects.URL(headKey), err)
	}
	h := &head{}
	switch err := json.Unmarshal(text, h); {
	case h.Format > format:
		return nil, "", fmt.Errorf("%s has format %d, but this gstorm reads format %d: a newer gstorm is needed", objects.URL(headKey), h.Format, format)
	case err != nil || !h.intact(text):
		return nil, "", &DamagedError{fmt.Errorf("%s is damaged, or is not gstorm's", objects.URL(headKey))}
	}
	return h, etag, nil
}

// intact reports whether a head that was parsed from a text is as it was written.
func (h *head) intact(text []byte) bool {
	if end := bytes.LastIndex(text, []byte(sumField)); end >= 0 && !bytes.Equal(bytes.TrimSpace(text), withSum(text[:end])) {
		return false
	}
	base, records := h.sizes()
	return h.Format >= 1 && crc32.Checksum(h.Tail, castagnoli) == h.Sum && (h.Number > 0 || base+records == 0)
}

// withSum completes the text of a head, which lacks its closing brace.
func withSum(fields []byte) []byte {
	return fmt.Appendf(slices.Clip(fields), "%s%d}", sumField, crc32.Checksum(fields, castagnoli))
}

// writeHead sets the format and the checksum of a head and writes it, if the object has an ETag. It returns the new one.
func writeHead(ctx context.Context, objects Objects, h *head, etag string) (string, error) {
	if h.Format = unsortedFormat; len(h.Tables) > 0 {
		h.Format = format
	}
	h.Sum = crc32.Checksum(h.Tail, castagnoli)
	text, err := json.Marshal(h)
	if err != nil {
		return "", err
	}
	text = withSum(text[:len(text)-1])
	return objects.Put(ctx, headKey, bytes.NewReader(text), int64(len(text)), etag)
}

// eachRecord calls f with the records of a log or a tail.
func eachRecord(records []byte, f func(number uint64, changes []byte) error) error {
	for len(records) > 0 {
		number, n := binary.Uvarint(records)
		length, m := binary.Uvarint(records[max(n, 0):])
		if n <= 0 || m <= 0 || length > uint64(len(records)-n-m) {
			return errors.New("a record is incomplete")
		}
		records = records[n+m:]
		if err := f(number, records[:length]); err != nil {
			return err
		}
		records = records[length:]
	}
	return nil
}
