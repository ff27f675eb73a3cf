package gstorm

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/value/errorclass"
)

// This file is the flow planner of all languages. It works in two passes. planFlows makes components of the recorded steps; their IDs do not
// depend on fields. inferFields finds the fields of each bolt as soon as those of its inputs are known, which can be as late as SettleBuiltins.
// The fields of built-in bolts are always those that the bolts declare themselves.

// Step is one recorded call of the flow API of any language. spec/flows.md lists the operations and their options.
//
// Deprecated: only for gstorm's implementation.
type Step struct {
	Op        string         `json:"op"`
	From      []int          `json:"from,omitempty"`      // indexes of earlier steps: the flow that was called, then the flows in the arguments
	Fields    Fields         `json:"fields,omitempty"`    // the fields in the arguments
	Component string         `json:"component,omitempty"` // stream and to: the ID of the declared component
	Options   map[string]any `json:"options,omitempty"`   // the other arguments
	Key       string         `json:"key,omitempty"`       // the name by which a task finds the step in its file
	Code      string         `json:"code,omitempty"`      // a digest of its function's source text; "": it is not known
	// ReadsClock says that its function's source text reads the current time.
	ReadsClock bool `json:"reads_clock,omitempty"`
	// Layer is the position of the declaring class among the base classes of the topology. A subclass does not change their bolts.
	Layer int         `json:"layer,omitempty"`
	Takes *Parameters `json:"takes,omitempty"`
	Types Types       `json:"types,omitempty"` // of the fields that its function makes
	Reads Types       `json:"reads,omitempty"` // in which its function wants fields
	At    Position    `json:"at,omitzero"`

	// The planner sets the following fields in the steps of a component.
	By     Fields `json:"by,omitempty"`     // the fields of a group
	Source string `json:"source,omitempty"` // the name of the step or component before it
	Early  bool   `json:"early,omitempty"`  // aggregate: its window has early results. top: its inputs had some, and the field final is left
	Emits  Fields `json:"-"`                // the fields of its results
	// Named says that it begins a bolt only because it and the bolt before it both have a name.
	Named bool `json:"-"`
	// Tags says that decimals without a declared type pass from this last step of a bolt to a Named one as tagged objects, and Tagged that this
	// first step gets such objects. They are set together with the types.
	Tags, Tagged bool `json:"-"`
}

// label returns the step's part of an ID.
func (s *Step) label() string { return strings.Join(append([]string{s.Op}, s.Fields...), "_") }

// Parameters are the fields that a function of the user gets by the names of its parameters. All its inputs must have them.
//
// Deprecated: only for gstorm's implementation.
type Parameters struct {
	Of     string   `json:"of"` // the function, as messages name it
	Fields Fields   `json:"fields"`
	At     Position `json:"at,omitzero"`
}

var (
	windowTimes   = Fields{"window_start", "window_end"}
	stepGroupings = map[string]Grouping{"group_by": FieldsGrouping, "shuffle": Shuffle, "global": Global, "broadcast": All}
)

// flowState is the result of a step: the tuples of some nodes, and the window that the next step aggregates.
type flowState struct {
	edges  []flowEdge
	window map[string]any
	// formerKey has the fields of a group_by that later steps have ended, none of which aggregates.
	formerKey Fields
}

// flowEdge is the tuples of a node, and how the next node gets them. Without a grouping both can be in the same bolt.
type flowEdge struct {
	node     *flowNode
	grouping Grouping
	fields   Fields
	late     bool // the node's late tuples, not its results
}

// input returns the subscription of the edge.
func (e flowEdge) input(at Position) Input {
	in := Input{From: e.node.id, Stream: DefaultStream, Grouping: cmp.Or(e.grouping, Shuffle), Fields: e.fields, At: at}
	if e.late {
		if in.Stream = lateStream; e.node.runsCode() {
			in.From += WindowSuffix
		}
	}
	return in
}

