package evolve

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/query/job"
	"github.com/gstorm/gstorm/internal/query/sharing"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/state"
)

// The rest of this package only knows whole queries. This file then decides which of them read a view from its bolt (package sharing):
//
//   - A reader stays with the stored view as long as it keeps its state, and the view has what it needs.
//   - Otherwise it leaves, and its state gets a copy of the view's.
//   - A query joins a view only if both start empty. It would otherwise get retractions of rows that it has never had.

// sharedPlan is the part of a Plan about shared views.
type sharedPlan struct {
	stored, next sharing.Layout
	leaving      map[string]*job.Version // the stored readers whose state is kept as that of a whole query
	heirs        map[string][]string     // the queries that get copies of a bolt's dead letters, by its id
	written      int64                   // when the last value of the merger was written
	merger       *sharing.Merger         // has the values since the last Finish; nil: there are none
}

// Wire returns the version for which the plan was made, with the inputs and the plans that its queries have by their state.
func (p *Plan) Wire(version *plan.Plan) (*plan.Plan, error) {
	wired, err := p.shared.next.Wire(version)
	if err != nil {
		return nil, err
	}
	if wired, err = p.outdated.apply(wired); err != nil {
		return nil, err
	}
	return p.withFloors(wired)
}

func (inv *Inventory) layout() sharing.Layout {
	if inv.description == nil || inv.description.Shared == nil {
		return sharing.Layout{}
	}
	return *inv.description.Shared
}

// withoutViews returns the inventory as if all queries were whole.
func (inv *Inventory) withoutViews() *Inventory {
	layout := inv.layout()
	if layout.Views == nil {
		return inv
	}
	whole := *inv
	whole.components, whole.letters = maps.Clone(inv.components), maps.Collect(maps.All(inv.letters))
	for name := range layout.Views {
		delete(whole.components, sharing.BoltID(name))
	}
	for id, names := range layout.Readers {
		if h := inv.components[id]; h != nil {
			own := *h
			own.senders = slices.DeleteFunc(slices.Clone(h.senders), func(s sender) bool { return isViewIn(layout, s.Component) })
			whole.components[id] = &own
		}
		for _, name := range layout.Closure(names) {
			whole.letters[id] += inv.letters[sharing.BoltID(name)]
		}
	}
	return &whole
}

func isViewIn(l sharing.Layout, component string) bool {
	name, is := strings.CutSuffix(component, plan.ViewSuffix)
	return is && l.Views[name] != nil
}

// hasViews reports whether a version has a bolt for each stored view.
func (inv *Inventory) hasViews(version *plan.Plan) bool {
	for name := range inv.layout().Views {
		if c := version.Component(sharing.BoltID(name)); c == nil || !c.IsSharedView() {
			return false
		}
	}
	return true
}

// sharingViews adds the shared views to a plan of whole queries.
type sharingViews struct {
	*Plan
	inv     *Inventory
	version *plan.Plan // with the bolts of its views
	live    bool
	offered sharing.Layout            // that of the version
	usable  map[string]*sharing.Query // the stored views that can continue, with the new ids of their inputs
}

// shareViews is called when all else is decided. It returns the layout to store; nil: all queries are whole.
func (p *Plan) shareViews(inv *Inventory, version *plan.Plan, live bool) *sharing.Layout {
	s := &sharingViews{Plan: p, inv: inv, version: version, live: live, offered: sharing.LayoutOf(version), usable: map[string]*sharing.Query{}}
	p.shared = sharedPlan{
		stored: inv.layout(), next: sharing.Layout{Views: map[string]*sharing.Query{}, Readers: map[string][]string{}},
		leaving: map[string]*job.Version{}, heirs: map[string][]string{},
	}
	s.findUsable()
	for _, id := range slices.Sorted(maps.Keys(p.shared.stored.Readers)) {
		s.decideReader(id)
	}
	kept := maps.Clone(p.shared.next.Views)
	for _, id := range slices.Sorted(maps.Keys(s.offered.Readers)) {
		names := s.offered.Readers[id]
		startsEmpty := !slices.ContainsFunc(s.offered.Closure(names), func(name string) bool { return kept[name] != nil })
		if startsEmpty && s.isEmpty(id) {
			s.attach(id, names, s.offered)
		}
	}
	s.routeViews(kept)
	if len(p.shared.next.Views) == 0 {
		return nil
	}
	return &p.shared.next
}

