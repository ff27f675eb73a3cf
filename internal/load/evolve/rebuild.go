package evolve

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/consent"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/query/job"
)

// rebuilding adds a rebuild to the plan of a version. To the matching, a rebuild is a reset of each bolt in its branch.
type rebuilding struct {
	*Plan
	inv     *Inventory
	version *plan.Plan
	live    bool
	parts   []*part // of the next description
	traits  map[string]job.Traits

	requests []edit
	branch   map[string]bool // true: the bolt gets all history; false: only that of its tables
	spec     *plan.Rebuild
	doubts   []consent.Doubt // why the result may differ from that of a version that had always run
	compared []string        // see Recompute; nil: the rebuild writes
}

// decideWithRebuild is decide for all edits, and for the rebuild that the checkpoint has.
func decideWithRebuild(inv *Inventory, p *plan.Plan, edits []edit, live bool) (*Plan, []*part) {
	r := &rebuilding{inv: inv.afterRebuild(), version: p, live: live, traits: map[string]job.Traits{}, branch: map[string]bool{}}
	var others []edit
	for _, e := range edits {
		if e.rebuilds() {
			r.requests = append(r.requests, e)
		} else {
			others = append(others, e)
		}
	}
	r.Plan, r.parts = decide(r.inv, p, others, live)
	mistakes := r.findBranch()
	if resets := r.resets(); len(resets) > 0 {
		r.Plan, r.parts = decide(r.inv, p, slices.Concat(others, resets), live)
	}
	r.Refusals = append(r.Refusals, mistakes...)
	r.phase = inv.progress.Phase
	r.rebuildSettings, _ = rebuildSettingsOf(p.Config) // makePlan has checked them
	r.findTableConsumers()
	if len(r.branch) > 0 {
		r.begin()
	}
	if running := inv.rebuild(); running != nil && running.Progress.Phase < plan.Rebuilt {
		r.meet(running, others)
	}
	if r.spec != nil {
		r.addExitRows()
		r.askConsent()
	}
	r.keepFloors()
	r.keepSinces()
	r.markMixedOutputs()
	r.warnOfPartialInput(others)
	r.warnOfEarlierChanges()
	r.warnOfFlushedWindows()
	r.warnOfEndedTime()
	r.noteOffers()
	slices.SortStableFunc(r.Rows, func(a, b Row) int { return strings.Compare(a.State, b.State) })
	return r.Plan, r.parts
}

func (r *rebuilding) refuse(format string, args ...any) {
	if reason := fmt.Sprintf(format, args...); !slices.Contains(r.Refusals, reason) {
		r.Refusals = append(r.Refusals, reason)
	}
}

func (r *rebuilding) doubt(reason consent.Reason, format string, args ...any) {
	if d := (consent.Doubt{Reason: reason, Text: fmt.Sprintf(format, args...)}); !slices.Contains(r.doubts, d) {
		r.doubts = append(r.doubts, d)
	}
}

func (r *rebuilding) part(id string) *part { return find(r.parts, id) }

// former returns the stored part that has become a component; nil: there is none.
func (r *rebuilding) former(id string) *part {
	for _, o := range r.inv.storedParts(r.parts) {
		if r.ids[o.ID] == id {
			return o
		}
	}
	return nil
}

// stored returns what the checkpoint has of the part that has become a component.
func (r *rebuilding) stored(id string) *holdings {
	return cmp.Or(r.inv.components[cmp.Or(r.former(id), &part{}).ID], &holdings{})
}

func (r *rebuilding) traitsOf(id string) job.Traits {
	if _, known := r.traits[id]; !known {
		r.traits[id] = job.TraitsOf(&r.version.Component(id).Component)
	}
	return r.traits[id]
}

func (r *rebuilding) members() []string { return slices.Sorted(maps.Keys(r.branch)) }

// edgesFrom returns the subscriptions to a component's streams.
func (r *rebuilding) edgesFrom(id string) (edges []plan.Edge) {
	consumers := r.version.Component(id).Consumers
	for _, stream := range slices.Sorted(maps.Keys(consumers)) {
		for _, c := range consumers[stream] {
			edges = append(edges, plan.Edge{From: id, Stream: stream, To: c.Component})
		}
	}
	return edges
}

