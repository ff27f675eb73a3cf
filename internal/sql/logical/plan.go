// Package logical has the plan of a query as plain values, and compares two plans by what their operators store. It is pure.
//
// Checkpoints store plans as JSON: see spec/sql.md.
package logical

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
)

// Semantics is the version of what plans compute. It has to be raised if the same text gets other operators, columns or values,
// because stored rows would then not match their retractions. State of another version needs a rebuild.
const Semantics = 1

// Plan is a query, or its part up to a call of a user's function.
type Plan struct {
	Semantics int   `json:"semantics"`
	Root      *Node `json:"root"`
	// Corrected names its functions whose values differ from those of a release. Without any, it computes what the release did.
	Corrected []string `json:"corrected,omitempty"`
	// Columns are those of the result. A part has none.
	Columns []Expr `json:"columns,omitempty"`
	// Key has the columns that identify a row; nil: none are known to.
	Key []int `json:"key"`
	// Updating is set if rows of the result can be retracted.
	Updating bool `json:"updating,omitempty"`
}

// Kind is the kind of a Node, as messages name it.
type Kind string

// The kinds of nodes without state.
const (
	Scan    Kind = "table"
	Values  Kind = "VALUES"
	Project Kind = "SELECT"
	Filter  Kind = "WHERE"
	Expand  Kind = "expansion" // windows, UNNEST, grouping sets, EXCEPT and INTERSECT
	Union   Kind = "UNION"
	Call    Kind = "call"
)

// The kinds of nodes with state.
const (
	Aggregate Kind = "GROUP BY"
	Join      Kind = "JOIN"
	Lookup    Kind = "temporal join"
	Rank      Kind = "top-N"
	Sort      Kind = "sort by time"
	Over      Kind = "OVER"
	Analytic  Kind = "updating OVER"
	Final     Kind = "wait for the end"
	Offset    Kind = "LAG or LEAD"
	Session   Kind = "SESSION"
	Match     Kind = "MATCH_RECOGNIZE"
	Changes   Kind = "table with changes"
	Upsert    Kind = "upsert"
	Calls     Kind = "counter of calls"
	Results   Kind = "table of a function's results"
	Now       Kind = "current time"
)

// Stateful reports whether nodes of the kind have state.
func (k Kind) Stateful() bool {
	return !slices.Contains([]Kind{Scan, Values, Project, Filter, Expand, Union, Call}, k)
}

// Node is an operator with its inputs.
type Node struct {
	Kind Kind `json:"kind"`
	// About is its line in EXPLAIN.
	About string `json:"about"`
	// Stage is the number of the part of the query that runs it, from 0. Source is the input of that part which a Scan reads.
	Stage  int `json:"stage,omitempty"`
	Source int `json:"source,omitempty"`
	// Updating is set if rows of its result can be retracted.
	Updating bool `json:"updating,omitempty"`
	// Key is what its state is partitioned by, in the stored order.
	Key Clause `json:"key,omitzero"`
	// Unhashed has the places in Key that do not choose the task. Spread is set for a sort whose rows are in the tasks of the next operator.
	Unhashed []int `json:"unhashed,omitempty"`
	Spread   bool  `json:"spread,omitempty"`
	// OrderedBy identifies the value by which a join keeps the rows of one side in order; "": there is none. Rows may also lack that order.
	OrderedBy string `json:"ordered_by,omitempty"`
	// Exchange says where the rows of its result go if the query has several tasks, such as "by account"; "": they stay.
	Exchange string `json:"exchange,omitempty"`
	// Clauses are the rest of its meaning. All stateful nodes of a kind have the same ones.
	Clauses []Clause `json:"clauses,omitempty"`
	// Aggregates are in the order of the stored accumulators.
	Aggregates []Expr `json:"aggregates,omitempty"`
	// Retracts is set if values are taken out of the aggregates again.
	Retracts bool `json:"retracts,omitempty"`
	// Rows has for each input the columns of the rows that it stores, or that a Call passes along. Unread ones are zero, and stored as null.
	Rows [][]Expr `json:"rows,omitempty"`
	// Early is set for windows that store accumulators of the Aggregate above them. KeysOnly says that Rows then only has the key.
	Early    bool `json:"early,omitempty"`
	KeysOnly bool `json:"keys_only,omitempty"`
	// Ties are the columns that decide between rows of the same rank, in their order.
	Ties []Expr `json:"ties,omitempty"`
	// Lists is set if its result can be listed from its state and from the results of the inputs in ListsFrom.
	Lists     bool  `json:"lists,omitempty"`
	ListsFrom []int `json:"lists_from,omitempty"`
	// TTL is the time to live in microseconds; 0: none. Forgets is set if the results of expired keys are not retracted.
	TTL     int64 `json:"ttl,omitempty"`
	Forgets bool  `json:"forgets,omitempty"`
	// Tables has the ids of its tables by their roles.
	Tables map[string]int `json:"tables,omitempty"`
	Inputs []*Node        `json:"inputs,omitempty"`
}

