package evolve

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/query/job"
)

// deciding makes the plan for one list of edits.
type deciding struct {
	matching
	*Plan
	inv     *Inventory
	version *plan.Plan
	edits   []edit
	live    bool
	filled  map[ref]bool // the new states that get stored values, or have a row already
	unused  []*part      // for the next description

	refusedQueries [][]refusedStage // see refuseQuery
}

// decide returns a plan without its description, and the parts of that.
func decide(inv *Inventory, p *plan.Plan, edits []edit, live bool) (*Plan, []*part) {
	fresh := describe(p)
	d := &deciding{
		matching: matching{
			stored: inv.storedParts(fresh), fresh: fresh,
			next: map[*part]*part{}, former: map[*part]*part{}, changed: map[*part]bool{}, forced: map[*part]bool{}, spouts: map[string]string{},
			upgrades: map[[2]*part]*job.Upgrade{},
		},
		Plan: &Plan{Rows: []Row{}, routes: map[string]*transfer{}, ids: map[string]string{}, replaced: map[string]bool{}},
		inv:  inv, version: p, edits: edits, live: live, filled: map[ref]bool{},
	}
	for _, o := range d.stored {
		o.anyKey = cmp.Or(inv.components[o.ID], &holdings{}).anyKey
	}
	for _, e := range edits {
		d.prepare(e)
	}
	d.pairAssumed()
	if len(edits) == 0 && inv.describes(fresh) {
		d.unique(func(o *part) bool { return !o.Unused }, func(o, n *part) bool { return o.ID == n.ID })
	}
	d.run()
	for o, n := range d.next {
		if d.ids[o.ID] = n.ID; d.forced[o] && o.Name != n.Name {
			n.Was = o.Name
		} else if o.Name == n.Name {
			n.Was = o.Was
		}
	}
	d.clearViews()
	d.keepEditMarks()
	for _, o := range d.stored {
		d.decidePart(o)
		d.decideResetTable(o)
		d.checkHeir(o)
		d.warnOfFormerRows(o)
		d.noteRereads(o)
		d.warnOfSkippedSteps(o)
		d.warnOfEditedSteps(o)
		d.refuseRivalChanges(o)
	}
	d.explainRefusedQueries()
	d.addNew()
	d.Warnings = append(d.Warnings, twins(fresh)...)
	slices.SortStableFunc(d.Rows, func(a, b Row) int { return strings.Compare(a.State, b.State) })
	d.foreign = slices.ContainsFunc(d.Rows, func(r Row) bool { return r.Values > 0 }) &&
		!slices.ContainsFunc(d.Rows, func(r Row) bool { return r.Plan == IsKept || r.Plan == IsMoved || r.Plan == IsReset })
	return d.Plan, slices.Concat(fresh, d.unused)
}

// prepare checks the names in an edit, and pairs the parts of a rename.
func (d *deciding) prepare(e edit) {
	o, n := find(d.stored, e.from.component), find(d.fresh, e.to.component)
	var known []string
	for _, s := range d.stored {
		for name := range d.statesOf(s) {
			known = append(known, s.ID, ref{s.ID, name}.String())
		}
		for _, a := range s.Aggregates {
			known = append(known, ref{s.ID, a.Name}.String())
		}
	}
	switch {
	case o == nil || e.from.state != "" && !slices.Contains(known, e.from.String()) && !slices.Contains(o.States, e.from.state):
		d.fail("%s: there is no stored state %s%s", e.flag(), e.from, choices(e.from.String(), known))
	case e.verb != Rename:
	case n == nil:
		_, err := (&gstorm.Topology{Components: d.components()}).Lookup(e.to.component)
		d.fail("%s: %v", e.flag(), err)
	case e.to.state != "" && !slices.Contains(n.States, e.to.state) && outputOf(n, e.to.state) == nil:
		d.fail("%s: %s has no state %s%s", e.flag(), n.ID, e.to.state, choices(e.to.state, n.States))
	case d.next[o] == n:
	case d.next[o] != nil || d.former[n] != nil:
		d.fail("%s: another --rename-state names one of these components", e.flag())
	case o.Kind != n.Kind && o.Kind != unknownKind:
		d.fail("%s: the stored state (%s) can't be read as %s", e.flag(), o, n)
	default:
		if o.Kind == unknownKind {
			id := o.ID
			*o = *n
			o.ID, o.Name, o.of, o.assumed = id, nameIn(id), nil, true
		}
		d.pair(o, n)
		d.forced[o] = true
	}
}

