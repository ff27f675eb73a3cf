// Package generated compares the generated files of the repository with what they have to be. `make docs` writes them: it runs the
// tests that call this package, with UPDATE_DOCS set.
package generated

import (
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// prefix begins the names of the tests that make docs runs.
const prefix = "TestMakeDocs"

// File fails the test if the content of the file is not want. With UPDATE_DOCS set it writes the file instead. The name of the test
// must begin with TestMakeDocs, because make docs runs only such tests.
func File(t *testing.T, path, want string) {
	t.Helper()
	if !strings.HasPrefix(t.Name(), prefix) {
		t.Fatalf("make docs does not run %s: its name must begin with %s", t.Name(), prefix)
	}
	if os.Getenv("UPDATE_DOCS") != "" {
		if err := os.WriteFile(path, []byte(want), 0o666); err != nil {
			t.Fatal(err)
		}
		return
	}
	if diff := cmp.Diff(want, Read(t, path)); diff != "" {
		t.Errorf("%s is out of date, run: make docs (-new +file)\n%s", path, diff)
	}
}

// Part is like File, for a part of a page. The part is between the lines "<!-- NAME: written by make docs -->" and
// "<!-- end of NAME -->".
func Part(t *testing.T, path, name, want string) {
	t.Helper()
	begin, end := "<!-- "+name+": written by make docs -->\n", "<!-- end of "+name+" -->\n"
	before, rest, found := strings.Cut(Read(t, path), begin)
	_, after, closed := strings.Cut(rest, end)
	if !found || !closed {
		t.Fatalf("%s lacks the lines %sand %s", path, begin, end)
	}
	File(t, path, before+begin+want+end+after)
}

// Read returns the text of a file. It ends the test if the file can't be read.
func Read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
