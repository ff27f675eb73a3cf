package run

import (
	"cmp"
	"net/http"
	"strings"
	"sync"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/load/budget"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/service/functions"
	"github.com/gstorm/gstorm/internal/service/views"
	"github.com/gstorm/gstorm/internal/spill/lsm"
	"github.com/gstorm/gstorm/monitor"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/disk"
	"github.com/gstorm/gstorm/ui"
)

// runViews answers questions about the state of a run. Each component is a view of its own name. It implements views.Source.
type runViews struct {
	runner *runner

	mu      sync.Mutex     // guards all below
	plan    *plan.Plan     // of the current run; nil: there is none
	secrets *secrets.Store // of the current run
	number  uint64         // of the last commit
	tables  map[string]*views.Table
}

// follow returns the commits of a run, which the tables get, too.
func (v *runViews) follow(c *disk.Store) *followed { return &followed{c, v} }

// followed is a host.Commits that tells the tables of each commit.
type followed struct {
	*disk.Store
	views *runViews
}

// Load implements host.Commits.
func (f *followed) Load(each func(*state.Change) error) (uint64, error) {
	number, err := f.Store.Load(each)
	f.noteLoaded(number)
	return number, err
}

// loadSections is Load for disk.Store.LoadSections.
func (f *followed) loadSections(o disk.InPlace, each func(*state.Change) error) (uint64, error) {
	number, err := f.LoadSections(o, each)
	f.noteLoaded(number)
	return number, err
}

// noteLoaded tells the views from which commit the run begins.
func (f *followed) noteLoaded(number uint64) {
	f.views.mu.Lock()
	defer f.views.mu.Unlock()
	f.views.number = number
}

// Commit implements host.Commits.
func (f *followed) Commit(number uint64, changes []state.Change) error {
	if err := f.Store.Commit(number, changes); err != nil {
		return err
	}
	v := f.views
	v.mu.Lock()
	defer v.mu.Unlock()
	v.number = number
	for component, t := range v.tables {
		var own state.Packer
		for i := range changes {
			if changes[i].Component == component {
				own.Add(&changes[i])
			}
		}
		t.Stored(number, own.Text)
		t.Decided(number)
	}
	return nil
}

// show makes the views those of a run; nil: there is none.
func (v *runViews) show(p *plan.Plan, hidden *secrets.Store) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.plan, v.secrets = p, hidden
	if p == nil {
		for _, t := range v.tables {
			t.Close()
		}
		v.tables = map[string]*views.Table{}
	}
}

func (v *runViews) shape(c *plan.Component) (*views.Shape, error) {
	return views.NewShape(c, v.runner.options.Builtins, v.runner.options.NewBuiltin)
}

// Views implements views.Source.
func (v *runViews) Views() []views.View {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.plan == nil || v.runner.options.State == "" {
		return []views.View{}
	}
	return v.list()
}

// list returns the views of the current run. The caller holds the lock.
func (v *runViews) list() []views.View {
	list := []views.View{}
	for i := range v.plan.Components {
		if c := &v.plan.Components[i]; c.Kind == gstorm.BoltKind {
			if _, err := v.shape(c); err == nil {
				list = append(list, views.View{Name: c.ID, Component: c.ID})
			}
		}
	}
	return list
}

// Find implements views.Source.
func (v *runViews) Find(name string) (*views.Found, error) {
	if v.runner.options.State == "" {
		return nil, functions.Errorf(http.StatusNotFound, "this run stores nothing: views need gstorm run --state DIR")
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.plan == nil {
		return nil, functions.Errorf(http.StatusServiceUnavailable, "no topology runs at the moment")
	}
	var shape *views.Shape
	err := views.ErrNoState
	if c := v.plan.Component(name); c != nil {
		shape, err = v.shape(c)
	}
	if err != nil {
		var names []string
		for _, known := range v.list() {
			names = append(names, known.Name)
		}
		return nil, functions.Errorf(http.StatusNotFound, "there is no component %q with state (there are: %s)", name, cmp.Or(strings.Join(names, ", "), "none"))
	}
	t := v.tables[name]
	if t == nil || t.Ended() {
		t = views.Open(name, func(f views.Visit) (uint64, error) {
			_, number, err := disk.Read(v.runner.options.State, f)
			return number, err
		}, budget.OfView(v.plan.Config, v.runner.options.State, lsm.Open), v.runner.log)
		v.tables[name] = t
	}
	t.Decided(v.number)
	return &views.Found{Of: v.plan.Topology + "/" + name, Table: t, Shape: shape, Secrets: v.secrets}, nil
}

// routes returns the routes by which the state is read.
func (v *runViews) routes() map[string]ui.Route {
	all := map[string]ui.Route{}
	for _, pattern := range views.Patterns {
		all[pattern] = ui.Route{Role: monitor.Read, Handler: v.runner.caller.hold(views.Handler(v))}
	}
	return all
}
