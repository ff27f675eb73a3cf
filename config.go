package gstorm

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/value/errorclass"
)

// Config is a configuration with Storm's keys. Unknown keys are kept and passed to the components. As in Storm, a nil value means
// that the key is not set.
type Config map[string]any

// Merge returns a new configuration that has c's keys, overridden by those of over.
func (c Config) Merge(over Config) Config {
	out := make(Config, len(c)+len(over))
	maps.Copy(out, c)
	maps.Copy(out, over)
	return out
}

// Int returns the integer value of a key. ok is false if the key is not set. The error names the key if the value has another
// type.
func (c Config) Int(key string) (n int, ok bool, err error) {
	v := c[key]
	if v == nil {
		return 0, false, nil
	}
	if s, isString := v.(string); isString {
		v = json.Number(strings.TrimSpace(s))
	}
	whole, isWhole := wholeNumber(v)
	if !isWhole || whole > math.MaxInt || whole < math.MinInt {
		return 0, false, c.wrongValue(key, expectInteger)
	}
	return int(whole), true, nil
}

// Bool returns the boolean value of a key; the texts "true" and "false" are accepted. ok and the error are as for Int.
func (c Config) Bool(key string) (value, ok bool, err error) {
	switch v := c[key].(type) {
	case nil:
		return false, false, nil
	case bool:
		return v, true, nil
	case string:
		if b, err := strconv.ParseBool(v); err == nil {
			return b, true, nil
		}
	}
	return false, false, c.wrongValue(key, expectBoolean)
}

// Strings returns the list of strings of a key; a single string counts as a list of one. ok and the error are as for Int.
func (c Config) Strings(key string) (list []string, ok bool, err error) {
	switch v := c[key].(type) {
	case nil:
		return nil, false, nil
	case string:
		return []string{v}, true, nil
	case []string:
		return v, true, nil
	case []any:
		for _, item := range v {
			text, isText := item.(string)
			if !isText {
				return nil, false, c.wrongValue(key, expectTexts)
			}
			list = append(list, text)
		}
		return list, true, nil
	}
	return nil, false, c.wrongValue(key, expectTexts)
}

// Float returns the number of a key, with or without a fraction. ok and the error are as for Int.
func (c Config) Float(key string) (n float64, ok bool, err error) {
	switch v := c[key].(type) {
	case nil:
		return 0, false, nil
	case float64:
		n = v
	case float32:
		n = float64(v)
	case json.Number:
		n, err = v.Float64()
	case string:
		n, err = strconv.ParseFloat(strings.TrimSpace(v), 64)
	default:
		whole, isWhole := wholeNumber(v)
		if !isWhole {
			err = strconv.ErrSyntax
		}
		n = float64(whole)
	}
	if err != nil || math.IsNaN(n) || math.IsInf(n, 0) {
		return 0, false, c.wrongValue(key, expectNumber)
	}
	return n, true, nil
}

// Seconds returns the duration of a key whose value is a number of seconds (Storm's *.secs keys), with or without a fraction. ok
// and the error are as for Int.
func (c Config) Seconds(key string) (d time.Duration, ok bool, err error) {
	secs, ok, err := c.Float(key)
	if err != nil || math.Abs(secs) > float64(math.MaxInt64/int64(time.Second)) {
		return 0, false, c.wrongValue(key, expectSeconds)
	}
	return time.Duration(secs * float64(time.Second)), ok, nil
}

// Environment returns the environment variables of the key TopologyEnvironment. Numbers and booleans become strings. A variable
// whose value is nil is left out.
//
// Deprecated: only for gstorm's implementation.
func (c Config) Environment() (map[string]string, error) {
	environment := map[string]string{}
	switch variables := c[TopologyEnvironment].(type) {
	case nil:
	case map[string]string:
		maps.Copy(environment, variables)
	case map[string]any:
		for name, value := range variables {
			switch v := value.(type) {
			case nil:
			case string:
				environment[name] = v
			case float64:
				environment[name] = strconv.FormatFloat(v, 'f', -1, 64)
			case bool, json.Number:
				environment[name] = fmt.Sprint(v)
			default:
				whole, isWhole := wholeNumber(v)
				if !isWhole {
					return nil, c.wrongValue(TopologyEnvironment, expectVariables)
				}
				environment[name] = strconv.FormatInt(whole, 10)
			}
		}
	default:
		return nil, c.wrongValue(TopologyEnvironment, expectVariables)
	}
	return environment, nil
}

// RestartAfter returns the value of the key RestartAfter: a number of tuples, an age, or neither.
//
// Deprecated: only for gstorm's implementation.
func (c Config) RestartAfter() (tuples int, age time.Duration, err error) {
	if text, isText := c[RestartAfter].(string); isText {
		if age, err = time.ParseDuration(strings.TrimSpace(text)); err == nil && age > 0 {
			return 0, age, nil
		}
	}
	tuples, set, err := c.Int(RestartAfter)
	if err != nil || set && tuples < 1 {
		return 0, 0, c.wrongValue(RestartAfter, expectWorkOrAge)
	}
	return tuples, 0, nil
}

// ParseSetting parses "key=value" from the command line. The value is parsed as JSON if possible, otherwise it is a string: 10 is
// a number, true a boolean, abc a string, and "10" with the quotes a string.
//
// Deprecated: only for gstorm's implementation.
func ParseSetting(s string) (key string, value any, err error) {
	key, text, found := strings.Cut(s, "=")
	if !found || key == "" {
		return "", nil, fmt.Errorf("setting %q is not of the form key=value", s)
	}
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	if err := d.Decode(&value); err != nil {
		return key, text, nil
	}
	if _, err := d.Token(); err != io.EOF { // something follows the value
		return key, text, nil
	}
	return key, value, nil
}

