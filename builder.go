package gstorm

import (
	"cmp"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"github.com/gstorm/gstorm/internal/value/errorclass"
)

// Builder makes a Topology in Go. Its methods may be called in any order. Topology.Validate reports mistakes with the Go file and
// line of the call.
type Builder struct {
	topology   Topology
	calls      map[string]flowCall          // the functions of the steps of flows, by Step.Key
	migrations map[string]map[int]Migration // those of persistent aggregates, by Step.Key
}

// NewBuilder returns a Builder for a topology with that name.
func NewBuilder(name string) *Builder {
	return &Builder{topology: Topology{Version: DescriptionVersion, Name: name, Language: "go", File: caller(2).File, Config: Config{}, Components: []Component{}}}
}

// Set sets a key of the topology's configuration.
func (b *Builder) Set(key string, value any) *Builder {
	b.topology.Config[key] = value
	return b
}

// Spout declares a spout. make is called once for every task.
func (b *Builder) Spout(id string, make func() Spout) *Declarer {
	return b.declare(nativeSpout(id, make))
}

// Bolt declares a bolt. make is called once for every task.
func (b *Builder) Bolt(id string, make func() Bolt) *Declarer {
	return b.declare(nativeBolt(id, make))
}

// SpoutFunc declares a spout that is a function.
func (b *Builder) SpoutFunc(id string, f SpoutFunc) *Declarer {
	if f == nil {
		return b.declare(nativeSpout(id, nil)) // Validate reports the missing function
	}
	return b.declare(nativeSpout(id, func() Spout { return f }))
}

// BoltFunc declares a bolt that is a function.
func (b *Builder) BoltFunc(id string, f BoltFunc) *Declarer {
	if f == nil {
		return b.declare(nativeBolt(id, nil))
	}
	return b.declare(nativeBolt(id, func() Bolt { return f }))
}

func nativeSpout(id string, make func() Spout) Component {
	return Component{ID: id, Kind: SpoutKind, Implementation: Implementation{Type: NativeImplementation, NewSpout: make}}
}

func nativeBolt(id string, make func() Bolt) Component {
	return Component{ID: id, Kind: BoltKind, Implementation: Implementation{Type: NativeImplementation, NewBolt: make}}
}

// FileSpout declares a spout from a file in another language. name is its name in the file, such as a Ruby class. The file
// declares its outputs.
func (b *Builder) FileSpout(id, file, name string) *Declarer {
	return b.declare(Component{ID: id, Kind: SpoutKind, Implementation: Implementation{Type: FileImplementation, File: file, Component: name}})
}

// FileBolt declares a bolt from a file in another language; see FileSpout.
func (b *Builder) FileBolt(id, file, name string) *Declarer {
	return b.declare(Component{ID: id, Kind: BoltKind, Implementation: Implementation{Type: FileImplementation, File: file, Component: name}})
}

// ShellSpout declares a spout that is a command. The command speaks the multilang protocol.
func (b *Builder) ShellSpout(id string, command ...string) *Declarer {
	return b.declare(Component{ID: id, Kind: SpoutKind, Implementation: Implementation{Type: ShellImplementation, Command: command}})
}

// ShellBolt declares a bolt that is a command. The command speaks the multilang protocol.
func (b *Builder) ShellBolt(id string, command ...string) *Declarer {
	return b.declare(Component{ID: id, Kind: BoltKind, Implementation: Implementation{Type: ShellImplementation, Command: command}})
}

// BuiltinSpout declares one of gstorm's built-in spouts by its name and options; see docs/reference/builtins.md. It declares its own
// outputs; Output can rename their fields.
func (b *Builder) BuiltinSpout(id, name string, options map[string]any) *Declarer {
	return b.declare(Component{ID: id, Kind: SpoutKind, Implementation: Implementation{Type: BuiltinImplementation, Name: name, Options: options}})
}

// BuiltinBolt declares one of gstorm's built-in bolts; see BuiltinSpout.
func (b *Builder) BuiltinBolt(id, name string, options map[string]any) *Declarer {
	return b.declare(Component{ID: id, Kind: BoltKind, Implementation: Implementation{Type: BuiltinImplementation, Name: name, Options: options}})
}

// Query adds a query over the streams of the topology, such as
//
//	SELECT user, count(*) AS n FROM logins WHERE ok = false GROUP BY user WINDOW 10m HAVING n > 5 INTO alerts
//
// Others subscribe to its results by the name behind INTO. docs/reference/sql-dialect.md explains its dialect.
//
// Deprecated: the first dialect is frozen. Use [Builder.SQL].
func (b *Builder) Query(text string) *Builder {
	b.topology.Queries = append(b.topology.Queries, Query{Text: text, At: caller(2)})
	return b
}

func (b *Builder) declare(c Component) *Declarer {
	c.Parallelism = 1
	c.At = caller(3)
	b.topology.Components = append(b.topology.Components, c)
	return &Declarer{b, len(b.topology.Components) - 1}
}

// Topology returns the topology as it was declared so far.
func (b *Builder) Topology() *Topology {
	t := b.topology
	if len(t.Steps) > 0 {
		b.addFlows(&t)
	}
	if t.ErrorClasses != nil {
		for i := range t.Components {
			t.Components[i].Implementation.ErrorClasses = t.ErrorClasses
		}
	}
	return &t
}

// ErrorType returns an argument for RetryOn and DeadLetterOn that matches as errors.As does: ErrorType[*net.OpError]().
func ErrorType[T error]() error { return errorclass.Type[T]{} }

