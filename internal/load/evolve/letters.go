package evolve

import (
	"maps"
	"slices"

	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/state"
)

// convertLetter has a dead letter follow its component. No edit deletes one.
func (p *Plan) convertLetter(c *state.Change, put func(next *state.Change, used bool)) (err error) {
	next := *c
	next.Value, err = deadletters.Rename(c.Value, func(former string) string {
		if id, stays := p.ids[former]; stays {
			return id
		}
		if slices.Contains(slices.Collect(maps.Values(p.ids)), former) { // another component has moved to its id
			return former + "~removed"
		}
		return former
	})
	if err == nil {
		put(&next, true)
	}
	return err
}

func (inv *Inventory) addLetter(c *state.Change) {
	if inv.letters == nil {
		inv.letters = map[string]int{}
	}
	inv.letters[deadletters.ReplayedBy(c.Value)]++
}

// checkLetters names the dead letters of a bolt that can't be replayed once rebuilt state has their rows, although a sink that appends has no
// other way to get them.
func (r *rebuilding) checkLetters(id string) {
	former := r.former(id)
	if former == nil || r.inv.letters[former.ID] == 0 {
		return
	}
	counts := func(c *plan.Component) bool { return r.branch[c.ID] && r.part(c.ID).stateful() }
	if sink := r.appendsAfter(id); sink != "" && r.version.LeadsTo(id, counts) {
		r.doubt("%s has dead letters that %s lacks, and a replay after the rebuild could count them twice: "+
			"first replay or drop them, in a run without the rebuild and the edits that need it", id, sink)
	}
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