// keyValues says which values a configuration key takes.
type keyValues struct {
	expected string                          // completes "expected ..."
	fit      func(c Config, key string) bool // reports whether the value of a key that is set is one of them
}

// Texts for keyValues.expected that errors of Config also use.
const (
	expectInteger   = "an integer"
	expectNumber    = "a number"
	expectBoolean   = "true or false"
	expectSeconds   = "a number of seconds"
	expectTexts     = "a list of strings"
	expectWorkOrAge = "a number of tuples such as 100000, or a time such as 30m"
	expectVariables = `names with values, such as {"PORT": "8080"}`
	expectClass     = "org.apache.storm.multilang.JsonSerializer (JSON), or a class with msgpack or messagepack in its name (MessagePack)"
)

var (
	anyValue   = keyValues{"anything", func(Config, string) bool { return true }}
	name       = keyValues{"a name", func(c Config, key string) bool { text, isText := c[key].(string); return isText && text != "" }}
	options    = keyValues{`options, such as {"length": 60}`, func(c Config, key string) bool { _, isMap := c[key].(map[string]any); return isMap }}
	errorRules = keyValues{`"retry" or "dead_letter" for each class, such as {"KeyError": "dead_letter"}`, func(c Config, key string) bool { return errorclass.Valid(c[key]) }}
	anyInteger = keyValues{expectInteger, func(c Config, key string) bool { _, _, err := c.Int(key); return err == nil }}
	boolean    = keyValues{expectBoolean, func(c Config, key string) bool { _, _, err := c.Bool(key); return err == nil }}
	texts      = keyValues{expectTexts, func(c Config, key string) bool { _, _, err := c.Strings(key); return err == nil }}
	seconds    = keyValues{expectSeconds, func(c Config, key string) bool { _, _, err := c.Seconds(key); return err == nil }}
	workOrAge  = keyValues{expectWorkOrAge, func(c Config, _ string) bool { _, _, err := c.RestartAfter(); return err == nil }}
	variables  = keyValues{expectVariables, func(c Config, _ string) bool { _, err := c.Environment(); return err == nil }}

	amount = keyValues{expectNumber + " of at least 0", func(c Config, key string) bool {
		n, _, err := c.Float(key)
		return err == nil && n >= 0
	}}
	secondsAboveZero = keyValues{expectSeconds + " above 0", func(c Config, key string) bool {
		d, _, err := c.Seconds(key)
		return err == nil && d > 0
	}}
	// serializerClass does not look at a class that the key Serializer overrides.
	serializerClass = keyValues{expectClass, func(c Config, _ string) bool {
		_, err := c.Serializer()
		return err == nil || c[Serializer] != nil
	}}
)

func atLeast(least int) keyValues {
	return keyValues{fmt.Sprintf("%s of at least %d", expectInteger, least), func(c Config, key string) bool {
		n, _, err := c.Int(key)
		return err == nil && n >= least
	}}
}

func between(least, most int) keyValues {
	return keyValues{fmt.Sprintf("%s from %d to %d", expectInteger, least, most), func(c Config, key string) bool {
		n, _, err := c.Int(key)
		return err == nil && n >= least && n <= most
	}}
}

// oneOf takes one of several words.
func oneOf(words ...string) keyValues {
	last := len(words) - 1
	return keyValues{strings.Join(words[:last], ", ") + " or " + words[last], func(c Config, key string) bool {
		word, isText := c[key].(string)
		return isText && slices.Contains(words, word)
	}}
}

// wrongValue returns the error for an invalid value of a key. It does not show environment variables, because they may be passwords.
func (c Config) wrongValue(key, expected string) error {
	if key == TopologyEnvironment {
		return fmt.Errorf("%s has a wrong value, expected %s", key, expected)
	}
	value, err := json.Marshal(c[key])
	if err != nil { // such as NaN
		value = fmt.Append(nil, c[key])
	}
	return fmt.Errorf("%s is %s, expected %s", key, value, expected)
}

// Encodings of the messages between gstorm and a component's child.
const (
	JSONSerializer        = "json"
	MessagePackSerializer = "msgpack"
)

// Serializer returns JSONSerializer or MessagePackSerializer, from the key Serializer or else TopologySerializer. The latter is a
// Java class (Storm's ISerializer), of which only the last part matters: JsonSerializer means JSON, and a name with msgpack or
// messagepack means MessagePack. The error for other values lists the known ones.
//
// Deprecated: only for gstorm's implementation.
func (c Config) Serializer() (string, error) {
	if v := c[Serializer]; v != nil {
		if v != JSONSerializer && v != MessagePackSerializer {
			return "", c.wrongValue(Serializer, JSONSerializer+" or "+MessagePackSerializer)
		}
		return v.(string), nil
	}
	v := c[TopologySerializer]
	if v == nil {
		return JSONSerializer, nil
	}
	class, _ := v.(string)
	name := strings.ToLower(class[strings.LastIndex(class, ".")+1:])
	switch {
	case name == "jsonserializer":
		return JSONSerializer, nil
	case strings.Contains(name, "msgpack"), strings.Contains(name, "messagepack"):
		return MessagePackSerializer, nil
	}
	return "", c.wrongValue(TopologySerializer, expectClass)
}