// RetryOn declares errors of the topology's bolts that mean an outage. Their tuples are retried without a limit, and these failures do not
// count against RetryMax. The errors match as in errors.Is; see also ErrorType. The rules of a bolt or a step come first.
func (b *Builder) RetryOn(errs ...error) *Builder {
	return b.Set(ErrorRules, b.withRule(b.topology.Config, errorclass.Retry, errs))
}

// DeadLetterOn declares errors of the topology's bolts that a retry can't fix. Their tuples become dead letters at once. See RetryOn.
func (b *Builder) DeadLetterOn(errs ...error) *Builder {
	return b.Set(ErrorRules, b.withRule(b.topology.Config, errorclass.DeadLetter, errs))
}

// withRule returns the ErrorRules of a configuration with an action for more errors. The user's code must be its caller's caller.
func (b *Builder) withRule(c Config, action errorclass.Action, errs []error) errorclass.Rules {
	if len(errs) == 0 || slices.Contains(errs, nil) {
		b.mistake(caller(3), "RetryOn and DeadLetterOn need errors that are not nil")
		errs = nil
	}
	var names []string
	for _, class := range errs {
		names = append(names, (*errorclass.Classes)(&b.topology.ErrorClasses).Add(class))
	}
	rules, err := errorclass.With(c[ErrorRules], action, names...)
	if err != nil {
		b.mistake(caller(3), err.Error())
	}
	return rules
}

// Declarer adds to the component that Builder declared last.
type Declarer struct {
	builder *Builder
	index   int
}

func (d *Declarer) component() *Component { return &d.builder.topology.Components[d.index] }

// Parallelism sets the number of the component's tasks. The default is 1.
func (d *Declarer) Parallelism(n int) *Declarer {
	d.component().Parallelism = n
	return d
}

// Tasks sets the number of tasks if it differs from the parallelism (Storm's setNumTasks).
func (d *Declarer) Tasks(n int) *Declarer {
	d.component().Tasks = n
	return d
}

// Concurrency lets each task of a bolt call Execute from up to n goroutines at once, for bolts that wait for other systems. Each call has
// its own Collector, and its emits and state updates take effect when it returns. A bolt with state gets one tuple of a key at a time, in
// the order of arrival. The bolt must be safe for concurrent use, and can't use Collector.Hold or ExecuteBatch.
func (d *Declarer) Concurrency(n int) *Declarer { return d.Set(Concurrency, n) }

// RetryOn is Builder.RetryOn for one bolt.
func (d *Declarer) RetryOn(errs ...error) *Declarer {
	return d.Set(ErrorRules, d.builder.withRule(d.component().Config, errorclass.Retry, errs))
}

// DeadLetterOn is Builder.DeadLetterOn for one bolt.
func (d *Declarer) DeadLetterOn(errs ...error) *Declarer {
	return d.Set(ErrorRules, d.builder.withRule(d.component().Config, errorclass.DeadLetter, errs))
}

// Set sets a key of the component's own configuration, which overrides the topology's.
func (d *Declarer) Set(key string, value any) *Declarer {
	c := d.component()
	if c.Config == nil {
		c.Config = Config{}
	}
	c.Config[key] = value
	return d
}

// EventTime sets the field of a spout's tuples that has their time, and how much older than the latest tuple before it a tuple may be.
// docs/concepts/windows.md explains both.
func (d *Declarer) EventTime(field string, lag time.Duration) *Declarer {
	return d.Set(TimeField, field).Set(TimeLag, lag.Seconds())
}

// Dir sets the working directory of a shell component.
func (d *Declarer) Dir(dir string) *Declarer {
	d.component().Implementation.Dir = dir
	return d
}

// Output declares an output stream.
func (d *Declarer) Output(stream string, fields ...string) *Declarer {
	return d.output(stream, Stream{Fields: fields})
}

// DirectOutput declares an output stream on which the component names the task that receives a tuple.
func (d *Declarer) DirectOutput(stream string, fields ...string) *Declarer {
	return d.output(stream, Stream{Fields: fields, Direct: true})
}

// Types declares the types of fields of an output stream, after Output; "" is the default stream.
func (d *Declarer) Types(stream string, types Types) *Declarer {
	id := cmp.Or(stream, DefaultStream)
	s := d.component().Outputs[id]
	s.Types = types
	return d.output(id, s)
}

func (d *Declarer) output(id string, s Stream) *Declarer {
	c := d.component()
	if c.Outputs == nil {
		c.Outputs = map[string]Stream{}
	}
	if s.Fields == nil {
		s.Fields = Fields{} // the description needs a list, not null
	}
	c.Outputs[id] = s
	return d
}

// From subscribes to a stream of another component; "" is the default stream. fields are the key of groupings that need one.
func (d *Declarer) From(component, stream string, g Grouping, fields ...string) *Declarer {
	c := d.component()
	c.Inputs = append(c.Inputs, Input{From: component, Stream: stream, Grouping: g, Fields: fields, At: caller(2)})
	return d
}

// FromCustom subscribes to a stream of another component with a custom grouping; "" is the default stream. If components run as
// processes of their own (package plugin), an additional bolt SOURCE_to_THIS calls choose, and the tuples come from that bolt.
func (d *Declarer) FromCustom(component, stream string, choose Chooser) *Declarer {
	c := d.component()
	c.Inputs = append(c.Inputs, Input{From: component, Stream: stream, Grouping: Custom, Chooser: choose, At: caller(2)})
	return d
}

// caller returns the position of the user's call, skip levels up.
func caller(skip int) Position {
	_, file, line, ok := runtime.Caller(skip)
	if !ok {
		return Position{}
	}
	return Position{File: filepath.Base(file), Line: line}
}
