package disk

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"testing"

	"github.com/gstorm/gstorm/state"
)

// A copy has the last commit, and commits can follow it in its new folder, too.
func TestCopyOfARunningState(t *testing.T) {
	from, to := t.TempDir(), filepath.Join(t.TempDir(), "copy")
	s := mustOpen(t, from)
	s.small, s.few = 0, 0 // so that some of it is in a base
	for i := range 10 {
		mustCommit(t, s, uint64(2*i+1), put(fmt.Sprintf("[%d]", i%4), fmt.Sprint(i)))
	}
	var copied bytes.Buffer
	if number, err := Copy(from, nil, &copied); number != 19 || err != nil {
		t.Fatalf("commit %d, %v", number, err)
	}
	for range 2 { // a copy replaces what is there
		if number, err := Receive(to, bytes.NewReader(copied.Bytes())); number != 19 || err != nil {
			t.Fatalf("commit %d, %v", number, err)
		}
	}
	if got, want := items(t, to), items(t, from); !maps.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
	second := mustOpen(t, to)
	if number, before := second.Last(); number != 19 || before != 19 {
		t.Errorf("the last commits are %d and %d", before, number)
	}
	var p state.Packer
	change := put("[0]", `"new"`)
	p.Add(&change)
	if err := second.CommitPacked(30, p.Text); err != nil {
		t.Fatal(err)
	}
	if err := second.CommitPacked(31, []byte("not packed")); err == nil {
		t.Error("an invalid text is stored")
	}
	mustClose(t, second)
	if got := items(t, to); got["[0]"] != `"new"` || len(got) != 4 {
		t.Errorf("after a commit: %v", got)
	}
	second = mustOpen(t, to)
	if number, before := second.Last(); number != 30 || before != 19 {
		t.Errorf("the last commits are %d and %d", before, number)
	}
	mustClose(t, second)
	mustClose(t, s)
}

// A connection can break at every byte.
func TestIncompleteCopies(t *testing.T) {
	from, to := t.TempDir(), filepath.Join(t.TempDir(), "copy")
	s := mustOpen(t, from)
	mustCommit(t, s, 1, put("[1]", "1"), put("[2]", "2"))
	mustClose(t, s)
	var copied bytes.Buffer
	if _, err := Copy(from, nil, &copied); err != nil {
		t.Fatal(err)
	}
	if _, err := Receive(to, bytes.NewReader(copied.Bytes())); err != nil {
		t.Fatal(err)
	}
	for length := range copied.Len() {
		if _, err := Receive(to, bytes.NewReader(copied.Bytes()[:length])); err == nil {
			t.Fatalf("%d of %d bytes are a copy", length, copied.Len())
		}
	}
	damaged := bytes.Clone(copied.Bytes())
	damaged[len(damaged)-headSize-3]++
	if _, err := Receive(to, bytes.NewReader(damaged)); !errors.As(err, new(*DamagedError)) {
		t.Errorf("a damaged copy: %v", err)
	}
	if got := items(t, to); len(got) != 2 {
		t.Errorf("the copy before is %v", got)
	}
}
