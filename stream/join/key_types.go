package join

import (
	"encoding/json"
	"fmt"
	"log/slog"
)

// keyTypes compares the first keys of the sides. A string equals no number, and the cells of a CSV file are strings.
type keyTypes struct {
	log    *slog.Logger
	first  [][]any // by side; nil: it has had no tuple
	unseen int     // number of such sides
}

// watchKeyTypes warns if a side's first key has a number where another side's has the string of a number, or the reverse.
func (b *bolt) watchKeyTypes(side int, values []any) {
	k := &b.keyTypes
	if k.first[side] != nil {
		return
	}
	key := make([]any, len(b.on))
	for i, name := range b.on {
		if at := b.sources[side].Fields.Index(name); at >= 0 {
			key[i] = values[at]
		}
	}
	for other, known := range k.first {
		for i := range known {
			if isNumber(key[i]) && isNumeral(known[i]) || isNumeral(key[i]) && isNumber(known[i]) {
				k.log.Warn(fmt.Sprintf("the key %q is a string in one of %s and %s, and a number in the other, so nothing matches: "+
					"convert one, for example with the option numbers of csv", b.on[i], b.sides[other], b.sides[side]))
			}
		}
	}
	k.first[side] = key
	k.unseen--
}

func isNumber(value any) bool {
	switch value.(type) {
	case json.Number, float64, int, int64, uint64:
		return true
	}
	return false
}

func isNumeral(value any) bool {
	text, ok := value.(string)
	return ok && json.Unmarshal([]byte(text), new(float64)) == nil
}
