package keys

import (
	"encoding/json"
	"regexp"

	"github.com/gstorm/gstorm/state"
)

// Stored lets a gstorm.Keeper work with canonical keys although its state has other spellings. Operators of earlier versions wrote
// keys with encoding/json, which spells some numbers and characters differently, such as 1e+21. Such a key keeps its spelling in
// the state. The zero value is ready to use.
type Stored struct {
	spellings map[string]string // by canonical key
}

// ambiguous matches the spellings that the state may have in addition to their canonical key: -0 and 0, for example.
var ambiguous = regexp.MustCompile(`[\[,:]-0[,\]}]|\\ufffd`)

// Restore returns the canonical form of a stored key. It returns an invalid or ambiguous key unchanged, so that no stored value
// replaces another.
func (s *Stored) Restore(key string) string {
	canonical, err := state.Key(nil, []byte(key))
	if err != nil || string(canonical) == key || ambiguous.MatchString(key) {
		return key
	}
	if s.spellings == nil {
		s.spellings = map[string]string{}
	}
	s.spellings[string(canonical)] = key
	return string(canonical)
}

// Put wraps the argument of gstorm.Keeper.SaveState, so that restored keys are written in their stored spelling.
func (s *Stored) Put(put func(key string, value json.RawMessage)) func(key string, value json.RawMessage) {
	if s.spellings == nil {
		return put
	}
	return func(key string, value json.RawMessage) {
		if stored, ok := s.spellings[key]; ok {
			key = stored
		}
		put(key, value)
	}
}
