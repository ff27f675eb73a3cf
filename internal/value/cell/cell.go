// Package cell has the memory in which the host keeps the states of Go bolts (gstorm.State). It is used again for each change, so that a
// change allocates nothing. It is separate from package gstorm, which is public, and from the host, which does not know the types of states.
package cell

import (
	"encoding/json"
	"reflect"
)

// Of is memory for values of one type.
type Of[T any] struct{ Value T }

// Cell is an *Of of any type.
type Cell interface {
	// Copy returns the value.
	Copy() any
	// Pointer returns a pointer to the value, which is only valid until the value changes.
	Pointer() any
}

// Copy implements Cell.
func (c *Of[T]) Copy() any { return c.Value }

// Pointer implements Cell.
func (c *Of[T]) Pointer() any { return &c.Value }

// Sink is implemented by sinks of bolts that keep states in cells. Both methods are about the key of the tuple that the current call is
// about. They panic if there is none, and if the bolt does not declare the state.
type Sink interface {
	// Cell returns the value of a state: its Cell, or nil if there is none or if it is not in a cell.
	Cell(state string) any
	// Change returns where the caller has to put the Cell with the new value. What is there can be used again; it has an older value of
	// this or another key, or is nil.
	Change(state string) *any
}

// Marshal returns the JSON text of a state's value, which is not nil, or of the value in a Cell. It also uses the methods of types that write
// themselves only by pointers, such as big.Int: encoding/json would find no such method for a value that is in an interface.
func Marshal(value any) ([]byte, error) { return json.Marshal(pointerTo(value)) }

func pointerTo(value any) any {
	if c, ok := value.(Cell); ok {
		return c.Pointer()
	}
	p := reflect.New(reflect.TypeOf(value))
	p.Elem().Set(reflect.ValueOf(value))
	return p.Interface()
}
