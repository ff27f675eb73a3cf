// Package errorclass decides what an error of a bolt means, by the rules of retry_on and dead_letter_on. A library only names the
// classes of an error, so that the rules are the same in all languages.
package errorclass

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
)

// Action is what becomes of a failed tuple.
type Action string

// The actions. A rule has Retry or DeadLetter.
const (
	Default    Action = ""            // it is retried up to gstorm.retry.max
	Retry      Action = "retry"       // it is retried, and the failure does not count
	DeadLetter Action = "dead_letter" // it is not retried
	Isolate    Action = "isolate"     // it is retried outside of a batch, and the failure does not count
)

// Excuses reports whether the failure says nothing about the tuple.
func (a Action) Excuses() bool { return a == Retry || a == Isolate }

// Rules are the actions of one scope, as strings, by the names of classes. They are the value of the setting gstorm.errors.
type Rules = map[string]any

// Valid reports whether the value of a setting is Rules.
func Valid(setting any) bool {
	rules, isMap := setting.(Rules)
	for _, action := range rules {
		if action != string(Retry) && action != string(DeadLetter) {
			return false
		}
	}
	return isMap
}

// With returns a copy of the rules in a setting, which may be nil, with an action for some classes. The error says that one of them
// had the other action; the result is valid in any case.
func With(setting any, action Action, classes ...string) (all Rules, err error) {
	before, _ := setting.(Rules)
	all = Rules{}
	maps.Copy(all, before)
	for _, class := range classes {
		if other, has := all[class]; has && other != string(action) {
			err = fmt.Errorf("%s is both retried and a dead letter: remove one of the rules", class)
		}
		all[class] = string(action)
	}
	return all, err
}

// Policy is the rules of a bolt's scopes, the narrowest first. It is nil if there are none.
type Policy []Rules

// NewPolicy returns the policy of some settings, the narrowest first. They may be nil.
func NewPolicy(settings ...any) (p Policy) {
	for _, setting := range settings {
		if rules, _ := setting.(Rules); len(rules) > 0 {
			p = append(p, rules)
		}
	}
	return p
}

// Decide returns the action for an error of a call with so many tuples. classes are those of the error, the most specific first.
func (p Policy) Decide(classes []string, tuples int) Action {
	for _, rules := range p {
		for _, class := range classes {
			name, _ := rules[class].(string)
			switch action := Action(name); {
			case action == DeadLetter && tuples > 1:
				return Isolate
			case action != Default:
				return action
			}
		}
	}
	return Default
}

// Type is the class of the Go errors of type T.
type Type[T error] struct{}

// Error returns the name of the type.
func (Type[T]) Error() string { return reflect.TypeFor[T]().String() }

func (Type[T]) has(err error) bool { return errors.As(err, new(T)) }

type typeClass interface{ has(error) bool }

// Classes are the Go errors that rules name: targets of errors.Is, and values of Type.
type Classes []error

// Add adds a class unless it is known, and returns its name.
func (c *Classes) Add(class error) string {
	i := -1
	if reflect.ValueOf(class).Comparable() {
		i = slices.Index(*c, class)
	}
	if i < 0 {
		i, *c = len(*c), append(*c, class)
	}
	return c.name(i)
}

// name has the position, because different errors can have the same text.
func (c Classes) name(i int) string { return fmt.Sprintf("%v (error %d)", c[i], i+1) }

// Of returns the names of the classes that an error or one that it wraps belongs to. Values come before types, because they are more specific.
func (c Classes) Of(err error) []string {
	var values, types []string
	for i, class := range c {
		if t, isType := class.(typeClass); isType && t.has(err) {
			types = append(types, c.name(i))
		} else if errors.Is(err, class) {
			values = append(values, c.name(i))
		}
	}
	return append(values, types...)
}
