package cgroup

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"syscall"
)

// Limits apply to the sum over all processes of a Group.
type Limits struct {
	Memory int64   // in bytes, including swap; 0: no limit
	CPU    float64 // in cores; 0: no limit
}

const (
	// period is the interval in which CPU time is limited, in microseconds. It is the kernel's default.
	period = 100_000
	// The kernel rejects a quota of CPU time below one millisecond, or above 2^44 microseconds.
	leastQuota, mostQuota = 1000, 1 << 40
)

// Group is a cgroup with limits. It is safe for concurrent use. The methods of a nil Group do nothing.
type Group struct {
	tree   *Tree
	limits Limits
	dirs   map[string]string // by controller, for those with a limit; in version 2 they are the same
}

// Create creates a Group. name must be unique in the Tree, and valid in a file name. An error says why a limit can't be enforced and
// what the user can do about it. The Group then has the other limit, or is nil if none remains.
func (t *Tree) Create(name string, l Limits) (*Group, error) {
	g := &Group{tree: t, limits: l, dirs: map[string]string{}}
	var memoryErr, cpuErr error
	if l.Memory > 0 {
		memoryErr = g.create(memory, name)
	}
	if l.CPU > 0 {
		cpuErr = g.create(cpu, name)
	}
	if len(g.dirs) == 0 {
		g = nil
	}
	if memoryErr != nil { // if both have failed, it is mostly for the same reason
		return g, memoryErr
	}
	return g, cpuErr
}

func (g *Group) create(controller, name string) error {
	parent, err := g.tree.parent(controller)
	if err != nil {
		return err
	}
	s, dir := g.tree.system, path.Join(parent, g.tree.record.Prefix+name)
	// In version 1 too, both controllers may be mounted together.
	if err := s.mkdir(dir); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("create a cgroup: %w", err)
	}
	if err := g.limit(controller, dir); err != nil {
		if g.dirs[memory] != dir {
			_ = s.rmdir(dir) // otherwise Tree.Close removes it
		}
		return fmt.Errorf("set the %s limit: %w", controller, err)
	}
	g.dirs[controller] = dir
	return nil
}

// setting is a value for a file of a cgroup.
type setting struct {
	file, value string
	harmless    error // an error that may be ignored
}

// settings returns what is written for a controller, in order.
func (g *Group) settings(controller string) []setting {
	bytes := strconv.FormatInt(g.limits.Memory, 10)
	quota := strconv.FormatInt(int64(min(max(g.limits.CPU*period, leastQuota), mostQuota)), 10)
	switch v2 := g.tree.v2; {
	case controller == memory && v2:
		// Without swap accounting, and before Linux 4.19, the first two do not exist. All are missing while the controller is off.
		return []setting{{"memory.swap.max", "0", fs.ErrNotExist}, {"memory.oom.group", "1", fs.ErrNotExist}, {"memory.max", bytes, fs.ErrNotExist}}
	case controller == memory:
		// The limit of memory plus swap may not be below that of memory, and only exists with swap accounting. A new cgroup
		// inherits a disabled OOM killer, which would freeze the processes at the limit.
		return []setting{
			{"memory.limit_in_bytes", bytes, nil}, {"memory.memsw.limit_in_bytes", bytes, fs.ErrNotExist},
			{"memory.swappiness", "0", nil}, {"memory.oom_control", "0", nil},
		}
	case v2:
		return []setting{{"cpu.max", quota + " " + strconv.Itoa(period), g.whileOff(cpu)}}
	}
	// Version 1 rejects a quota above that of an ancestor, which then is the limit.
	return []setting{{"cpu.cfs_period_us", strconv.Itoa(period), nil}, {"cpu.cfs_quota_us", quota, syscall.EINVAL}}
}

// whileOff returns the error for a missing file if a controller of version 2 is off, otherwise nil. A kernel without bandwidth
// control has the cpu controller, but not its limit.
func (g *Group) whileOff(controller string) error {
	if slices.Contains(words(g.tree.system, path.Join(g.tree.record.Dirs[controller], subtreeFile)), controller) {
		return nil
	}
	return fs.ErrNotExist
}

func (g *Group) limit(controller, dir string) error {
	for _, s := range g.settings(controller) {
		if err := g.tree.system.write(path.Join(dir, s.file), s.value); err != nil && !errors.Is(err, s.harmless) {
			return err
		}
	}
	return nil
}

// Add moves a process that has just been started into the Group, with the descendants that it has so far. Memory that they have
// allocated before does not count.
func (g *Group) Add(pid int) error {
	if g == nil {
		return nil
	}
	var moved []int
	for range rounds {
		before := len(moved)
		for _, member := range g.tree.system.family(pid) {
			if slices.Contains(moved, member) {
				continue
			}
			moved = append(moved, member)
			for _, dir := range g.directories() {
				if err := move(g.tree.system, member, dir); err != nil {
					return fmt.Errorf("move a process to its cgroup: %w", err)
				}
			}
		}
		if len(moved) == before {
			break
		}
	}
	return nil
}

// directories returns the Group's cgroups, each once.
func (g *Group) directories() []string {
	return slices.DeleteFunc(slices.Compact([]string{g.dirs[memory], g.dirs[cpu]}), func(dir string) bool { return dir == "" })
}

// LimitsMemory reports whether the Group has a memory limit.
func (g *Group) LimitsMemory() bool { return g != nil && g.dirs[memory] != "" }

// Restore sets the limits again if they are lost. That happens in version 2 when the controllers are disabled and enabled again,
// as for a restart of the agent. Memory that was allocated before no longer counts then.
func (g *Group) Restore() {
	if g == nil || !g.tree.v2 {
		return
	}
	for controller, dir := range g.dirs {
		if now := words(g.tree.system, path.Join(dir, controller+".max")); len(now) > 0 && now[0] == "max" {
			_ = g.limit(controller, dir) // the next call tries again
		}
	}
}

// Exceeded reports whether the kernel has killed a process of the Group because of its memory limit, and not because the machine
// or an ancestor ran out of memory. In version 1 the other processes continue to run.
func (g *Group) Exceeded() bool {
	if !g.OOMKilled() {
		return false
	}
	s, dir := g.tree.system, g.dirs[memory]
	if g.tree.v2 {
		return counter(s, path.Join(dir, "memory.events"), "oom") > 0
	}
	// Version 1 does not count its own OOM events.
	return number(s, path.Join(dir, "memory.max_usage_in_bytes")) >= g.limits.Memory/10*9
}

// OOMKilled reports whether the kernel has killed a process of a Group with a memory limit because any memory ran out.
func (g *Group) OOMKilled() bool {
	return g.LimitsMemory() && oomKills(g.tree.system, g.dirs[memory], g.tree.v2) > 0
}

// Remove kills the processes of the Group, waits up to two seconds for their end, and removes the Group.
func (g *Group) Remove() (failed error) {
	if g == nil {
		return nil
	}
	for _, dir := range g.directories() {
		failed = errors.Join(failed, destroy(g.tree.system, dir))
	}
	return failed
}
