package job

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"strconv"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/base64text"
	"github.com/gstorm/gstorm/internal/value/box"
)

// stateFormat is the first element of each stored key; see spec/sql.md.
const stateFormat = 1

func (k *keeper) storedFormat() string { return cmp.Or(k.format, strconv.Itoa(stateFormat)) }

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
	e := entryEncoder{format: k.storedFormat()}
	rest := k.flow.Changes(func(table int, key string, row []byte) { put(e.encode(table, key, row)) })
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
	format string
	memory box.Slab[byte]
	name   []byte
}

func (e *entryEncoder) encode(table int, key string, row []byte) (_ string, stored json.RawMessage) {
	const block = 32 << 10
	if row != nil {
		stored = base64text.Append(e.memory.Take(base64text.Len(len(row)), block)[:0], row)
	}
	e.name = append(append(e.name[:0], '['), e.format...)
	e.name = strconv.AppendInt(append(e.name, ','), int64(table), 10)
	e.name = append(base64text.Append(append(e.name, ','), box.Bytes(key)), ']')
	return box.String(e.memory.Take(len(e.name), block), e.name), stored
}

// RestoreState implements gstorm.Keeper.
func (k *keeper) RestoreState(key string, stored json.RawMessage) error {
	var format json.RawMessage
	var table int
	var name, content []byte
	err := errors.Join(json.Unmarshal([]byte(key), &[]any{&format, &table, &name}), json.Unmarshal(stored, &content))
	if k.former != nil && string(format) == strconv.Itoa(stateFormat) {
		k.useFormerTypes()
	}
	if err == nil && len(format) > 0 && format[0] == '"' && string(format) != k.storedFormat() {
		return errors.New("the columns of an undeclared file have other types than when the query's state was stored: start with empty state, and declare them with CREATE TABLE")
	}
	if err != nil || string(format) != k.storedFormat() {
		return fmt.Errorf("the stored value of %.100s is not of the format %d of SQL's state: has a later gstorm written it?", key, stateFormat)
	}
	if !k.flow.Restore(table, string(name), content) {
		return fmt.Errorf("the stored value of %.100s is damaged, or belongs to another query", key)
	}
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
func (k *keeper) Behind() bool { return k.flow.Behind() }

// Keys returns how many entries the state has.
func (k *keeper) Keys() int { return k.plan.Store.Len() }
