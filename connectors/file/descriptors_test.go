package file

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/connectors/internal/merge"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/testkit/cases"
)

func TestManyFollowedFilesShareFewDescriptors(t *testing.T) {
	cases.Heavy(t)
	const count = 200
	dir := t.TempDir()
	name := func(i int) string { return filepath.Join(dir, fmt.Sprintf("%d.log", i)) }
	write := func(name, text string) {
		file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
		if err == nil {
			_, err = file.WriteString(text)
			err = errors.Join(err, file.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for i := range count {
		write(name(i), fmt.Sprintln("first", i))
	}
	f := connectortest.NewSpout(t, linesDefinition(), map[string]any{"path": filepath.Join(dir, "*.log"), "follow": true}).(followingSpout).files
	if err := f.Open(t.Context(), connectortest.Task(t, 0, 1)); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	expect := func(want int) {
		t.Helper()
		for range stillPolls + 1 {
			if err := f.poll(start{}); err != nil {
				t.Fatal(err)
			}
		}
		lines, open := 0, 0
		for l, err := f.Next(t.Context()); !errors.Is(err, line.ErrNothing); l, err = f.Next(t.Context()) {
			if err != nil || l.Err != nil {
				t.Fatal(err, l.Err)
			}
			lines++
		}
		for _, s := range f.files {
			if s.tail != nil && !s.tail.file.Released() {
				open++
			}
		}
		if lines != want || open > 2*merge.Descriptors() {
			t.Fatalf("%d lines with %d descriptors, want %d lines", lines, open, want)
		}
	}
	expect(count)
	for i := range count {
		write(name(i), "before the rotation\n")
		if err := os.Rename(name(i), name(i)+".1"); err != nil {
			t.Fatal(err)
		}
		write(name(i), fmt.Sprintln("after it", i))
	}
	expect(2 * count)
	for i := range count {
		if err := os.Remove(name(i) + ".1"); err != nil {
			t.Fatal(err)
		}
	}
	expect(0)
}
