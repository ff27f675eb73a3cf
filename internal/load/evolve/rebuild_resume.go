package evolve

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/model/consent"
	"github.com/gstorm/gstorm/internal/model/plan"
)

// digestOf returns what must stay the same of a bolt until its rebuild is complete; "": the version has no such bolt.
func (r *rebuilding) digestOf(id string) string {
	n := r.part(id)
	if n == nil || n.of == nil {
		return ""
	}
	texts := []string{stepOf(n), optionsText(plainOptions(n.of.Implementation.Options), "sql"), string(encode([]any{n.Key, n.Aggregates, n.States}))}
	for _, e := range slices.Concat(r.version.EdgesInto(id), r.edgesFrom(id)) {
		from := r.version.Component(e.From)
		texts = append(texts, string(encode([]any{e, from.Outputs[e.Stream].Fields, r.upstream(e.From)})))
	}
	return digest(texts...)
}

// meet decides about a rebuild that is not complete: it resumes, or it is begun again, or resets abandon it.
func (r *rebuilding) meet(running *plan.Rebuild, edits []edit) {
	name := strings.Join(running.Names, ", ")
	cleared := func(id string) bool {
		return slices.ContainsFunc(edits, func(e edit) bool { return e.verb != Rename && e.from == ref{component: id} })
	}
	left := slices.DeleteFunc(slices.Clone(running.Branch), func(id string) bool { // their states would stay incomplete
		next, paired := r.ids[id]
		return !paired || r.branch[next] || cleared(id)
	})
	ended := len(left) < len(running.Branch) && !slices.ContainsFunc(left, func(id string) bool { return r.part(r.ids[id]).stateful() })
	edited := slices.ContainsFunc(running.Branch, func(id string) bool { return r.digestOf(id) != running.Digests[id] || cleared(id) }) ||
		slices.ContainsFunc(slices.Collect(maps.Keys(running.Replays)), cleared)
	restarts := slices.ContainsFunc(running.Branch, func(id string) bool { return r.branch[cmp.Or(r.ids[id], id)] })
	if ended && running.Progress.Phase == plan.Replaying {
		r.dropped = running.Branch
	}
	switch {
	case ended && restarts:
		r.restart(running)
	case ended:
		r.Warnings = append(r.Warnings, fmt.Sprintf("the rebuild of %s is abandoned, so its sinks lack the input since it began", name))
	case edited:
		r.refuse("the rebuild of %s is not complete, and this version changes what it reads, computes or writes: run the former version until it is complete, or add %s to start it again",
			name, rebuildFlags(Rebuild, running.Names))
	case r.spec != nil:
		r.refuse("the rebuild of %s is not complete, and %s needs another one: wait until it is complete, or add %s to start both together",
			name, strings.Join(r.spec.Names, ", "), rebuildFlags(Rebuild, running.Names))
	default:
		r.rebuild = running
		hasCode := slices.ContainsFunc(running.Branch, func(id string) bool { return !r.part(id).Builtin })
		if hasCode && running.Progress.Phase == plan.Replaying {
			r.Warnings = append(r.Warnings, fmt.Sprintf("the rebuild of %s resumes with your code as it is now. If that was edited meanwhile, the result mixes both versions: add %s to start again",
				name, rebuildFlags(Rebuild, running.Names)))
		}
		for i, row := range r.Rows {
			if slices.Contains(running.Branch, parseRef(row.State).component) {
				r.Rows[i].Plan, r.Rows[i].Details = IsRebuilt, row.Details+"; the rebuild resumes"
			}
		}
	}
}

func rebuildFlags(verb string, names []string) string {
	flags := make([]string, len(names))
	for i, name := range names {
		flags[i] = flag(verb, name)
	}
	return strings.Join(flags, " ")
}

// restart has the new rebuild continue what the sinks have, which an earlier rebuild has kept stale.
func (r *rebuilding) restart(running *plan.Rebuild) {
	gated := func(sink string) bool {
		return slices.ContainsFunc(running.Exits, func(e plan.Exit) bool { return cmp.Or(r.ids[e.To], e.To) == sink })
	}
	for _, exit := range r.spec.Exits {
		if !exit.Upserts && !r.afterWindows(exit.From) {
			r.doubt(consent.Unwritten, "%s would never get the results that the unfinished rebuild has not written yet", exit.To)
		}
	}
	for id, watermark := range running.Watermarks {
		if running.Progress.Phase == plan.Replaying && r.ids[id] != "" && r.version.LeadsTo(r.ids[id], func(c *plan.Component) bool { return gated(c.ID) }) {
			r.spec.Watermarks[r.ids[id]] = watermark
		}
	}
}
