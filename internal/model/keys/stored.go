package keys

import (
	"encoding/json"
	"math"
	"regexp"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm/internal/value/jsontext"
	"github.com/gstorm/gstorm/state"
)

// Stored lets a gstorm.Keeper work with canonical keys although its state has other spellings. Operators of earlier versions wrote
// keys with encoding/json, which spells some numbers and characters differently, such as 1e+21. Such a key keeps its spelling in
// the state. The zero value is ready to use.
type Stored struct {
	spellings map[string]string // by canonical key
	// rounded has the stored numbers above int64 that may be rounded, and for each the exact one that has taken over its state.
	rounded map[string]string
}

// ambiguous matches the spellings that the state may have in addition to their canonical key: -0 and 0, for example.
var ambiguous = regexp.MustCompile(`[\[,:]-0[,\]}]|\\ufffd`)

// Restore returns the canonical form of a stored key. It returns an invalid or ambiguous key unchanged, so that no stored value
// replaces another.
func (s *Stored) Restore(key string) string {
	replaceLarge(key, func(number string) string {
		if text, _ := asFloat(number); text == number {
			if s.rounded == nil {
				s.rounded = map[string]string{}
			}
			s.rounded[canonicalNumber(number)] = ""
		}
		return number
	})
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
	return func(key string, value json.RawMessage) {
		if stored, ok := s.spellings[key]; ok {
			key = stored
		} else {
			key = replaceLarge(key, s.spell)
		}
		put(key, value)
	}
}

// Earlier versions of all operators but windows stored an integer above int64 as the nearest float. The first such integer that
// comes takes over that state. A new number that happens to be spelled like a float is stored in another spelling, so it is not
// taken for one.

// Resolve returns the key under which the state has a tuple's key. That is the key itself, unless it was stored rounded.
func (s *Stored) Resolve(key string) string {
	if s.rounded == nil {
		return key
	}
	return replaceLarge(key, func(number string) string {
		text, _ := asFloat(number)
		rounded := canonicalNumber(text)
		if heir, stored := s.rounded[rounded]; !stored || heir != "" && heir != number {
			return number
		}
		s.rounded[rounded] = number
		return rounded
	})
}

// Rounds reports whether Resolve can change a key.
func (s *Stored) Rounds() bool { return s.rounded != nil }

// spell returns how a large number in canonical form is stored.
func (s *Stored) spell(number string) string {
	text, _ := asFloat(number)
	if _, old := s.rounded[number]; old {
		return text
	} else if text == number && !strings.ContainsAny(number, ".e") {
		return number + ".0"
	}
	return number
}

// token matches the strings and the numbers of a key.
var token = regexp.MustCompile(`"(?:\\.|[^"\\])*"|-?[0-9][0-9.eE+-]*`)

// replaceLarge replaces the numbers in a key that are beyond int64.
func replaceLarge(key string, replace func(number string) string) string {
	if !jsontext.MayHaveLargeNumber(key) {
		return key
	}
	return token.ReplaceAllStringFunc(key, func(text string) string {
		if _, large := asFloat(text); large {
			return replace(text)
		}
		return text
	})
}

// asFloat returns a number as encoding/json writes the nearest float, and whether it is beyond int64.
func asFloat(number string) (text string, large bool) {
	f, err := strconv.ParseFloat(number, 64)
	if _, outside := strconv.ParseInt(number, 10, 64); err != nil || outside == nil || math.Abs(f) < 1<<63 {
		return "", false
	}
	encoded, _ := json.Marshal(f) // it is finite
	return string(encoded), true
}

func canonicalNumber(number string) string {
	key, err := state.Key(nil, []byte("["+number+"]"))
	if err != nil {
		return number
	}
	return string(key[1 : len(key)-1])
}
