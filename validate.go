package gstorm

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/gstorm/gstorm/internal/value/eventtime"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// MaxTasks limits the number of tasks of one component.
const MaxTasks = 10_000

// Validate returns all problems of a topology, including those that the front end has reported, ordered by file and line.
// builtins describes the built-in components; nil means that there are none. Their outputs must be settled before
// (SettleBuiltins). A topology without a problem of severity Error can be planned and run.
func (t *Topology) Validate(builtins Builtins) Problems {
	v := validation{t: t, byID: t.byID(), builtins: builtins, tellers: map[string]Fields{}, problems: slices.Clone(t.Problems)}
	v.topology()
	v.outline()
	seen := map[string]Position{}
	for i := range t.Components {
		c := &t.Components[i]
		if first, dup := seen[c.ID]; dup && c.ID != "" {
			v.errorf(c.At, "duplicate component id %q%s", c.ID, firstUsed(first))
		} else {
			seen[c.ID] = c.At
		}
		v.component(c)
	}
	v.reachable()
	v.time()
	v.calls()
	v.state()
	v.concurrency()
	v.autoscaling()
	v.readers()
	v.queries()
	v.steps()
	v.earlyResults()
	v.sharedFiles()
	v.changeOrder()
	v.deadLetters()
	return v.problems.sorted()
}

type validation struct {
	t        *Topology
	byID     map[string]*Component
	builtins Builtins
	vague    map[string]bool   // IDs of components whose outputs are unknown
	tellers  map[string]Fields // built-in components that are a Teller, with the fields of their keys
	problems Problems
}

func (v *validation) errorf(at Position, format string, args ...any) {
	v.problems = append(v.problems, Problem{Severity: Error, Message: fmt.Sprintf(format, args...), At: at})
}

func (v *validation) warnf(at Position, format string, args ...any) {
	v.problems = append(v.problems, Problem{Severity: Warning, Message: fmt.Sprintf(format, args...), At: at})
}

func (v *validation) topology() {
	at := Position{File: v.t.File}
	v.name(at)
	switch {
	case len(v.t.Problems.Errors()) > 0: // what was refused may have had the components
	case len(v.t.Components) == 0:
		v.errorf(at, "the topology has no components")
	case !slices.ContainsFunc(v.t.Components, func(c Component) bool { return c.Kind == SpoutKind }):
		v.errorf(at, "the topology has no spout, so nothing would ever flow")
	}
	if s := v.t.Status; s != "" && s != "active" && s != "inactive" {
		v.errorf(at, "unknown initial status %q, expected active or inactive", s)
	}
	v.config("", v.t.Config, at)
	v.jvmOnly(at)
}

// maxName limits the length of a topology's name in bytes. The name becomes part of IDs and file names, which most systems limit
// to 255 bytes; see cluster/fsm.CheckID.
const maxName = 160

func (v *validation) name(at Position) {
	switch name := v.t.Name; {
	case name == "":
		v.errorf(at, "the topology has no name")
	case strings.ContainsAny(name, "/\\:."):
		// Storm's Utils.validateTopologyName also rejects these, because the name becomes part of paths and IDs.
		v.errorf(at, "the topology name %q holds one of / \\ : .", name)
	case !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl):
		v.errorf(at, "the topology name %q is not plain text", name)
	case len(name) > maxName:
		v.errorf(at, "the topology name %.40q... is %d bytes, at most %d can be", name, len(name), maxName)
	}
}

// jvmOnly returns one warning for all settings of the topology and its components that have no effect in gstorm.
func (v *validation) jvmOnly(at Position) {
	found := map[string]bool{}
	note := func(c Config) {
		for key := range c {
			if JVMOnly(key) {
				found[key] = true
			}
		}
	}
	note(v.t.Config)
	for i := range v.t.Components {
		note(v.t.Components[i].Config)
	}
	if len(found) > 0 {
		v.warnf(at, "settings for a JVM have no effect here: %s", strings.Join(slices.Sorted(maps.Keys(found)), ", "))
	}
}

