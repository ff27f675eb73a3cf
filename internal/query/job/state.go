package job

import (
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/base64text"
	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/entrykey"
)

// The formats of stored keys; see spec/sql.md.
const (
	firstFormat = "1"
	stateFormat = string(entrykey.Usual)
	clockFormat = string(entrykey.FollowsClock)
)

// storedTables returns operator.Flow.Tables.
func (k *keeper) storedTables() []operator.Stored {
	if k.stored == nil {
		k.stored = k.flow.Tables()
	}
	return k.stored
}

// SaveState implements gstorm.Keeper.
func (k *keeper) SaveState(put func(key string, value json.RawMessage)) error {
	if rest := k.SaveStateLater(put); rest != nil {
		for key, value := range rest {
			put(key, value)
		}
	}
	return nil
}

// SaveStateLater is SaveState for the entries that may still change in place, and returns the others; nil: there are none.
func (k *keeper) SaveStateLater(put func(key string, value json.RawMessage)) iter.Seq2[string, json.RawMessage] {
	e := entryEncoder{format: k.format, followsClock: k.flow.FollowsClock(), tables: k.storedTables()}
	rest := k.flow.Changes(func(table int, key string, row []byte) {
		if k.peers == nil || k.peers.Index == 0 || !e.tables[table].Shared {
			put(e.encode(table, key, row))
		}
	})
	if len(rest) == 0 {
		return nil
	}
	return func(yield func(string, json.RawMessage) bool) {
		for _, p := range rest {
			if !yield(e.encode(p.Table, p.Key, box.Bytes(p.Row))) {
				return
			}
		}
	}
}

// entryEncoder makes the keys and values of a checkpoint, which frees them together.
type entryEncoder struct {
	format       string // see keeper.format
	followsClock bool
	tables       []operator.Stored
	memory       box.Slab[byte]
	name         []byte
}

func (e *entryEncoder) encode(table int, key string, row []byte) (_ string, stored json.RawMessage) {
	const block = 32 << 10
	if row != nil {
		stored = base64text.Append(e.memory.Take(base64text.Len(len(row)), block)[:0], row)
	}
	if e.format == "" {
		t := &e.tables[table]
		parts := entrykey.Key{Hash: t.Hash(key), Format: entrykey.Usual, Table: t.ID, Name: box.Bytes(key)}
		if e.followsClock {
			parts.Format = entrykey.FollowsClock
		}
		e.name = parts.Append(e.name[:0])
	} else {
		e.name = append(append(e.name[:0], '['), e.format...)
		e.name = strconv.AppendInt(append(e.name, ','), int64(table), 10)
		e.name = append(base64text.Append(append(e.name, ','), box.Bytes(key)), ']')
	}
	return box.String(e.memory.Take(len(e.name), block), e.name), stored
}

// storedKey is the key of an entry in a checkpoint.
type storedKey struct {
	format string // see keeper.format
	table  int    // its number in format 1, otherwise its id
	name   []byte
	hash   uint16 // format 1 has none

	followsClock bool // it has clockFormat
}

// parseKey reads a list of JSON whose elements have no commas. A start does that for each entry, and encoding/json would take a fifth of its time.
// The name may be in the memory of buffer.
func parseKey(text string, buffer []byte) (key storedKey, ok bool) {
	rest, opens := strings.CutPrefix(text, "[")
	rest, closes := strings.CutSuffix(rest, "]")
	next := func() (element string) {
		element, rest, _ = strings.Cut(rest, ",")
		return strings.TrimSpace(element)
	}
	var isKnown bool
	if hasNoHash := strings.Count(rest, ",") == 2; hasNoHash {
		key.format = next()
		isKnown = key.format == firstFormat || strings.HasPrefix(key.format, `"`)
	} else {
		hash, err := strconv.ParseUint(next(), 10, 16)
		format := next()
		key.hash, key.followsClock = uint16(hash), format == clockFormat
		isKnown = err == nil && (format == stateFormat || key.followsClock)
	}
	table, err := strconv.Atoi(next())
	key.table = table
	key.name, ok = base64text.DecodeInto(buffer, box.Bytes(rest))
	return key, ok && opens && closes && isKnown && err == nil
}

