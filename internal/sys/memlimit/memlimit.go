// Package memlimit makes the garbage collector follow the memory limit of a container.
package memlimit

import (
	"io/fs"
	"os"
	"path"
	"runtime/debug"
	"strconv"
	"strings"
)

// Follow has this process collect garbage early enough to stay within 60 % of its cgroup's limit, which leaves the rest to its children.
// Without it the heap grows to twice its live size. It does nothing without a limit, or if GOMEMLIMIT is set.
func Follow() {
	if limit := of(os.DirFS("/")); limit > 0 && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(limit / 10 * 6)
	}
}

// unlimited is below what version 1 of cgroups writes for no limit.
const unlimited = 1 << 60

// of returns the lowest limit of this process's cgroup and its ancestors in bytes; 0: there is none. A container may only see the root of its hierarchy.
func of(root fs.FS) (lowest int64) {
	groups, _ := fs.ReadFile(root, "proc/self/cgroup") // other systems have none
	for line := range strings.Lines(string(groups)) {
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3) // hierarchy, controllers, path
		if len(parts) != 3 || parts[1] != "" && parts[1] != "memory" {
			continue
		}
		name := map[string]string{"": "memory.max", "memory": "memory.limit_in_bytes"}[parts[1]]
		for dir, last := path.Clean("/"+parts[2]), false; !last; dir, last = path.Dir(dir), dir == "/" {
			text, _ := fs.ReadFile(root, path.Join("sys/fs/cgroup", parts[1], dir, name))
			if limit, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil && limit < unlimited && (lowest == 0 || limit < lowest) {
				lowest = limit
			}
		}
	}
	return lowest
}