func (s *sharingViews) findUsable() {
	stored := s.shared.stored
	for name, view := range stored.Views {
		renamed := *view
		renamed.Inputs = slices.Clone(view.Inputs)
		for i, in := range view.Inputs {
			renamed.Inputs[i].From = cmp.Or(s.ids[in.From], in.From)
		}
		if current := s.offered.Views[name]; current != nil && renamed.Continues(name, current) {
			s.usable[name] = &renamed
		}
	}
	for name := range stored.Views {
		if slices.ContainsFunc(stored.Closure([]string{name}), func(inner string) bool { return s.usable[inner] == nil }) {
			delete(s.usable, name)
		}
	}
}

func (s *sharingViews) hasRow(name string, plans ...string) bool {
	return slices.ContainsFunc(s.Rows, func(r Row) bool { return r.State == name && slices.Contains(plans, r.Plan) })
}

// isRebuilt reports whether the history passes through a bolt, or through a copy of it.
func (s *sharingViews) isRebuilt(id string) bool {
	return s.rebuild != nil && (slices.Contains(s.rebuild.Branch, id) || slices.Contains(s.rebuild.Copies, id))
}

// isEmpty reports whether a query starts without state, and without tuples or dead letters of the inputs that it has as a whole query.
func (s *sharingViews) isEmpty(id string) bool {
	for former, next := range s.ids {
		if next == id && s.inv.letters[former] > 0 {
			return false
		}
	}
	isHeir := slices.ContainsFunc(slices.Collect(maps.Values(s.shared.heirs)), func(heirs []string) bool { return slices.Contains(heirs, id) })
	return s.hasRow(id, IsNew, IsReset) && !s.hasRow(ref{id, carriedState}.String(), IsKept, IsMoved) && !s.isRebuilt(id) && !isHeir
}

func (s *sharingViews) attach(id string, names []string, from sharing.Layout) {
	s.shared.next.Readers[id] = names
	for _, name := range from.Closure(names) {
		s.shared.next.Views[name] = from.Views[name]
	}
}

// decideReader decides whether a stored reader stays with its views.
func (s *sharingViews) decideReader(former string) {
	names, t, id := s.shared.stored.Readers[former], s.routes[former], s.ids[former]
	if t == nil {
		return
	}
	if id != "" && s.hasRow(id, IsKept, IsMoved) && !s.isRebuilt(id) {
		q := sharing.QueryOf(s.version.Component(id))
		if q != nil && q.CanRead(names, s.usable) && (t.whole == nil || !q.ListsView(names)) {
			s.attach(id, names, sharing.Layout{Views: s.usable})
			return
		}
	}
	views := s.shared.stored.Closure(names)
	for _, name := range views {
		if bolt := sharing.BoltID(name); id != "" && s.inv.letters[bolt] > 0 {
			s.shared.heirs[bolt] = append(s.shared.heirs[bolt], id)
		}
	}
	isEmptied := s.begins && slices.Contains(s.rebuild.Branch, id)
	switch keepsState := t.states[""].component != "" || s.hasRow(id, IsKept, IsMoved); {
	case isEmptied:
	case keepsState:
		s.leave(former, views)
	case t.states[carriedState].used && s.hasTuplesOfViews(former):
		s.refuseTuples(former, former)
	}
}

func (s *sharingViews) hasTuplesOfViews(id string) bool {
	h := cmp.Or(s.inv.components[id], &holdings{})
	return slices.ContainsFunc(h.senders, func(from sender) bool { return isViewIn(s.shared.stored, from.Component) })
}

