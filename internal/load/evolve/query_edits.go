package evolve

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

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
	if differs != nil && !differs.readable {
		return differs
	}
	if added := d.addedStage(o, n); added != "" {
		return &difference{added, false}
	}
	why, readable := d.upgrade(o, n).PlanTarget(d.hasNewTarget(o, n), o.Expired)
	if why == "" && d.mayKeepObsoleteRows(o, n) {
		why = "its result has changed, and its new target may be the former one, which would keep obsolete rows"
	}
	switch {
	case why == "", differs != nil && readable:
		return differs
	case differs != nil:
		why = differs.what + "; " + why
	}
	return &difference{why, readable}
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

// refuseQuery refuses the state of a query or view, and says what each choice does to the target.
func (d *deciding) refuseQuery(o, n *part, from ref, s size, differs *difference) {
	if d.onlyStoresLookupTables(o, n) {
		var resets []string
		for _, stage := range d.stored {
			if stage.Kind == queryKind && stage.keeps() && !stage.Unused && lastStage(stage.ID) == lastStage(o.ID) {
				resets = append(resets, flag(Reset, stage.ID))
			}
		}
		d.refuse(from, s, "%s: %s. Add %s: it then loads its lookup tables again, and continues with the next event. "+
			"If the former version has stopped before its tables were loaded, run it once more first, because events wait in its state until then",
			o.ID, differs.what, strings.Join(resets, " "))
		return
	}
	last, name := find(d.fresh, lastStage(n.ID)), resultName(n.ID)
	if n.Kind == viewKind {
		last = queryOf(d.fresh, n)
	}
	isOnlyQuery := last != nil && last.ID == name+".sql" && find(d.fresh, name+".sql_2") == nil
	if !isOnlyQuery || rebuildName(d.version, last.ID) != name {
		name = n.ID
	}
	rebuilds, resets := "the rows in the sink stay, and new ones follow", "the rows in the sink stay, and new ones lack the input so far"
	mixes := func(target string) string {
		return "the edit only applies from now on, so the " + target + " mixes both versions if their results differ"
	}
	keeps := mixes("sink")
	switch {
	case last == nil:
	case viewOf(d.fresh, last) != nil:
		rebuilds, resets, keeps = "the view is corrected", "the view loses its rows", mixes("view")
	case emitsChanges(last):
		rebuilds, resets = "it emits no changes of that history, so those of a database since the former version has stopped are lost", ""
		keeps = "no change is lost, but the next change of each row has the former version's row as old, with null for a new field"
	case last.Query != nil && last.Query.Plan.Updating:
		rebuilds, resets = "the sink is corrected", "the sink's totals are overwritten by those of new input, and its other rows stay"
	}
	choices := []string{rebuildChoice(name) + " computes it again from the history of its sources: " + rebuilds}
	if differs.readable {
		choices = append(choices, flag(Rename, o.ID+"="+n.ID)+" keeps the stored values: "+keeps)
	}
	if resets != "" {
		choices = append(choices, flag(Reset, o.ID)+" starts it empty: "+resets)
	}
	d.refuse(from, s, "%s: %s. Add one of these flags:\n    %s", o.ID, differs.what, strings.Join(choices, "\n    "))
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
		if isNewChanges && overlap(o.Downstream, rival.Downstream) && d.sameResult(o, rival) && slices.Equal(code[n], code[rival]) {
			d.fail("the stored %s may be the changes at %s or those at %s: add %s if the former is the older one, otherwise %s. "+
				"Flows that share one step changes need no flag", o.ID, n.of.At, rival.of.At, flag(Rename, o.ID+"="+n.ID), flag(Rename, o.ID+"="+rival.ID))
		}
	}
}

// onlyStoresLookupTables reports whether a reset of a query loses nothing, because all its state is loaded again from its sources.
func (d *deciding) onlyStoresLookupTables(o, n *part) bool {
	if o.Query == nil || n.Query == nil || !o.Query.Traits().OnlyLooksUp || !n.Query.Traits().OnlyLooksUp {
		return false
	}
	canBeReplayed := func(spout *part) bool { return spout.Builtin && spout.Offsets }
	return !slices.ContainsFunc(sourcesOf(d.version, n.ID), func(id string) bool { return !canBeReplayed(find(d.fresh, id)) })
}

// rebuildChoice returns the flag that rebuilds a component, sink or view.
func rebuildChoice(name string) string { return "--rebuild " + quoted(name) }

// prepareQuery sets how the values of a query change.
func (d *deciding) prepareQuery(o, n *part, t *transfer) {
	u := d.upgrade(o, n)
	if u == nil || !o.keeps() {
		return
	}
	_, had := logical.Lists(u.From.Plan.Root)
	_, has := logical.Lists(u.To.Plan.Root)
	n.Expired = has && (o.Expired || !had)
	if u.Converts() {
		t.whole = u
	}
	note := ""
	switch {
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