// flowNode is a step that handles tuples: a declared component, a built-in bolt, code that a task runs, or a part of a query.
type flowNode struct {
	Step
	label       string // its part of the ID; "": a declared component
	name        string // the ID that the user has chosen for its component; "": none
	inputs      []flowEdge
	builtin     string
	options     map[string]any // of the built-in bolt
	window      map[string]any // whose results it emits
	early       bool           // its tuples can be early results, or derive from some
	reads       *flowNode      // whose state a state_query reads
	parallelism int
	concurrency Config // the settings of its bolt that a step concurrency has made
	errorRules  []Step // the steps errors that are about it
	followers   int
	converted   bool        // only the host converts its typed fields, so no step follows it in its bolt
	root        string      // the ID of the nearest declared component before it
	id          string      // of its component
	fused       []*flowNode // the nodes of the bolt that begins with it; nil: it is in the bolt of the node before it

	inQuery   bool      // it is a step over a table, and has no component of its own
	isOutput  bool      // it is the query that emits the rows of the step before it
	regrouped bool      // it is in a query, and a library has recorded a grouping before it
	table     *flowNode // the step in a query that has the same rows as a table; nil: there is none so far
}

func (n *flowNode) runsCode() bool { return n.label != "" && n.builtin == "" }

// flowPlanner makes components of steps.
type flowPlanner struct {
	t     *Topology
	nodes []*flowNode
	names map[string]*flowNode // the nodes that have a name

	stateIsRead bool // a state_query reads the current step
}

// planFlows replaces the steps of the topology by components, and adds errors to its problems. Other topologies must not share its slices of
// components and problems.
func (t *Topology) planFlows() {
	p := flowPlanner{t: t, names: map[string]*flowNode{}}
	steps, states := t.Steps, []flowState{}
	t.Steps = nil
	for index, s := range steps {
		var from []flowState
		for _, i := range s.From {
			if i >= 0 && i < len(states) {
				from = append(from, states[i])
			}
		}
		begins, readsTwo := s.Op == "stream" || s.Op == "sql", s.Op == "join" || s.Op == "state_query"
		if len(from) != len(s.From) || len(from) == 0 && !begins || len(from) < 2 && readsTwo {
			p.errorf(s, "%s uses a flow of another topology", s.Op)
			return
		}
		p.stateIsRead = slices.ContainsFunc(steps, func(other Step) bool { return other.Op == "state_query" && slices.Index(other.From, index) == 1 })
		states = append(states, p.apply(s, from))
	}
	p.finishTables()
	p.fuse()
	p.define()
	p.defineTables()
	byID := t.byID()
	for i := range t.Components { // a bolt of a flow comes after its sources
		_ = t.inferFields(&t.Components[i], byID) // t.Problems has the error
	}
}

func (p *flowPlanner) errorf(s Step, format string, args ...any) {
	p.t.Problems = append(p.t.Problems, Problem{Severity: Error, Message: fmt.Sprintf(format, args...), At: s.At})
}

// apply returns the result of a step. from has the results of the steps that it names.
func (p *flowPlanner) apply(s Step, from []flowState) flowState {
	var f flowState
	if len(from) > 0 {
		f = from[0]
	}
	switch s.Op {
	case "group_by", "shuffle", "global", "broadcast":
		return flowState{edges: f.grouped(stepGroupings[s.Op], s.Fields), window: f.window}
	case "window":
		return flowState{edges: f.edges, window: windowOptions(s.Options), formerKey: f.formerKey}
	case "late":
		return p.late(s, f)
	case "parallelism":
		p.setParallelism(s, f)
		return f
	case "concurrency":
		p.setConcurrency(s, f)
		return f
	case "errors":
		p.addErrorRules(s, f)
		return f
	case "name":
		p.setName(s, f)
		return f
	case "types":
		p.setTypes(s, f)
		return f
	case "merge":
		p.forbidWindow(s, f)
		var edges []flowEdge
		for _, other := range from {
			edges = append(edges, other.edges...)
		}
		return flowState{edges: edges}
	}
	if len(s.Fields) == 0 && !slices.Contains(stepsWithoutFields, s.Op) {
		p.errorf(s, "%s needs the names of its fields", s.Op)
		s.Fields = Fields{""}
	}
	if p.isOverTables(s, from) {
		result := p.applyToTables(s, from)
		result.formerKey = p.keyAfter(&flowNode{Step: s}, f)
		return result
	}
	for i := range from {
		from[i] = p.asEvents(s, from[i])
		f = from[0]
	}
	n := &flowNode{Step: s, label: s.label(), inputs: f.edges}
	p.describe(n, f, from)
	p.traceEarly(n)
	return flowState{edges: []flowEdge{{node: p.add(n)}}, formerKey: p.keyAfter(n, f)}
}

var stepsWithoutFields = []string{"stream", "to", "filter", "peek", "return", "finals", "dedupe", "once", "changes", "sql", "order_by_time"}

