// Package released resumes jobs from the files that a release has stored. testdata has a directory for each release, which never changes.
package released

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

// TestKilledJobsOfAReleaseResume: each job has written a part of its output, so one that started over would repeat rows.
func TestKilledJobsOfAReleaseResume(t *testing.T) {
	program, err := programtest.Gstorm()
	if err != nil {
		t.Fatal(err)
	}
	for _, job := range []string{"0.4/typed.rb", "0.4/once.yaml", "0.4/queries.sql", "0.4/rebuild.sql"} {
		t.Run(job, func(t *testing.T) {
			t.Parallel()
			release, file := filepath.Split(job)
			dir, name := t.TempDir(), strings.TrimSuffix(file, filepath.Ext(file))
			if err := os.CopyFS(dir, os.DirFS(filepath.Join("testdata", release))); err != nil {
				t.Fatal(err)
			}
			written := func() []string { return linesOf(t, dir, "sh", "-c", "cat stored/"+name+"/*.json") }
			want := linesOf(t, dir, "python3", "want.py", name)
			if before := len(written()); before == 0 || before >= len(want) {
				t.Fatalf("the release has written %d of %d rows, so it was not killed in the middle", before, len(want))
			}
			linesOf(t, dir, program, "run", file, "--state", "stored/"+name+"/state")
			if diff := cmp.Diff(want, written()); diff != "" {
				t.Errorf("(-want +written):\n%s", diff)
			}
		})
	}
}

// linesOf runs a command in a directory, and returns the sorted lines of its output.
func linesOf(t *testing.T, dir, program string, args ...string) []string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir, cmd.Stderr, cmd.Env = dir, t.Output(), append(os.Environ(), "XDG_STATE_HOME="+dir)
	output, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v", program, err)
	}
	return slices.Sorted(strings.Lines(string(output)))
}