// isOutput reports whether a bolt takes results out of the topology: a sink, a view, standing queries, or a last bolt without state.
func (r *rebuilding) isOutput(id string) bool {
	n := r.part(id)
	return n.Kind == sinkKind || n.Kind == viewKind || n.of.RunsQueries() || len(n.of.Consumers) == 0 && !n.stateful()
}

// named returns the bolts that a name stands for. That of a sink or view stands for the bolts that feed it, and for the queries that read the view.
func (r *rebuilding) named(name string) (ids []string, err error) {
	p := r.version
	c := cmp.Or(p.Component(name+".sink"), p.Component(name+gstorm.WriterSuffix), p.Component(name), p.Component(name+".sql"), p.Component(r.ids[name]))
	if sink := p.SinkOfTable(name); sink != nil && (c == nil || c.Kind == gstorm.SpoutKind) {
		c = sink
	}
	namesFlow := c != nil && isFlowQuery(c) // steps inside other flows are views, whose generated names may equal its id
	for _, reader := range p.Components {
		if !namesFlow && slices.Contains(r.traitsOf(reader.ID).Views, strings.ToLower(plan.ShortName(name))) {
			ids = append(ids, reader.ID)
		}
	}
	switch {
	case c == nil && ids != nil:
		return ids, nil
	case c == nil:
		var known []string
		for _, other := range p.Components {
			if other.Kind == gstorm.BoltKind {
				known = append(known, plan.ShortName(other.ID))
			}
			if p.SinkOfTable(other.TableName()) != nil {
				known = append(known, other.TableName())
			}
		}
		return nil, fmt.Errorf("there is no query, bolt, sink or view %s%s", name, choices(name, known))
	case c.Kind == gstorm.SpoutKind:
		return nil, fmt.Errorf("%s is a source: name the query or the bolt that reads it", name)
	case !r.isOutput(c.ID):
		return append(ids, c.ID), nil
	}
	for _, e := range p.EdgesInto(c.ID) {
		if p.Component(e.From).Kind == gstorm.BoltKind {
			ids = append(ids, e.From)
		}
	}
	if ids == nil && len(p.Component(c.Inputs[0].From).CapturedTables()) > 0 {
		return nil, fmt.Errorf("%s gets captured changes as they are, so there is nothing to compute: --resnapshot TABLE has the spout emit a table again", name)
	}
	if ids == nil {
		return nil, fmt.Errorf("%s gets the tuples of a spout as they are, so there is nothing to compute: %s has the spout emit them again", name, flag(Reset, c.Inputs[0].From))
	}
	return ids, nil
}

// findBranch adds the requested bolts to the branch, with all after them up to the outputs, and all before them that nothing else needs.
func (r *rebuilding) findBranch() (mistakes []string) {
	for _, e := range r.requests {
		ids, err := r.named(e.from.component)
		if err != nil {
			mistakes = append(mistakes, fmt.Sprintf("%s: %v", e.flag(), err))
		}
		for _, id := range ids {
			r.branch[id] = true
		}
	}
	for size := 0; size < len(r.branch); {
		size = len(r.branch)
		for _, c := range r.version.Components {
			if c.Kind == gstorm.SpoutKind || c.Reloads() || r.isOutput(c.ID) {
				continue
			}
			follows := slices.ContainsFunc(c.Inputs, func(in gstorm.Input) bool { return r.branch[in.From] })
			shared := len(c.Consumers) == 0 || slices.ContainsFunc(r.edgesFrom(c.ID), func(e plan.Edge) bool { return !r.branch[e.To] })
			if follows || !shared {
				r.branch[c.ID] = true
			}
		}
	}
	return mistakes
}