// add adds a node whose inputs are set, and returns it.
func (p *flowPlanner) add(n *flowNode) *flowNode {
	for _, e := range n.inputs {
		if e.node.Layer == n.Layer && !e.late {
			e.node.followers++
		}
	}
	p.nodes = append(p.nodes, n)
	return n
}

// keyAfter returns flowState.formerKey after a node that gets f. It warns of an aggregate that was probably meant to have that key.
func (p *flowPlanner) keyAfter(n *flowNode, f flowState) Fields {
	switch n.Op {
	case "filter", "peek", "each", "dedupe", "once", "project", "map", "flat_map", "join", "changes", "finals", "order_by_time":
		if f.formerKey == nil && f.edges[0].grouping == FieldsGrouping {
			return f.edges[0].fields
		}
		return f.formerKey
	case "count", "sum", "aggregate", "persistent_aggregate", "map_with_state", "top":
		if f.formerKey != nil {
			p.t.Problems = append(p.t.Problems, Problem{
				Severity: Warning, At: n.At, Hint: "repeat group_by before it, or write global if that is meant",
				Message: fmt.Sprintf("%s has one result for all tuples, because the group_by of %s only applies to the step that follows it", n.Op, strings.Join(f.formerKey, ", ")),
			})
		}
	}
	return nil
}

// describe sets what a node does with the tuples of f.
func (p *flowPlanner) describe(n *flowNode, f flowState, from []flowState) {
	switch n.Op {
	case "count", "sum", "aggregate", "top":
		n.inputs, n.By = f.keyed()
		p.aggregate(n, f)
		return
	case "join":
		p.join(n, f, from[1])
		return
	case "stream", "to":
		n.label = ""
	case "persistent_aggregate", "map_with_state":
		n.inputs, n.By = f.keyed()
	case "state_query":
		n.inputs, _ = f.keyed()
		n.builtin, n.options, n.reads = n.Op, map[string]any{"field": n.Fields[0]}, from[1].edges[0].node
	case "return":
		n.builtin = n.Op
	case "finals":
		p.finals(n, f)
	case "dedupe", "once":
		p.dedupe(n, f)
	case "match":
		p.match(n, f)
	case "map", "flat_map", "each", "filter", "peek", "project":
	default:
		p.errorf(n.Step, "there is no step %q", n.Op)
	}
	p.forbidWindow(n.Step, f)
}

func (p *flowPlanner) forbidWindow(s Step, f flowState) {
	if f.window != nil {
		p.errorf(s, "%s can't follow a window: aggregate it first, for example with count", s.Op)
	}
}

// aggregate describes a count, sum, aggregate or top.
func (p *flowPlanner) aggregate(n *flowNode, f flowState) {
	n.window, n.Early = f.window, n.Op == "aggregate" && f.window["early"] != nil
	if e := f.edges[0]; n.Op == "top" && n.window == nil && e.node.window != nil && !e.late {
		n.window, n.Early = p.windowOfTop(n.Step, e.node.window), e.node.Op == "finals"
		n.By = slices.Concat(windowTimes, n.By)
	}
	n.builtin, n.options = "window", merged(n.window, nil)
	if len(n.By) > 0 {
		n.options["by"] = anyOf(n.By)
	}
	aggregates, builtIn := n.Options["aggregates"].([]any)
	switch {
	case n.window == nil && n.Op == "count":
		n.builtin, n.options["count_as"] = "count", n.Fields[0]
		return
	case n.window == nil:
		p.errorf(n.Step, "aggregate with a function needs a window: put one before it, name aggregates such as sum(n), or use persistent_aggregate")
		n.builtin = "" // the built-in bolt would report the same
	case n.Op == "count":
		aggregates = []any{"count()"}
	case n.Op == "sum":
		aggregates = []any{fmt.Sprintf("sum(%v)", n.Options["field"])}
	case n.Op == "aggregate" && !builtIn:
		n.builtin = ""
	}
	if fields := namedValues(n.Fields, aggregates); fields != nil {
		n.options["fields"] = fields
	}
}

// namedValues returns the option fields of a built-in bolt.
func namedValues(names Fields, values []any) (fields []any) {
	for i := range min(len(values), len(names)) {
		fields = append(fields, map[string]any{names[i]: values[i]})
	}
	return fields
}

