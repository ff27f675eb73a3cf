package gstorm

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"time"

	"github.com/gstorm/gstorm/internal/gosdk/cell"
)

// State is a value that a bolt in Go keeps for each key. The key has the values by which the bolt is grouped: it needs the grouping
// fields, or global for a single key. The host keeps the values, so they outlive the bolt's process.
//
//	var items = gstorm.State[[]string]{Name: "items", TTL: 2 * time.Hour}
//
//	b.Bolt("cart", newCart).From("orders", "", gstorm.FieldsGrouping, "user").State(items)
//
// A State may only be used by Execute, with its Collector, and is about the key of its tuple. A change takes effect if the call returns no
// error. T must be a type that encoding/json can write and read again without loss.
type State[T any] struct {
	Name string
	TTL  time.Duration // how long a value is kept after it was written; 0: until it is deleted
}

// Get returns the value, or the zero value of T if there is none. It must not be changed in place, because a failed call could not undo
// that: pass a changed copy to Set. Appending to a slice is fine. Numbers in an interface come back as json.Number. Get panics if the
// bolt does not declare the state, or if the stored value is none of T.
func (s State[T]) Get(out *Collector) T {
	if out.cells != nil {
		if c, ok := out.cells.Cell(s.Name).(*cell.Of[T]); ok {
			return c.Value
		}
	}
	return s.read(out)
}

// read is Get for values that are in no cell for a T.
func (s State[T]) read(out *Collector) T {
	sink := s.sink(out)
	var value T
	switch v := sink.State(s.Name).(type) {
	case nil:
	case T:
		return v
	case json.RawMessage:
		d := json.NewDecoder(bytes.NewReader(v))
		d.UseNumber()
		if err := d.Decode(&value); err != nil {
			panic(fmt.Errorf("gstorm: the stored value of state %q is no %T: %w", s.Name, value, err))
		}
		if c := newCell(value); out.cells != nil && c != nil {
			sink.StateDecoded(s.Name, c)
		} else {
			sink.StateDecoded(s.Name, value)
		}
	default:
		panic(fmt.Errorf("gstorm: state %q has a %T, not a %T: two states of the bolt have the same name", s.Name, v, value))
	}
	return value
}

// Set changes the value.
func (s State[T]) Set(out *Collector, value T) {
	if out.cells != nil {
		place := out.cells.Change(s.Name)
		if c, ok := (*place).(*cell.Of[T]); ok {
			c.Value = value
			return
		}
		if c := newCell(value); c != nil {
			*place = c
			return
		}
	}
	s.sink(out).SetState(s.Name, value)
}

// newCell returns a cell with a value. It returns nil for types that have none: an interface can be nil, which deletes the value, and the
// host keeps JSON text as it is.
func newCell[T any](value T) cell.Cell {
	if t := reflect.TypeFor[T](); t.Kind() == reflect.Interface || t == reflect.TypeFor[json.RawMessage]() {
		return nil
	}
	return &cell.Of[T]{Value: value}
}

// Delete removes the value.
func (s State[T]) Delete(out *Collector) { s.sink(out).SetState(s.Name, nil) }

func (s State[T]) sink(out *Collector) StateSink {
	sink, ok := out.sink.(StateSink)
	if !ok {
		panic(fmt.Errorf("gstorm: state %q can't be used here", s.Name))
	}
	return sink
}

// AnyState is a State of any type.
type AnyState interface {
	declare() (name string, options map[string]any, err error)
}

func (s State[T]) declare() (name string, options map[string]any, err error) {
	options = map[string]any{}
	if s.TTL != 0 {
		options["ttl"] = s.TTL.Seconds()
	}
	return s.Name, options, storable[T]()
}

// State declares the states that a bolt uses.
func (d *Declarer) State(states ...AnyState) *Declarer {
	before, _ := d.component().Config[States].(map[string]any)
	declared := maps.Clone(before)
	if declared == nil {
		declared = map[string]any{}
	}
	problem := func(format string, args ...any) {
		d.builder.topology.Problems = append(d.builder.topology.Problems, Problem{Severity: Error, Message: fmt.Sprintf(format, args...), At: caller(3)})
	}
	for _, s := range states {
		name, options, err := s.declare()
		if err != nil {
			problem("bolt %q: the state %q can't be stored: %v", d.component().ID, name, err)
		}
		if _, twice := declared[name]; twice {
			problem("bolt %q declares the state %q twice", d.component().ID, name)
		}
		declared[name] = options
	}
	return d.Set(States, declared)
}