func (d *deciding) components() (list []gstorm.Component) {
	for _, n := range d.fresh {
		list = append(list, n.of.Component)
	}
	return list
}

func choices(name string, known []string) string {
	known = slices.Compact(slices.Sorted(slices.Values(known)))
	if near := gstorm.Nearest(name, known); near != "" {
		return fmt.Sprintf(", did you mean %s?", near)
	}
	return fmt.Sprintf(" (there are: %s)", cmp.Or(strings.Join(known, ", "), "none"))
}

// pairAssumed pairs the parts without a description by id.
func (d *deciding) pairAssumed() {
	var ids []string
	for _, o := range d.stored {
		if n := find(d.fresh, o.ID); o.assumed && n != nil && d.next[o] == nil && d.former[n] == nil {
			if d.pair(o, n); len(d.statesOf(o)) > 0 {
				ids = append(ids, o.ID)
			}
		}
	}
	if ids != nil {
		d.Warnings = append(d.Warnings, fmt.Sprintf("the stored state of %s has no description yet, so it is matched by id this once", strings.Join(ids, ", ")))
	}
}

// statesOf returns the states of a stored part that have values, or may have some when the topology stops.
func (d *deciding) statesOf(o *part) map[string]size {
	states := map[string]size{}
	h := cmp.Or(d.inv.components[o.ID], &holdings{})
	for name, s := range h.sizes {
		states[name] = *s
	}
	if timed := o.Kind == "window" || o.Kind == "join" || o.Kind == "match"; timed && states[""] == h.keyless { // it only has their watermark
		delete(states, "")
	}
	if d.live && !o.Unused {
		delete(states, carriedState)
		delete(states, outboxState)
		for _, name := range o.ownStates() {
			states[name] = cmp.Or(states[name], size{})
		}
	}
	return states
}

// ownStates returns the states that the description shows.
func (d *part) ownStates() []string {
	states := slices.Clone(d.States)
	if d.keeps() || d.Offsets {
		states = append(states, "")
	}
	if d.Timers {
		states = append(states, timersState)
	}
	return states
}

// reads reports whether a new part would be given the values of a state.
func (d *part) reads(name string) bool {
	if name == outboxState { // Go code can implement gstorm.Writer without a declaration
		return d.Kind == sinkKind || d.Kind == codeKind && d.of.Implementation.Type == gstorm.NativeImplementation
	}
	return slices.Contains(d.ownStates(), name) || name == "" || name == carriedState
}

// nameOfState returns what the user calls a state of the part.
func (d *part) nameOfState(name string) ref {
	if d.Class == "persistent_aggregate" && slices.Contains(d.States, name) {
		name = ""
	}
	return ref{d.ID, name}
}

// clearing returns the edit that deletes a state; nil: there is none. Tuples that wait are only deleted with their component if that is dropped.
func (d *deciding) clearing(r ref) *edit {
	for i, e := range d.edits {
		whole := e.from.state == "" && (e.verb == Drop || r.state != carriedState && r.state != outboxState)
		if e.verb != Rename && e.from.component == r.component && (e.from.state == r.state || whole) {
			return &d.edits[i]
		}
	}
	return nil
}

func (d *deciding) fail(format string, args ...any) {
	if reason := fmt.Sprintf(format, args...); !slices.Contains(d.Refusals, reason) {
		d.Refusals = append(d.Refusals, reason)
	}
}

func (d *deciding) refuse(r ref, s size, format string, args ...any) {
	d.fail(format, args...)
	d.addRow(Row{State: r.String(), Plan: IsRefused, Values: s.values, Bytes: s.bytes, Details: "see the error"})
}

func (d *deciding) addRow(r Row) { d.Rows = append(d.Rows, r) }