func (p *flowPlanner) join(n *flowNode, left, right flowState) {
	if len(left.edges) > 1 || len(right.edges) > 1 {
		p.errorf(n.Step, "a merged flow can't be joined: put a step between merge and join")
	}
	if n.Options["outer"] == true {
		p.errorf(n.Step, "outer is for a join of two tables: remove within and table, or use left")
	}
	right = p.withKeyOfLeft(n.Step, right)
	n.inputs = []flowEdge{left.grouped(FieldsGrouping, n.Fields)[0], right.grouped(FieldsGrouping, n.Fields)[0]}
	n.builtin, n.options = "join", map[string]any{"on": anyOf(n.Fields)}
	for _, name := range []string{"within", "lateness"} {
		if value := n.Options[name]; value != nil {
			n.options[name] = value
		}
	}
	if n.Options["left"] == true {
		n.options["kind"] = "left"
	}
}

func (f flowState) grouped(g Grouping, fields Fields) (edges []flowEdge) {
	for _, e := range f.edges {
		edges = append(edges, flowEdge{e.node, g, fields, e.late})
	}
	return edges
}

// keyed returns the inputs of a step that handles groups, and the fields of a group. Without group_by all tuples are one group.
func (f flowState) keyed() ([]flowEdge, Fields) {
	if first := f.edges[0]; first.grouping == FieldsGrouping && len(first.fields) > 0 {
		return f.edges, first.fields
	}
	return f.grouped(Global, nil), nil
}

// merged returns a new map with the entries of both; never nil.
func merged(first, second map[string]any) map[string]any {
	all := map[string]any{}
	maps.Copy(all, first)
	maps.Copy(all, second)
	return all
}

// fuse puts nodes that run code into one bolt if only the next one gets their tuples, and gives each node the ID of its component. State without
// a description is matched by these IDs, so they must never change. A bolt with a named node has that name, so two of them are never in one bolt.
func (p *flowPlanner) fuse() {
	first := map[*flowNode]*flowNode{} // of each node's bolt
	for _, n := range p.nodes {
		first[n], n.root = n, cmp.Or(n.Component, n.label)
		if n.label != "" && len(n.inputs) > 0 {
			e := n.inputs[0]
			n.root, n.Source = e.node.root, cmp.Or(e.node.label, e.node.root)
			fusible := n.runsCode() && e.node.runsCode() && len(n.inputs) == 1 && e.grouping == "" && !e.late && e.node.followers == 1 && e.node.Layer == n.Layer &&
				!e.node.converted && !n.inQuery
			n.Named = fusible && n.name != "" && first[e.node].id != ""
			if fusible && !n.Named {
				first[n] = first[e.node]
			}
		}
		first[n].id = cmp.Or(first[n].id, n.name)
		first[n].fused = append(first[n].fused, n)
	}
	taken := p.t.byID()
	for name := range p.names {
		taken[name] = &Component{}
	}
	for _, n := range p.nodes {
		if n.id = cmp.Or(first[n].id, n.Component); n.id == "" && n.label != "" && !n.inQuery {
			n.id = takeID(taken, n.generatedID())
		}
	}
}

// generatedID returns the ID of the bolt that begins with the node, unless another has it.
func (n *flowNode) generatedID() string {
	var labels []string
	for _, step := range n.fused {
		labels = append(labels, step.label)
	}
	return n.root + "." + strings.Join(labels, "_")
}

// takeID returns a free ID, and marks it as taken. The second count is count_2.
func takeID(taken map[string]*Component, id string) string {
	free := id
	for i := 2; taken[free] != nil; i++ {
		free = fmt.Sprintf("%s_%d", id, i)
	}
	taken[free] = &Component{}
	return free
}

// define adds the components of the nodes, and the inputs of those that the user has declared.
func (p *flowPlanner) define() {
	for _, n := range p.nodes {
		if n.inQuery || n.isOutput {
			continue
		}
		switch c := p.t.Component(n.id); {
		case n.fused == nil:
		case n.label != "":
			p.t.Components = append(p.t.Components, n.component())
		case c == nil:
			p.errorf(n.Step, "%s: the topology has no component %q", n.Op, n.id)
		default:
			n.connect(c)
		}
		if c, rules := p.t.Component(n.id), p.errorRulesOf(n); c != nil && rules != nil {
			declared, _ := c.Config[ErrorRules].(errorclass.Rules)
			c.Config = merged(c.Config, Config{ErrorRules: merged(declared, rules)})
		}
	}
}

