package gstorm

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/value/eventtime"
	"github.com/gstorm/gstorm/internal/value/rowkind"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// Outline is what a built-in component declares once its options and inputs are known.
type Outline struct {
	Outputs map[string]Stream // its output streams
	Config  Config            // its configuration, unless the topology sets the same keys
	Keeps   Fields            // of a Keeper: the fields whose values begin its keys; nil: it is none
	Tells   bool              // it is a Teller
	Rows    rowkind.Outline   // of its default stream
	// Types returns the types of its output fields that derive from those of its inputs, by stream. nil: there are none.
	Types func(inputs []Types) map[string]Types
	// Schema returns the types of a spout's columns. It may read files, so it is only called for TypesOption. nil: the spout has none.
	Schema func() Types
}

// Builtins returns the outline of a built-in component. Package connectors/builtin has gstorm's implementation. impl has the
// component's name and options; inputs are the fields of the streams that it subscribes to, nil if unknown. Both must not be
// changed. The error joins all mistakes (errors.Join) in words that can follow the component's name.
//
// Deprecated: only for gstorm's implementation.
type Builtins func(kind Kind, impl *Implementation, inputs []Fields) (Outline, error)

// SettleBuiltins adds to built-in components what they declare themselves and the topology does not: streams, configuration and
// class. Before a bolt with the setting Windows it puts the built-in bolt that makes them, and before one with the setting Writes that
// which keeps its tuples; it names the sides of joins, and what the bolt queries can read, and gives bolts that read the state of another component as
// many tasks. Every front end calls it once, before Validate. It returns the mistakes in built-in
// components, for callers that do not call Validate, which reports them too.
//
// Deprecated: only for gstorm's implementation.
func (t *Topology) SettleBuiltins(builtins Builtins) Problems {
	t.settleWindows()
	t.settleWriters()
	t.settleJoins()
	s := settling{t: t, byID: t.byID(), builtins: builtins, seen: map[*Component]bool{}}
	t.settleQueries(&s)
	for i := range t.Components {
		s.settle(&t.Components[i])
	}
	for i := range t.Components { // those whose outputs were known already
		s.problems = append(s.problems, t.inferFields(&t.Components[i], s.byID)...)
	}
	t.settleTables()
	t.settleDeletes()
	t.settleReaders()
	t.settleGates()
	return s.problems
}

// settling settles a component after its sources, because it may pass on their fields.
type settling struct {
	t        *Topology
	byID     map[string]*Component
	builtins Builtins
	seen     map[*Component]bool
	problems Problems
}

func (s *settling) settle(c *Component) {
	builtIn := c.Implementation.Type == BuiltinImplementation
	if s.seen[c] || !builtIn && (len(c.Steps) == 0 || c.Outputs[DefaultStream].Fields != nil) {
		return
	}
	s.seen[c] = true
	for _, in := range c.Inputs {
		if source := s.byID[in.From]; source != nil {
			s.settle(source)
		}
	}
	s.problems = append(s.problems, s.t.inferFields(c, s.byID)...)
	if !builtIn || c.lacksOptions() {
		return
	}
	s.t.declareFieldsByTypes(c, s.builtins)
	outline, err := s.builtins(c.Kind, &c.Implementation, inputFields(s.byID, c))
	if err != nil {
		s.problems = append(s.problems, builtinProblems(c, err)...)
		return
	}
	outputs := maps.Clone(outline.Outputs)
	if outputs == nil {
		outputs = map[string]Stream{}
	}
	maps.Copy(outputs, c.Outputs)
	if len(outputs) > 0 {
		c.Outputs = outputs
	}
	if c.Class == "" {
		c.Class = c.Implementation.Name
	}
	if len(outline.Config) > 0 {
		c.Config = outline.Config.Merge(c.Config)
	}
}

// inputFields returns the fields of the streams that a component subscribes to; nil for unknown ones.
func inputFields(byID map[string]*Component, c *Component) []Fields {
	fields := make([]Fields, len(c.Inputs))
	for i, in := range c.Inputs {
		if source := byID[in.From]; source != nil {
			fields[i] = source.Outputs[in.StreamID()].Fields
		}
	}
	return fields
}

