package acker

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestUpdatesMergeSuccessiveAnswers(t *testing.T) {
	a, b := NewRoot(1, 1), NewRoot(2, 1)
	first, second := &Cause{Reason: "first"}, &Cause{Reason: "second"}
	var u Updates
	u.Add(a, 1)
	u.Add(a, 4)
	u.Add(b, 2)
	u.Fail(b, first)
	u.Fail(b, second)
	u.Add(a, 16)
	want := []Update{{Root: a, Xor: 5}, {Root: b, Xor: 2, Failed: true, Cause: first}, {Root: a, Xor: 16}}
	if diff := cmp.Diff(want, u.All()); diff != "" {
		t.Errorf("updates (-want +got):\n%s", diff)
	}
	u.Reset()
	u.Add(b, 8)
	if diff := cmp.Diff([]Update{{Root: b, Xor: 8}}, u.All()); diff != "" {
		t.Errorf("after Reset (-want +got):\n%s", diff)
	}
}

// A failure without a known cause is the first one all the same.
func TestUpdatesKeepTheUnknownCause(t *testing.T) {
	var u Updates
	u.Fail(NewRoot(1, 1), nil)
	u.Fail(NewRoot(1, 1), &Cause{Reason: "second"})
	if up := u.All()[0]; !up.Failed || up.Cause != nil {
		t.Errorf("update %+v, want failed without a cause", up)
	}
}