// config checks the configuration of the topology, or of a component. Messages begin with whose.
func (v *validation) config(whose string, c Config, at Position) {
	for _, name := range slices.Sorted(maps.Keys(c)) {
		key := configKeys[name]
		switch {
		case c[name] == nil:
		case key == nil:
			if message := misspelledKey(name); message != "" {
				v.warnf(at, "%s%s", whose, message)
			}
		case !key.takes.fit(c, name):
			v.errorf(at, "%s%v", whose, c.wrongValue(name, key.takes.expected))
		}
	}
}

func (v *validation) component(c *Component) {
	switch {
	case c.ID == "":
		v.errorf(c.At, "a %s has no id", c.Kind)
	case strings.HasPrefix(c.ID, "__"):
		v.errorf(c.At, "component id %q: ids that begin with __ are the system's", c.ID)
	}
	if c.Kind != SpoutKind && c.Kind != BoltKind {
		v.errorf(c.At, "component %q is a %q, neither spout nor bolt", c.ID, c.Kind)
	}
	v.count(c, "parallelism", c.Parallelism)
	if c.Tasks != 0 && c.Tasks != c.Parallelism {
		v.count(c, "number of tasks", c.Tasks)
	}
	v.config(fmt.Sprintf("%s %q: ", c.Kind, c.ID), c.Config, c.At)
	v.implementation(c)
	for _, id := range c.StreamIDs() {
		v.stream(c, id)
	}
	switch {
	case c.Kind == SpoutKind && len(c.Inputs) > 0:
		v.errorf(c.Inputs[0].At, "spout %q has an input from %q; only bolts have inputs", c.ID, c.Inputs[0].From)
		return
	case c.Kind == BoltKind && len(c.Inputs) == 0:
		v.errorf(c.At, "bolt %q has no input", c.ID)
	}
	for i := range c.Inputs {
		v.input(c, i)
	}
}

func (v *validation) count(c *Component, what string, n int) {
	if n < 1 || n > MaxTasks {
		v.errorf(c.At, "%s %q has the %s %d, it must be between 1 and %d", c.Kind, c.ID, what, n, MaxTasks)
	}
}

func (v *validation) implementation(c *Component) {
	impl := &c.Implementation
	switch impl.Type {
	case FileImplementation:
		if (impl.File == "") != (impl.Component == "") {
			v.errorf(c.At, "%s %q is in another file, so it needs both the file and the component's name there", c.Kind, c.ID)
		}
		if acks, set, err := c.Config.Bool(Acks); err == nil && set && !acks {
			v.errorf(c.At, "%s %q: %s is for shell components; with gstorm's own library, the bolt's code decides what it acks", c.Kind, c.ID, Acks)
		}
		if c.Config[Serializer] == MessagePackSerializer {
			v.errorf(c.At, "%s %q: %s is %s, but it runs on gstorm's own library, which speaks JSON", c.Kind, c.ID, Serializer, MessagePackSerializer)
		}
	case ShellImplementation:
		if len(impl.Command) == 0 || impl.Command[0] == "" {
			v.errorf(c.At, "%s %q has no command to run", c.Kind, c.ID)
		}
	case BuiltinImplementation:
		v.builtin(c)
	case NativeImplementation:
		if c.Kind == SpoutKind && impl.NewSpout == nil || c.Kind == BoltKind && impl.NewBolt == nil {
			v.errorf(c.At, "%s %q has no Go function that creates it", c.Kind, c.ID)
		}
	default:
		v.errorf(c.At, "%s %q is run by %q, which is unknown", c.Kind, c.ID, impl.Type)
	}
}

func (v *validation) stream(c *Component, id string) {
	if id == "" || strings.HasPrefix(id, "__") {
		v.errorf(c.At, "%s %q declares a stream %q: the name must not be empty or begin with __", c.Kind, c.ID, id)
	}
	fields := c.Outputs[id].Fields
	for i, f := range fields {
		if first := fields.Index(f); first < i && fields[first+1:i].Index(f) < 0 {
			v.errorf(c.At, "%s %q declares field %q twice on stream %q", c.Kind, c.ID, f, id)
		}
	}
}