// Clause is a part of a node's meaning. The order of its items has no meaning.
type Clause struct {
	Name  string `json:"name"`
	Items []Expr `json:"items,omitempty"`
}

// The names of the clauses that decide at which watermark a result is emitted.
const (
	WindowClause   = "the window"
	JoinTimeClause = "the time of the join"
)

// Expr is an expression.
type Expr struct {
	// ID is a digest of its canonical form over the columns of the sources. Names and spelling do not change it.
	ID   string `json:"id,omitempty"`
	Text string `json:"text,omitempty"`
	// Name is what the query calls an aggregate or a column of the result; "": nothing.
	Name string `json:"name,omitempty"`
	// Form is equal for aggregates whose accumulators have the same function and types, and for the columns of a Changes that have the same type.
	Form string `json:"form,omitempty"`
}

// ID returns the Expr.ID of an operation, given those of its operands.
func ID(op string, operands ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q%q", op, operands))
	return hex.EncodeToString(sum[:10])
}

// Valid reports whether a decoded plan has the structure that this package relies on. p may be nil.
func (p *Plan) Valid() bool {
	return p != nil && p.Root.valid() && !slices.ContainsFunc(p.Key, func(i int) bool { return i < 0 || i >= len(p.Columns) })
}

func (n *Node) valid() bool {
	switch {
	case n == nil, n.Stage < 0, len(n.Inputs) == 0 && n.Kind != Scan && n.Kind != Values:
		return false
	case (n.Kind == Filter || n.Kind == Expand) && len(n.Clauses) == 0, (n.Kind == Call || n.Early) && len(n.Rows) == 0:
		return false
	}
	return !slices.ContainsFunc(n.ListsFrom, func(i int) bool { return i < 0 || i >= len(n.Inputs) }) &&
		!slices.ContainsFunc(n.Inputs, func(input *Node) bool { return !input.valid() })
}

// Nodes returns the nodes whose kinds pass a test, each after its inputs.
func (n *Node) Nodes(passes func(Kind) bool) (found []*Node) {
	for _, input := range n.Inputs {
		found = append(found, input.Nodes(passes)...)
	}
	if passes(n.Kind) {
		found = append(found, n)
	}
	return found
}

// All returns the nodes of a kind, each after its inputs.
func (p *Plan) All(kind Kind) []*Node {
	return p.Root.Nodes(func(k Kind) bool { return k == kind })
}

// Explain returns the nodes as an indented tree, each above its inputs, and on request their exchanges.
func (p *Plan) Explain(exchanges bool) string {
	var text strings.Builder
	var write func(n *Node, depth int)
	write = func(n *Node, depth int) {
		if exchanges && n.Exchange != "" {
			fmt.Fprintf(&text, "%sExchange %s\n", strings.Repeat("  ", depth), n.Exchange)
			depth++
		}
		fmt.Fprintf(&text, "%s%s\n", strings.Repeat("  ", depth), n.About)
		for _, input := range n.Inputs {
			write(input, depth+1)
		}
	}
	write(p.Root, 0)
	return text.String()
}

// Summary names the operators with state in a line, such as "JOIN, then GROUP BY account".
func (p *Plan) Summary() string {
	var steps []string
	for _, n := range p.Root.Nodes(Kind.Stateful) {
		switch {
		case n.Kind != Aggregate:
			steps = append(steps, string(n.Kind))
		case len(n.Key.Items) == 0:
			steps = append(steps, "aggregate")
		default:
			steps = append(steps, "GROUP BY "+n.Key.text())
		}
	}
	if steps == nil {
		return "none"
	}
	return strings.Join(steps, ", then ")
}

// Lists reports whether the rows of a node's result can be listed from the state, and whether these are all that it has emitted.
func Lists(n *Node) (some, all bool) {
	some, all = n.Lists, n.Lists && !n.Forgets
	for _, i := range n.ListsFrom {
		inputSome, inputAll := Lists(n.Inputs[i])
		some, all = some && inputSome, all && inputAll
	}
	return some, all
}

func (c Clause) text() string {
	var texts []string
	for _, e := range c.Items {
		texts = append(texts, e.Text)
	}
	switch {
	case texts == nil:
		return "none"
	case c.Name == "WHERE" || c.Name == "HAVING" || c.Name == "ON":
		return strings.Join(texts, " AND ")
	}
	return strings.Join(texts, ", ")
}
