package run

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/monitor"
)

// lettersOf returns the dead letters of a topology.
func (r *runner) lettersOf(topology string) (*deadletters.List, error) {
	switch {
	case r.options.Discarded != "":
		return deadletters.At(r.options.Discarded), nil
	case r.remote != nil:
		return deadletters.At(filepath.Join(r.options.State, deadletters.BucketFile)), nil
	case r.options.State != "":
		return deadletters.OfState(r.options.State, topology), nil
	}
	return deadletters.OfRun(topology)
}

// importLetters gives the state in a directory the dead letters of runs without state that it is to have.
func (r *runner) importLetters(topology string, isEmpty bool) {
	stateless, err := deadletters.OfRun(topology)
	if err != nil {
		return // without a home directory there are none
	}
	_ = deadletters.NoteState(r.options.State, topology) // only a convenience: commands can name the directory
	own := deadletters.OfState(r.options.State, topology)
	err = stateless.HandOver(own, isEmpty)
	if count := stateless.Count(); count > 0 && isEmpty {
		r.log.Warn(fmt.Sprintf("%s already has %s of runs without this state. If this run reads the same input, replaying them would write rows twice: "+
			"gstorm dead-letters %[1]s drop --left-over --run removes them", topology, stats.Quantity(count, "dead letter")))
	}
	if err = errors.Join(err, stateless.Close(), own.Close()); err != nil {
		r.log.Warn("the dead letters of runs without state can't be imported", slog.Any("error", err))
	}
}

// letters returns the dead-letter list of a topology, and its run or nil.
func (p *page) letters(name string, t *monitor.Topology) (*deadletters.List, *Execution, error) {
	if t != nil {
		if e := p.current(); e != nil && e.worker.Letters != nil {
			return e.worker.Letters, e, nil
		}
	}
	list, err := p.views.runner.lettersOf(name)
	return list, nil, err
}

// Letters implements operations.Retries.
func (p *page) Letters(_ context.Context, name string, t *monitor.Topology, most int) (*stats.DeadLetters, error) {
	list, e, err := p.letters(name, t)
	if err != nil {
		return nil, err
	}
	limit, room := 0, 0
	if e != nil {
		limit, room = e.outline().Bounds()
	}
	all, err := list.Show(most, room)
	all.Max = limit
	return &all, err
}

func (e *Execution) outline() deadletters.Outline {
	return deadletters.OutlineOfRun(e.plan, e.options.state != nil)
}

// Replay implements operations.Retries.
func (p *page) Replay(_ context.Context, name string, t *monitor.Topology, c stats.LetterChoice) (int, error) {
	list, e, err := p.letters(name, t)
	if err != nil || e == nil {
		return 0, err
	}
	n, err := list.Ask(c, e.outline().Misfit)
	if misfit, ok := errors.AsType[*deadletters.MisfitError](err); ok {
		err = &monitor.Error{Kind: monitor.Conflict, Message: misfit.Error()}
	}
	return n, err
}

// Drop implements operations.Retries.
func (p *page) Drop(_ context.Context, name string, t *monitor.Topology, c stats.LetterChoice) (int, error) {
	list, _, err := p.letters(name, t)
	if err != nil {
		return 0, err
	}
	return list.Drop(c)
}

// tellLetters tells the user at the end of a run how many dead letters there are, if any.
func (e *Execution) tellLetters(in *remote) {
	if e.worker.Letters == nil || e.options.Discarded != "" {
		return
	}
	all, damaged, err := e.worker.Letters.All()
	switch {
	case err != nil:
		e.options.say("the dead letters can't be read: " + err.Error())
	case len(all) > 0 || damaged > 0:
		place, options := e.worker.Letters.Path(), "--run"
		if in != nil {
			place, options = in.url, "--state "+in.url
		} else if e.options.state != nil {
			place = filepath.Dir(place)
			options = "--state " + place
		}
		text := fmt.Sprintf("%d dead letters of %s are in %s: gstorm dead-letters %[2]s %[4]s lists them", len(all), e.plan.Topology, place, options)
		if len(all) == 1 {
			text = fmt.Sprintf("1 dead letter of %s is in %s: gstorm dead-letters %[1]s %[3]s lists it", e.plan.Topology, place, options)
		}
		if _, most := e.outline().Bounds(); most > 0 && len(all) >= (most+1)/2 {
			text += "; further bad or late input gets no dead letter until you replay or drop some, or raise " + gstorm.RetryDeadLetters
		}
		if damaged > 0 {
			text += fmt.Sprintf("; %d lines of that file can't be read", damaged)
		}
		e.options.say(text)
	}
}
