package launch

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"

	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/internal/load/budget"
	"github.com/gstorm/gstorm/internal/load/evolve"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/selection"
)

// Selective is an optional interface of host.Commits whose Load only reads the values of the worker's own tasks.
type Selective interface {
	// LoadSelected is Load for another selection.
	LoadSelected(of selection.Selection, f func(*state.Change) error) (number uint64, err error)
}

// Sectioned is an optional interface of host.Commits that can leave large parts of the state in its files.
type Sectioned interface {
	// LoadSections is Load without the values that section gets; see disk.Store.LoadSections. memory is for sorting.
	LoadSections(selects spill.Selector, memory int64, f func(*state.Change) error, section func(*spill.Section)) (number uint64, err error)
}

// sortingShare is the part of the state's memory budget with which a store sorts its changes, and mostSorting its limit in bytes.
const sortingShare, mostSorting = 8, 128 << 20

// evolving is a host.Commits that gives a version of a topology the state of an earlier one. Values are converted as they are loaded, and the first
// checkpoint stores the conversion. So a version that does not start leaves the state as it was.
type evolving struct {
	host.Commits
	version *plan.Plan
	own     selection.Selection
	log     *slog.Logger
	leads   bool              // this worker logs the plan
	letters *deadletters.List // nil: there are none
	wired   *plan.Plan        // the version as it runs, with its shared views; it is set after makePlan
	sorting int64             // the memory of Sectioned; 0: no state is read in place

	plan     *evolve.Plan
	loaded   uint64         // the number of the checkpoint for which the plan was made
	last     uint64         // that of the last checkpoint which this worker has stored
	pending  bool           // the description is not stored yet
	converts bool           // the plan may change values
	first    []state.Change // what the first checkpoint adds; nil: it is not computed yet
}

func newEvolving(commits host.Commits, p *plan.Plan, letters *deadletters.List, o *Options) *evolving {
	e := &evolving{Commits: commits, version: p, log: o.Logger, leads: true, letters: letters}
	if o.Share != nil {
		e.own, e.leads = selection.Of(p, o.Share.Tasks), slices.Contains(o.Share.Tasks, 1)
	}
	_, isSectioned := commits.(Sectioned)
	hasAllTasks := o.Share == nil || len(o.Share.Tasks) == len(p.Tasks)
	if !isSectioned || !hasAllTasks || !ReadsInPlace(p) || o.Spill == nil {
		return e
	}
	if spills := budget.OfWorker(p.Config, o.SpillDir, o.Spill); spills != nil { // what is read in place must be able to spill
		e.sorting = min(spills.Budget/sortingShare, mostSorting)
	}
	return e
}

// readInPlace is read, but leaves the large parts of some states to section. selects may be nil for none.
func (e *evolving) readInPlace(of selection.Selection, selects spill.Selector, f func(*state.Change) error, section func(*spill.Section)) (uint64, error) {
	if e.sorting == 0 || selects == nil {
		return e.read(of, f)
	}
	return e.Commits.(Sectioned).LoadSections(selects, e.sorting, f, section)
}

// read loads a selection of the values, or more.
func (e *evolving) read(of selection.Selection, f func(*state.Change) error) (uint64, error) {
	if s, ok := e.Commits.(Selective); ok {
		return s.LoadSelected(of, f)
	}
	return e.Commits.Load(f)
}

// reread is read for the checkpoint of the plan.
func (e *evolving) reread(of selection.Selection, f func(*state.Change) error) error {
	return e.checkNumber(e.read(of, f))
}

// checkNumber returns the error of a read, or one if that has found another checkpoint than that of the plan.
func (e *evolving) checkNumber(number uint64, err error) error {
	if err == nil && number != e.loaded {
		return fmt.Errorf("%w: another worker has stored a checkpoint while this one read the state", host.ErrAnew)
	}
	return err
}

// Load implements host.Commits. It follows makePlan.
func (e *evolving) Load(f func(*state.Change) error) (uint64, error) { return e.load(nil, f, nil) }

// LoadInPlace is Load, but leaves in the files what the plan keeps as it is.
func (e *evolving) LoadInPlace(f func(*state.Change) error, section func(*spill.Section)) (uint64, error) {
	return e.load(e.staysInPlace, f, section)
}

// staysInPlace reports whether a component can read the stored values of a section as they are.
func (e *evolving) staysInPlace(s *spill.Section) bool {
	_, name := declarationOf(s)
	return readsSection(e.wired.Component(s.Component), s) && e.plan.KeepsValuesOf(s.Component, name)
}

