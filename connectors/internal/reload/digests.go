package reload

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/cespare/xxhash/v2"

	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/base64text"
	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// record is a row of the source. Its slices are valid until the next one is encoded.
type record struct {
	key, row []byte // their values, packed
	digest   int64
	deletes  bool // it is a delete in a log of changes
}

// encoder makes records of the values of tuples.
type encoder struct {
	key, row []byte
	values   []any
	texts    []any
}

// asTexts returns some values with the texts of Source.NumbersOrTexts, so that neither key nor digest depends on the other rows of a load.
func (e *encoder) asTexts(t *table, values []any) []any {
	if t.numbers == nil {
		return values
	}
	e.texts = append(e.texts[:0], values...)
	for _, place := range t.numbers {
		if number, isNumber := values[place].(json.Number); isNumber {
			e.texts[place] = string(number)
		} else if values[place] == nil {
			e.texts[place] = ""
		}
	}
	return e.texts
}

func (e *encoder) encode(t *table, values []any) (r record, err error) {
	values = e.asTexts(t, values)
	e.values = e.values[:0]
	for _, place := range t.key {
		e.values = append(e.values, values[place])
	}
	if e.key, err = packed.AppendValues(e.key[:0], e.values); err != nil {
		return r, err
	}
	if e.row, err = packed.AppendValues(e.row[:0], values); err != nil {
		return r, err
	}
	deletes := t.operation >= 0 && packed.Portable(values[t.operation]) == "delete"
	return record{key: e.key, row: e.row, digest: int64(xxhash.Sum64(e.row)), deletes: deletes}, nil
}

// unpack returns the values of a record's key or row.
func unpack(text string) ([]any, error) {
	_, lengthBytes := binary.Uvarint(box.Bytes(text))
	if lengthBytes <= 0 {
		return nil, packed.ErrMalformed
	}
	return packed.Values([]byte(text[lengthBytes:]))
}

// digests is the stored state of a spout. It is pure.
type digests struct {
	store keyed.Store
	rows  *keyed.Table // the digest of each row that was emitted, by its key
	bad   *keyed.Table // 0 for the digest of each invalid record that was reported
}

func newDigests() *digests {
	d := &digests{}
	d.rows, d.bad = d.store.NewTable(), d.store.NewTable()
	d.rows.Packs, d.bad.Packs = true, true
	return d
}

// of returns the digest of a key's row.
func (d *digests) of(key []byte) (digest int64, has bool) {
	e := d.rows.Find(key)
	if e == nil {
		return 0, false
	}
	return intOf(e), true
}

// intOf returns the only value of an entry, and leaves the entry packed.
func intOf(e *keyed.Entry) int64 {
	row := e.Row
	if row == nil {
		row, _ = value.ReadRow(box.Bytes(e.Packed)) // restore has checked it
	}
	n, _ := row[0].(int64)
	return n
}

// putInt sets the only value of a key, in a single allocation.
func putInt(t *keyed.Table, key []byte, n int64) {
	var buffer [16]byte
	t.ReplacePacked(key, value.AppendRow(buffer[:0], value.Row{n}))
	t.Store.Commit()
}

// note records that a record was emitted.
func (d *digests) note(r record) {
	if r.deletes {
		d.rows.Set(string(r.key), nil)
		return
	}
	putInt(d.rows, r.key, r.digest)
}

// badKey returns the key of an invalid record in digests.bad.
func badKey(text string) []byte { return binary.BigEndian.AppendUint64(nil, xxhash.Sum64String(text)) }

func (d *digests) empty() {
	d.rows.Empty()
	d.bad.Empty()
}

// save calls put with the changes since the last call; see spec/sql.md.
func (d *digests) save(put func(key string, value json.RawMessage)) {
	const block = 32 << 10
	var memory box.Slab[byte] // the checkpoint frees its values together
	var name []byte
	encode := func(table int, key string, row []byte) {
		var stored json.RawMessage
		if row != nil {
			stored = base64text.Append(memory.Take(base64text.Len(len(row)), block)[:0], row)
		}
		name = append(append(name[:0], history.RowKeyPrefix...), byte('0'+table), ',')
		name = append(base64text.Append(name, box.Bytes(key)), ']')
		put(box.String(memory.Take(len(name), block), name), stored)
	}
	for _, p := range d.store.Changes(encode) {
		encode(p.Table, p.Key, box.Bytes(p.Row))
	}
}

// restore takes a value that save has put.
func (d *digests) restore(name string, stored json.RawMessage) error {
	number, quoted, _ := strings.Cut(strings.TrimSuffix(strings.TrimPrefix(name, history.RowKeyPrefix), "]"), ",")
	key, isKey := base64text.Decode(box.Bytes(quoted))
	text, isText := base64text.Decode(stored)
	row, _ := value.RowOf(box.View(text)) // a damaged one has no values
	isKnownTable := number == "0" || number == "1"
	if !isKnownTable || !isKey || !isText || len(row) != 1 {
		return fmt.Errorf("it is no digest of the format %d: has a later gstorm written it?", headerFormat)
	}
	d.store.Tables()[number[0]-'0'].Restore(&keyed.Entry{Key: box.View(key), Packed: box.View(text)})
	return nil
}

// hasKeyPart reports whether a field of the key, by its place in that, is not null in some row.
func (d *digests) hasKeyPart(i int) (found bool) {
	d.rows.Entries("", "", func(e *keyed.Entry) bool {
		key, _ := unpack(e.Key) // the sweep reports a damaged one
		found = i < len(key) && key[i] != nil
		return !found
	})
	return found
}
