package run

import (
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/load/plan"
	"github.com/gstorm/gstorm/internal/service/savepoint"
)

// startFromSavepoint fills the directory of the state from Options.Savepoint, before the first run.
func (r *runner) startFromSavepoint(l *launch.Loaded) error {
	if r.options.Savepoint == "" {
		return nil
	}
	built, err := plan.Build(l.Topology, l.Request.Name, l.Settings)
	if err != nil {
		return &launch.InvalidError{Cause: err}
	}
	notice, err := savepoint.Directory(r.options.State).Start(r.options.Savepoint, built)
	if err != nil {
		return err
	}
	r.options.Savepoint = ""
	r.options.say(notice)
	return nil
}