func (n *flowNode) subscriptions() (inputs []Input) {
	for _, e := range n.inputs {
		inputs = append(inputs, e.input(n.At))
	}
	return inputs
}

// connect changes the declared component of the node.
func (n *flowNode) connect(c *Component) {
	if n.Op == "to" {
		c.Inputs = slices.Concat(c.Inputs, n.subscriptions())
	}
	if n.Takes != nil {
		c.Steps = []Step{n.Step}
	}
	if n.parallelism != 0 {
		c.Parallelism = n.parallelism
		if n.Options["fixed_tasks"] != true {
			c.Tasks = n.parallelism
		}
	}
}

// component returns the bolt that begins with the node.
func (n *flowNode) component() Component {
	c := Component{ID: n.id, Kind: BoltKind, Parallelism: 1, Inputs: n.subscriptions(), At: n.At}
	for _, step := range n.fused {
		c.Parallelism = cmp.Or(step.parallelism, c.Parallelism)
		if step.runsCode() || step.Op == "top" {
			step.From = nil
			c.Steps = append(c.Steps, step.Step)
		}
	}
	c.Tasks = c.Parallelism
	c.Implementation = Implementation{Type: BuiltinImplementation, Name: n.builtin, Options: n.options}
	if n.runsCode() {
		c.Class, c.Implementation = n.Op, Implementation{Type: FileImplementation}
	}
	switch {
	case n.Op == "aggregate" && n.runsCode():
		c.Config = Config{Windows: n.options}
	case n.Op == "persistent_aggregate":
		c.Config = Config{States: map[string]any{flowStateName: merged(n.Options, nil)}, StateNames: map[string]any{flowStateName: n.Fields[0]}}
	case n.Op == "map_with_state":
		c.Config = Config{States: map[string]any{flowStateName: merged(n.Options, nil)}}
	case n.Op == "state_query":
		n.options["of"] = n.reads.id
	case n.Op == "match":
		n.options["sides"] = n.sides()
	case n.Op == "join":
		left, right := n.sidesOfJoin()
		n.options["sides"] = []any{left, right}
		if n.Options["table"] == true {
			n.options["table"] = right
		}
	}
	for _, step := range n.fused {
		if step.concurrency != nil {
			c.Config = merged(c.Config, step.concurrency)
		}
	}
	if c.KeepsState() {
		delete(c.Config, ConcurrencyOrdered) // its results are in order by key, so that a slow key does not delay the others
	}
	return c
}

// sidesOfJoin returns the prefixes of the fields that both inputs have.
func (n *flowNode) sidesOfJoin() (left, right string) {
	if left, right = n.inputs[0].node.root, n.inputs[1].node.root; left == right {
		right += "_2"
	}
	return left, right
}

// flowStateName is the name of the state of a persistent_aggregate or map_with_state.
const flowStateName = "value"

// inferFields sets the output fields of a component with Steps. Once it has checked all steps against the fields of the inputs, it moves them to
// Fused. It adds the first error to the topology's problems and returns it. After any error it does nothing, because more errors would only follow
// from that one.
func (t *Topology) inferFields(c *Component, byID map[string]*Component) Problems {
	if len(c.Steps) == 0 || len(t.Problems.Errors()) > 0 {
		return nil
	}
	inputs := make([]Fields, len(c.Inputs)) // nil: not known yet
	for i, in := range c.Inputs {
		if source := byID[in.From]; source != nil {
			if stream, declared := source.Outputs[in.StreamID()]; declared && (stream.Fields != nil || len(source.Steps) == 0) {
				inputs[i] = append(Fields{}, stream.Fields...)
			}
		}
	}
	steps, checked := slices.Clone(c.Steps), true
	for i := range steps {
		s := &steps[i]
		var before Fields
		if len(inputs) > 0 && !slices.ContainsFunc(inputs, func(f Fields) bool { return f == nil }) {
			before = inputs[0]
			if problem := s.check(inputs); problem != nil {
				t.Problems = slices.Concat(t.Problems, problem)
				return problem
			}
		} else if s.Takes != nil || s.Op == "project" || s.emits(nil) == nil {
			checked = false
		}
		s.Emits = s.emits(before)
		inputs = []Fields{s.Emits}
	}
	last := steps[len(steps)-1]
	if stream := c.Outputs[DefaultStream]; last.Op != "to" && last.Op != "top" && last.Emits != nil && stream.Fields == nil {
		stream.Fields = last.Emits
		c.Outputs = map[string]Stream{DefaultStream: stream}
	}
	if !checked {
		return nil
	}
	switch c.Steps = nil; last.Op {
	case "to":
	case "top":
		rows := fmt.Sprintf(`sortBy(list([%s]), %s, "desc")`, last.Emits, last.sortKey())
		top := map[string]any{"top": fmt.Sprintf("take(%s, %v)", rows, last.Options["n"])}
		c.Implementation.Options = merged(c.Implementation.Options, map[string]any{"fields": []any{top}})
	default:
		c.Fused = steps
	}
	return nil
}

