package gstorm

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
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

// FunctionBolt returns the bolt that answers calls of one of Functions or of the steps in Tables, or nil. Its ID ends with the function's name and "()", after
// a dot or alone; spec/sql.md has the convention.
//
// Deprecated: only for gstorm's implementation.
func (t *Topology) FunctionBolt(id string) *Component {
	name, isCall := strings.CutSuffix(id[strings.LastIndexByte(id, '.')+1:], "()")
	f := t.Functions[name]
	runsSteps := f == nil && t.StepCalls != nil && slices.ContainsFunc(t.Tables, func(s TableStep) bool { return s.Function != "" && strings.HasPrefix(name, s.Function) })
	if f == nil && !runsSteps || !isCall {
		return nil
	}
	newBolt := func() Bolt { return functionBolt(f) }
	if calls := t.StepCalls; runsSteps {
		newBolt = func() Bolt { return &stepsBolt{calls: calls} }
	}
	return &Component{
		ID: id, Kind: BoltKind, Class: name, Parallelism: 1, Outputs: map[string]Stream{DefaultStream: {Fields: Fields{"result", "row"}}},
		Implementation: Implementation{Type: NativeImplementation, NewBolt: newBolt, ErrorClasses: t.ErrorClasses},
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

// The rest of this file finds the steps of flows that become SQL. Steps over tables have no bolts of their own. Wherever their rows leave them, for a sink or
// as events, the planner adds an output: one query, which has all steps before it up to the streams that they read.

// TableStep is a step over a table, a stream that such steps read, or an output. spec/flows.md lists the operations.
//
// Deprecated: only for gstorm's implementation.
type TableStep struct {
	// Step has indexes of Topology.Tables in From.
	Step `json:"step"`
	// ID is that of an output's bolt. Other steps are views of this name.
	ID string `json:"id,omitempty"`
	// Stream is that of Component, which an operation stream reads.
	Stream string `json:"stream,omitempty"`
	// IsOutput says that the step is an output.
	IsOutput bool `json:"output,omitempty"`
	// Function is the step's part of the name of the function of SQL that runs it; "": it runs no code.
	Function string `json:"function,omitempty"`
	// BeginsFunction says that the step before it has to be in another function.
	BeginsFunction bool `json:"begins_function,omitempty"`
	// Config has the step's settings for the function's bolt.
	Config Config `json:"config,omitempty"`
	// Tasks is the parallelism that the step asks for; 0: none.
	Tasks int `json:"tasks,omitempty"`
}

// rowSteps are the steps that handle each row alone.
var rowSteps = []string{"map", "flat_map", "each", "filter", "peek", "project", "finals"}

// isTable reports whether the flow's last step is in a query.
func (f flowState) isTable() bool {
	return slices.ContainsFunc(f.edges, func(e flowEdge) bool { return e.node.inQuery })
}

// isOverTables reports whether a step is a part of a query.
func (p *flowPlanner) isOverTables(s Step, from []flowState) bool {
	switch s.Op {
	case "stream":
		return false
	case "table", "changes", "sql", "order_by_time":
		return true
	}
	f := from[0]
	if f.window != nil {
		return false
	}
	switch s.Op {
	case "sum":
		return true
	case "aggregate":
		return s.Options["aggregates"] != nil
	case "top":
		return f.edges[0].node.window == nil || f.edges[0].late
	case "count":
		recounts := slices.ContainsFunc(f.edges, func(e flowEdge) bool { n := e.updater(); return n != nil && n.window == nil })
		return f.isTable() || recounts && !p.stateIsRead
	case "to":
		sink := p.t.Component(s.Component)
		return f.isTable() || sink != nil && sink.Implementation.Name == "file" && sink.Implementation.Options["replace"] != nil
	case "join":
		return s.Options["within"] == nil && (s.Options["table"] != true || from[1].isTable())
	}
	return f.isTable() && s.Op != "finals" && slices.Contains(rowSteps, s.Op)
}

// updater returns the node with a bolt whose results replace each other by a key, and reach the edge through rowSteps and lookups; nil: there is none.
func (e flowEdge) updater() *flowNode {
	switch n := e.node; {
	case e.late || n.inQuery:
		return nil
	case slices.Contains(rowSteps, n.Op) && len(n.inputs) == 1, n.Op == "join" && n.Options["table"] == true:
		return n.inputs[0].updater()
	case n.window != nil && n.window["tuples"] == nil, n.window == nil && (n.Op == "count" || n.Op == "persistent_aggregate"):
		return n
	}
	return nil
}

// hasResultsOfWindows reports whether the updater of an edge is a window.
func (e flowEdge) hasResultsOfWindows() bool {
	n := e.updater()
	return n != nil && n.window != nil
}

// applyToTables is apply for a step for which isOverTables holds.
func (p *flowPlanner) applyToTables(s Step, from []flowState) flowState {
	var inputs []*flowNode
	for _, f := range from {
		p.forbidWindow(s, f)
		inputs = append(inputs, p.queried(s, f, s.Op == "order_by_time"))
	}
	var last *flowNode
	switch s.Op {
	case "changes":
		last = p.addOutput(s, "changes", inputs[0])
		last.label, last.name = s.label(), ""
	case "order_by_time":
		return p.asEvents(s, flowState{edges: []flowEdge{{node: p.addToQuery(s, inputs...)}}})
	case "to":
		edge := flowEdge{node: p.addOutput(s, "to", inputs[0]), grouping: from[0].edges[0].grouping, fields: from[0].edges[0].fields}
		edge.node.Options = map[string]any{"sink": s.Component}
		last = p.add(&flowNode{Step: s, inputs: []flowEdge{edge}})
	case "count", "sum", "aggregate", "top":
		_, s.By = from[0].keyed()
		if s.Op == "top" && slices.ContainsFunc(from[0].edges, flowEdge.hasResultsOfWindows) {
			s.Options = merged(s.Options, map[string]any{"after_windows": true})
		}
		if last = p.addToQuery(s, inputs...); s.Op == "count" && !from[0].isTable() { // a released step, whose consumers know no deletes
			count := p.addOutput(s, "count", last)
			count.By, count.table, last = s.By, last, count
		}
	default:
		last = p.addToQuery(s, inputs...)
		last.regrouped = len(from) > 0 && from[0].edges[0].grouping != ""
	}
	return flowState{edges: []flowEdge{{node: last}}}
}

// addToQuery adds the node of a step over tables.
func (p *flowPlanner) addToQuery(s Step, inputs ...*flowNode) *flowNode {
	n := &flowNode{Step: s, label: s.label(), inQuery: true}
	if s.Op == "finals" || !slices.Contains(rowSteps, s.Op) {
		n.builtin = "sql"
	}
	for _, input := range inputs {
		n.inputs = append(n.inputs, flowEdge{node: input})
	}
	return p.add(n)
}

// addOutput adds a query that emits the rows of a node for the step s. The first one gets the node's name.
func (p *flowPlanner) addOutput(s Step, op string, of *flowNode) *flowNode {
	n := &flowNode{Step: Step{Op: op, Options: s.Options, Layer: s.Layer, At: s.At}, label: of.label, builtin: "sql", isOutput: true}
	if !slices.ContainsFunc(p.nodes, func(other *flowNode) bool { return other.isOutput && other.name == of.name }) {
		n.name = of.name
	}
	n.inputs = []flowEdge{{node: of}}
	return p.add(n)
}

// queried returns the node in a query that has the rows of a flow for the step s. With asEvents, no row replaces another.
func (p *flowPlanner) queried(s Step, f flowState, asEvents bool) *flowNode {
	var nodes []*flowNode
	for _, e := range f.edges {
		if e.node.inQuery || !asEvents && e.updater() != nil {
			nodes = append(nodes, p.tableOf(s, e.node))
		} else {
			nodes = append(nodes, p.streamOf(s, e))
		}
	}
	if len(nodes) == 1 {
		return nodes[0]
	}
	return p.addToQuery(Step{Op: "merge", Options: map[string]any{"fills": s.Op == "order_by_time"}, Layer: s.Layer, At: s.At}, nodes...)
}

// streamOf returns a node that reads an edge into a query.
func (p *flowPlanner) streamOf(s Step, e flowEdge) *flowNode {
	n := &flowNode{Step: Step{Op: "stream", Layer: s.Layer, At: s.At}, label: "stream", builtin: "sql", inQuery: true}
	n.inputs = []flowEdge{{node: e.node, late: e.late}}
	return p.add(n)
}

// tableOf returns the node in a query for one that is in a query or has an updater. The steps after the updater are repeated in
// the query, because their bolts would not delete a row that no longer passes a filter.
func (p *flowPlanner) tableOf(s Step, n *flowNode) *flowNode {
	switch {
	case n.inQuery:
		return n
	case n.table != nil:
	case slices.Contains(rowSteps, n.Op):
		n.table = p.addToQuery(n.Step, p.tableOf(s, n.inputs[0].node))
		n.table.concurrency, n.table.errorRules = n.concurrency, n.errorRules
		n.table.regrouped, n.table.converted = n.inputs[0].grouping != "", n.converted
	default:
		updater := flowEdge{node: n}.updater()
		key := updater.By
		if updater.window != nil {
			key = slices.Concat(slices.DeleteFunc(slices.Clone(key), windowTimes.Contains), windowTimes[:1])
		}
		n.table = p.addToQuery(Step{Op: "table", Fields: key, Layer: s.Layer, At: n.At}, p.streamOf(s, flowEdge{node: n}))
	}
	return n.table
}

// asEvents returns a flow without steps in queries, for the step s. Whether such a step has events is only known once its query is planned.
func (p *flowPlanner) asEvents(s Step, f flowState) flowState {
	f.edges = slices.Clone(f.edges)
	for i, e := range f.edges {
		if e.node.inQuery {
			f.edges[i].node = p.addOutput(s, "events", e.node)
			f.edges[i].node.Options = map[string]any{"step": s.Op}
		}
	}
	return f
}

// withKeyOfLeft returns the right side of a join by time, in which the key has the names of the left side.
func (p *flowPlanner) withKeyOfLeft(join Step, right flowState) flowState {
	if join.Options["right"] == nil {
		return right
	}
	rename := Step{Op: "rename", Fields: join.Fields, Options: join.Options, Layer: join.Layer, At: join.At}
	return p.asEvents(join, flowState{edges: []flowEdge{{node: p.addToQuery(rename, p.queried(join, right, true))}}})
}

// finishTables is called after the last step. It removes the nodes that only a query has needed, and gives an output to steps over tables that have no follower.
func (p *flowPlanner) finishTables() {
	hasScripts := len(p.t.Scripts) > 0
	for _, n := range slices.Backward(slices.Clone(p.nodes)) {
		if n.Op == "sql" {
			p.takeScript(n)
		}
		isRepeated := n.table != nil && p.isFollowed(n.table, n) && (n.isOutput || slices.Contains(rowSteps, n.Op))
		switch {
		case p.isFollowed(n, nil):
		case isRepeated && n.name == "", n.Op == "sql" && len(n.inputs) == 0:
			p.remove(n)
		case n.Op == "sql":
			n.Op, n.inQuery, n.isOutput = "script", false, true
		case n.Options["declares"] == true && n.name == "" && hasScripts: // SQL reads it by the ID of its spout
		case n.inQuery:
			p.addOutput(n.Step, "view", n)
		case n.isOutput && n.Op == "count":
			n.Op = "view"
		}
	}
}

// isFollowed reports whether a node other than except gets the rows of n.
func (p *flowPlanner) isFollowed(n, except *flowNode) bool {
	return slices.ContainsFunc(p.nodes, func(other *flowNode) bool {
		return other != except && slices.ContainsFunc(other.inputs, func(e flowEdge) bool { return e.node == n })
	})
}

func (p *flowPlanner) remove(n *flowNode) {
	for _, e := range n.inputs {
		if e.node.Layer == n.Layer {
			e.node.followers--
		}
	}
	p.nodes = slices.DeleteFunc(p.nodes, func(other *flowNode) bool { return other == n })
}

// takeScript removes the script of a step sql from the topology, unless it has nothing to do with flows.
func (p *flowPlanner) takeScript(n *flowNode) {
	i := slices.IndexFunc(p.t.Scripts, func(s Script) bool { return s.Text == n.Options["text"] })
	if i >= 0 && (len(n.inputs) > 0 || p.isFollowed(n, nil)) {
		n.Options = merged(n.Options, map[string]any{"functions": anyOf(p.t.Scripts[i].Functions)})
		p.t.Scripts = slices.Delete(slices.Clone(p.t.Scripts), i, i+1)
	}
}

// notInFunctionNames matches what SQL does not allow in the name of a function.
var notInFunctionNames = regexp.MustCompile(`[^\pL\pN_]+`)

// defineTables sets Topology.Tables.
func (p *flowPlanner) defineTables() {
	views, places := p.t.byID(), map[*flowNode]int{}
	for _, n := range p.nodes {
		if !n.inQuery && !n.isOutput {
			continue
		}
		s := TableStep{Step: n.Step, ID: n.id, IsOutput: n.isOutput, Tasks: n.parallelism}
		if s.From = nil; n.inQuery {
			s.ID = takeID(views, n.root+"."+n.label)
		}
		for _, e := range n.inputs {
			if in := e.input(n.At); n.Op == "stream" {
				s.Component, s.Stream = in.From, in.Stream
			} else {
				s.From = append(s.From, places[e.node])
			}
		}
		if n.Op == "join" {
			left, right := n.sidesOfJoin()
			s.Options = merged(s.Options, map[string]any{"sides": []any{left, right}})
		}
		if n.runsCode() && n.Op != "project" {
			s.Function = notInFunctionNames.ReplaceAllString(n.label, "_")
			s.BeginsFunction, s.Config = n.regrouped || n.inputs[0].node.converted, p.configOfFunction(n)
		}
		places[n] = len(p.t.Tables)
		p.t.Tables = append(p.t.Tables, s)
	}
}

// configOfFunction returns TableStep.Config.
func (p *flowPlanner) configOfFunction(n *flowNode) Config {
	config := Config{}
	if n.concurrency != nil {
		config[Concurrency], config[ConcurrencyOrdered] = n.concurrency[Concurrency], true
	}
	if rules := p.errorRulesOf(n); rules != nil {
		config[ErrorRules] = rules
	}
	return config
}
