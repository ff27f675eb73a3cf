// Package survey asks the connectors of a topology whether a rebuild can be done, before anything stops.
package survey

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/secrets"
)

// limit is how long a source may take to answer.
const limit = 20 * time.Second

// Connectors implements evolve.Surveyor for one call of Survey.
type Connectors struct {
	Context context.Context
	Version *plan.Plan
	// Builtin is as host.Options.Builtin; nil: no connector can be asked.
	Builtin func(gstorm.Kind, *gstorm.Implementation) (func() gstorm.Spout, func() gstorm.Bolt, error)
	Secrets *secrets.Store // may be nil
	// Remote says that the workers run in other directories, or on other machines.
	Remote bool
}

func (c Connectors) constructors(id string) (spout func() gstorm.Spout, bolt func() gstorm.Bolt, err error) {
	component := c.Version.Component(id)
	impl := component.Implementation
	if impl.Type != gstorm.BuiltinImplementation {
		return nil, nil, &history.UnsupportedError{Cause: errors.New("it is no built-in component")}
	}
	if c.Builtin == nil {
		return nil, nil, errors.New("this program has no connectors")
	}
	if impl.Options, err = c.Secrets.Options(impl.Options); err != nil {
		return nil, nil, err
	}
	return c.Builtin(component.Kind, &impl)
}

// Extent implements evolve.Surveyor.
func (c Connectors) Extent(spout string, r history.Range) (history.Extent, error) {
	newSpout, _, err := c.constructors(spout)
	if err != nil {
		return history.Extent{}, c.Secrets.Error(err)
	}
	source, err := history.Replay(newSpout(), r)
	if err != nil {
		return history.Extent{}, err
	}
	component := c.Version.Component(spout)
	if c.Remote && readsOtherFiles(component) {
		return history.Extent{}, errors.New("only the workers have its files")
	}
	ctx, cancel := context.WithTimeout(c.Context, limit)
	defer cancel()
	extent, err := source.Survey(ctx, &gstorm.TaskContext{
		Topology: c.Version.Topology, Component: spout, Tasks: 1, Commits: true, Config: component.Config, Logger: slog.New(slog.DiscardHandler),
	})
	for _, clauses := range [][]string{extent.Missing, extent.Removed} {
		for i, clause := range clauses {
			clauses[i] = c.Secrets.Hide(clause)
		}
	}
	return extent, c.Secrets.Error(err)
}

// readsOtherFiles reports whether a spout has a path that is relative, or whose directory this machine lacks.
func readsOtherFiles(spout *plan.Component) bool {
	paths, _, _ := gstorm.Config(spout.Implementation.Options).Strings("path") // it was validated
	return slices.ContainsFunc(paths, func(path string) bool {
		_, err := os.Stat(filepath.Dir(path))
		return !filepath.IsAbs(path) || err != nil
	})
}

// NewBolt returns an instance of a built-in bolt, which is not opened.
func (c Connectors) NewBolt(id string) (gstorm.Bolt, error) {
	_, newBolt, err := c.constructors(id)
	if err != nil {
		return nil, c.Secrets.Error(err)
	}
	return newBolt(), nil
}

// Prunes implements evolve.Surveyor.
func (c Connectors) Prunes(sink string) bool {
	_, newBolt, err := c.constructors(sink)
	if err != nil { // the sink does not connect here, so references can stand for secrets that only the workers get
		c.Secrets = nil
		_, newBolt, err = c.constructors(sink)
	}
	return err == nil && history.PrunerOf(newBolt()) != nil
}
