package gstorm

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/gstorm/gstorm/internal/value/errorclass"
)

// This file has the steps that change the step before them.

// setName gives the last step of f the name in s, which becomes the ID of its component.
func (p *flowPlanner) setName(s Step, f flowState) {
	name, isString := s.Options["name"].(string)
	n := f.edges[0].node
	switch other := p.names[name]; {
	case f.window != nil || f.edges[0].grouping != "" || f.edges[0].late:
		p.errorf(s, "name is about the step before it: write it after the next step")
	case len(f.edges) > 1:
		p.errorf(s, "name is about one step, and a merged flow has several: write it before merge, or after the next step")
	case n.label == "":
		p.errorf(s, "name is for steps, and the component %q has an id of its own: change that where it is declared", n.Component)
	case !isString || name == "":
		p.errorf(s, "name needs a string that is not empty, such as \"by_user\"")
	case strings.ContainsFunc(name, notInName):
		p.errorf(s, "the name %q can only have letters, digits, and the characters _ - and .", name)
	case strings.HasPrefix(name, "__") || strings.HasSuffix(name, WindowSuffix) || strings.HasSuffix(name, WriterSuffix):
		p.errorf(s, "the name %q is reserved: it must not begin with __, or end with %s or %s", name, WindowSuffix, WriterSuffix)
	case n.name != "":
		p.errorf(s, "the step has the name %q already, so it can't be named %q", n.name, name)
	case other != nil:
		p.errorf(s, "two steps have the name %q%s", name, firstUsed(other.At))
	case p.t.Component(name) != nil:
		p.errorf(s, "the name %q is the id of a component%s", name, firstUsed(p.t.Component(name).At))
	default:
		n.name, p.names[name] = name, n
	}
}

func notInName(r rune) bool {
	return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("_-.", r)
}

func (p *flowPlanner) setParallelism(s Step, f flowState) {
	if f.window != nil || slices.ContainsFunc(f.edges, func(e flowEdge) bool { return e.grouping != "" || e.late }) {
		p.errorf(s, "parallelism is about the step before it: write it after the next step")
		return
	}
	number, err := strconv.Atoi(fmt.Sprint(s.Options["n"]))
	if err != nil && s.Options["n"] != nil {
		p.errorf(s, "parallelism has to be an integer, it is %v", s.Options["n"])
	}
	for _, e := range f.edges {
		e.node.parallelism = number
	}
}

// setTypes declares the types of a step in Go, whose library converts nothing itself.
func (p *flowPlanner) setTypes(s Step, f flowState) {
	if f.window != nil || slices.ContainsFunc(f.edges, func(e flowEdge) bool { return e.grouping != "" || e.late || !e.node.runsCode() }) {
		p.errorf(s, "Types is about the step before it, which has to have a function: write it after a step such as Map")
		return
	}
	for _, e := range f.edges {
		e.node.Types, e.node.converted = s.Types, true
	}
}

func (p *flowPlanner) setConcurrency(s Step, f flowState) {
	if f.window != nil || slices.ContainsFunc(f.edges, func(e flowEdge) bool { return e.grouping != "" || e.late || !e.node.runsCode() }) {
		p.errorf(s, "concurrency is about the step before it, which has to have a function: write it after a step such as map")
		return
	}
	number, err := strconv.Atoi(fmt.Sprint(s.Options["n"]))
	if err != nil || number < 1 {
		p.errorf(s, "concurrency has to be an integer of at least 1, it is %v", s.Options["n"])
		return
	}
	for _, e := range f.edges {
		e.node.concurrency = Config{Concurrency: number, ConcurrencyOrdered: s.Options["ordered"] != false}
	}
}

// addErrorRules records a retry_on or dead_letter_on for the last step of f.
func (p *flowPlanner) addErrorRules(s Step, f flowState) {
	for _, e := range f.edges {
		followsDirectly := f.window == nil && e.grouping == "" && !e.late
		if !followsDirectly || !p.callsUser(e.node) {
			p.errorf(s, "a rule for errors is about the step before it, which has to run your code: write it after a step such as map")
			return
		}
		e.node.errorRules = append(e.node.errorRules, s)
	}
}

// callsUser reports whether a node has a function or a bolt of the user.
func (p *flowPlanner) callsUser(n *flowNode) bool {
	if c := p.t.Component(n.Component); n.Op == "to" && c != nil {
		return c.Implementation.Type != BuiltinImplementation
	}
	return n.runsCode()
}

// errorRulesOf returns the rules of all steps in the bolt that begins with a node. A rule begins no new bolt, because that would change IDs.
func (p *flowPlanner) errorRulesOf(n *flowNode) (rules errorclass.Rules) {
	for _, node := range n.fused {
		for _, s := range node.errorRules {
			for _, class := range slices.Sorted(maps.Keys(s.Options)) {
				var err error
				if rules, err = errorclass.With(rules, errorclass.Action(fmt.Sprint(s.Options[class])), class); err != nil {
					p.errorf(s, "%v, or give each step a name, so that they are different bolts", err)
				}
			}
		}
	}
	return rules
}
