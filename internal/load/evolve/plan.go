package evolve

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/tables"
	"github.com/gstorm/gstorm/internal/query/sharing"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/selection"
)

// What happens to a state: the values of Row.Plan.
const (
	IsKept     = "kept"
	IsNew      = "new"      // it starts empty
	IsMoved    = "moved"    // it is kept under another name
	IsOrphaned = "orphaned" // it stays in the checkpoints, and is not used
	IsReset    = "reset"    // its values are deleted, and it starts empty
	IsDropped  = "dropped"  // its values are deleted
	IsRefused  = "refused"  // the new version must not start

	IsRebuilt = "rebuilt" // it is computed again from the history of its sources
	// These are about the sinks and views of a rebuild.
	IsCorrected = "corrected" // it gets the result of the history by key
	IsContinued = "continued" // it gets no result of the history
	IsFilled    = "filled"    // it gets all
)

// Row says what happens to one state.
type Row struct {
	// State is its name in the new version, or the stored one if it has none there: COMPONENT, or COMPONENT/STATE.
	State   string `json:"state"`
	Plan    string `json:"plan"`
	From    string `json:"from,omitempty"` // the stored name, if it is another one
	Values  uint64 `json:"values"`         // that are stored
	Bytes   uint64 `json:"bytes"`          // of their keys and values
	Details string `json:"details,omitempty"`
}

// Plan is what a version of a topology does with stored state.
type Plan struct {
	Rows     []Row    `json:"states"`             // sorted by name
	Warnings []string `json:"warnings,omitempty"` // what the user should know although the version may start
	Refusals []string `json:"refusals,omitempty"` // why it must not, each with the flags that resolve it

	rebuildPlan
	shared    sharedPlan
	outdated  outdatedQueries
	described description          // Survey completes its rebuild
	current   bool                 // the stored description is the same
	routes    map[string]*transfer // by stored component
	ids       map[string]string    // the new id of each stored component that has one
	rereads   map[string]bool      // see noteRereads
	replaced  map[string]bool      // see checkHeir
	migrating map[string]bool      // the bolts whose declared states have another version than the stored ones
	foreign   bool

	editedQueries []EditedQuery
	editedSteps   []string
}

// RefusedError says that a version of a topology would misread stored state, or count input again.
type RefusedError struct{ Reasons []string }

// Error has a line for each reason.
func (e *RefusedError) Error() string {
	return "the topology does not fit its stored state, which is unchanged:\n  " + strings.Join(e.Reasons, "\n  ")
}

// Err returns a *RefusedError if the version must not start.
func (p *Plan) Err() error {
	if len(p.Refusals) == 0 {
		return nil
	}
	return &RefusedError{p.Refusals}
}

// Foreign reports whether there is stored state, and the version uses none of it: it is probably that of another topology.
func (p *Plan) Foreign() bool { return p.foreign }

// Moved returns the id that a stored component has in the version, if that is another one.
func (p *Plan) Moved(component string) (id string, moved bool) {
	id, known := p.ids[component]
	return id, known && id != component
}

// Description returns the value to store with the state, once it is converted. current says that it is stored already.
func (p *Plan) Description() (value state.Change, current bool) {
	next := p.described
	if next.Rebuild != nil && slices.ContainsFunc(next.Rebuild.Exits, func(e plan.Exit) bool { return e.Range != nil }) {
		next.Format = rangeFormat
	}
	return state.Change{Component: state.Description, Key: selection.NoKey, Value: encode(next)}, p.current
}

// Make returns the plan of a version for the state of a stopped topology. The setting gstorm.StateEdits has the user's edits; the error
// is about its form.
func Make(inv *Inventory, p *plan.Plan) (*Plan, error) { return makePlan(inv, p, false) }

// MakeLive is Make for a topology that runs until the change. States that are empty now may have values by then, and tuples in flight are
// finished first.
func MakeLive(inv *Inventory, p *plan.Plan) (*Plan, error) { return makePlan(inv, p, true) }

// Check returns the plan of a version for the values that read visits.
func Check(p *plan.Plan, read func(visit func(*state.Change) error) error) (*Plan, error) {
	var inv Inventory
	if err := read(inv.Add); err != nil {
		return nil, err
	}
	return Make(&inv, p)
}

