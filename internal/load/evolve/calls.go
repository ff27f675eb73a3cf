package evolve

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/query/job"
)

// The ids of a query's stages and functions have their places in the script, so they change when a query or a branch of UNION is added before
// them. A waiting call that kept its id would continue in the other query.

// pairCalls pairs the functions of SQL by the rows that they get, and with them the stages without state around them.
func (m *matching) pairCalls() {
	isFunction := func(o *part) bool { return !o.Unused && stageBefore(m.stored, o) != nil }
	sameRows := func(o, n *part) bool {
		before, now := stageBefore(m.stored, o), stageBefore(m.fresh, n)
		_, called := splitCall(o.ID)
		_, calls := splitCall(n.ID)
		if now == nil || called != calls {
			return false
		}
		samePlan := before.Query.Plan.Explain(false) == now.Query.Plan.Explain(false)
		return samePlan && slices.EqualFunc(before.Query.Tables, now.Query.Tables, m.sameTable)
	}
	sameText := func(o, n *part) bool {
		return lastStatement(stageBefore(m.stored, o)) == lastStatement(stageBefore(m.fresh, n))
	}
	sameTarget := func(o, n *part) bool { return resultName(o.ID) == resultName(n.ID) }
	for _, alike := range []test{sameText, sameTarget} {
		for _, o := range m.unique(isFunction, func(o, n *part) bool { return sameRows(o, n) && alike(o, n) }) {
			n := m.next[o]
			m.pairStateless(stageBefore(m.stored, o), stageBefore(m.fresh, n))
			m.pairStateless(find(m.stored, lastStage(o.ID)), find(m.fresh, lastStage(n.ID)))
		}
	}
}

// stageBefore returns the stage of a query that calls a function; nil: the part is no function of SQL.
func stageBefore(parts []*part, function *part) *part {
	id, name := splitCall(function.ID)
	if stage := find(parts, id); name != "" && stage != nil && stage.Query != nil {
		return stage
	}
	return nil
}

// splitCall returns the id of the stage and the name in the id of a function of SQL; name is "" for another id.
func splitCall(id string) (stage, name string) {
	match := stageSuffix.FindStringSubmatch(id)
	if match == nil {
		return id, ""
	}
	return strings.TrimSuffix(id, match[1]), match[1]
}

func lastStatement(stage *part) string {
	return strings.Join(stage.Query.Statements[max(len(stage.Query.Statements)-1, 0):], "")
}

// pairStateless pairs two parts, which may be nil, unless one has state or a pair.
func (m *matching) pairStateless(o, n *part) {
	if o == nil || n == nil {
		return
	}
	isPaired, hasState := m.next[o] != nil || m.former[n] != nil, o.keeps() || n.keeps()
	if !isPaired && !hasState {
		m.pair(o, n)
	}
}

// Queries of flows that only differ in the code of their functions have the same plan, and their ids are numbered by position. The stages
// of one query also count their calls together. So such a query is paired as a whole, by its sink or by its code.

// pairFlowQueries pairs the queries that have functions of steps in either version. No later stage of the matching pairs what it leaves.
func (m *matching) pairFlowQueries() {
	code := codeOfQueries(m.stored)
	maps.Copy(code, codeOfQueries(m.fresh))
	isQuery := func(d *part) bool { return d.Kind == queryKind && !d.Unused && d.ID == lastStage(d.ID) }
	unedited := m.uneditedQueries(func(d *part) bool { return isQuery(d) && code[d] == nil })
	stage := func(tests ...test) {
		m.unique(isQuery, func(o, n *part) bool {
			hasFunctions, hasEqual := code[o] != nil || code[n] != nil, unedited[o] || unedited[n]
			if !isQuery(n) || !hasFunctions || hasEqual {
				return false
			}
			return !slices.ContainsFunc(tests, func(passes test) bool { return !passes(o, n) })
		})
	}
	sameID := func(o, n *part) bool { return o.ID == n.ID }
	sameSink := func(o, n *part) bool { return overlap(o.Downstream, n.Downstream) }
	sameCode := func(o, n *part) bool { return slices.Equal(code[o], code[n]) }
	knowsCode := func(o, _ *part) bool { return !slices.Contains(code[o], "") }
	stage(sameSink, sameID, sameCode)
	stage(sameSink, sameCode)
	stage(sameSink)
	stage(sameID, sameName)
	stage(sameCode, knowsCode, m.sameMeaning)
	stage(sameID, func(o, n *part) bool { return sameSink(o, n) || openEnded(o, n) })

	m.settled = map[*part]bool{}
	for _, o := range m.stored {
		if query := find(m.stored, lastStage(o.ID)); !o.Unused && query != nil && (code[query] != nil || code[m.next[query]] != nil) {
			m.pairStage(o, m.next[query])
			m.settled[o] = m.next[o] == nil
		}
	}
	for _, n := range m.fresh {
		m.settled[n] = code[find(m.fresh, lastStage(n.ID))] != nil && m.former[n] == nil
	}
}