// outline records mistakes in built-in components, and which of them have unknown outputs as a result, so that these do not lead
// to further errors.
func (v *validation) outline() {
	v.vague = map[string]bool{}
	for changed := true; changed; {
		changed = false
		for i := range v.t.Components {
			c := &v.t.Components[i]
			if !v.vague[c.ID] && (len(c.Steps) > 0 || c.Implementation.Type == BuiltinImplementation && v.unclear(c)) {
				v.vague[c.ID], changed = true, true
			}
		}
	}
}

// unclear reports whether the output streams of a built-in component are unknown.
func (v *validation) unclear(c *Component) bool {
	for _, in := range c.Inputs {
		if c.Kind == SpoutKind {
			break // the inputs are reported separately
		}
		source := v.byID[in.From]
		if source == nil || v.vague[in.From] {
			return true
		}
		if _, ok := source.Outputs[in.StreamID()]; !ok {
			return true
		}
	}
	if v.builtins == nil {
		return true
	}
	_, err := v.builtins(c.Kind, &c.Implementation, inputFields(v.byID, c))
	return err != nil
}

// builtin reports what is wrong with a built-in component.
func (v *validation) builtin(c *Component) {
	if c.lacksOptions() {
		return
	}
	if v.builtins == nil {
		v.errorf(c.At, "%s %q: there is no built-in %s %q", c.Kind, c.ID, c.Kind, c.Implementation.Name)
		return
	}
	inputs := inputFields(v.byID, c)
	for i, in := range c.Inputs {
		if v.vague[in.From] {
			inputs[i] = nil
		}
	}
	outline, err := v.builtins(c.Kind, &c.Implementation, inputs)
	if c.Implementation.Name != "sql" { // its tasks divide the keys themselves
		v.kept(c, outline.Keeps)
	}
	if outline.Tells {
		v.tellers[c.ID] = outline.Keeps
	}
	if writes, _, wrong := c.Config.Bool(Writes); err == nil && wrong == nil && writes && outline.Config[Writes] == nil {
		v.warnf(c.At, "%s %q: the built-in %s is not a transactional sink, so %s has no effect", c.Kind, c.ID, c.Implementation.Name, Writes)
	}
	v.problems = append(v.problems, builtinProblems(c, err)...)
	if err == nil && !v.vague[c.ID] {
		v.declared(c, outline.Outputs)
	}
}

// builtinProblems are the mistakes that Builtins has reported for a component.
func builtinProblems(c *Component, err error) (problems Problems) {
	for _, err := range each(err) {
		problems = append(problems, Problem{Severity: Error, Message: fmt.Sprintf("%s %q: %v", c.Kind, c.ID, err), At: c.At})
	}
	return problems
}

// declared reports declared outputs that the built-in component does not emit.
func (v *validation) declared(c *Component, outputs map[string]Stream) {
	for _, id := range c.StreamIDs() {
		own, ok := outputs[id]
		if !ok {
			names := (&Component{Outputs: outputs}).StreamIDs()
			v.errorf(c.At, "%s %q: the built-in %s has no stream %q (its streams: %s)", c.Kind, c.ID, c.Implementation.Name, id, orNone(names))
		} else if len(own.Fields) != len(c.Outputs[id].Fields) {
			v.errorf(c.At, "%s %q: stream %q is declared with %s, but the built-in %s emits %s on it", c.Kind, c.ID, id,
				fieldCount(c.Outputs[id].Fields), c.Implementation.Name, fieldCount(own.Fields))
		}
	}
}

func fieldCount(f Fields) string {
	if len(f) == 1 {
		return fmt.Sprintf("1 field (%s)", f)
	}
	return fmt.Sprintf("%d fields (%s)", len(f), f)
}

// each returns the errors that errors.Join has joined.
func each(err error) []error {
	if err == nil {
		return nil
	}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return joined.Unwrap()
	}
	return []error{err}
}