func (e *evolving) load(inPlace spill.Selector, f func(*state.Change) error, section func(*spill.Section)) (uint64, error) {
	of := e.own
	if e.converts {
		of = nil // keys and components may change
	}
	// With sections, this load also collects the changes for the first checkpoint: a second read would close their files, or scan all their values.
	converted := &conversion{plan: e.plan, isNoted: e.pending && e.sorting > 0}
	mayBeForeign := e.converts
	converted.use = func(next *state.Change) error {
		if mayBeForeign && !e.own.Has(next) {
			return nil
		}
		return f(next)
	}
	if err := e.checkNumber(e.readInPlace(of, inPlace, converted.add, section)); err != nil {
		return e.loaded, err
	}
	mayBeForeign = true
	err := converted.finish()
	if converted.isNoted && err == nil {
		e.first = converted.changes()
	}
	return e.loaded, err
}

// makePlan decides what becomes of the state. The error is an *evolve.RefusedError if the state does not fit.
func (e *evolving) makePlan(connectors evolve.Surveyor) (err error) {
	inv := &evolve.Inventory{}
	_, isPartial := e.Commits.(Selective)
	isOnlyCounted := func(s *spill.Section) bool { // the version lacks the bolts of its shared views so far
		return s.IsOfQuery() || readsSection(e.version.Component(s.Component), s)
	}
	if e.loaded, err = e.readInPlace(selection.Of(e.version, nil), isOnlyCounted, inv.Add, inv.AddSection); err != nil {
		return err
	}
	if e.converts = !inv.Unchanged(e.version); isPartial && e.converts {
		inv = &evolve.Inventory{}
		if e.loaded, err = e.read(nil, inv.Add); err != nil {
			return err
		}
	}
	if e.plan, err = evolve.Make(inv, e.version); err != nil {
		return err
	}
	e.plan.Survey(connectors, true)
	if err := e.plan.Err(); err != nil {
		return err
	}
	_, current := e.plan.Description()
	if e.pending = !current; e.leads {
		e.logPlan()
	}
	if e.pending && e.letters != nil {
		e.warnOfLetters()
	}
	return nil
}

// warnOfLetters names the dead letters of components that have another id now. Only those in checkpoints move with them.
func (e *evolving) warnOfLetters() {
	letters, _, _ := e.letters.All() // the host reports a list that can't be read
	counts := map[string]int{}
	for i := range letters {
		if !letters[i].IsCopy() {
			counts[letters[i].Component]++
		}
	}
	for _, component := range slices.Sorted(maps.Keys(counts)) {
		if id, moved := e.plan.Moved(component); moved {
			e.log.Warn("dead letters have the former id of their component: replay them with the former version, because this one would refuse them or give them to another bolt",
				slog.String("component", id), slog.String("former", component), slog.Int("letters", counts[component]))
		}
	}
}

func (e *evolving) logPlan() {
	for _, r := range e.plan.Rows {
		if e.loaded == 0 || r.Plan == evolve.IsKept || r.Plan == evolve.IsOrphaned { // an orphan has a warning
			continue
		}
		attrs := []any{slog.String("state", r.State), slog.String("plan", r.Plan), slog.Uint64("values", r.Values), slog.String("details", r.Details)}
		if r.From != "" {
			attrs = append(attrs, slog.String("from", r.From))
		}
		e.log.Info("the topology has changed", attrs...)
	}
	for _, warning := range e.plan.Warnings {
		e.log.Warn(warning)
	}
}

// Pending implements host.CommitsPending. Without a checkpoint the description waits for the first value, so that state can still be imported.
func (e *evolving) Pending() bool {
	store, ok := e.Commits.(host.CommitsPending)
	return e.pending && e.loaded > 0 || ok && store.Pending()
}

// Commit implements host.Commits.
func (e *evolving) Commit(number uint64, changes []state.Change) error {
	if e.pending && e.first == nil {
		first, err := e.convertAgain()
		if err != nil {
			return err
		}
		e.first = first
	}
	if e.pending {
		changes = slices.Concat(e.first, changes)
	}
	if err := e.Commits.Commit(number, changes); err != nil {
		return err
	}
	e.pending, e.first, e.last = false, nil, number
	return nil
}

// convertAgain returns conversion.changes. Only the worker that stores checkpoints needs them, so it reads the state once more.
func (e *evolving) convertAgain() ([]state.Change, error) {
	converted := &conversion{plan: e.plan, isNoted: true, use: func(*state.Change) error { return nil }}
	if e.loaded == 0 {
		return converted.changes(), nil
	}
	if err := e.reread(nil, converted.add); err != nil {
		return nil, err
	}
	err := converted.finish()
	return converted.changes(), err
}

// Stored implements host.CommitsStored.
func (e *evolving) Stored() (commits, bytes uint64) {
	if s, ok := e.Commits.(host.CommitsStored); ok {
		return s.Stored()
	}
	return max(e.last, e.loaded), 0
}
