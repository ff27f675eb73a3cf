package task

import (
	"slices"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/redelivery"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// RequestGiveUp has the task make dead letters of the stuck tuples with some IDs, without another attempt, if it can. It does not
// wait: GivenUp has the outcomes. Any goroutine may call it.
func (t *Task) RequestGiveUp(ids map[string]bool) {
	s := &t.stuck
	if s.count.Load() == 0 || !t.keepsLetters() {
		return
	}
	causes := map[*acker.Cause]bool{}
	s.mu.Lock()
	s.outcomes = slices.DeleteFunc(s.outcomes, func(o stats.GivenUp) bool { return ids[o.ID] && o.Outcome == stats.GiveUpRefused })
	for _, e := range s.all {
		if ids[e.shown.ID] {
			e.skipped, causes[e.cause] = true, true
		}
	}
	s.mu.Unlock()
	t.Redeliveries.Hurry(func(f *redelivery.Failed) bool { return causes[f.Cause] })
}

// GivenUp returns the outcomes of RequestGiveUp for those of the IDs that the task knows. Any goroutine may call it.
func (t *Task) GivenUp(ids map[string]bool) (list []stats.GivenUp) {
	t.forgetHandled()
	s := &t.stuck
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, o := range s.outcomes {
		if ids[o.ID] {
			list = append(list, o)
		}
	}
	for _, e := range s.all {
		o := stats.GivenUp{ID: e.shown.ID, Component: t.Component.ID, Outcome: stats.GiveUpRefused, Reason: e.shown.Refusal}
		switch {
		case !ids[o.ID], !e.skipped && o.Reason == "":
			continue
		case t.Stopped():
			o.Reason = "the bolt has ended"
		case e.skipped:
			o.Outcome = stats.GiveUpPending
		}
		list = append(list, o)
	}
	return list
}