// makePlan returns the plan that fills the new tables from the history, if that needs no consent.
func makePlan(stored *Inventory, version *plan.Plan, live bool) (*Plan, error) {
	edits, err := editsOf(version.Config)
	if err != nil {
		return nil, err
	}
	if _, err := rebuildSettingsOf(version.Config); err != nil {
		return nil, err
	}
	made, err := planEdits(stored, version, edits, live)
	if err != nil || made.Err() != nil || len(made.unfilled) == 0 {
		return made, err
	}
	return withFills(made, func(fills []edit) (*Plan, error) {
		return planEdits(stored, version, slices.Concat(edits, fills), live)
	})
}

func planEdits(stored *Inventory, version *plan.Plan, edits []edit, live bool) (*Plan, error) {
	inv := stored.withoutViews()
	p, err := sharing.Whole(version)
	if err != nil {
		return nil, err
	}
	before := cmp.Or(inv.description, &description{})
	pending := slices.DeleteFunc(slices.Clone(edits), inv.hasApplied)
	first := inv.description == nil && len(inv.components) == 0
	if first {
		pending = nil // a first run has nothing to edit
	}
	made, parts := decideWithOutdated(inv, p, pending, live)
	for _, e := range edits { // the same command line after another change
		mayHelp := made.Err() != nil || e.rebuilds() && made.editedSteps != nil
		if e.stamped || !inv.hasApplied(e) || !mayHelp {
			continue
		}
		again, with := decideWithOutdated(inv, p, append(slices.Clone(pending), e), live)
		isEdited := func(code string) bool { return slices.Contains(made.editedSteps, code) } // also by a file that the code loads
		if len(again.Refusals) < len(made.Refusals) || e.rebuilds() && slices.ContainsFunc(again.calls, isEdited) {
			made, parts, pending = again, with, append(pending, e)
		}
	}
	for _, e := range edits {
		if e.rebuilds() && first {
			made.Warnings = append(made.Warnings, e.flag()+" is ignored, because there is no stored state: each spout starts where its options say")
		}
		if e.rebuilds() && !e.stamped && slices.Contains(before.Done, e.key) && !made.hasRebuildOf(e.from.component) {
			made.Warnings = append(made.Warnings, e.flag()+" was applied to this code before, and is ignored: to rebuild once more, first run without it, or add --set "+gstorm.RebuildID+" with a new value")
		}
	}
	if made.rebuild != nil && !made.begins {
		edits = append(edits, rebuildsOf(before.Done)...) // its flag must not start it again after a run without it
	}
	edits = slices.DeleteFunc(slices.Clone(edits), func(e edit) bool { return e.fills })
	next := description{Format: format, Parts: parts, Done: doneAfter(before.Done, edits), Rebuild: made.rebuild}
	if next.Rebuild != nil {
		next.Format = rebuildFormat
	}
	if next.Shared = made.shareViews(stored, version, live); next.Shared != nil {
		next.Format = sharedFormat
	}
	made.described, made.migrating = next, map[string]bool{}
	for i := range p.Components {
		made.migrating[p.Components[i].ID] = inv.needsMigration(&p.Components[i])
	}
	made.current = bytes.Equal(encode(next), encode(before)) && len(pending) == 0 && made.rebuild == nil // a later phase deletes hidden state
	return made, nil
}

// hasApplied reports whether an edit is ignored because an earlier run has had it. The reset of a sink only writes the same rows again,
// so without a stamp it applies each time.
func (inv *Inventory) hasApplied(e edit) bool {
	if inv.description == nil || !slices.Contains(inv.description.Done, e.key) {
		return false
	}
	stored := find(inv.description.Parts, e.from.component)
	resetsSink := e.verb == Reset && e.from.state == "" && stored != nil && stored.Kind == sinkKind
	return e.stamped || !resetsSink
}

// hasRebuildOf reports whether the version begins or resumes the rebuild of a name.
func (p *Plan) hasRebuildOf(name string) bool {
	return p.rebuild != nil && slices.Contains(p.rebuild.Names, name)
}

// IgnoresRebuilds reports whether the last run had the flag of a rebuild, so that the next one ignores the same flag.
func (inv *Inventory) IgnoresRebuilds() bool {
	isUnstamped := func(e edit) bool { return !e.stamped }
	return inv.description != nil && slices.ContainsFunc(rebuildsOf(inv.description.Done), isUnstamped)
}

