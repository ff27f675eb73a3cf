package route

import (
	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// typedKey is a grouping by fields that have types. It hashes them in the form in which the consumer gets them, so that 1.5 and 1.50 come to
// the task that has the state of both.
type typedKey struct {
	converter *typed.Converter
	keys      keys
	chooser   chooser
	scratch   gstorm.Tuple
}

func (k *typedKey) choose(dst []Target, t *gstorm.Tuple) ([]Target, error) {
	k.scratch = *t
	_ = k.converter.Tuple(&k.scratch) // the consumer refuses a value that does not have its type
	err := k.keys.hash(&k.scratch)
	k.scratch = gstorm.Tuple{}
	if err != nil {
		return dst, err.cause
	}
	return k.chooser.choose(dst, k.keys.hashes), nil
}

// hasCanonicalKeys reports whether each grouping that needs more than hashes is a typedKey, and none has to convert the key of a row.
func (s *Stream) hasCanonicalKeys(rows packed.Rows) bool {
	for _, c := range s.customs {
		k, isTyped := c.(*typedKey)
		if !isTyped {
			return false
		}
		for rest := rows; rest.More(); {
			if !k.converter.IsCanonicalRow(rest.Next()) {
				return false
			}
		}
	}
	return true
}

// chooseEach appends the task of each row, whose keys need no conversion. It returns false if one can't be hashed.
func (k *typedKey) chooseEach(dst []Target, rows packed.Rows) (_ []Target, ok bool) {
	for rows.More() {
		if k.keys.hashPacked(rows.Next()) != nil {
			return dst, false
		}
		dst = k.chooser.choose(dst, k.keys.hashes)
	}
	return dst, true
}
