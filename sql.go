package gstorm

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/value/errorclass"
)

// Script is standard SQL in a topology. Before a topology is validated, package stream/sql makes components of its scripts.
//
// Deprecated: only for gstorm's implementation.
type Script struct {
	Text string `json:"text"`
	// Functions are the names of the functions that the topology's file has for it.
	Functions []string `json:"functions,omitempty"`
	At        Position `json:"at,omitzero"`
}

// SQLFunction is a function that SQL can call. Its arguments and its result have the types of Values. An error fails the row.
type SQLFunction func(arguments ...any) (any, error)

// SQL adds statements of standard SQL. They can read the topology's streams as tables, and INSERT INTO a new name makes a component to
// which bolts can subscribe. docs/guides/sql.md explains them.
func (b *Builder) SQL(text string) *Builder {
	b.topology.Scripts = append(b.topology.Scripts, Script{Text: text, Functions: slices.Sorted(maps.Keys(b.topology.Functions)), At: caller(2)})
	return b
}

// SQLFunction adds a function for the calls of SQL that follow, and for CREATE FUNCTION in other files.
func (b *Builder) SQLFunction(name string, f SQLFunction) *Builder {
	if b.topology.Functions == nil {
		b.topology.Functions = map[string]SQLFunction{}
	}
	b.topology.Functions[name] = f
	return b
}

// SQLFunctionRetryOn is RetryOn for one function, which SQLFunction has added.
func (b *Builder) SQLFunctionRetryOn(name string, errs ...error) *Builder {
	return b.setFunctionRules(name, b.withRule(b.topology.FunctionConfigs[name], errorclass.Retry, errs))
}

// SQLFunctionDeadLetterOn is DeadLetterOn for one function, which SQLFunction has added.
func (b *Builder) SQLFunctionDeadLetterOn(name string, errs ...error) *Builder {
	return b.setFunctionRules(name, b.withRule(b.topology.FunctionConfigs[name], errorclass.DeadLetter, errs))
}

func (b *Builder) setFunctionRules(name string, rules errorclass.Rules) *Builder {
	if b.topology.Functions[name] == nil {
		b.mistake(caller(3), fmt.Sprintf("there is no function %q: add it with SQLFunction first", name))
	}
	if b.topology.FunctionConfigs == nil {
		b.topology.FunctionConfigs = map[string]Config{}
	}
	b.topology.FunctionConfigs[name] = Config{ErrorRules: rules}
	return b
}

// FunctionBolt returns the bolt that answers calls of one of Functions, or nil. Its ID ends with the function's name and "()", after
// a dot or alone; spec/sql.md has the convention.
//
// Deprecated: only for gstorm's implementation.
func (t *Topology) FunctionBolt(id string) *Component {
	name, isCall := strings.CutSuffix(id[strings.LastIndexByte(id, '.')+1:], "()")
	f := t.Functions[name]
	if f == nil || !isCall {
		return nil
	}
	return &Component{
		ID: id, Kind: BoltKind, Class: name, Parallelism: 1, Outputs: map[string]Stream{DefaultStream: {Fields: Fields{"result", "row"}}},
		Implementation: Implementation{Type: NativeImplementation, NewBolt: func() Bolt { return functionBolt(f) }, ErrorClasses: t.ErrorClasses},
		Config:         t.FunctionConfigs[name],
	}
}

type functionBolt SQLFunction

// Open implements Opener.
func (functionBolt) Open(_ context.Context, task *TaskContext) error {
	if task.Config[ErrorNames] != nil {
		return errors.New("errors in Go have no names: replace the options retry_on and dead_letter_on by SQLFunctionRetryOn and SQLFunctionDeadLetterOn")
	}
	if task.Config[Vectorized] == true {
		return errors.New("a function in Go is called for each row: remove the option vectorized")
	}
	return nil
}

// Execute implements Bolt.
func (f functionBolt) Execute(_ context.Context, t *Tuple, out *Collector) error {
	values, err := t.Decode()
	if err != nil || len(values) != 2 {
		return fmt.Errorf("a call has arguments and a row, not %v", values)
	}
	if values[0] == nil { // a retraction needs no call
		out.Emit(nil, values[1])
		return nil
	}
	arguments, _ := values[0].([]any)
	result, err := f(arguments...)
	if err == nil {
		out.Emit(result, values[1])
	}
	return err
}
