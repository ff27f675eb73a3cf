package run

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/internal/load/evolve"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/sys/durable"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/disk"
)

// openState opens the state of a topology. It stays open from one run to the next, when changes of files start the topology again.
func (r *runner) openState(topology string) (host.Commits, error) {
	if r.state != nil && r.stateOf == topology {
		return r.commits(), nil
	}
	r.closeState()
	var opened *disk.Store
	var err error
	if r.remote != nil {
		opened, err = r.remote.mirror.TakeStore()
	} else {
		opened, err = disk.Open(r.options.State, topology)
	}
	if r.remote == nil && errors.As(err, new(*disk.DamagedError)) {
		return nil, withWaysOn(err, r.options.State)
	}
	if errors.As(err, new(*fs.PathError)) {
		return nil, fmt.Errorf("the state can't be kept in %s: %w", r.options.State, err)
	}
	if err != nil {
		return nil, err
	}
	r.state, r.stateOf = opened, topology
	number, _ := opened.Last()
	r.announceStart(number)
	if r.remote != nil {
		err = r.remote.mirror.Begin(number)
	} else if r.options.Discarded == "" {
		r.importLetters(topology, number == 0)
	}
	return r.commits(), err
}

// commits returns the open state for an Execution.
func (r *runner) commits() host.Commits {
	if r.remote != nil {
		return &mirrored{r.views.follow(r.state), r.remote.mirror, r.remote.trial}
	}
	return &inDirectory{followed: r.views.follow(r.state), dir: r.options.State, log: r.log}
}

// announceStart says from which checkpoint the run begins, so that a wrong or lost directory does not go unnoticed.
func (r *runner) announceStart(checkpoint uint64) {
	place := r.options.State
	if r.remote != nil {
		place = r.remote.url
	}
	if checkpoint == 0 {
		r.log.Info("the run starts with empty state", slog.String("state", place))
		return
	}
	r.log.Info(fmt.Sprintf("the run resumes from checkpoint %d", checkpoint), slog.String("state", place))
}

// inDirectory is the state in the directory of --state, of which there is no other copy.
type inDirectory struct {
	*followed
	dir     string
	log     *slog.Logger
	damaged bool // that was logged
}

// Load implements host.Commits.
func (d *inDirectory) Load(each func(*state.Change) error) (uint64, error) {
	number, err := d.followed.Load(each)
	return number, withWaysOn(err, d.dir)
}

// LoadSections implements launch.Sectioned.
func (d *inDirectory) LoadSections(selects spill.Selector, memory int64, each func(*state.Change) error, section func(*spill.Section)) (uint64, error) {
	withAdvice := func(s *spill.Section) {
		newReader := s.NewReader
		s.NewReader = func() spill.Reader { return advisingReader{newReader(), d.dir} }
		section(s)
	}
	number, err := d.loadSections(disk.InPlace{Selects: selects, Memory: memory, Section: withAdvice}, each)
	return number, withWaysOn(err, d.dir)
}

// advisingReader is a spill.Reader whose errors say how to continue after damage in a directory.
type advisingReader struct {
	spill.Reader
	dir string
}

// Get implements spill.Reader.
func (r advisingReader) Get(key string, visit func(*spill.Entry)) error {
	return withWaysOn(r.Reader.Get(key, visit), r.dir)
}

// Scan implements spill.Reader.
func (r advisingReader) Scan(from string, visit func(*spill.Entry) bool) error {
	return withWaysOn(r.Reader.Scan(from, visit), r.dir)
}

// Commit implements host.Commits.
func (d *inDirectory) Commit(number uint64, changes []state.Change) error {
	err := d.followed.Commit(number, changes)
	if moved, ok := errors.AsType[*durable.MovedError](err); ok {
		return fmt.Errorf("%w, so checkpoint %d can't be stored: put it back and run again, or see with gstorm state %s --verify what is left", moved, number, d.dir)
	}
	if fault := d.Fault(); !d.damaged && errors.As(fault, new(*disk.DamagedError)) {
		d.damaged = true // the state in memory is whole, so stopping would only lose it sooner
		d.log.Error("the stored state is damaged: this run continues, but the next one can't resume from its last checkpoint", slog.Any("error", withWaysOn(fault, d.dir)))
	}
	return err
}

// withWaysOn adds to an error about damage in a directory how to continue.
func withWaysOn(err error, dir string) error {
	if err == nil || !errors.As(err, new(*disk.DamagedError)) {
		return err
	}
	return fmt.Errorf("%w; gstorm state %s --verify says from which checkpoint a run can resume, and what that repeats", err, dir)
}

// stateRefusal returns why an edited topology must not replace the one that runs on the state. Its start reports all other errors.
func (r *runner) stateRefusal(t *gstorm.Topology) error {
	if r.state == nil {
		return nil
	}
	var stored evolve.Inventory
	version, err := plan.Build(t, "", nil)
	if err == nil {
		_, _, err = disk.Read(r.options.State, stored.Add)
	}
	if err == nil {
		if p, err := evolve.MakeLive(&stored, version); err == nil {
			return p.Err()
		}
	}
	return nil
}

func (r *runner) closeState() {
	if r.state == nil {
		return
	}
	if err := r.state.Close(); err != nil {
		r.log.Warn("closing the state", "error", err)
	}
	r.state = nil
}