// codeOfQueries returns the digests of the functions of steps, by the last stage of their query.
func codeOfQueries(parts []*part) map[*part][]string {
	code := map[*part][]string{}
	for _, function := range parts {
		if query := find(parts, lastStage(function.ID)); function.Code != nil && !function.Unused && query != nil {
			code[query] = append(code[query], function.Code...)
		}
	}
	return code
}

// uneditedQueries returns the queries of both versions that the other one has too, with the same result and sink.
func (m *matching) uneditedQueries(among func(*part) bool) map[*part]bool {
	found := map[*part]bool{}
	for _, o := range m.stored {
		for _, n := range m.fresh {
			shareSink := among(o) && among(n) && overlap(o.Downstream, n.Downstream)
			if shareSink && m.sameResult(o, n) {
				found[o], found[n] = true, true
			}
		}
	}
	return found
}

// pairStage pairs a stage or function with that of the same number in the successor of its query, which may be nil.
func (m *matching) pairStage(o, successor *part) {
	if successor == nil || m.next[o] != nil {
		return
	}
	stage, _ := splitCall(o.ID)
	id := successor.ID + callSuffix.FindString(stage)
	for _, n := range m.fresh {
		if ofNew, _ := splitCall(n.ID); ofNew == id && n.Kind == o.Kind && m.former[n] == nil {
			m.pair(o, n)
			return
		}
	}
}

// WithSameCode returns a bolt, and the others that call the same function of SQL. Each query has a bolt of its own for that.
func (p *Plan) WithSameCode(id string) []string { return withSameCode(p.described.Parts, id) }

func withSameCode(parts []*part, id string) (ids []string) {
	own := find(parts, id)
	if !own.isDeclaredFunction() {
		return []string{id}
	}
	for _, n := range parts {
		if n.isDeclaredFunction() && n.Class == own.Class {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

// isDeclaredFunction reports whether a part of the new version answers the calls of a function that SQL has declared, and not those of a flow's steps.
func (d *part) isDeclaredFunction() bool {
	return d.of != nil && d.of.IsSQLFunction() && !job.RunsSteps(d.Class)
}

// EditedSteps returns the bolts of the version with a function whose source text is another one than in the last run. Other edits of code go unnoticed.
func (p *Plan) EditedSteps() []string { return p.editedSteps }

// keepEditMarks gives part.EditedAt to each successor that keeps its state.
func (d *deciding) keepEditMarks() {
	for o, n := range d.next {
		if d.clearing(ref{component: o.ID}) == nil {
			n.EditedAt = o.EditedAt
		}
	}
}

// warnOfEditedSteps names a bolt whose function was edited or removed, if state after it keeps the results of the former code.
func (d *deciding) warnOfEditedSteps(o *part) {
	n := d.next[o]
	if n == nil || o.Unused || n.Steps == nil {
		return
	}
	if isGone := func(digest string) bool { return !slices.Contains(n.Steps, digest) }; !slices.ContainsFunc(o.Steps, isGone) {
		return
	}
	d.editedSteps = append(d.editedSteps, n.ID)
	var mixing []string
	for _, stored := range d.stored {
		next := d.next[stored]
		keepsState := next != nil && next.Kind != sinkKind && next.stateful() && d.clearing(ref{component: stored.ID}) == nil
		if !keepsState {
			continue
		}
		if followsEdit := next == n || d.version.LeadsTo(n.ID, func(c *plan.Component) bool { return c.ID == next.ID }); !followsEdit {
			continue
		}
		mixing = append(mixing, next.ID)
		if held := d.inv.components[stored.ID]; held != nil && held.watermark != nil {
			next.EditedAt = held.watermark
		}
	}
	if mixing != nil {
		d.Warnings = append(d.Warnings, fmt.Sprintf("a function of %s was edited, and the state of %s keeps the results of its former code. If the edit should apply to earlier input too, run with %s",
			n.ID, strings.Join(mixing, ", "), rebuildChoice(n.ID)+d.writeFlag(n)))
	}
}
