package evolve

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/query/job"
	"github.com/gstorm/gstorm/internal/sql/logical"
	"github.com/gstorm/gstorm/state"
)

// editOf is difference for two paired parts. For queries and their views it also covers the rows that they have written.
func (d *deciding) editOf(o, n *part) *difference {
	switch {
	case o.assumed:
		return nil
	case o.Kind == queryKind && o.keeps():
		return d.queryEdit(o, n)
	case !d.followsQuery(o):
		return d.difference(o, n)
	}
	q := queryOf(d.stored, o)
	if q.keeps() || d.rebuilds(q) || d.forced[q] && d.upgrade(q, d.next[q]).Result.OtherKey == "" {
		return nil // it is decided with the query
	}
	return d.queryEdit(q, d.next[q])
}

// followsQuery reports whether a stored part is a view whose successor belongs to the successor of its query.
func (d *deciding) followsQuery(view *part) bool {
	q := queryOf(d.stored, view)
	return q != nil && d.next[q] != nil && d.next[view] != nil && queryOf(d.fresh, d.next[view]) == d.next[q] &&
		(q.keeps() || q.Query != nil && d.next[q].Query != nil)
}

// clearViews resets the views whose queries start empty, because these would never delete the stored rows.
func (d *deciding) clearViews() {
	for _, o := range d.stored {
		n := d.next[o]
		if n == nil || o.assumed || queryOf(d.fresh, n) == nil || d.clearing(ref{component: o.ID}) != nil {
			continue
		}
		q := queryOf(d.fresh, n)
		cleared := slices.ContainsFunc(d.stored, func(stage *part) bool {
			return lastStage(stage.ID) == o.ID+".sql" && d.clearing(ref{component: stage.ID}) != nil && !d.rebuilds(stage)
		})
		if cleared || q.keeps() && !d.followsQuery(o) {
			d.edits = append(slices.Clip(d.edits), edit{verb: Reset, from: ref{component: o.ID}})
		}
	}
}

// hasNewTarget reports whether the sink or view of a query lacks the rows that the stored one has written.
func (d *deciding) hasNewTarget(o, n *part) bool {
	if view := viewOf(d.fresh, n); view != nil {
		before := d.former[view]
		return before == nil || d.clearing(ref{component: before.ID}) != nil
	}
	if d.rewritesSink(n) {
		return true
	}
	if o.Query != nil {
		return n.Query.Target != "" && n.Query.Target != o.Query.Target
	}
	sink := find(d.stored, resultName(o.ID)+".sink")
	return sink != nil && sink.Target != "" && sink.Target != n.Query.Target
}

// queryEdit returns why the state of a query, or what it has written, does not fit the new version. It decides how the target is corrected.
func (d *deciding) queryEdit(o, n *part) *difference {
	differs := d.queryDifference(o, n)
	switch edited := d.codeEdit(o); {
	case differs == nil:
		differs = edited
	case edited != nil && differs.readable: // the flag that keeps the state accepts both
		differs = &difference{differs.what + "; " + edited.what, true}
	}
	if differs == nil && returnsToFlow(o, n) {
		return &difference{"it is used again, and lacks the changes of the time in which it was not", false}
	}
	if differs != nil && !differs.readable {
		return differs
	}
	if added := d.addedStage(o, n); added != "" {
		return &difference{added, false}
	}
	if u := d.upgrade(o, n); emitsChanges(n) {
		u.FollowColumns()
	} else if u.Retyped != nil { // its target would get null in place of their values
		return &difference{differs.what, false}
	}
	if sink := d.rewrittenSink(n); sink != nil {
		d.upgrade(o, n).Floor = sink.Floor
	}
	why, readable := d.upgrade(o, n).PlanTarget(d.hasNewTarget(o, n), o.Expired)
	if why == "" && d.mayKeepObsoleteRows(o, n) {
		why = "its result has changed, and its new target may be the former one, which would keep obsolete rows"
	}
	if why == "" && returnsToTarget(o, n) && isFlowQuery(n.of) {
		why = "it has written its new target before, which would keep the rows that were deleted in between"
	}
	switch {
	case why == "", differs != nil && readable:
		return differs
	case differs != nil:
		why = differs.what + "; " + why
	}
	return &difference{why, readable}
}

// returnsToFlow reports whether a flow gets the state of its tables back after a version without it. Later changes would not repair that state.
func returnsToFlow(o, n *part) bool {
	if !o.Unused || o.Query == nil || !isFlowQuery(n.of) {
		return false
	}
	return slices.ContainsFunc(o.Query.Traits().Inputs, func(in job.InputTraits) bool { return in.Changes })
}

// codeEdit returns a difference if a stored part is the last stage of a query over tables, and one of its functions has another source text now.
func (d *deciding) codeEdit(query *part) *difference {
	sameCode := func(was, is string) bool { return was == is || was == "" || is == "" }
	for _, function := range d.stored {
		next := d.next[function]
		if next == nil || lastStage(function.ID) != query.ID {
			continue
		}
		bothHaveDigests := function.Code != nil && next.Code != nil
		if !bothHaveDigests || slices.EqualFunc(function.Code, next.Code, sameCode) {
			continue
		}
		which := "the function"
		if len(next.Code) > 1 {
			which = "a function of the steps that begin"
		}
		return &difference{fmt.Sprintf("%s at %s was edited, and the stored rows have the results of its former code", which, next.of.At), true}
	}
	return nil
}