// leave gives a stored reader a copy of the state of some views.
func (s *sharingViews) leave(former string, views []string) {
	o := find(s.inv.description.Parts, former)
	if o == nil || o.Query == nil {
		return
	}
	s.shared.leaving[former] = &o.Query.Version
	waiting := []string{former}
	for _, name := range views {
		waiting = append(waiting, sharing.BoltID(name))
	}
	for _, id := range waiting {
		if len(cmp.Or(s.inv.components[id], &holdings{}).senders) > 0 {
			s.refuseTuples(former, id)
			return
		}
	}
	if i := slices.IndexFunc(s.Rows, func(r Row) bool { return r.State == s.ids[former] }); i >= 0 {
		s.Rows[i].Details += "; it gets its own copy of the view " + strings.Join(s.shared.stored.Readers[former], " and ")
	}
}

func (s *sharingViews) refuseTuples(reader, holder string) {
	if !s.live { // tuples in flight are finished first
		s.Refusals = append(s.Refusals, fmt.Sprintf("%s no longer shares the view %s, and the last checkpoint has tuples for %s: "+
			"run the former version, and stop it with --drain-limit long enough to finish them", reader, strings.Join(s.shared.stored.Readers[reader], " and "), holder))
	}
}

// routeViews adds the routes and the rows of the views' bolts. kept are those that continue.
func (s *sharingViews) routeViews(kept map[string]*sharing.Query) {
	rowOf := func(name, decision string) Row {
		row := Row{State: sharing.BoltID(name), Plan: decision, Details: "a view that several queries read"}
		if h := s.inv.components[row.State]; h != nil && h.sizes[""] != nil && decision != IsNew {
			row.Values, row.Bytes = h.sizes[""].values, h.sizes[""].bytes
		}
		return row
	}
	for name := range s.shared.stored.Views {
		id := sharing.BoltID(name)
		switch s.routes[id] = (&transfer{}); {
		case kept[name] != nil:
			s.routes[id], s.ids[id] = &transfer{to: id, fits: true}, id
			s.Rows = append(s.Rows, rowOf(name, IsKept))
		case s.shared.next.Views[name] != nil:
			s.Rows = append(s.Rows, rowOf(name, IsReset))
		default:
			s.Rows = append(s.Rows, rowOf(name, IsDropped))
		}
	}
	for name := range s.shared.next.Views {
		if s.shared.stored.Views[name] == nil {
			s.Rows = append(s.Rows, rowOf(name, IsNew))
		}
	}
	slices.SortStableFunc(s.Rows, func(a, b Row) int { return strings.Compare(a.State, b.State) })
}

// holdForMerge notes a value that a leaving reader needs. It reports whether the value is the reader's own, which Finish then converts.
func (p *Plan) holdForMerge(c *state.Change) (isOwn bool) {
	s := &p.shared
	isOwn = s.leaving[c.Component] != nil
	if len(s.leaving) == 0 || c.State != "" || !isOwn && !isViewIn(s.stored, c.Component) {
		return false
	}
	if s.merger == nil {
		s.merger = sharing.NewMerger(s.stored)
	}
	s.merger.Add(c.Component, c.Key, c.Value)
	s.written = max(s.written, c.Written)
	return isOwn
}

// finishMerges converts the values of the leaving readers.
func (p *Plan) finishMerges(put func(next *state.Change, used bool)) error {
	merger := p.shared.merger
	if p.shared.merger = nil; merger == nil {
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(p.shared.leaving)) {
		err := merger.Merge(id, p.shared.leaving[id], func(key string, value json.RawMessage) error {
			return p.convertVisible(&state.Change{Component: id, Key: key, Value: value, Written: p.shared.written}, put)
		})
		if err != nil {
			return fmt.Errorf("%s can't get its own copy of its views: %w: add %s", id, err, rebuildChoice(plan.ShortName(id)))
		}
	}
	return nil
}

// inheritLetter gives the queries that leave a view copies of one of its dead letters. It reports whether the letter itself stays.
func (p *Plan) inheritLetter(c *state.Change, put func(next *state.Change, used bool)) (stays bool, err error) {
	if len(p.shared.heirs) == 0 {
		return true, nil
	}
	bolt := deadletters.ComponentOf(c.Value)
	for _, heir := range p.shared.heirs[bolt] {
		inherited := *c
		if inherited.Key, inherited.Value, err = deadletters.CopyTo(c.Value, heir); err != nil {
			return false, err
		}
		put(&inherited, true)
	}
	return p.shared.heirs[bolt] == nil || p.routes[bolt].fits, nil
}