// decidePart decides about all states of a stored part.
func (d *deciding) decidePart(o *part) {
	n := d.next[o]
	t := &transfer{states: map[string]route{}, spout: o.Kind == spoutKind, rewinds: d.rewinds(o), keepsOrigin: d.keepsOrigin(o), keepsSlot: d.keepsSlot(o)}
	d.routes[o.ID] = t
	var differs *difference
	if n != nil {
		t.to = n.ID
		if differs = d.editOf(o, n); d.forced[o] && differs != nil && differs.readable {
			differs = nil
		}
		t.fits = differs == nil
	}
	states := d.statesOf(o)
	for _, name := range slices.Sorted(maps.Keys(states)) {
		t.states[name] = d.decideState(o, name, states[name], differs, t)
	}
	if _, has := states[""]; t.fits && !o.assumed && (!has || t.states[""].used) {
		d.prepareConversion(o, n, t, has)
	} else if t.fits {
		t.order = keyOrder(o, n)
	}
}

// decideState adds the row of a stored state, and returns where its values go.
func (d *deciding) decideState(o *part, name string, s size, differs *difference, t *transfer) route {
	n, from, to := d.next[o], o.nameOfState(name), name
	row := Row{State: from.String(), Values: s.values, Bytes: s.bytes, Details: detailsOf(o, name)}
	if i := slices.IndexFunc(d.edits, func(e edit) bool { return e.verb == Rename && name != "" && e.from == ref{o.ID, name} }); i >= 0 {
		to = d.edits[i].to.state
	}
	read := n != nil && n.reads(to)
	clears := d.clearing(ref{o.ID, name})
	switch {
	case clears != nil && clears.verb == Drop && read && differs == nil && name != carriedState && name != outboxState:
		d.refuse(from, s, "%s: the new version uses %s. To start it empty, write %s", clears.flag(), from, flag(Reset, clears.from.String()))
	case clears != nil && read && clears.verb == Reset, clears == nil && differs != nil && o.Kind == "match" && name == "":
		row.Plan = IsReset
		if clears == nil {
			d.Warnings = append(d.Warnings, fmt.Sprintf("%s has changed %s, so its partial matches are discarded", from, differs.what))
		}
		d.fill(row, n, to)
	case clears != nil:
		row.Plan = IsDropped
		d.addRow(row)
	case name == carriedState:
		return d.decideCarried(o, row)
	case read && differs != nil && name != outboxState:
		d.refuseChange(o, n, from, s, differs)
		d.filled[ref{n.ID, to}] = true
	case read && d.filled[ref{n.ID, to}]:
		d.refuse(from, s, "%s would get the values of two stored states: add %s", ref{n.ID, to}, flag(Drop, ref{o.ID, to}.String()))
	case read:
		return d.keep(o, name, to, row)
	case n == nil && !o.Unused && len(d.suspects(o)) > 0:
		d.refuseGuess(o, from, s)
	default:
		return d.orphan(o, name, row, t)
	}
	return route{}
}

func detailsOf(o *part, name string) string {
	if name == carriedState {
		return "tuples in flight"
	}
	return o.String()
}

// fill adds the row of a state that the new version has.
func (d *deciding) fill(row Row, n *part, name string) {
	d.filled[ref{n.ID, name}] = true
	if to := n.nameOfState(name).String(); to != row.State {
		row.State, row.From = to, row.State
	}
	if row.Details = detailsOf(n, name) + strings.TrimPrefix(row.Details, detailsOf(d.former[n], name)); row.Plan == IsKept && row.From != "" {
		row.Plan = IsMoved
	}
	d.addRow(row)
}

func (d *deciding) keep(o *part, name, to string, row Row) route {
	n, from := d.next[o], o.nameOfState(name)
	if name == timersState {
		d.warnOfTimers(o, n)
	}
	if o.Kind == spoutKind && !o.assumed {
		d.keepSource(o, n)
	}
	if slices.Contains(n.States, to) {
		version := max(cmp.Or(d.inv.components[o.ID], &holdings{}).versions[name], 1)
		if err := n.of.CheckStateVersion(to, version); err != nil {
			d.refuse(from, size{row.Values, row.Bytes}, "%v; or add %s to start it empty", err, flag(Reset, from.String()))
			d.filled[ref{n.ID, to}] = true
			return route{}
		}
		if declared := n.of.StateVersion(to); declared != version {
			row.Details += fmt.Sprintf(", migrated from version %d to %d", version, declared)
		}
	}
	switch {
	case o.needsGroup() && o.Group != n.Group && !d.movesWithSlot(o, n):
		d.fail("the offsets of spout %s only apply to the group %s, and it has the group %s now: set its option group to %[2]s, or add %[4]s", n.ID, o.Group, n.Group, flag(Reset, o.ID))
	case name == timersState && d.lacksInput(o, d.next[o], name) != "":
		d.fail("%s has tuples that wait for timers, and %s: run the former version until they are handled, or add %s", o.ID, d.lacksInput(o, d.next[o], name), flag(Reset, from.String()))
	case o.Unused:
		warning := fmt.Sprintf("%s is used again, and lacks the input of the time in which it was not: %s starts it empty", from, flag(Reset, from.String()))
		if n.Kind != spoutKind && n.Kind != sinkKind {
			warning += ", and " + rebuildChoice(n.ID) + " computes it again"
		}
		d.Warnings = append(d.Warnings, warning)
	case o.hasOtherSourceThan(n):
		d.Warnings = append(d.Warnings, fmt.Sprintf("spout %s had the source %s and has %s now: what it has no offsets for is read as new input", n.ID, secrets.URL(o.Target), secrets.URL(n.Target)))
	case o.Upstream != n.Upstream:
		row.Details += ", after other steps than before"
	}
	row.Plan = IsKept
	d.fill(row, n, to)
	return route{n.ID, to, true}
}