// RestoreState implements gstorm.Keeper. Keys keep the format that they have, so that a new gstorm need not rewrite a large state.
func (k *keeper) RestoreState(key string, stored json.RawMessage) error {
	found, isKey := parseKey(key, k.restoredKey)
	content, isRow := base64text.DecodeInto(k.restoredRow, stored)
	k.restoredKey, k.restoredRow = found.name, content
	if !isKey || !isRow {
		return fmt.Errorf("the stored value of %.100s is not of the format %s of SQL's state: has a later gstorm written it?", key, stateFormat)
	}
	if err := k.adopt(&found, key); err != nil {
		return err
	}
	fits := found.table >= 0 && found.table < len(k.storedTables())
	if fits && !k.restores(&k.stored[found.table], found, content) {
		return nil
	}
	if fits && found.format == "" && !k.converts && k.stored[found.table].Hash(box.View(found.name)) != found.hash {
		return fmt.Errorf("the stored value of %.100s has another partition than this gstorm gives it: rebuild the query", key)
	}
	if !k.flow.Restore(found.table, box.View(found.name), box.View(content)) {
		return fmt.Errorf("the stored value of %.100s is damaged, or belongs to another query", key)
	}
	return nil
}

// adopt chooses the plan that has written a stored key, and sets found.table to the number of its table. key is for errors.
func (k *keeper) adopt(found *storedKey, key string) error {
	if k.restored && found.format != k.format {
		return fmt.Errorf("the stored value of %.100s has another format than the others of its query", key)
	}
	if !k.restored && !found.followsClock && k.atArrival != nil {
		k.useReleasedPlan(k.atArrival)
	}
	switch {
	case found.format == "":
		found.table = slices.IndexFunc(k.storedTables(), func(t operator.Stored) bool { return t.ID == found.table })
	case found.format == firstFormat && k.former != nil:
		k.useReleasedPlan(k.former)
		k.former = nil
	case found.format != firstFormat && found.format != k.retyped:
		return errors.New("the columns of an undeclared file have other types than when the query's state was stored: start with empty state, and declare them with CREATE TABLE")
	}
	if found.followsClock != k.flow.FollowsClock() {
		return fmt.Errorf("the stored value of %.100s belongs to a plan that reads now() in another way: rebuild the query", key)
	}
	k.format, k.restored = found.format, true
	return nil
}

// RestoreInPlace implements spill.InPlaceRestorer. The tasks of a query divide its entries themselves.
func (k *keeper) RestoreInPlace(share spill.Share) (err error) {
	defer spill.Recover(&err)
	section := share.Section
	name := fmt.Sprint("table ", section.Table)
	found := storedKey{table: section.Table, followsClock: section.Format == entrykey.FollowsClock}
	if err := k.adopt(&found, name); err != nil {
		return err
	}
	if found.table < 0 {
		return fmt.Errorf("the stored %s belongs to another query", name)
	}
	table := &k.storedTables()[found.table]
	share.Tasks = 1
	if k.peers != nil && !table.Shared {
		share.Tasks = k.peers.Count
	}
	share.Owns = func(e *spill.Entry) bool { return k.restores(table, storedKey{hash: e.Hash}, nil) }
	k.flow.RestoreInPlace(found.table, share, func(e *spill.Entry) error {
		if !value.IsRow(box.View(e.Row)) || table.Hash(box.View(e.Key)) != e.Hash {
			return fmt.Errorf("the stored value of %q in %s is damaged, or belongs to another query: rebuild the query", e.Key, name)
		}
		return nil
	})
	return nil
}

// SpillTo implements spill.Keeper.
func (k *keeper) SpillTo(d *spill.Disk, checkpointed bool) {
	k.disk, k.checkpointed = d, checkpointed
	k.plan.Store.SpillTo(d, checkpointed)
}

// Resident implements spill.Holder.
func (k *keeper) Resident() (all, pending int64) { return k.plan.Store.Resident() }

// Evict implements spill.Holder.
func (k *keeper) Evict(share float64) error { return k.plan.Store.Evict(share) }

// Behind implements spill.Advancer.
func (k *keeper) Behind() bool {
	return k.flow.Behind() || k.flow.Correcting() || k.correcting || k.stale
}

// correctionsAtOnce is for how many keys one Advance emits corrections.
const correctionsAtOnce = 1024

// correct emits the corrections that an edit has left, for up to so many keys.
func (k *keeper) correct(keys int, out *gstorm.Collector) {
	for ; keys > 0 && k.flow.Correcting(); keys-- {
		k.emit(k.flow.NextCorrection(), k.correctionTime(), out)
	}
}

func (k *keeper) correctionTime() time.Time {
	return time.UnixMilli(max(k.latest.UnixMilli(), k.flow.Watermark()/value.Millisecond))
}

// Keys returns how many entries the state has.
func (k *keeper) Keys() int { return k.plan.Store.Len() }
