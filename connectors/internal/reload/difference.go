package reload

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// unchanged is the number in difference.seen of a key whose row is the emitted one.
const unchanged = 0

// sweptAtOnce is how many stored keys one step of the sweep looks at.
const sweptAtOnce = 1024

// difference compares a load with the digests, and keeps the rows that differ. Checkpoints do not store it. It is pure.
type difference struct {
	digests *digests
	store   keyed.Store
	seen    *keyed.Table // for each key of the load: unchanged, or the number of its row in differing
	seenBad *keyed.Table
	// differing has the key, digest, row, file and line of each new or changed row, in the order of the source.
	differing *keyed.Table

	rows        int64           // numbers the differing rows
	matched     int             // keys that both the load and the digests have
	updates     int             // those of them whose rows differ
	badWords    map[string]bool // see addBad
	hasBadBytes bool            // an invalid record is in another encoding
	lastDiffers bool            // the last record is new or changed
	exports     exportCheck
	swept       string // the last key that was looked at or taken
}

func newDifference(d *digests) *difference {
	c := &difference{digests: d}
	c.seen, c.seenBad, c.differing = c.store.NewTable(), c.store.NewTable(), c.store.NewTable()
	c.seen.Packs, c.seenBad.Packs, c.differing.Packs = true, true, true
	c.differing.Ascending()
	return c
}

// reset prepares for the next load.
func (c *difference) reset() {
	for _, t := range c.store.Tables() {
		t.Discard()
	}
	c.rows, c.matched, c.updates, c.swept, c.badWords = 0, 0, 0, "", nil
	c.lastDiffers, c.hasBadBytes, c.exports = false, false, exportCheck{}
}

func numberKey(n int64) string { return string(binary.BigEndian.AppendUint64(nil, uint64(n))) }

// add takes the next record of the load, which replaces an earlier one with its key.
func (c *difference) add(r record, file string, line int64) {
	digest, isStored := c.digests.of(r.key)
	count := func(number int64, sign int) {
		if isStored {
			c.matched += sign
		}
		if isStored && number != unchanged {
			c.updates += sign
		}
	}
	earlier := c.seen.Find(r.key)
	c.exports.add(file, c.seen.Len(), earlier != nil)
	if earlier != nil {
		number := intOf(earlier)
		count(number, -1)
		c.differing.Set(numberKey(number), nil)
	}
	if r.deletes {
		c.seen.Set(string(r.key), nil)
		return
	}
	number := int64(unchanged)
	if c.lastDiffers = !isStored || digest != r.digest; c.lastDiffers {
		c.rows++
		number = c.rows
		c.differing.Put(numberKey(number), value.Row{string(r.key), r.digest, string(r.row), file, line})
	}
	count(number, 1)
	putInt(c.seen, r.key, number)
}

// mostBadWords limits difference.badWords.
const mostBadWords = 100_000

func wordsOf(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

// addBad takes an invalid record of the load. Its key is unknown, but is among its words.
func (c *difference) addBad(text string) {
	putInt(c.seenBad, badKey(text), 0)
	c.hasBadBytes = c.hasBadBytes || strings.ContainsRune(text, utf8.RuneError) // also for an invalid byte
	if c.badWords == nil {
		c.badWords = map[string]bool{}
	}
	for _, word := range wordsOf(text) {
		if len(c.badWords) < mostBadWords {
			c.badWords[strings.Clone(word)] = true
		}
	}
}

// keepDoubtful is called at the end of a load. The missing keys that an invalid record may have count as unchanged, so a typo deletes no row.
func (c *difference) keepDoubtful() {
	if c.badWords == nil || c.deletes() == 0 {
		return
	}
	isOtherWord := func(word string) bool {
		mayBeGarbled := c.hasBadBytes && utf8.RuneCountInString(word) < len(word)
		return !c.badWords[word] && !mayBeGarbled
	}
	c.digests.rows.Entries("", "", func(e *keyed.Entry) bool {
		key, _ := unpack(e.Key) // the sweep reports a damaged one
		words := wordsOf(fmt.Sprintln(key...))
		if isDoubtful := len(words) > 0 && !slices.ContainsFunc(words, isOtherWord); isDoubtful && c.seen.Find([]byte(e.Key)) == nil {
			putInt(c.seen, []byte(e.Key), unchanged)
			c.matched++
		}
		return true
	})
}

// deletes returns how many stored keys the load lacks, as long as no row was taken.
func (c *difference) deletes() int { return c.digests.rows.Len() - c.matched }

// nextDeletes returns some stored keys that the load lacks, and removes their digests. more is false once there are none left.
func (c *difference) nextDeletes() (keys []string, more bool) {
	if c.deletes() == 0 {
		c.swept = ""
		return nil, false
	}
	looked := 0
	c.digests.rows.Entries("", c.swept, func(e *keyed.Entry) bool {
		if c.swept = e.Key; c.seen.Find([]byte(e.Key)) == nil {
			keys = append(keys, e.Key)
		}
		looked++
		return looked < sweptAtOnce
	})
	for _, key := range keys {
		c.digests.rows.Set(key, nil)
	}
	return keys, true
}

// change is a new or changed row.
type change struct {
	row      string // packed
	isUpdate bool
	file     string
	line     int64
}

// nextChange returns the next differing row after the deletes, and records its digest. ok is false if there is none.
func (c *difference) nextChange() (next change, ok bool) {
	number, row := c.differing.Next("", c.swept)
	if row == nil {
		return next, false
	}
	c.swept = number
	c.differing.Set(number, nil)
	key := []byte(row[0].(string))
	_, isUpdate := c.digests.of(key)
	c.digests.note(record{key: key, digest: row[1].(int64)})
	return change{row: row[2].(string), isUpdate: isUpdate, file: row[3].(string), line: row[4].(int64)}, true
}

// forgetBad forgets the invalid records that the load lacks, so that they are reported if they return.
func (c *difference) forgetBad() {
	var gone []string
	c.digests.bad.Entries("", "", func(e *keyed.Entry) bool {
		if c.seenBad.Find([]byte(e.Key)) == nil {
			gone = append(gone, e.Key)
		}
		return true
	})
	for _, key := range gone {
		c.digests.bad.Set(key, nil)
	}
}