// resets returns the edits that empty the branch, and that resolve the refusals about it.
func (r *rebuilding) resets() (edits []edit) {
	for _, o := range r.inv.storedParts(r.parts) {
		id, paired := r.ids[o.ID]
		switch {
		case paired && r.branch[id]:
			edits = append(edits, edit{verb: Reset, from: ref{component: o.ID}, implied: true})
			if r.hasCarried(o.ID) {
				edits = append(edits, edit{verb: Reset, from: ref{o.ID, carriedState}})
			}
		case paired && o.Kind == viewKind && r.branch[r.part(id).of.Inputs[0].From] && (o.Shape != r.part(id).Shape || !slices.Equal(o.Key, r.part(id).Key)):
			edits = append(edits, edit{verb: Reset, from: ref{component: o.ID}})
		case !paired && slices.ContainsFunc(r.members(), func(member string) bool { return r.replaces(member, o) }):
			edits = append(edits, edit{verb: Drop, from: ref{component: o.ID}, implied: true})
		}
	}
	return edits
}

// replaces reports whether a bolt of the branch leads to the same outputs as a stored bolt that has no successor.
func (r *rebuilding) replaces(id string, o *part) bool {
	_, paired := r.ids[o.ID]
	n := r.part(id)
	return !paired && !o.Unused && o.Kind != spoutKind && o.Kind != sinkKind && (o.ID == id || overlap(o.Downstream, n.Downstream) || o.Kind == n.Kind && openEnded(o, n))
}

// rebuilds reports whether a stored part is emptied for a rebuild, which also corrects its view.
func (d *deciding) rebuilds(o *part) bool {
	return slices.ContainsFunc(d.edits, func(e edit) bool { return e.implied && e.from.component == o.ID })
}

func (r *rebuilding) hasCarried(storedID string) bool {
	return !r.live && r.inv.HasCarried(storedID)
}

// HasCarried reports whether the checkpoint has tuples that a component has not handled, by its stored id.
func (inv *Inventory) HasCarried(id string) bool {
	return cmp.Or(inv.components[id], &holdings{}).sizes[carriedState] != nil
}

// startsEmpty reports whether a component has state, and gets no stored one.
func (r *rebuilding) startsEmpty(id string) bool {
	return slices.ContainsFunc(r.Rows, func(row Row) bool { return row.State == id && (row.Plan == IsNew || row.Plan == IsReset) })
}

// findTableConsumers adds the queries and joins that start empty, and would miss the rows that their tables have emitted before.
func (r *rebuilding) findTableConsumers() {
	for _, c := range r.version.Components {
		if r.branch[c.ID] || !r.startsEmpty(c.ID) {
			continue
		}
		edges := r.version.EdgesInto(c.ID)
		if slices.ContainsFunc(edges, func(e plan.Edge) bool { return r.isTable(e) && r.hasPast(e.From) && r.hasOffsets(e.From) }) {
			r.branch[c.ID] = false
		}
	}
	for _, c := range r.version.Components { // a lookup then gets its table from the earlier stage that loads it
		stage, function := splitCall(c.ID)
		if function != "" && r.onlyLoadsTables(stage) && r.onlyLoadsTables(r.edgesFrom(c.ID)[0].To) {
			r.branch[c.ID] = false
		}
	}
}

// onlyLoadsTables reports whether a bolt is in the branch without getting the history of its events.
func (r *rebuilding) onlyLoadsTables(id string) bool {
	getsAllHistory, isMember := r.branch[id]
	return isMember && !getsAllHistory
}

