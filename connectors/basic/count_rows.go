package basic

import (
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/keys"
	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// countBatch is some rows whose counts are looked up together.
type countBatch struct {
	places []int // of the fields by
	// extra is the size of the next batch, less one. It is low while keys are new, because the rows after a new key are read again.
	extra int

	texts    [][]byte // the values of each row's key, one row after the other
	keys     []string
	keyBytes []byte
	rests    []packed.Rows // what follows each row
	items    []*keyed.Item[group]
}

// MapRows counts rows whose key is known and consists of plain strings.
func (b *countBolt) MapRows(source *gstorm.Source, rows *packed.Rows, most int, results *packed.Block) (n int, filtered []int) {
	batch := &b.batch
	batch.places = batch.places[:0]
	for _, name := range b.by {
		batch.places = append(batch.places, source.Fields.Index(name))
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	hasKeyInOrder := slices.Equal(b.by, b.keys.Fields) && !slices.Contains(batch.places, -1)
	findsKeysInMemory := !b.stored.Rounds() && !b.counts.HasSpilled()
	if !hasKeyInOrder || !findsKeysInMemory || b.ticks {
		return 0, nil
	}
	for n < most && rows.More() {
		wanted := min(most-n, 1+batch.extra)
		batch.read(*rows, wanted, &b.keys)
		counted := b.countKnown(results)
		if counted > 0 {
			*rows, n = batch.rests[counted-1], n+counted
		}
		nextNeedsExecute := counted < wanted && rows.More()
		if nextNeedsExecute {
			batch.extra /= 2
			break
		}
		batch.extra = min(batch.extra+1, keyed.MostAtOnce-1)
	}
	b.probe.In += uint64(n)
	return n, nil
}

// countKnown counts the rows of the batch up to one that needs Execute, and returns their number.
func (b *countBolt) countKnown(results *packed.Block) int {
	batch, width := &b.batch, len(b.by)
	batch.items = b.counts.GetAll(batch.items[:0], batch.keys)
	for i, item := range batch.items {
		if item == nil || !b.probe.Skip(1) {
			return i
		}
		item.Value.n++
		b.counts.Changed(item)
		results.AddStringsAndInt(batch.texts[i*width:][:width], item.Value.n)
	}
	return len(batch.items)
}

// read replaces the batch by at most so many rows, up to one whose key does not consist of plain strings.
func (c *countBatch) read(rows packed.Rows, most int, reader *keys.Reader) {
	c.texts, c.keys, c.keyBytes, c.rests = c.texts[:0], c.keys[:0], c.keyBytes[:0], c.rests[:0]
	for len(c.keys) < most && rows.More() {
		row, firstText, firstByte := rows.Next(), len(c.texts), len(c.keyBytes)
		for _, place := range c.places {
			text, isString := packed.String(row, place)
			if !isString {
				return
			}
			c.texts = append(c.texts, text)
		}
		key, arePlain := reader.OfTexts(c.texts[firstText:])
		if !arePlain {
			return
		}
		c.keyBytes = append(c.keyBytes, key...)
		c.keys, c.rests = append(c.keys, box.View(c.keyBytes[firstByte:])), append(c.rests, rows)
	}
}
