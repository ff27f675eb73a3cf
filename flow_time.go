package gstorm

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// This file plans the steps of flows that are about time: late tuples, early results, deduplication and patterns.

const (
	lateStream = "late"  // of the built-in bolts window, join and match
	finalField = "final" // of a window with early results
)

// windowOptions returns the options that are set. Libraries send null or false for the others.
func windowOptions(given map[string]any) map[string]any {
	options := merged(given, nil)
	maps.DeleteFunc(options, func(name string, value any) bool { return value == nil || name == "early" && value == false })
	return options
}

// windowOfTop returns the window in which the groups of an earlier window arrive together, which they do once per slide.
func (p *flowPlanner) windowOfTop(s Step, earlier map[string]any) map[string]any {
	if earlier["gap"] != nil || earlier["tuples"] != nil {
		p.errorf(s, "top can't compare the groups of a session or count window, because each has its own times: put a tumbling or sliding window before top")
		return map[string]any{"length": 1}
	}
	return windowOptions(map[string]any{
		"length": cmp.Or(earlier["slide"], earlier["length"]), "calendar": earlier["calendar"], "zone": earlier["zone"], "offset": earlier["offset"],
	})
}

// late returns the flow of the late tuples of the last step.
func (p *flowPlanner) late(s Step, f flowState) flowState {
	var edges []flowEdge
	for _, e := range f.edges {
		n := e.node
		// Nothing is late for a top of an earlier window, whose results come with the watermark.
		windowed := n.window != nil && n.Op != "finals" && (n.Op != "top" || !n.By.Contains(windowTimes[0]))
		switch {
		case f.window != nil || e.grouping != "" || e.late || n.inQuery || !windowed && !slices.Contains([]string{"join", "match", "to"}, n.Op):
			p.errorf(s, "late is about the step before it: write it right after the aggregate of a window, a join or a match")
			return f
		case n.window["tuples"] != nil:
			p.errorf(s, "a count window has no late tuples, because it does not depend on time")
			return f
		}
		edges = append(edges, flowEdge{node: n, late: true})
	}
	return flowState{edges: edges}
}

// finals describes the step that drops early results.
func (p *flowPlanner) finals(n *flowNode, f flowState) {
	n.builtin, n.options = "filter", map[string]any{"when": finalField}
	if e := f.edges[0]; !e.late {
		n.window = e.node.window // for a top after it
	}
	if f.window == nil && !slices.ContainsFunc(f.edges, func(e flowEdge) bool { return !e.late && (e.node.early || e.node.Op == "to") }) {
		p.errorf(n.Step, "finals drops early results, and this flow has none: give its window the option early, or leave finals out")
	}
}

// traceEarly sets whether a node emits early results, and reports a node that would count them as well as the final ones. A bolt of the
// user decides for itself what it passes on.
func (p *flowPlanner) traceEarly(n *flowNode) {
	gets := slices.ContainsFunc(n.inputs, func(e flowEdge) bool { return e.node.early && !e.late })
	switch n.Op {
	case "finals", "to":
	case "count", "sum", "aggregate", "top", "persistent_aggregate", "map_with_state", "match":
		if n.early = n.window["early"] != nil; gets {
			p.errorf(n.Step, "%s would get each window several times, because it has early results: put the step finals after the window's aggregate", n.Op)
		}
	default:
		n.early = gets
	}
}

// dedupe describes a dedupe or once.
func (p *flowPlanner) dedupe(n *flowNode, f flowState) {
	n.inputs, n.By = f.keyed()
	if len(n.By) == 0 && len(n.Fields) > 0 {
		n.inputs = f.grouped(FieldsGrouping, n.Fields)
	}
	key := slices.Concat(n.By, slices.DeleteFunc(slices.Clone(n.Fields), n.By.Contains))
	n.builtin, n.options = n.Op, windowOptions(map[string]any{"within": n.Options["within"]})
	if n.label = n.Op + "_all"; len(key) > 0 {
		n.label, n.options["by"] = n.Op+"_"+strings.Join(key, "_"), anyOf(key)
	}
}

// match describes a match.
func (p *flowPlanner) match(n *flowNode, f flowState) {
	if n.inputs, n.By = f.keyed(); len(n.By) == 0 {
		p.errorf(n.Step, "match needs a key: put group_by before it")
	}
	expressions, _ := n.Options["expressions"].([]any)
	n.builtin = n.Op
	n.options = map[string]any{"by": anyOf(n.By), "within": n.Options["within"], "steps": n.Options["steps"], "fields": namedValues(n.Fields, expressions)}
}

// sides returns the names by which the steps of a match refer to its inputs.
func (n *flowNode) sides() (names []any) {
	for _, e := range n.inputs {
		first := cmp.Or(e.node.name, e.node.root)
		name := first
		for i := 2; slices.Contains(names, any(name)); i++ {
			name = fmt.Sprintf("%s_%d", first, i)
		}
		names = append(names, name)
	}
	return names
}

// usesFinal matches an expression that reads the field final.
var usesFinal = regexp.MustCompile(`\b` + finalField + `\b`)

// earlyResults reports built-in bolts that would count the early results of a window as well as the final ones. The planner has reported
// the steps of flows.
func (v *validation) earlyResults() {
	if len(v.t.Problems.Errors()) > 0 {
		return
	}
	for i := range v.t.Components {
		c := &v.t.Components[i]
		if c.Implementation.Type != BuiltinImplementation || !slices.Contains([]string{"window", "count", "match"}, c.Implementation.Name) {
			continue
		}
		if from := v.earlySource(c, map[string]bool{}); from != "" {
			v.errorf(c.At, "bolt %q would get each window of %q several times, because that has early results: put the built-in filter with {when: %s} between them",
				c.ID, from, finalField)
		}
	}
}

// earlySource returns the ID of a window whose early results reach a component through built-in bolts; "": there is none.
func (v *validation) earlySource(c *Component, seen map[string]bool) string {
	for _, in := range c.Inputs {
		source := v.byID[in.From]
		if source == nil || source.Implementation.Type != BuiltinImplementation || in.StreamID() == lateStream || seen[in.From] {
			continue
		}
		seen[in.From] = true
		switch name, options := source.Implementation.Name, source.Implementation.Options; {
		case name == "window" && windowOptions(options)["early"] != nil:
			return source.ID
		case name == "window", name == "count", name == "match": // it is reported itself
		case name == "filter" && usesFinal.MatchString(fmt.Sprint(options["when"])):
		default:
			if from := v.earlySource(source, seen); from != "" {
				return from
			}
		}
	}
	return ""
}
