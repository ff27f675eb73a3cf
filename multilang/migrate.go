package multilang

import (
	"encoding/json"
	"strconv"
)

// AppendMigrate appends the frame that has a process convert values of a state from one version to the next (FeatureMigrate). The answer is
// a Migrated. Each value is JSON text without a line break.
func AppendMigrate(dst []byte, state string, from int, values []json.RawMessage) []byte {
	dst = AppendString(append(dst, `{"command":"migrate","state":`...), state)
	dst = strconv.AppendInt(append(dst, `,"from":`...), int64(from), 10)
	dst = append(dst, `,"old":[`...)
	for i, value := range values {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(dst, value...)
	}
	return append(dst, "]}"+frameEnd...)
}

func (d *decoder) migrated(m *Message) {
	m.Command = Migrated
	m.Params = d.raw(m, keyNew, "new")
	m.File = d.text(d.parts[keyFile])
	m.Line, _ = d.integer(d.parts[keyLine])
}