func (v *validation) input(c *Component, i int) {
	in := &c.Inputs[i]
	v.grouping(c, in)
	for _, earlier := range c.Inputs[:i] {
		if earlier.From == in.From && earlier.StreamID() == in.StreamID() {
			v.warnf(in.At, "bolt %q subscribes to %q stream %q twice; the later one counts", c.ID, in.From, in.StreamID())
		}
	}
	source := v.byID[in.From]
	if source == nil {
		v.errorf(in.At, "bolt %q: unknown source %q%s", c.ID, in.From, v.t.nearestComponent(in.From))
		return
	}
	stream, ok := source.Outputs[in.StreamID()]
	if v.vague[in.From] && len(stream.Fields) == 0 {
		return
	}
	if !ok {
		v.errorf(in.At, "bolt %q: %q has no stream %q (its streams: %s)", c.ID, in.From, in.StreamID(), orNone(source.StreamIDs()))
		return
	}
	for _, f := range in.Fields {
		if in.Grouping.TakesFields() && !stream.Fields.Contains(f) {
			v.errorf(in.At, "bolt %q: stream %q of %q has no field %q (its fields: %s)", c.ID, in.StreamID(), in.From, f, stream.Fields)
		}
	}
	if in.Grouping.Known() && stream.Direct != (in.Grouping == Direct) {
		if stream.Direct {
			v.errorf(in.At, "bolt %q: stream %q of %q is direct, so it needs the direct grouping, not %s", c.ID, in.StreamID(), in.From, in.Grouping)
		} else {
			v.errorf(in.At, "bolt %q: direct grouping on stream %q of %q, which is not declared direct", c.ID, in.StreamID(), in.From)
		}
	}
}

func (v *validation) grouping(c *Component, in *Input) {
	switch {
	case !in.Grouping.Known():
		v.errorf(in.At, "bolt %q: unknown grouping %q (known: %s)", c.ID, in.Grouping, knownGroupings())
	case in.Grouping == Custom && in.Chooser == nil:
		v.errorf(in.At, "bolt %q: grouping %s needs a Chooser in Go (Declarer.FromCustom); in other languages, use a bolt between the two that emits on a direct stream", c.ID, in.Grouping)
	case in.Grouping.TakesFields() && len(in.Fields) == 0:
		v.errorf(in.At, "bolt %q: grouping %s needs the names of fields", c.ID, in.Grouping)
	case !in.Grouping.TakesFields() && len(in.Fields) > 0:
		v.errorf(in.At, "bolt %q: grouping %s takes no fields, but has %s", c.ID, in.Grouping, in.Fields)
	}
}

// reachable warns of bolts that no spout leads to. A bolt without inputs or with an unknown source has its own error, so an
// unknown source counts as one that feeds it.
func (v *validation) reachable() {
	reached := map[string]bool{}
	for _, c := range v.t.Components {
		for _, in := range c.Inputs {
			reached[in.From] = reached[in.From] || v.byID[in.From] == nil
		}
	}
	fed := map[string][]string{} // by their source
	for _, c := range v.t.Components {
		reached[c.ID] = reached[c.ID] || c.Kind == SpoutKind
		for _, in := range c.Inputs {
			fed[in.From] = append(fed[in.From], c.ID)
		}
	}
	for next := slices.Collect(maps.Keys(reached)); len(next) > 0; {
		from := next[0]
		if next = next[1:]; !reached[from] {
			continue
		}
		for _, to := range fed[from] {
			if !reached[to] {
				reached[to] = true
				next = append(next, to)
			}
		}
	}
	for _, c := range v.t.Components {
		if !reached[c.ID] && len(c.Inputs) > 0 {
			v.warnf(c.At, "no spout leads to bolt %q, so it will never get a tuple", c.ID)
		}
	}
}

func firstUsed(at Position) string {
	if at.String() == "" {
		return ""
	}
	return ", first used at " + at.String()
}

func knownGroupings() string {
	names := make([]string, len(groupings))
	for i, d := range groupings {
		names[i] = string(d.name)
	}
	return strings.Join(names, ", ")
}

func orNone(names []string) string {
	if len(names) == 0 {
		return "none"
	}
	return strings.Join(names, ", ")
}

