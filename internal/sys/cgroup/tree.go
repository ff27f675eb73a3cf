package cgroup

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
)

// Tree is the set of Groups of one owner. It is safe for concurrent use.
type Tree struct {
	system system
	v2     bool
	record record
}

// record is what is needed to remove a Tree.
type record struct {
	Dirs   map[string]string // the parent of the Groups, by controller
	Prefix string            // of the names of the Groups
	Split  string            // the cgroup whose leaf this process has created; "": none
}

// splits counts the open Trees that need the leaf which this process has created, because the last one removes it.
var splits struct {
	sync.Mutex // guards all below, and is held while processes are moved
	base       string
	users      int
}

// Open returns an empty Tree, which the caller must close. In version 2 it moves this process and its descendants to a new cgroup,
// unless Prepare has done so. An error says what the user can do about it.
func Open() (*Tree, error) { return open(machine) }

func open(s system) (*Tree, error) {
	own, found := locate(s, memory)
	if !found {
		return nil, errors.New("this system has no cgroups: run gstorm on Linux")
	}
	t := &Tree{system: s, v2: own.v2, record: record{
		Dirs: map[string]string{memory: own.dir}, Prefix: fmt.Sprintf("gstorm-%d-%s-", os.Getpid(), strings.ToLower(rand.Text()[:8])),
	}}
	if t.v2 {
		if err := t.openUnified(); err != nil {
			return nil, err
		}
	} else if own, found := locate(s, cpu); found && !own.v2 {
		t.record.Dirs[cpu] = own.dir
	}
	t.removeAbandoned()
	return t, nil
}

// openUnified finds or makes the place of the Groups in version 2.
func (t *Tree) openUnified() error {
	splits.Lock()
	defer splits.Unlock()
	own, _ := locate(t.system, memory) // another Tree may have moved this process meanwhile
	base := own.dir
	switch {
	case path.Base(base) == leaf:
		// The controllers may be off, because systemd is restarting the agent, and could not start it if they were enabled here.
		base = path.Dir(base)
	case !distributes(t.system, base):
		if err := split(t.system, base, nil); err != nil {
			return err
		}
		splits.base = base
	}
	if splits.base == base {
		splits.users++
		t.record.Split = base
	}
	t.record.Dirs = map[string]string{memory: base, cpu: base}
	return nil
}

// groupName matches the names of Groups, and captures the process ID of their owner.
var groupName = regexp.MustCompile(`^gstorm-(\d+)-[a-z2-7]{8}-`)

// removeAbandoned removes the empty Groups of processes that were killed together with whatever would have called Remove.
func (t *Tree) removeAbandoned() {
	for _, parent := range t.record.Dirs {
		for _, dir := range children(t.system, parent) {
			if found := groupName.FindStringSubmatch(path.Base(dir)); found != nil {
				if _, err := fs.Stat(t.system, path.Join("proc", found[1])); errors.Is(err, fs.ErrNotExist) {
					_ = t.system.rmdir(dir) // fails if it has processes
				}
			}
		}
	}
}

// parent returns the cgroup in which Groups with a controller are created, or why there is none.
func (t *Tree) parent(controller string) (string, error) {
	dir := t.record.Dirs[controller]
	switch {
	case dir == "":
		return "", fmt.Errorf("the %s controller of cgroups is not mounted: mount it at /%s/%[1]s", controller, mount)
	case !t.v2:
		return dir, checkWritable(t.system, dir, "version 1 of cgroups needs root and a writable /"+mount+"; with version 2, "+delegate)
	case !slices.Contains(available(t.system, dir), controller):
		return "", missingController(dir, controller)
	}
	return dir, checkWritable(t.system, dir, delegate)
}

// Record returns one line of text with which Remove can remove the Tree from another process.
func (t *Tree) Record() string {
	text, _ := json.Marshal(t.record) // it only has strings
	return string(text)
}

// Close kills the processes of all Groups, removes the Groups, and reverses what Open has done. It is called once.
func (t *Tree) Close() error {
	r := t.record
	splits.Lock()
	defer splits.Unlock()
	if r.Split != "" {
		if splits.users--; splits.users > 0 {
			r.Split = ""
		} else {
			splits.base = ""
		}
	}
	return r.remove(t.system)
}

// Remove is Close for the Tree of a process that was killed. text is the result of Record.
func Remove(text string) error { return remove(machine, text) }

func remove(s system, text string) error {
	var r record
	if err := json.Unmarshal([]byte(text), &r); err != nil || !groupName.MatchString(r.Prefix) {
		return fmt.Errorf("invalid record of cgroups: %q", text)
	}
	return r.remove(s)
}

func (r *record) remove(s system) (failed error) {
	for _, parent := range r.Dirs {
		for _, dir := range children(s, parent) {
			if strings.HasPrefix(path.Base(dir), r.Prefix) {
				failed = errors.Join(failed, destroy(s, dir))
			}
		}
	}
	if r.Split == "" {
		return failed
	}
	eventually(func() bool { // killed processes may still be ending
		_, found := stranger(s, path.Join(r.Split, leaf), nil)
		return !found
	})
	return errors.Join(failed, merge(s, r.Split))
}

// children returns the cgroups directly below one.
func children(s system, parent string) (dirs []string) {
	entries, _ := fs.ReadDir(s, parent) // it may have been removed
	for _, entry := range entries {
		if entry.IsDir() {
			dirs = append(dirs, path.Join(parent, entry.Name()))
		}
	}
	return dirs
}

// destroy kills the processes of a cgroup and of those below it, and removes them all.
func destroy(s system, dir string) (err error) {
	eventually(func() bool {
		err = tryDestroy(s, dir)
		return !errors.Is(err, syscall.EBUSY)
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove the cgroup /%s: %w", dir, err)
	}
	return nil
}

func tryDestroy(s system, dir string) error {
	for _, pid := range members(s, dir) {
		if pid > 1 { // kill(2) takes 0 for the caller's process group
			s.kill(pid)
		}
	}
	for _, below := range children(s, dir) {
		_ = tryDestroy(s, below) // if it remains, its parent is busy
	}
	return s.rmdir(dir)
}
