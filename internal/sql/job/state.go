package job

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// stateFormat is the first element of each stored key; see spec/sql.md.
const stateFormat = 1

// SaveState implements gstorm.Keeper.
func (k *keeper) SaveState(put func(key string, value json.RawMessage)) error {
	k.flow.Changes(func(table int, key string, row value.Row) {
		var stored json.RawMessage
		if row != nil {
			stored = append(base64.StdEncoding.AppendEncode([]byte{'"'}, value.Append(nil, row)), '"')
		}
		put(fmt.Sprintf(`[%d,%d,"%s"]`, stateFormat, table, base64.StdEncoding.EncodeToString([]byte(key))), stored)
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
	row, err := value.ReadRow(content)
	if err != nil || !k.flow.Restore(table, string(name), row) {
		return fmt.Errorf("the stored value of %.100s is damaged, or belongs to another query", key)
	}
	return nil
}

// Keys returns how many entries the state has.
func (k *keeper) Keys() int { return k.plan.Store.Len() }