// calls reports functions and bolts told of calls that cannot work.
func (v *validation) calls() {
	tracked := true
	if n, set, err := v.t.Config.Int(TopologyAckerExecutors); err == nil && set && n == 0 {
		tracked = false
	}
	functions := map[string]string{} // the component of each function
	for i := range v.t.Components {
		c := &v.t.Components[i]
		name := c.Function()
		if name == "" {
			continue
		}
		if other := functions[name]; other != "" {
			v.errorf(c.At, "spout %q: the function %q is that of %q already", c.ID, name, other)
		}
		functions[name] = c.ID
		if !tracked {
			v.errorf(c.At, "spout %q takes calls, whose answers need to know when tuples are handled: %s must not be 0", c.ID, TopologyAckerExecutors)
		}
	}
	for i := range v.t.Components {
		c := &v.t.Components[i]
		if !c.ToldCalls() {
			continue
		}
		called := false
		for _, id := range functions {
			called = called || v.leadsTo(id, c.ID)
		}
		if !called {
			v.errorf(c.At, "bolt %q is to have the tuples of a call, but gets none of a function (the built-in spout drpc)", c.ID)
		}
		if v.leadsTo(c.ID, c.ID) {
			v.errorf(c.At, "bolt %q is to have all tuples of a call, but gets tuples that come of its own: a call would wait for itself", c.ID)
		}
	}
}

// Function returns the name of the function whose calls a spout takes; "": it takes none.
func (c *Component) Function() string {
	name, _ := c.Config[FunctionName].(string)
	if c.Kind != SpoutKind {
		return ""
	}
	return name
}

// ToldCalls reports whether a bolt is told when all tuples of a call have come (CallBolt).
//
// Deprecated: only for gstorm's implementation.
func (c *Component) ToldCalls() bool {
	told, _, err := c.Config.Bool(ToldCalls)
	return c.Kind == BoltKind && told && err == nil
}

// time reports components with settings about time that cannot work.
func (v *validation) time() {
	tracked := true
	if n, set, err := v.t.Config.Int(TopologyAckerExecutors); err == nil && set && n == 0 {
		tracked = false
	}
	for i := range v.t.Components {
		c := &v.t.Components[i]
		if c.Kind == SpoutKind {
			v.eventTime(c)
			v.lookupTable(c)
		}
		told, _, err := c.Config.Bool(ToldTime)
		if told = told && err == nil && c.Kind == BoltKind; !told && !c.HasTimers() {
			continue
		}
		what := "windows"
		switch t := c.Implementation.Type; {
		case told && c.HasTimers():
			v.errorf(c.At, "bolt %q has the settings %s and %s: it can only have one of them", c.ID, ToldTime, Timers)
			continue
		case !told:
			what = "timers"
		case t != BuiltinImplementation && t != NativeImplementation:
			v.errorf(c.At, "bolt %q: %s is for bolts in Go; the setting %s gives other bolts their windows", c.ID, ToldTime, Windows)
			continue
		case t == NativeImplementation:
			what = "to be told the time"
		}
		if !tracked {
			v.errorf(c.At, "bolt %q is to have %s, which needs to know when tuples are handled: %s must not be 0", c.ID, what, TopologyAckerExecutors)
		}
		if v.leadsTo(c.ID, c.ID) {
			v.errorf(c.At, "bolt %q is to have %s, but gets tuples that come of its own: time would wait for itself", c.ID, what)
		}
	}
}

// eventTime reports a spout whose event time can't be read.
func (v *validation) eventTime(c *Component) {
	settings := v.t.Config.Merge(c.Config)
	field, _ := settings[TimeField].(string)
	format, _ := settings[TimeFormat].(string)
	zone, _ := settings[TimeZone].(string)
	r, err := eventtime.NewReader(field, format, zone)
	if err != nil {
		v.errorf(c.At, "spout %q: %v", c.ID, err)
		return
	}
	if _, own := c.Config[TimeField].(string); !own || len(c.Outputs) == 0 { // a setting of the topology need not fit all spouts
		return
	}
	for _, stream := range c.Outputs {
		if r.In(stream.Fields) {
			return
		}
	}
	advice := ""
	for _, other := range c.Outputs[DefaultStream].Fields {
		if strings.EqualFold(other, field) || advice == "" && Nearest(field, []string{other}) != "" {
			advice = fmt.Sprintf(", did you mean %q?", other)
		}
	}
	v.errorf(c.At, "spout %q: the time of its tuples is to be in the field %q, which none of its streams has%s", c.ID, field, advice)
}

