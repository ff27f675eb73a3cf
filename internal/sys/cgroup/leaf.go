package cgroup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
)

const (
	// leaf is the cgroup of version 2 for gstorm's own processes.
	leaf = "gstorm-main"
	// subtreeFile lists the controllers that a cgroup passes on to its children, and controllersFile those that it has.
	subtreeFile, controllersFile = "cgroup.subtree_control", "cgroup.controllers"
)

// delegate is the advice for a cgroup that gstorm can't use.
const delegate = "start gstorm in a cgroup of its own, with `systemd-run --user --scope -p Delegate=yes gstorm ...`, " +
	"or as a service with Delegate=cpu memory and without ProtectControlGroups=yes"

// Prepare lets the descendants of this process use Open, which they could not while they share a cgroup of version 2 with it. others
// are further processes that count as its own, with their descendants. The change lasts beyond the end of this process. Prepare
// does nothing in version 1, and may be called again.
func Prepare(others []int) error { return prepare(machine, others) }

func prepare(s system, others []int) error {
	own, found := locate(s, memory)
	switch {
	case !found || !own.v2:
		return nil
	case path.Base(own.dir) == leaf:
		return enable(s, path.Dir(own.dir))
	case distributes(s, own.dir):
		return nil
	}
	return split(s, own.dir, others)
}

// distributes reports whether a cgroup passes controllers on. Of those with processes, only the root of the hierarchy can.
func distributes(s system, dir string) bool { return len(words(s, path.Join(dir, subtreeFile))) > 0 }

// split moves the processes of base to its leaf, and enables the controllers. If that fails, base is as it was.
func split(s system, base string, others []int) (err error) {
	if err := checkWritable(s, base, delegate); err != nil {
		return err
	}
	if len(available(s, base)) == 0 {
		return missingController(base, memory)
	}
	if pid, found := stranger(s, base, others); found {
		return shared(s, base, pid)
	}
	main := path.Join(base, leaf)
	switch err := s.mkdir(main); {
	case errors.Is(err, fs.ErrExist): // the workers of an earlier agent are in it
	case err != nil:
		return fmt.Errorf("create a cgroup: %w", err)
	}
	if err = moveFamily(s, base, main, others); err == nil {
		err = enable(s, base)
	}
	if err != nil {
		_ = merge(s, base) // the first error is the cause
	}
	return err
}

// merge reverses split. The leaf must have no other processes than this one and its descendants.
func merge(s system, base string) error {
	main := path.Join(base, leaf)
	if pid, found := stranger(s, main, nil); found {
		return fmt.Errorf("the cgroup /%s is not removed, because process %d is in it", main, pid)
	}
	for _, controller := range available(s, base) {
		if err := s.write(path.Join(base, subtreeFile), "-"+controller); err != nil {
			return fmt.Errorf("disable the %s controller: %w", controller, err)
		}
	}
	if err := moveFamily(s, main, base, nil); err != nil {
		return err
	}
	if err := s.rmdir(main); err != nil {
		return fmt.Errorf("remove the cgroup /%s: %w", main, err)
	}
	return nil
}

// available returns which of the two controllers a cgroup can pass on.
func available(s system, dir string) []string {
	has := words(s, path.Join(dir, controllersFile))
	return slices.DeleteFunc([]string{memory, cpu}, func(c string) bool { return !slices.Contains(has, c) })
}

func enable(s system, base string) error {
	for _, controller := range available(s, base) {
		if err := s.write(path.Join(base, subtreeFile), "+"+controller); err != nil {
			return fmt.Errorf("enable the %s controller: %w", controller, err)
		}
	}
	return nil
}

// ours returns this process, the others, and the descendants of all.
func ours(s system, others []int) []int {
	all := s.family(os.Getpid())
	for _, pid := range others {
		all = append(all, s.family(pid)...)
	}
	return all
}

// stranger returns a process of a cgroup that is not one of ours. It looks several times, because the lists of processes are not
// read at the same moment.
func stranger(s system, dir string, others []int) (pid int, found bool) {
	suspects := members(s, dir)
	for range rounds {
		own, present := ours(s, others), members(s, dir)
		suspects = slices.DeleteFunc(suspects, func(pid int) bool { return slices.Contains(own, pid) || !slices.Contains(present, pid) })
		if len(suspects) == 0 {
			return 0, false
		}
	}
	return suspects[0], true
}

// moveFamily moves those processes of a cgroup that are ours to another one.
func moveFamily(s system, from, to string, others []int) error {
	for range rounds {
		present := members(s, from)
		if len(present) == 0 {
			break
		}
		for _, pid := range ours(s, others) {
			if !slices.Contains(present, pid) {
				continue
			}
			if err := move(s, pid, to); err != nil {
				return fmt.Errorf("move process %d: %w", pid, err)
			}
		}
	}
	return nil
}

func checkWritable(s system, dir, advice string) error {
	if err := s.writable(dir); err != nil {
		return fmt.Errorf("no cgroup can be created in /%s (%w): %s", dir, err, advice)
	}
	return nil
}

func shared(s system, dir string, pid int) error {
	name := strings.Join(words(s, path.Join("proc", strconv.Itoa(pid), "comm")), " ")
	return fmt.Errorf("gstorm shares the cgroup /%s with process %d (%s): %s", dir, pid, name, delegate)
}

func missingController(dir, controller string) error {
	return fmt.Errorf("the cgroup /%s has no %s controller: set Delegate=cpu memory in gstorm's systemd unit, and for a user's unit also in user@.service",
		dir, controller)
}
