package fsm

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

func showSavepoints(s *State) string {
	var out strings.Builder
	for _, id := range slices.Sorted(maps.Keys(s.Savepoints)) {
		p := s.Savepoints[id]
		fmt.Fprintf(&out, "savepoint %s of %s version=%d %s last=%v expires=%s", id, p.Topology, p.Version, p.Reason, p.Last, p.Expires.Format("15:04:05"))
		if p.Resumed != nil {
			fmt.Fprintf(&out, " resumed=%+v", *p.Resumed)
		}
		out.WriteString("\n")
	}
	for _, t := range s.Sorted() {
		if t.Transition != nil {
			fmt.Fprintf(&out, "%s waits for %+v\n", t.Name, *t.Transition)
		}
	}
	return out.String()
}

func TestWhichSavepointsExpire(t *testing.T) {
	now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	s := &State{}
	add := func(id, name string, why Reason, expires time.Time) {
		s.putSavepoint(&Savepoint{ID: id, Topology: name, Reason: why, At: now.Add(time.Duration(len(s.Savepoints)) * time.Second), Expires: expires})
		s.putKept(id, &Kept{Number: 1})
	}
	add("requested", "a", Requested, time.Time{})
	add("killed", "a", Reason(ByKill), now.Add(time.Hour))
	add("other name", "b", Upgraded, now.Add(time.Hour))
	add("expired", "b", Upgraded, now)
	add("in use", "b", Upgraded, now)
	for i := range MostAutomatic + 1 {
		add(fmt.Sprint("upgrade ", i), "a", Upgraded, now.Add(time.Hour))
	}
	s.putSavepoint(&Savepoint{ID: "abandoned", Expires: now})
	s.put(&Topology{Name: "c", Transition: &Transition{From: "in use"}})
	if got, want := s.Expired(now), []string{"abandoned", "expired", "upgrade 0"}; !slices.Equal(got, want) {
		t.Errorf("%q expire, want %q", got, want)
	}
}

// An older agent would ignore the new fields, and its state would differ from the leader's.
func TestOlderAgentsGetNoCommandAboutSavepoints(t *testing.T) {
	next := &Transition{Save: 1}
	for _, c := range []Command{
		&Submit{Transition: next}, &Upgrade{Transition: next}, &Rollback{Transition: next}, &Remove{Save: true}, &Kill{Ending: Ending{Suspend: true}},
		&Restore{Transitions: map[string]*Transition{"a": next}},
	} {
		if got := Protocol(&Entry{Command: c}); got != 7 {
			t.Errorf("%T needs protocol %d", c, got)
		}
	}
	s := &State{}
	s.put(&Topology{Name: "a", Transition: next})
	for state, want := range map[*State]string{s: `{"gstorm_state":5,`, s.WithoutState(): `{"gstorm_state":1,`} {
		var text strings.Builder
		if _, err := state.WriteTo(&text); err != nil || !strings.HasPrefix(text.String(), want) {
			t.Errorf("the snapshot is %s (%v), want %s", &text, err, want)
		}
	}
}