// begin plans the rebuild of the branch.
func (r *rebuilding) begin() {
	r.spec = &plan.Rebuild{Branch: r.members(), Replays: map[string]plan.Replay{}, Watermarks: map[string]int64{}, Written: map[string]int64{}, Digests: map[string]string{}}
	for _, e := range r.requests {
		r.spec.Names = append(r.spec.Names, e.from.component)
		if e.verb == RebuildAnyway {
			r.accepted = slices.Concat(r.accepted, consent.All())
		}
	}
	r.spec.Lossy = r.accepted.Has(consent.Gaps)
	r.rebuild, r.begins, r.written = r.spec, true, r.inv.written
	for _, id := range r.spec.Branch {
		if _, function := splitCall(id); !r.branch[id] && function == "" {
			r.spec.Names = append(r.spec.Names, r.version.RebuildName(id))
		}
		r.spec.Digests[id] = r.digestOf(id)
		r.addEntries(id)
		r.addRows(id)
	}
	r.addTaps()
	r.spec.Names = slices.Compact(slices.Sorted(slices.Values(r.spec.Names)))
	if r.compared != nil {
		r.addComparedExits()
	} else {
		r.addExits()
	}
	for _, id := range slices.Concat(r.spec.Branch, r.spec.Copies) {
		r.check(id)
		r.noteResetFiles(id)
		r.noteRangedResets(id)
		r.checkLetters(id)
		r.addWatermark(id)
	}
	r.repairs = map[string]string{}
	for i := range r.version.Components {
		if c := &r.version.Components[i]; c.Kind == gstorm.SpoutKind {
			r.repairs[c.ID] = r.version.RepairFlags(c)
		}
		if r.version.FeedsVersions(r.version.Components[i].ID) {
			r.versionSpouts = append(r.versionSpouts, r.version.Components[i].ID)
		}
	}
	r.warnOfSiblings()
	r.warnOfSharedCode()
}

// warnOfSharedCode names the results outside the branch that stem from the same code as those inside. No plan can tell whether it was edited.
func (r *rebuilding) warnOfSharedCode() {
	for _, id := range slices.Concat(r.spec.Copies, r.spec.Branch) {
		isShared := slices.Contains(r.spec.Copies, id) || r.branch[id] && r.part(id).isDeclaredFunction()
		if r.part(id).Builtin || !isShared {
			continue
		}
		isSameCode := func(before string) bool { return slices.Contains(withSameCode(r.parts, id), before) }
		var others, flags []string
		for _, n := range r.parts {
			isRebuilt := slices.ContainsFunc(r.outputs(), func(e plan.Edge) bool { return e.To == n.ID })
			if isTable := n.of != nil && (n.Kind == sinkKind || n.Kind == viewKind); isTable && !isRebuilt && slices.ContainsFunc(r.upstream(n.ID), isSameCode) {
				others, flags = append(others, plan.ShortName(n.ID)), append(flags, flag(Rebuild, plan.ShortName(n.ID)))
			}
		}
		if !r.part(id).isDeclaredFunction() {
			flags = []string{flag(Rebuild, id)}
		}
		if others != nil {
			r.Warnings = append(r.Warnings, fmt.Sprintf("the code of %s also leads to %s, which this rebuild leaves alone: if you have edited that code, %s computes all its results again",
				id, strings.Join(others, ", "), strings.Join(flags, " ")))
		}
	}
}

// warnOfSiblings names the outputs that are only rebuilt because they share the last step before a requested one.
func (r *rebuilding) warnOfSiblings() {
	isRequested := func(id string) bool {
		return slices.Contains(r.spec.Names, plan.ShortName(id)) || slices.Contains(r.spec.Names, r.part(id).of.TableName())
	}
	for _, own := range r.outputs() {
		if !isRequested(own.To) || r.part(own.From).stateful() {
			continue
		}
		var siblings []string
		for _, other := range r.outputs() {
			if !isRequested(other.To) && slices.Contains(r.upstream(other.From), own.From) {
				siblings = append(siblings, plan.ShortName(other.To))
			}
		}
		if siblings != nil {
			r.siblings = append(r.siblings, fmt.Sprintf("%s gets its rows directly from %s, so the rebuild includes %s: to rebuild only %[1]s, give it a last step of its own, such as a filter that keeps all rows",
				plan.ShortName(own.To), own.From, strings.Join(siblings, ", ")))
		}
	}
	r.Warnings = append(r.Warnings, r.siblings...)
}