// hasOtherSourceThan reports whether a stored spout has read another source than its successor, which would not notice that.
func (d *part) hasOtherSourceThan(next *part) bool {
	checksItsSource := next.of.CapturedTables() != nil
	return d.Kind == spoutKind && !d.assumed && d.Target != next.Target && !checksItsSource
}

func (d *deciding) refuseChange(o, n *part, from ref, s size, differs *difference) {
	if o.Kind == queryKind || d.followsQuery(o) {
		d.refuseQuery(o, n, from, s, differs)
		return
	}
	if n.Kind == viewKind && n.Target != "" { // after a reset, the file would only get the rows that change
		d.refuse(from, s, "%s has changed %s (stored: %s; now: %s): add %s to compute it again from the history of its sources", o.ID, differs.what, o, n, rebuildChoice(n.ID))
		return
	}
	keep := ""
	if differs.readable {
		keep = fmt.Sprintf(", or %s if the stored values still apply", flag(Rename, o.ID+"="+n.ID))
	}
	if n.Kind != spoutKind {
		keep += d.orRebuild(n)
	} else {
		keep += ". After a reset its consumers count its input again, unless you add --rebuild NAME for each"
	}
	was := ""
	if o.String() != n.String() {
		was = fmt.Sprintf(" (stored: %s; now: %s)", o, n)
	}
	d.refuse(from, s, "%s has changed %s%s: add %s to start it empty%s", o.ID, differs.what, was, flag(Reset, o.ID), keep)
}

// orRebuild returns the last choice in the refusal of a bolt's state.
func (d *deciding) orRebuild(n *part) string {
	return ", or " + rebuildChoice(n.ID) + d.writeFlag(n) + " to compute it again from the history of its sources"
}

// refuseGuess refuses a stored part that may have become a new one.
func (d *deciding) refuseGuess(o *part, from ref, s size) {
	var ids, flags []string
	for _, n := range d.suspects(o) {
		ids, flags = append(ids, n.ID), append(flags, flag(Rename, o.ID+"="+n.ID))
	}
	if o.Kind == spoutKind {
		d.refuse(from, s, "spout %s is gone, and the new spout %s has no offsets, so input may be counted again: add %s if it reads the same source, or %s if it does not",
			o.ID, strings.Join(ids, " or "), strings.Join(flags, " or "), flag(Drop, o.ID))
		return
	}
	d.refuse(from, s, "the stored %s (%s) may or may not be the new version's %s: add %s to keep its state, or %s to delete it",
		o.ID, o, strings.Join(ids, " or "), strings.Join(flags, " or "), flag(Drop, o.ID))
}

// decideCarried decides about the tuples that the last checkpoint has carried for a bolt.
func (d *deciding) decideCarried(o *part, row Row) route {
	n, why := d.next[o], "the new version has no such bolt"
	if n != nil {
		why = d.lacksInput(o, n, carriedState)
	}
	for step := d.newStepBefore(n); why != "" && step != nil; step = d.newStepBefore(step) {
		if d.lacksInput(o, step, carriedState) == "" {
			n, why = step, ""
		}
	}
	if why == "" && d.callsDiffer(o) {
		why = "the query passes other columns along with its calls now"
	}
	if why != "" {
		from := ref{o.ID, carriedState}
		d.refuse(from, size{row.Values, row.Bytes}, "the last checkpoint has tuples for %s, and %s: run the former version, and stop it with --drain-limit long enough to finish them, or give up stuck ones by gstorm failed; "+
			"or add %s to lose them",
			o.ID, why, flag(Drop, from.String()))
		return route{}
	}
	row.Plan = IsKept
	d.fill(row, n, carriedState)
	return route{n.ID, carriedState, true}
}

