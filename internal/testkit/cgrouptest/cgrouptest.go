// Package cgrouptest is for tests that need writable cgroups.
package cgrouptest

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/sys/cgroup"
)

// Need skips the test, with the reason, unless this process and those that it starts can limit memory and CPU.
func Need(t testing.TB) {
	t.Helper()
	tree, err := cgroup.Open()
	if err != nil {
		t.Skipf("no cgroups can be created here: %v", err)
	}
	t.Cleanup(func() { // not earlier: in version 2, other processes can only create cgroups while it is open
		if err := tree.Close(); err != nil {
			t.Error(err)
		}
	})
	probe, err := tree.Create("probe", cgroup.Limits{Memory: 1 << 30, CPU: 1})
	if err := errors.Join(err, probe.Remove()); err != nil {
		t.Skipf("no cgroups with limits can be created here: %v", err)
	}
}

// Of returns the directories of the cgroups that a process has created for its children.
func Of(pid int) (dirs []string) {
	_ = filepath.WalkDir("/sys/fs/cgroup", func(dir string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && strings.HasPrefix(entry.Name(), fmt.Sprintf("gstorm-%d-", pid)) {
			dirs = append(dirs, dir)
		}
		return nil // cgroups come and go
	})
	return dirs
}
