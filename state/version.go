package state

import (
	"encoding/json"
	"fmt"
	"strconv"
)

// VersionChange returns the change that stores the version of a state, or deletes it for version 1; see Version. It has no Component.
func VersionChange(name string, version int, now int64) Change {
	text, _ := json.Marshal([]string{name}) // strings can always be encoded
	key, _ := Key(nil, text)                // and the result is an array
	c := Change{State: Version, Key: string(key), Written: now}
	if version > 1 {
		c.Value = strconv.AppendInt(nil, int64(version), 10)
	}
	return c
}

// ReadVersion returns the state and the version in a stored value of the state Version.
func ReadVersion(c *Change) (name string, version int, err error) {
	var names []string
	if json.Unmarshal([]byte(c.Key), &names) != nil || len(names) != 1 || json.Unmarshal(c.Value, &version) != nil || version < 1 {
		return "", 0, fmt.Errorf(`%s has the key %s and the value %.100s, but needs the name of a state and an integer of at least 1, such as ["total"] and 2`,
			Version, c.Key, c.Value)
	}
	return names[0], version, nil
}