// settleJoins gives each built-in join and match the option sides with the names of its inputs, unless it has the option. A side has the ID
// of its component, and that of its stream if the bolt gets several streams of the component, or for match if it is not the default one.
func (t *Topology) settleJoins() {
	for i := range t.Components {
		c := &t.Components[i]
		if c.Implementation.Type != BuiltinImplementation || c.Implementation.Name != "join" && c.Implementation.Name != "match" || c.Implementation.Options["sides"] != nil {
			continue
		}
		streams := map[string]int{}
		for _, in := range c.Inputs {
			streams[in.From]++
		}
		sides := make([]any, len(c.Inputs))
		for i, in := range c.Inputs {
			if sides[i] = in.From; streams[in.From] > 1 || c.Implementation.Name == "match" && in.StreamID() != DefaultStream {
				sides[i] = in.From + "." + in.StreamID()
			}
		}
		options := maps.Clone(c.Implementation.Options)
		if options == nil {
			options = map[string]any{}
		}
		options["sides"] = sides
		c.Implementation.Options = options
	}
}

// QueriesBuiltin is the name of the built-in bolt that runs queries which are added while the topology runs.
const QueriesBuiltin = "queries"

// RunsQueries reports whether the component is the built-in bolt queries.
//
// Deprecated: only for gstorm's implementation.
func (c *Component) RunsQueries() bool {
	return c.Implementation.Type == BuiltinImplementation && c.Implementation.Name == QueriesBuiltin
}

// settleQueries subscribes a bolt queries without inputs to the streams that do not derive from its own answers. Of built-in components it takes only
// the default streams: others, such as those of late tuples, mean something to their component when they have a subscriber.
func (t *Topology) settleQueries(s *settling) {
	at := slices.IndexFunc(t.Components, func(c Component) bool { return c.RunsQueries() && len(c.Inputs) == 0 })
	if at < 0 {
		return
	}
	queries := &t.Components[at]
	queries.Kind = BoltKind // in Python a component without inputs is a spout
	below := t.below(queries.ID)
	for i := range t.Components {
		c := &t.Components[i]
		if below[c.ID] || strings.Contains(c.ID, ".") { // the IDs of what gstorm puts before others have a dot
			continue
		}
		s.settle(c)
		for _, id := range c.StreamIDs() {
			if stream := c.Outputs[id]; !stream.Direct && len(stream.Fields) > 0 && (id == DefaultStream || c.Implementation.Type != BuiltinImplementation) {
				queries.Inputs = append(queries.Inputs, Input{From: c.ID, Stream: id, Grouping: Global, At: queries.At})
			}
		}
	}
}

// below returns a component and all components downstream of it.
func (t *Topology) below(id string) map[string]bool {
	found := map[string]bool{id: true}
	for more := true; more; {
		more = false
		for _, c := range t.Components {
			if !found[c.ID] && slices.ContainsFunc(c.Inputs, func(in Input) bool { return found[in.From] }) {
				found[c.ID], more = true, true
			}
		}
	}
	return found
}

// queries reports a second bolt queries, and one with several tasks.
func (v *validation) queries() {
	first := ""
	for i := range v.t.Components {
		switch c := &v.t.Components[i]; {
		case !c.RunsQueries():
		case first != "":
			v.errorf(c.At, "bolt %q: the topology has a bolt %q already that runs queries", c.ID, first)
		case c.TaskCount() > 1:
			v.errorf(c.At, "bolt %q has %d tasks: queries run together in one", c.ID, c.TaskCount())
		default:
			first = c.ID
		}
	}
}

// settleTables sets TimeStatic for each file without event times that is only used as the table of joins. With the time of their
// emission, its rows would hold for no event of the past, and for others by chance.
func (t *Topology) settleTables() {
	for i := range t.Components {
		if c := &t.Components[i]; c.readsFileOnce() && !t.hasEventTime(c) && t.onlyFeedsTables(c.ID, map[string]bool{}) {
			c.Config = Config{TimeStatic: true}.Merge(c.Config)
		}
	}
}