// addRows marks the states of a bolt in the branch.
func (r *rebuilding) addRows(id string) {
	found := false
	for i := range r.Rows {
		row := &r.Rows[i]
		if parseRef(row.State).component != id || row.Plan == IsDropped || row.Plan == IsRefused {
			continue
		}
		found = true
		if r.branch[id] {
			row.Plan = IsRebuilt
		} else {
			row.Details += "; its tables are loaded"
		}
	}
	if !found && r.part(id).Kind == queryKind && strings.HasSuffix(id, ".sql") {
		r.Rows = append(r.Rows, Row{State: id, Plan: IsRebuilt, Details: "a query without state"})
	}
}

// askConsent makes refusals of the doubts, or warnings if the user has accepted them.
func (r *rebuilding) askConsent() {
	for _, doubt := range r.doubts {
		r.Plan.doubt(doubt)
	}
}

func (p *Plan) doubt(d consent.Doubt) {
	if p.doubted = append(p.doubted, d); p.accepted.Has(d.Reason) {
		p.Warnings = append(p.Warnings, d.Text)
		return
	}
	p.Refusals = append(p.Refusals, fmt.Sprintf("%s. To accept that, add %s", d.Text, d.Reason.Flag()))
}

// Doubts returns why the result of the plan's rebuild may differ from that of a version that had always run, whether the user accepts that or not.
func (p *Plan) Doubts() []consent.Doubt { return p.doubted }

// Recompute returns the plan of a rebuild whose results are compared with some sinks and views. Each of them must have one input, and version
// must have whole queries. The plan only has its Rebuild, its Doubts and what Survey needs. Its error says why no result can be computed.
func Recompute(stored *Inventory, version *plan.Plan, outputs []string) (*Plan, error) {
	c, err := rebuildSettingsOf(version.Config)
	if err != nil {
		return nil, err
	}
	if running := stored.rebuild(); running != nil && running.Progress.Phase < plan.Rebuilt {
		return nil, fmt.Errorf("the rebuild of %s is not complete", strings.Join(running.Names, ", "))
	}
	inv := stored.withoutViews().afterRebuild()
	r := &rebuilding{inv: inv, version: version, traits: map[string]job.Traits{}, branch: map[string]bool{}, compared: outputs}
	r.Plan, r.parts = decide(inv, version, nil, false)
	r.Refusals, r.Warnings, r.rebuildSettings = nil, nil, rebuildSettings{since: c.since, accepted: consent.All()}
	r.comparesParts = c.accepted.Has(consent.Gaps)
	for _, output := range outputs {
		for _, id := range r.upstream(output)[1:] {
			if err := r.addCompared(id); err != nil {
				return nil, err
			}
		}
	}
	r.begin()
	r.askConsent()
	r.described.Parts = r.parts
	r.spec.Names, r.spec.Compares = outputs, true
	r.openRows = map[string]*history.Bound{}
	for _, exit := range r.spec.Exits {
		r.noteOpenRows(exit)
		if _, isCopy := r.spec.Replays[exit.From]; isCopy { // the hidden tasks run with the first bolt of the branch
			r.spec.Branch = append(r.spec.Branch, exit.To)
		}
	}
	if len(r.Refusals) > 0 {
		return nil, errors.New(r.Refusals[0])
	}
	return r.Plan, nil
}

// addCompared adds a bolt to the branch of Recompute. For a spout, the error says that the checkpoint does not tell what it has read.
func (r *rebuilding) addCompared(id string) error {
	n := r.part(id)
	hasOtherOffsets := slices.ContainsFunc(r.Rows, func(row Row) bool { return row.State == id && row.Plan == IsRefused })
	switch {
	case n.Kind != spoutKind:
		r.branch[id] = true
	case n.of.Reloads() || n.Class == "empty":
	case !r.hasOffsets(id):
		return fmt.Errorf("spout %s can't be read again", id)
	case !r.hasPast(id) || hasOtherOffsets:
		return fmt.Errorf("the checkpoint has no offsets of spout %s", id)
	case startsLate(n):
		r.doubt(consent.Source, "spout %s has not read its source from the beginning", id)
	}
	return nil
}

// FormerID returns the id under which a component of the version is stored; "": it is new.
func (p *Plan) FormerID(id string) string {
	for stored, next := range p.ids {
		if next == id {
			return stored
		}
	}
	return ""
}
