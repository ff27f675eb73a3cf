package disk

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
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

// A sorted directory or its savepoint is copied as its files. The copy lacks the receiver's intact tables, and no part of it passes for the whole.
func TestCopyOfFiles(t *testing.T) {
	dir, _ := sortedDirectory(t, threeCommits()...)
	s := mustOpen(t, dir)
	mustCommit(t, s, 4, put(`["u3"]`, `3`))
	frozen, atSavepoint := filepath.Join(t.TempDir(), "savepoint"), items(t, dir)
	if err := Link(dir, frozen, "savepoint", 4); err != nil {
		t.Fatal(err)
	}
	mustCommit(t, s, 5, put(`["u4"]`, `4`))
	defer mustClose(t, s)
	for from, want := range map[string]map[string]string{dir: items(t, dir), frozen: atSavepoint} {
		to := filepath.Join(t.TempDir(), "replica")
		replicate := func() []byte {
			held, _ := TableDigests(to) // it has none at first
			var copied bytes.Buffer
			sent, err := CopyFiles(from, held, &copied)
			received, failed := Receive(to, bytes.NewReader(copied.Bytes()))
			if err := errors.Join(err, failed); err != nil || sent != received || !maps.Equal(items(t, to), want) {
				t.Fatalf("commit %d was received as %d, with %v: %v", sent, received, items(t, to), err)
			}
			return copied.Bytes()
		}
		whole, rest := replicate(), replicate()
		table := filepath.Join(to, "1-2.table")
		text, err := os.ReadFile(table)
		if err == nil {
			text[len(text)/8]++
			err = os.WriteFile(table, text, 0o600)
		}
		if repair := replicate(); err != nil || len(rest) > len(whole)/2 || len(repair) <= len(rest) {
			t.Errorf("the whole copy has %d bytes, a second one %d, and that after damage %d: %v", len(whole), len(rest), len(repair), err)
		}
		for length := 0; length < len(rest); length += 7 {
			if _, err := Receive(to, bytes.NewReader(rest[:length])); err == nil {
				t.Fatalf("%d of %d bytes are a copy", length, len(rest))
			}
		}
	}
}