// newStepBefore returns the new bolt without state that is the only input of a part and feeds nothing else, as an added filter; nil: there is none.
func (d *deciding) newStepBefore(n *part) *part {
	if n == nil || len(n.of.Inputs) != 1 {
		return nil
	}
	in := n.of.Inputs[0]
	step := find(d.fresh, in.From)
	if step == nil || step.Kind == spoutKind || d.former[step] != nil {
		return nil
	}
	if step.stateful() || step.of.FeedsBack() || len(step.of.Consumers[in.StreamID()]) != 1 {
		return nil
	}
	return step
}

// lacksInput returns why a new part can't take the tuples in a state of a stored one; "": it can.
func (d *deciding) lacksInput(o, n *part, name string) string {
	for _, s := range cmp.Or(d.inv.components[o.ID], &holdings{}).senders {
		if s.state != name || s.Component == gstorm.SystemComponent && n.Timers {
			continue
		}
		from := s.Component
		if find(d.stored, from) != nil {
			from = d.ids[from]
		}
		i := slices.IndexFunc(n.of.Inputs, func(in gstorm.Input) bool { return in.From == from && in.StreamID() == s.Stream })
		if i < 0 {
			return fmt.Sprintf("it no longer has their input, the stream %s of %s", s.Stream, s.Component)
		}
		fields := inputFields(d.version, n.of.Inputs[i])
		if slices.ContainsFunc(fields, func(f string) bool { return !slices.Contains(s.Fields, f) }) || name == timersState && !slices.Equal(fields, s.Fields) {
			return fmt.Sprintf("they have the fields (%s), not (%s)", strings.Join(s.Fields, ", "), strings.Join(fields, ", "))
		}
	}
	return ""
}

// orphan keeps a state that the new version does not use. It stays with its component if that fits, and otherwise gets an id that no component has.
func (d *deciding) orphan(o *part, name string, row Row, t *transfer) route {
	holder := t.to
	if !t.fits {
		if t.parked == "" {
			t.parked = o.ID
			for i := 1; find(d.fresh, t.parked) != nil || t.parked != o.ID && find(slices.Concat(d.stored, d.unused), t.parked) != nil; i++ {
				t.parked = fmt.Sprintf("%s~%d", o.ID, i)
			}
			parked := *o
			parked.ID, parked.Unused = t.parked, true
			d.unused = append(d.unused, &parked)
		}
		holder = t.parked
	}
	stays := ref{holder, o.nameOfState(name).state}
	if row.Plan = IsOrphaned; stays.String() != row.State {
		row.State, row.From = stays.String(), row.State
	}
	d.addRow(row)
	hint := ""
	if n := d.next[o]; t.fits && slices.Contains(o.States, name) {
		if i := slices.IndexFunc(n.States, func(s string) bool { return !slices.Contains(o.States, s) }); i >= 0 {
			hint = fmt.Sprintf("If it is called %s now, %s keeps its values; ", n.States[i], flag(Rename, ref{o.ID, name}.String()+"="+ref{n.ID, n.States[i]}.String()))
		}
	}
	d.Warnings = append(d.Warnings, fmt.Sprintf("the topology no longer uses the state %s (%s): its values are kept. %s%s deletes them", stays, detailsOf(o, name), hint, flag(Drop, stays.String())))
	return route{component: holder, state: name}
}

// addNew adds the rows of the states that start empty.
func (d *deciding) addNew() {
	for _, n := range d.fresh {
		for _, name := range n.ownStates() {
			if d.filled[ref{n.ID, name}] {
				continue
			}
			row := Row{State: n.nameOfState(name).String(), Plan: IsNew, Details: n.String()}
			if o := d.former[n]; o != nil && d.routes[o.ID].fits && slices.Contains(o.ownStates(), name) && d.clearing(ref{o.ID, name}) == nil {
				row.Plan = IsKept // it is empty
			}
			d.addRow(row)
		}
	}
}