// sortKey returns the expression by which a step top sorts the rows of a window.
func (s *Step) sortKey() string {
	var values []string
	for _, name := range s.Fields {
		values = append(values, fmt.Sprintf("#[%d]", s.Emits.Index(name)))
	}
	if len(values) == 1 {
		return values[0]
	}
	return "[" + strings.Join(values, ", ") + "]"
}

// emits returns the fields that a step makes of the fields before it; for top, those of the rows in its list. It returns nil if it needs the fields
// before it and these are nil.
func (s *Step) emits(before Fields) Fields {
	without := func(fields, others Fields) Fields { return slices.DeleteFunc(slices.Clone(fields), others.Contains) }
	switch {
	case slices.Contains([]string{"map", "flat_map", "map_with_state", "project"}, s.Op):
		return s.Fields
	case s.Op == "aggregate" && s.Early:
		return slices.Concat(s.By, without(windowTimes, s.By), Fields{finalField}, s.Fields)
	case s.Op == "aggregate":
		return slices.Concat(s.By, without(windowTimes, s.By), s.Fields)
	case s.Op == "persistent_aggregate":
		return slices.Concat(s.By, s.Fields)
	case before == nil:
		return nil
	case s.Op == "top" && s.Early:
		return without(before, slices.Concat(windowTimes, s.By, Fields{finalField}))
	case s.Op == "top":
		return without(before, slices.Concat(windowTimes, s.By))
	}
	return append(slices.Clone(before), s.Fields...)
}

// check returns the first error of a step whose inputs have these fields, or nil.
func (s *Step) check(inputs []Fields) Problems {
	problem := func(at Position, format string, args ...any) Problems {
		return Problems{{Severity: Error, Message: fmt.Sprintf(format, args...), At: at}}
	}
	// These steps find fields by their names in each input. A function with parameters gets them by their positions.
	keepsState := s.Op == "persistent_aggregate" || s.Op == "map_with_state"
	anyFields := s.Op == "to" || s.Op == "aggregate" || keepsState && s.Takes == nil
	for _, fields := range inputs {
		if !anyFields && !slices.Equal(fields, inputs[0]) {
			return problem(s.At, "the merged flows have different fields: %s; %s", inputs[0], fields)
		}
		if s.Takes == nil {
			continue
		}
		for _, name := range s.Takes.Fields {
			if !fields.Contains(name) {
				return problem(cmp.Or(s.Takes.At, s.At), "%s takes %s, which the tuples don't have%s (they have: %s)", s.Takes.Of, name, didYouMean(name, fields), fields)
			}
		}
	}
	fields := inputs[0]
	if s.Op == "top" {
		fields = s.emits(fields)
	}
	for _, name := range s.Fields {
		switch has := fields.Contains(name); {
		case !has && (s.Op == "project" || s.Op == "top"):
			return problem(s.At, "%s: there is no field %s%s (there are: %s)", s.Op, name, didYouMean(name, fields), fields)
		case has && s.Op == "each":
			return problem(s.At, "each: there is a field %s already; map makes tuples with other fields", name)
		}
	}
	return nil
}

func didYouMean(name string, fields Fields) string {
	if near := Nearest(name, fields); near != "" {
		return ", did you mean " + near + "?"
	}
	return ""
}

// lacksOptions reports whether the component is the built-in bolt of a top whose options still wait for the fields of its inputs.
func (c *Component) lacksOptions() bool { return len(c.Steps) > 0 && c.Steps[0].Op == "top" }

// steps reports a step whose input fields were never found, unless another error explains that.
func (v *validation) steps() {
	for _, c := range v.t.Components {
		if len(c.Steps) > 0 && c.Steps[0].Op != "to" && len(v.problems.Errors()) == 0 {
			v.errorf(c.At, "bolt %q has to know the fields of its inputs: declare them as the outputs of the component before it", c.ID)
		}
	}
}
