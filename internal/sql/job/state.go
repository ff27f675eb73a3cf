package job

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/base64text"
	"github.com/gstorm/gstorm/internal/value/box"
)

// stateFormat is the first element of each stored key; see spec/sql.md.
const stateFormat = 1

// SaveState implements gstorm.Keeper.
func (k *keeper) SaveState(put func(key string, value json.RawMessage)) error {
	const block = 32 << 10 // the checkpoint frees keys and values together
	var memory box.Slab[byte]
	var name, own []byte
	k.flow.Changes(func(table int, key string, row []byte) {
		var stored json.RawMessage
		if row != nil {
			stored = base64text.Append(memory.Take(base64text.Len(len(row)), block)[:0], row)
		}
		name = strconv.AppendInt(append(name[:0], '[', '0'+stateFormat, ','), int64(table), 10)
		own = append(own[:0], key...)
		name = append(base64text.Append(append(name, ','), own), ']')
		put(box.String(memory.Take(len(name), block), name), stored)
	})
	return nil
}

// RestoreState implements gstorm.Keeper.
func (k *keeper) RestoreState(key string, stored json.RawMessage) error {
	var format, table int
	var name, content []byte
	if err := errors.Join(json.Unmarshal([]byte(key), &[]any{&format, &table, &name}), json.Unmarshal(stored, &content)); err != nil || format != stateFormat {
		return fmt.Errorf("the stored value of %.100s is not of the format %d of SQL's state: has a later gstorm written it?", key, stateFormat)
	}
	if !k.flow.Restore(table, string(name), content) {
		return fmt.Errorf("the stored value of %.100s is damaged, or belongs to another query", key)
	}
	return nil
}

// SpillTo implements spill.Keeper.
func (k *keeper) SpillTo(d *spill.Disk, checkpointed bool) { k.plan.Store.SpillTo(d, checkpointed) }

// Resident implements spill.Holder.
func (k *keeper) Resident() (all, pending int64) { return k.plan.Store.Resident() }

// Evict implements spill.Holder.
func (k *keeper) Evict(share float64) error { return k.plan.Store.Evict(share) }

// Behind implements spill.Advancer.
func (k *keeper) Behind() bool { return k.flow.Behind() }

// Keys returns how many entries the state has.
func (k *keeper) Keys() int { return k.plan.Store.Len() }
