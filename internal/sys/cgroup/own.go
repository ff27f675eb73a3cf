package cgroup

import (
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
)

// mount is where cgroups are mounted, relative to the root of the file system. In version 1 each controller has a directory in it.
const mount = "sys/fs/cgroup"

// The controllers that are used.
const (
	memory = "memory"
	cpu    = "cpu"
)

// place is the cgroup of this process for one controller.
type place struct {
	top, dir string // the root of the hierarchy, and the cgroup
	v2       bool
}

// locate returns the cgroup of this process for a controller. A controller that is not mounted as version 1 belongs to version 2.
func locate(root fs.FS, controller string) (p place, found bool) {
	groups, _ := fs.ReadFile(root, "proc/self/cgroup") // other systems have none
	for line := range strings.Lines(string(groups)) {
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3) // hierarchy, controllers, path
		switch {
		case len(parts) != 3:
		case slices.Contains(strings.Split(parts[1], ","), controller):
			top := path.Join(mount, controller)
			return place{top: top, dir: path.Join(top, path.Clean("/"+parts[2]))}, true
		case parts[1] == "":
			p, found = place{top: mount, dir: path.Join(mount, path.Clean("/"+parts[2])), v2: true}, true
		}
	}
	return p, found
}

// unlimited is below what version 1 writes for no limit.
const unlimited = 1 << 60

// MemoryLimit returns the lowest memory limit of this process's cgroup and its ancestors in bytes; 0: there is none. root is the root
// of the file system. A container may only see the root of its hierarchy.
func MemoryLimit(root fs.FS) (lowest int64) {
	own, found := locate(root, memory)
	name := "memory.limit_in_bytes"
	if own.v2 {
		name = "memory.max"
	}
	for dir := own.dir; found; dir, found = path.Dir(dir), dir != own.top {
		if limit := number(root, path.Join(dir, name)); limit > 0 && limit < unlimited && (lowest == 0 || limit < lowest) {
			lowest = limit
		}
	}
	return lowest
}

// OOMKills returns how many processes of this process's cgroup the kernel has killed because memory ran out; 0 if that is not
// counted. root is the root of the file system.
func OOMKills(root fs.FS) int64 {
	own, found := locate(root, memory)
	if !found {
		return 0
	}
	return oomKills(root, own.dir, own.v2)
}

func oomKills(root fs.FS, dir string, v2 bool) int64 {
	if v2 {
		return counter(root, path.Join(dir, "memory.events"), "oom_kill")
	}
	return counter(root, path.Join(dir, "memory.oom_control"), "oom_kill")
}

// words returns the words of a file; none if it can't be read.
func words(root fs.FS, file string) []string {
	text, _ := fs.ReadFile(root, file)
	return strings.Fields(string(text))
}

// number returns the number that a file holds; 0 if it holds something else.
func number(root fs.FS, file string) int64 {
	n, _ := strconv.ParseInt(strings.Join(words(root, file), " "), 10, 64)
	return n
}

// counter returns a value of a file whose lines are "key value"; 0 if it has no such key.
func counter(root fs.FS, file, key string) (n int64) {
	all := words(root, file)
	if at := slices.Index(all, key); at >= 0 && at+1 < len(all) {
		n, _ = strconv.ParseInt(all[at+1], 10, 64)
	}
	return n
}
