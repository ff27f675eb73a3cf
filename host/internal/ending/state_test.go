package ending

import (
	"testing"
	"time"
)

func TestKindsOfEnd(t *testing.T) {
	type answers struct {
		endOfInput, resumes, continues, loses bool
		limit                                 time.Duration
	}
	for name, test := range map[string]struct {
		checkpoints bool
		events      []Event
		want        answers
	}{
		"end of input":                {true, nil, answers{endOfInput: true, limit: time.Minute}},
		"end of input in a cluster":   {true, []Event{Finish, Drain}, answers{endOfInput: true, limit: time.Minute}},
		"killed while it finishes":    {true, []Event{Finish, Drain, Kill}, answers{limit: time.Minute}},
		"moved while it finishes":     {true, []Event{Finish, Drain, Leave}, answers{continues: true, limit: LeaveWithin}},
		"signal":                      {false, []Event{Drain}, answers{limit: time.Minute}},
		"signal, overdue":             {false, []Event{Drain, Expire}, answers{loses: true, limit: StopGrace}},
		"signal with checkpoints":     {true, []Event{Drain}, answers{resumes: true, continues: true, limit: time.Minute}},
		"overdue with checkpoints":    {true, []Event{Drain, Expire}, answers{resumes: true, continues: true, limit: StopGrace}},
		"killed, overdue":             {true, []Event{Kill, Drain, Expire}, answers{loses: true, limit: StopGrace}},
		"another worker dies at last": {true, []Event{Kill, Drain, Carry}, answers{continues: true, limit: StopGrace}},
	} {
		s := State{Limit: time.Minute, Checkpoints: test.checkpoints}
		for _, e := range test.events {
			s = s.After(e)
		}
		if got := (answers{s.AtEndOfInput(), s.Resumes(), s.Continues(), s.LosesResults(), s.EndLimit()}); got != test.want {
			t.Errorf("%s: %+v, want %+v", name, got, test.want)
		}
	}
}

func TestInvariantsHoldInAllReachableStates(t *testing.T) {
	seen := map[State]bool{}
	var visit func(State)
	visit = func(s State) {
		if seen[s] {
			return
		}
		seen[s] = true
		for e := Finish; e <= CarryTuples; e++ {
			next := s.After(e)
			for fault, found := range map[string]bool{
				"a request is undone":                 s.Requested() && !next.Requested() || s.Leaving() && !next.Leaving(),
				"an ended topology resumes":           s.Final() && next.Resumes(),
				"a checkpoint follows abandoned work": s.GaveUp() && !next.GaveUp() && !next.Carried(),
				"something counts after Carry":        s.Carried() && (!next.Carried() || next.LosesResults()),
				"a limit grows":                       next.EndLimit() > s.EndLimit(),
				"a repeated event counts":             next.After(e) != next,
			} {
				if found {
					t.Errorf("%s: event %d in %+v", fault, e, s)
				}
			}
			visit(next)
		}
	}
	visit(State{Limit: time.Minute})
	visit(State{Limit: time.Minute, Checkpoints: true})
}