// settleDeletes gives a built-in join the option changes, with those of its tables whose rows are changes of a database.
func (t *Topology) settleDeletes() {
	for i := range t.Components {
		c := &t.Components[i]
		var sides []any
		for side, in := range c.Inputs {
			if c.isTable(side) && t.hasChanges(in.From, map[string]bool{}) {
				sides = append(sides, namesIn(c.Implementation.Options["sides"])[side])
			}
		}
		if sides != nil {
			c.Implementation.Options = merged(map[string]any{"changes": sides}, c.Implementation.Options)
		}
	}
}

// hasChanges reports whether the field operation of a component comes from change capture.
func (t *Topology) hasChanges(id string, seen map[string]bool) bool {
	c := t.Component(id)
	if c == nil || seen[id] || !c.Outputs[DefaultStream].Fields.Contains(rowkind.Operation) {
		return false
	}
	seen[id] = true
	captures := c.has(trait.Captures) || c.Implementation.Options["envelope"] != nil
	return captures || slices.ContainsFunc(c.Inputs, func(in Input) bool { return t.hasChanges(in.From, seen) })
}

// lookupTable warns of a file without event times that is the table of a join, but that settleTables can't make static.
func (v *validation) lookupTable(c *Component) {
	if !c.readsFileOnce() || v.t.hasEventTime(c) || c.Config[TimeStatic] != nil {
		return
	}
	if tables, others := v.t.timedConsumers(c.ID, map[string]bool{}); tables > 0 && others > 0 {
		v.warnf(c.At, "spout %q is the table of a join and also feeds windows, patterns or timers, so an edit of its file does not replace the table: give the table a spout of its own", c.ID)
	}
}

// has reports whether the component is a built-in one with a trait.
func (c *Component) has(t trait.Trait) bool {
	return c.Implementation.Type == BuiltinImplementation && trait.Of(string(c.Kind), c.Implementation.Name).Has(t)
}

// readsFileOnce reports whether a component is a built-in spout that ends with its files.
func (c *Component) readsFileOnce() bool {
	impl := &c.Implementation
	return c.has(trait.Files) && impl.Options["follow"] != true && impl.Options["path"] != "-"
}

// hasEventTime reports whether one of a spout's streams has the field with the event time.
func (t *Topology) hasEventTime(c *Component) bool {
	field, _ := t.Config.Merge(c.Config)[TimeField].(string)
	r, err := eventtime.NewReader(field, "", "")
	for _, stream := range c.Outputs {
		if err == nil && field != "" && r.In(stream.Fields) {
			return true
		}
	}
	return false
}

// onlyFeedsTables reports whether the tuples of a component reach the table of a join, and nothing else that depends on their time.
func (t *Topology) onlyFeedsTables(id string, seen map[string]bool) bool {
	tables, others := t.timedConsumers(id, seen)
	return tables > 0 && others == 0
}

// timedConsumers counts the first inputs behind a component that depend on event time.
func (t *Topology) timedConsumers(id string, seen map[string]bool) (tables, others int) {
	seen[id] = true
	for i := range t.Components {
		c := &t.Components[i]
		for side, in := range c.Inputs {
			switch {
			case in.From != id:
			case c.isTable(side):
				tables++
			case c.Config[ToldTime] == true || c.HasTimers():
				others++
			case !seen[c.ID]:
				moreTables, moreOthers := t.timedConsumers(c.ID, seen)
				tables, others = tables+moreTables, others+moreOthers
			}
		}
	}
	return tables, others
}

// isTable reports whether an input of a component is the table of a built-in join.
func (c *Component) isTable(side int) bool {
	if c.Implementation.Type != BuiltinImplementation || c.Implementation.Name != "join" {
		return false
	}
	sides := namesIn(c.Implementation.Options["sides"])
	return side < len(sides) && slices.Contains(namesIn(c.Implementation.Options["table"]), sides[side])
}

// namesIn returns the names in an option that takes one or a list.
func namesIn(option any) (names []string) {
	switch option := option.(type) {
	case string:
		return []string{option}
	case []string:
		return option
	case []any:
		for _, element := range option {
			name, _ := element.(string)
			names = append(names, name)
		}
	}
	return names
}