// addedStage returns a message if a later stage of a query gets state, which would lack the rows so far; otherwise "".
func (d *deciding) addedStage(o, n *part) string {
	before, now := find(d.stored, lastStage(o.ID)), find(d.fresh, lastStage(n.ID))
	if before == nil || now == nil || before.Query == nil || now.Query == nil {
		return ""
	}
	u := d.upgrade(before, now)
	was, is := u.From.Plan, u.To.Plan
	if len(is.Root.Nodes(logical.Kind.Stateful)) <= len(was.Root.Nodes(logical.Kind.Stateful)) {
		return ""
	}
	return strings.Join(logical.Compare(was, is).Changes, "; ")
}

// refuseRivalChanges refuses a stored step changes that two steps of the new version could continue. The one that starts empty skips or
// repeats events, so position must not decide.
func (d *deciding) refuseRivalChanges(o *part) {
	n := d.next[o]
	if n == nil || n.Kind != queryKind || !emitsChanges(n) || d.forced[o] || sameName(o, n) {
		return
	}
	code := codeOfQueries(d.fresh)
	for _, rival := range d.fresh {
		isNewChanges := d.former[rival] == nil && rival.Kind == queryKind && emitsChanges(rival)
		if !isNewChanges || !overlap(o.Downstream, rival.Downstream) {
			continue
		}
		if d.sameResult(o, rival) && slices.Equal(code[n], code[rival]) {
			d.fail("the stored %s may be the changes at %s or those at %s: add %s if the former is the older one, otherwise %s. "+
				"Flows that share one step changes need no flag", o.ID, n.of.At, rival.of.At, flag(Rename, o.ID+"="+n.ID), flag(Rename, o.ID+"="+rival.ID))
		}
	}
}

// rebuildChoice returns the flag that rebuilds a component, sink or view.
func rebuildChoice(name string) string { return "--rebuild " + quoted(name) }

// prepareQuery sets how the values of a query change.
func (d *deciding) prepareQuery(o, n *part, t *transfer) {
	u := d.upgrade(o, n)
	if u == nil || !o.keeps() {
		return
	}
	if returnsToTarget(o, n) {
		d.Warnings = append(d.Warnings, fmt.Sprintf("%s has written its new target before, which keeps the rows that were deleted in between: %s deletes them",
			n.ID, rebuildChoice(d.version.RebuildName(n.ID))))
	}
	n.Former = formerTargets(o, n)
	_, had := logical.Lists(u.From.Plan.Root)
	_, has := logical.Lists(u.To.Plan.Root)
	n.Expired = has && (o.Expired || !had)
	if u.Converts() {
		t.whole = u
	}
	note := ""
	switch {
	case u.Fills && d.rewritesSink(n):
		note = "; its sink gets all stored rows again, and keeps those with other keys"
	case u.Fills:
		note = "; its new target gets all rows, and keeps those with other keys"
	case u.Corrects:
		note = "; its result is corrected"
	case u.Output != nil || u.Result.Changes != nil:
		note = "; the edit applies to the rows that it writes from now on"
	}
	if i := slices.IndexFunc(d.Rows, func(r Row) bool { return r.State == n.ID && (r.Plan == IsKept || r.Plan == IsMoved) }); i >= 0 {
		d.Rows[i].Details += note
		d.warnOfRenamedColumns(o, n)
	}
}

// prepareView sets how the rows of a materialized view change.
func (d *deciding) prepareView(o *part, t *transfer) {
	if !d.followsQuery(o) || d.rebuilds(queryOf(d.stored, o)) {
		return
	}
	q := queryOf(d.stored, o)
	u := d.upgrade(q, d.next[q])
	if u == nil || u.Result.OtherKey != "" { // the query is refused
		return
	}
	t.order, t.retyping = nil, nil
	if !inPlace(u.Result.Key) {
		t.order = u.Result.Key
	}
	if u.Result.Moves {
		t.own = u.ConvertView
	}
}

// Finish calls put with the values that Convert has held back, because they are converted together. It must follow the calls of Convert
// for all stored values. put is as for Convert.
func (p *Plan) Finish(put func(next *state.Change, used bool)) error {
	if err := p.finishMerges(put); err != nil {
		return err
	}
	for _, id := range slices.Sorted(maps.Keys(p.routes)) {
		t := p.routes[id]
		if t.whole == nil {
			continue
		}
		err := t.whole.Finish(func(key string, value json.RawMessage) {
			put(&state.Change{Component: t.to, Key: key, Value: value, Written: t.written}, true)
		})
		if err != nil {
			return fmt.Errorf("the state of %s can't be converted: %w: change the query, or add %s", id, err, rebuildChoice(t.to))
		}
	}
	return nil
}
