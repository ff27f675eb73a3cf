package evolve

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/model/consent"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/sql/logical"
	"github.com/gstorm/gstorm/state"
)

// convertLetter has a dead letter follow its component. No edit deletes one.
func (p *Plan) convertLetter(c *state.Change, put func(next *state.Change, used bool)) (err error) {
	next := *c
	next.Value, err = deadletters.Rename(c.Value, func(former string) string {
		if id, stays := p.ids[former]; stays {
			return id
		}
		if p.replaced[former] || slices.Contains(slices.Collect(maps.Values(p.ids)), former) { // another component has its id
			return former + "~removed"
		}
		return former
	}, func(id string) bool { return p.rereads[id] })
	if err != nil {
		return err
	}
	stays, err := p.inheritLetter(&next, put)
	if stays {
		put(&next, true)
	}
	return err
}

// checkHeir keeps the dead letters of a stored bolt from a new bolt that only has its id. If the bolt may have become one of several, the user decides.
func (d *deciding) checkHeir(o *part) {
	isGenerated := o.Name == "" || stageSuffix.MatchString(o.ID)
	if d.next[o] != nil || o.assumed || o.Unused || !isGenerated || d.inv.letters[o.ID] == 0 {
		return
	}
	d.replaced[o.ID] = find(d.fresh, o.ID) != nil
	var flags []string
	for _, n := range d.suspects(o) {
		flags = append(flags, flag(Rename, o.ID+"="+n.ID))
	}
	if len(flags) > 1 && d.clearing(ref{component: o.ID}) == nil {
		d.fail("%s has dead letters, and several bolts of the new version are like it: add %s for the one that is to replay them, or %s for none. "+
			"Generated ids follow the order in the file; names of steps avoid this", o.ID, strings.Join(flags, " or "), flag(Drop, o.ID))
	}
}

// noteRereads records the components that get the rows of a stored spout again, because its offsets are reset.
func (d *deciding) noteRereads(o *part) {
	t := d.routes[o.ID]
	offsets, hasOffsets := t.states[""]
	isReset := t.spout && t.to != "" && (t.rewinds || hasOffsets && !offsets.used)
	if !isReset {
		return
	}
	if d.rereads == nil {
		d.rereads = map[string]bool{}
	}
	for _, n := range d.fresh {
		if n.ID == t.to || d.version.LeadsTo(t.to, func(c *plan.Component) bool { return c.ID == n.ID }) {
			d.rereads[n.ID] = true
		}
	}
}

func (inv *Inventory) addLetter(c *state.Change) {
	if inv.letters == nil {
		inv.letters = map[string]int{}
	}
	inv.letters[deadletters.ReplayedBy(c.Value)]++
}

// checkLetters names the dead letters of a bolt that can't be replayed once rebuilt state has their rows, although a sink that appends, or a
// result that is not rebuilt, has no other way to get them.
func (r *rebuilding) checkLetters(id string) {
	former := r.former(id)
	if former == nil || r.inv.letters[former.ID] == 0 {
		return
	}
	counts := func(c *plan.Component) bool { return r.branch[c.ID] && r.part(c.ID).stateful() }
	if sink := r.appendsAfter(id); sink != "" && r.version.LeadsTo(id, counts) {
		r.doubt(consent.Unwritten, "%s has dead letters that %s lacks, and a replay after the rebuild could count them twice: "+
			"first replay or drop them, in a run without the rebuild and the edits that need it", id, sink)
	}
	countsOrWrites := func(c *plan.Component) bool { return r.part(c.ID).stateful() || r.part(c.ID).Kind == sinkKind }
	isShared := slices.Contains(r.spec.Copies, id) && r.compared == nil
	if !isShared || !r.version.LeadsTo(id, counts) || !r.leadsPastBranch(id, countsOrWrites) {
		return
	}
	problem := fmt.Sprintf("%s has dead letters that can't be replayed after the rebuild, so the results that it leaves out would keep lacking their rows: "+
		"first replay or drop them, in a run without the rebuild", id)
	if r.since == "" { // without that flag, released versions have started
		r.Warnings = append(r.Warnings, problem)
		return
	}
	r.doubt(consent.Unwritten, "%s", problem)
}

// leadsPastBranch reports whether a bolt leads to one for which is returns true, on a way that avoids the branch.
func (r *rebuilding) leadsPastBranch(id string, is func(*plan.Component) bool) bool {
	return slices.ContainsFunc(r.edgesFrom(id), func(e plan.Edge) bool {
		next := r.version.Component(e.To)
		return !r.branch[e.To] && !next.FeedsBack() && (is(next) || r.leadsPastBranch(e.To, is))
	})
}

// appendsAfter returns an output that appends what a bolt emits, with no state between them, and gets nothing of the history; "": there is none.
func (r *rebuilding) appendsAfter(id string) string {
	for queue := []string{id}; len(queue) > 0; queue = queue[1:] {
		for _, e := range r.edgesFrom(queue[0]) {
			isFilled := slices.ContainsFunc(r.Rows, func(row Row) bool { return row.State == e.To && row.Plan == IsFilled })
			switch next := r.part(e.To); {
			case r.isOutput(e.To) && !r.exitOf(e).Upserts && !isFilled:
				return e.To
			case !next.stateful() && !next.of.FeedsBack():
				queue = append(queue, e.To)
			}
		}
	}
	return ""
}

// warnOfSkippedSteps names a new step, such as a filter, that the waiting rows of a bolt never pass, because an old one is between them.
func (d *deciding) warnOfSkippedSteps(o *part) {
	hasCarried := cmp.Or(d.inv.components[o.ID], &holdings{}).sizes[carriedState] != nil
	n := d.next[o]
	if n == nil || o.assumed || d.inv.letters[o.ID] == 0 && !hasCarried {
		return
	}
	if hasCarried {
		d.warnOfSkippedCondition(o, n)
	}
	for d.newStepBefore(n) != nil {
		n = d.newStepBefore(n)
	}
	for _, step := range d.fresh {
		isNew := d.former[step] == nil || d.former[step].ID != step.ID || hasMoreFilters(d.former[step], step)
		mayFilter := step != n && !step.stateful() && (step.Kind == codeKind || step.Class == "filter")
		if isNew && mayFilter && d.version.LeadsTo(step.ID, func(c *plan.Component) bool { return c.ID == n.ID }) {
			d.Warnings = append(d.Warnings, fmt.Sprintf("the dead letters or unfinished tuples of %s are past the new step in %s, so it does not apply to them: "+
				"give up and drop those that it should remove, or put it directly before their step, after a shuffle or a second group_by", d.next[o].ID, step.ID))
			return
		}
	}
}

func hasMoreFilters(o, n *part) bool {
	return o.Filters != nil && n.Filters != nil && *n.Filters > *o.Filters
}

// warnOfSkippedCondition names a new condition before a function of SQL, whose unfinished calls have not passed it.
func (d *deciding) warnOfSkippedCondition(o, n *part) {
	before, now := stageBefore(d.stored, o), stageBefore(d.fresh, n)
	if before == nil || now == nil {
		return
	}
	for _, filter := range now.Query.Plan.All(logical.Filter) {
		if !slices.ContainsFunc(before.Query.Plan.All(logical.Filter), func(was *logical.Node) bool { return was.About == filter.About }) {
			d.Warnings = append(d.Warnings, fmt.Sprintf("the unfinished calls of %s are past the new step %q, so it does not apply to them: "+
				"in a run of the former version, give up those that it should remove by gstorm failed, and drop them", n.ID, filter.About))
			return
		}
	}
}