// Unchanged reports whether a version has the components that the stored description has, and no edits to apply. Its plan then does not depend
// on the values of the states that it declares, which need not be in the inventory.
func (inv *Inventory) Unchanged(p *plan.Plan) bool {
	edits, err := editsOf(p.Config)
	if inv.description == nil || inv.description.Rebuild != nil || err != nil || slices.ContainsFunc(edits, func(e edit) bool { return !inv.hasApplied(e) }) {
		return false
	}
	whole, err := sharing.Whole(p)
	if err != nil || !inv.hasViews(p) || !inv.describes(describe(whole)) {
		return false
	}
	return !slices.ContainsFunc(p.Components, func(c plan.Component) bool { return inv.needsMigration(&c) })
}

// describes reports whether the stored description has exactly these parts in use.
func (inv *Inventory) describes(fresh []*part) bool {
	var stored []part
	for _, o := range cmp.Or(inv.description, &description{}).Parts {
		if !o.Unused {
			stored = append(stored, *o)
			stored[len(stored)-1].Was = ""
			stored[len(stored)-1].Expired = false
			stored[len(stored)-1].Earlier = ""
			stored[len(stored)-1].Lost = nil
			stored[len(stored)-1].Former = nil
			stored[len(stored)-1].Floor = nil
			stored[len(stored)-1].Since = ""
			stored[len(stored)-1].Mixed, stored[len(stored)-1].MixedUntil = false, 0
			stored[len(stored)-1].EditedAt = nil
			if n := find(fresh, o.ID); n != nil {
				stored[len(stored)-1].Filters, stored[len(stored)-1].Steps = n.Filters, n.Steps
			}
		}
	}
	return bytes.Equal(encode(stored), encode(fresh))
}

func (inv *Inventory) needsMigration(c *plan.Component) bool {
	h := cmp.Or(inv.components[c.ID], &holdings{})
	return slices.ContainsFunc(declaredStates(c), func(name string) bool { return c.StateVersion(name) != max(h.versions[name], 1) })
}

// storedParts returns copies of the described parts, and a part for each component that is stored without a description. fresh are the new parts.
func (inv *Inventory) storedParts(fresh []*part) (parts []*part) {
	described := map[string]bool{}
	for _, o := range cmp.Or(inv.description, &description{}).Parts {
		stored := *o
		parts, described[o.ID] = append(parts, &stored), true
	}
	for _, id := range slices.Sorted(maps.Keys(inv.components)) {
		if described[id] {
			continue
		}
		o := &part{ID: id, Name: nameIn(id), Kind: unknownKind}
		n := find(fresh, id)
		if n != nil && inv.hasOnlyFormerBatches(n) {
			continue
		}
		if n != nil {
			o = new(*n)
		} else if inv.components[id].offsets {
			o.Kind = spoutKind
		}
		o.of, o.assumed = nil, true
		parts = append(parts, o)
	}
	return parts
}

// hasOnlyFormerBatches reports whether a new sink with a key has the id of one that was removed before the last version. Only the numbers of
// that sink's batches are left, and these say nothing about the new table.
func (inv *Inventory) hasOnlyFormerBatches(n *part) bool {
	if inv.description == nil || n.Kind != sinkKind || n.of == nil {
		return false
	}
	_, isKeyed := tables.SinkKey(&n.of.Component)
	return isKeyed && len(inv.components[n.ID].sizes) == 0
}

func find(parts []*part, id string) *part {
	if i := slices.IndexFunc(parts, func(d *part) bool { return d.ID == id }); i >= 0 {
		return parts[i]
	}
	return nil
}

// twins returns a warning for each group of unnamed states that only their order tells apart.
func twins(fresh []*part) (warnings []string) {
	groups := map[string][]string{}
	for _, n := range fresh {
		if n.Name == "" && n.stateful() && (n.Opaque || !n.Builtin) {
			same := *n
			same.ID, same.Steps = "", nil
			key := string(encode(same))
			groups[key] = append(groups[key], n.ID)
		}
	}
	for _, ids := range groups {
		if len(ids) > 1 {
			warnings = append(warnings, fmt.Sprintf("%s differ only in code, so reordering them would swap their states: give them names", strings.Join(ids, " and ")))
		}
	}
	slices.Sort(warnings)
	return warnings
}