// sharedFiles warns of built-in bolts file that write to the same path.
func (v *validation) sharedFiles() {
	writers := map[string]string{}
	for i := range v.t.Components {
		c := &v.t.Components[i]
		name, _ := c.Implementation.Options["path"].(string)
		if c.Kind != BoltKind || c.Implementation.Name != "file" || name == "" || name == "-" || strings.HasPrefix(name, "/dev/") {
			continue
		}
		if first, taken := writers[path.Clean(name)]; taken {
			v.warnf(c.At, "bolts %q and %q both write %s, which mixes their rows and headers: give each its own path, or subscribe one bolt to both streams", first, c.ID, name)
		}
		writers[path.Clean(name)] = c.ID
	}
}

// changeOrder warns of bolts with several tasks between change capture and a sink that applies the changes.
func (v *validation) changeOrder() {
	for i := range v.t.Components {
		step := &v.t.Components[i]
		divided := step.TaskCount() > 1 && slices.ContainsFunc(step.Inputs, func(in Input) bool { return in.Grouping != Global })
		if !divided || !step.Outputs[DefaultStream].Fields.Contains("operation") {
			continue
		}
		captured := slices.ContainsFunc(v.t.Components, func(c Component) bool {
			return c.has(trait.Captures) && v.leadsTo(c.ID, step.ID)
		})
		applied := slices.ContainsFunc(v.t.Components, func(c Component) bool {
			return c.Implementation.Options["changes"] == true && v.leadsTo(step.ID, c.ID)
		})
		if !captured || !applied {
			continue
		}
		overtaken := "older changes of their row"
		if step.GroupedBy() != nil {
			overtaken = "truncates, key changes and the changes of other rows"
		}
		v.warnf(step.At, "bolt %q has several tasks, so changes can overtake %s, and the copy can end up wrong: give it a parallelism of 1", step.ID, overtaken)
	}
}

// deadLetters refuses bolts with watermarks after the stream of dead letters, whose tuples have no time and can come after the end of the input.
func (v *validation) deadLetters() {
	for _, spout := range v.t.Components {
		if !spout.has(trait.DeadLetters) {
			continue
		}
		for _, c := range v.t.Components {
			if timed := c.Config[ToldTime] == true || c.HasTimers(); timed && v.leadsTo(spout.ID, c.ID) {
				v.errorf(c.At, "bolt %q gets the dead letters of %q, so it can't have windows, joins, timers or aggregates of SQL: write the dead letters to a table, and query that", c.ID, spout.ID)
			}
		}
	}
}

// leadsTo reports whether tuples of a component reach another one, or itself through others.
func (v *validation) leadsTo(from, to string) bool {
	seen := map[string]bool{}
	for next := []string{to}; len(next) > 0; next = next[1:] {
		c := v.byID[next[0]]
		if c == nil {
			continue
		}
		for _, in := range c.Inputs {
			if in.From == from {
				return true
			}
			if !seen[in.From] {
				seen[in.From] = true
				next = append(next, in.From)
			}
		}
	}
	return false
}

// concurrency reports concurrency settings that are not on a bolt of the user.
func (v *validation) concurrency() {
	for _, key := range []string{Concurrency, ConcurrencyOrdered} {
		if v.t.Config[key] != nil {
			v.errorf(Position{}, "%s is set for the whole topology: set it for each bolt whose handler may run concurrently", key)
		}
		for i := range v.t.Components {
			if c := &v.t.Components[i]; c.Config[key] != nil && (c.Kind != BoltKind || c.Implementation.Type == BuiltinImplementation) {
				v.errorf(c.At, "%s %q has the setting %s, which is for bolts with your own code", c.Kind, c.ID, key)
			}
		}
	}
}
