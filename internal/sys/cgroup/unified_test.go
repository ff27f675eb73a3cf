package cgroup

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const service = mount + "/system.slice/gstorm-agent.service"

// unified is a directory of files that follows the rules of version 2, as the kernel's cgroup-v2.rst gives them: controllers are
// passed on from the top, only cgroups without processes pass them on, and their files exist only while they are enabled.
type unified struct {
	fs.FS
	t        *testing.T
	root     string
	readOnly bool
	without  []string       // files of controllers that this kernel does not have
	in       map[int]string // the cgroup of each process
	parent   map[int]int
}

var controllerFiles = map[string]map[string]string{
	memory: {"memory.max": "max", "memory.swap.max": "max", "memory.oom.group": "0", "memory.events": "low 0\nhigh 0\nmax 0\noom 0\noom_kill 0"},
	cpu:    {"cpu.max": "max 100000"},
}

// newUnified returns a system in which this process is alone in a delegated cgroup with these controllers.
func newUnified(t *testing.T, controllers string) *unified {
	root := t.TempDir()
	u := &unified{FS: os.DirFS(root), t: t, root: root, in: map[int]string{}, parent: map[int]int{}}
	u.put(service+"/"+controllersFile, controllers)
	u.put(service+"/"+subtreeFile, "")
	u.start(os.Getpid(), 0, service)
	t.Cleanup(func() { splits.base, splits.users = "", 0 })
	return u
}

func (u *unified) put(file, text string) {
	u.t.Helper()
	file = filepath.Join(u.root, file)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		u.t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(text+"\n"), 0o644); err != nil {
		u.t.Fatal(err)
	}
}

func (u *unified) text(file string) string { return strings.Join(words(u, file), " ") }

func (u *unified) start(pid, parent int, dir string) {
	u.parent[pid] = parent
	u.put(fmt.Sprintf("proc/%d/comm", pid), "bash")
	u.place(pid, dir)
}

// place puts a process into a cgroup, or ends it if dir is "".
func (u *unified) place(pid int, dir string) {
	from := u.in[pid]
	if u.in[pid] = dir; dir == "" {
		delete(u.in, pid)
	}
	for _, changed := range []string{from, dir} {
		if changed != "" {
			u.put(path.Join(changed, procsFile), strings.Trim(fmt.Sprint(u.processes(changed)), "[]"))
		}
	}
	if pid == os.Getpid() {
		u.put("proc/self/cgroup", "0::"+strings.TrimPrefix(dir, mount))
	}
}

func (u *unified) processes(dir string) []int {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(u.in)), func(pid int) bool { return u.in[pid] != dir })
}

func (u *unified) write(file, text string) error {
	if _, err := fs.Stat(u, file); err != nil {
		return err
	}
	switch dir := path.Dir(file); path.Base(file) {
	case procsFile:
		pid, _ := strconv.Atoi(text)
		if u.in[pid] == "" {
			return syscall.ESRCH
		}
		if distributes(u, dir) {
			return syscall.EBUSY
		}
		u.place(pid, dir)
	case subtreeFile:
		return u.control(dir, text[0] == '+', text[1:])
	default:
		if dir == service {
			u.t.Errorf("%s of the existing cgroup is changed", file)
		}
		u.put(file, text)
	}
	return nil
}

func (u *unified) control(dir string, on bool, controller string) error {
	enabled := words(u, path.Join(dir, subtreeFile))
	switch {
	case on == slices.Contains(enabled, controller):
		return nil
	case !on:
		enabled = slices.DeleteFunc(enabled, func(c string) bool { return c == controller })
	case !slices.Contains(available(u, dir), controller):
		return syscall.ENOENT
	case len(u.processes(dir)) > 0:
		return syscall.EBUSY
	default:
		enabled = append(enabled, controller)
	}
	u.put(path.Join(dir, subtreeFile), strings.Join(enabled, " "))
	for _, child := range children(u, dir) {
		u.setFiles(child, controller, on)
	}
	return nil
}

func (u *unified) setFiles(dir, controller string, exist bool) {
	for name, text := range controllerFiles[controller] {
		if exist && !slices.Contains(u.without, name) {
			u.put(path.Join(dir, name), text)
		} else {
			_ = os.Remove(filepath.Join(u.root, dir, name))
		}
	}
}

func (u *unified) writable(string) error {
	if u.readOnly {
		return syscall.EROFS
	}
	return nil
}

func (u *unified) mkdir(dir string) error {
	if !strings.HasPrefix(dir, service+"/") {
		u.t.Errorf("%s is not below the cgroup of the process", dir)
	}
	if err := os.Mkdir(filepath.Join(u.root, dir), 0o755); err != nil {
		return err
	}
	u.put(path.Join(dir, procsFile), "")
	u.put(path.Join(dir, subtreeFile), "")
	for _, controller := range words(u, path.Join(path.Dir(dir), subtreeFile)) {
		u.setFiles(dir, controller, true)
	}
	return nil
}

func (u *unified) rmdir(dir string) error {
	if len(u.processes(dir)) > 0 || len(children(u, dir)) > 0 {
		return syscall.EBUSY
	}
	return os.RemoveAll(filepath.Join(u.root, dir))
}

func (u *unified) kill(pid int) { u.place(pid, "") }

func (u *unified) family(pid int) []int {
	family := []int{pid}
	for child := range u.in {
		if u.parent[child] == pid {
			family = append(family, u.family(child)...)
		}
	}
	return family
}

// Process IDs that no real process has, so that they differ from this one's.
const guard, component, helper, other = 1<<23 + 1, 1<<23 + 2, 1<<23 + 3, 1<<23 + 4

var limits = Limits{Memory: 64 << 20, CPU: 0.5}

func (u *unified) open() *Tree {
	u.t.Helper()
	tree, err := open(u)
	if err != nil {
		u.t.Fatal(err)
	}
	return tree
}

// limited starts a component with a child of its own in a new Group.
func (u *unified) limited(tree *Tree) *Group {
	u.t.Helper()
	g, err := tree.Create("7.1", limits)
	if err != nil {
		u.t.Fatal(err)
	}
	u.start(component, os.Getpid(), u.in[os.Getpid()])
	u.start(helper, component, u.in[os.Getpid()])
	if err := g.Add(component); err != nil {
		u.t.Fatal(err)
	}
	return g
}

func (u *unified) wantLimits(g *Group) {
	u.t.Helper()
	for file, want := range map[string]string{"memory.max": "67108864", "memory.swap.max": "0", "memory.oom.group": "1", "cpu.max": "50000 100000"} {
		if got := u.text(path.Join(g.dirs[memory], file)); got != want {
			u.t.Errorf("%s is %q, want %q", file, got, want)
		}
	}
}

// wantUnchanged checks that the service's cgroup is as at the beginning, and which processes are left in it.
func (u *unified) wantUnchanged(pids ...int) {
	u.t.Helper()
	if left, enabled := children(u, service), u.text(service+"/"+subtreeFile); len(left) > 0 || enabled != "" {
		u.t.Errorf("the cgroups %v remain, and %q is enabled", left, enabled)
	}
	if diff := cmp.Diff(pids, u.processes(service)); diff != "" || len(u.in) != len(pids) {
		u.t.Errorf("processes: %v (-want +got):\n%s", u.in, diff)
	}
}

func TestAGroupOfVersion2HasTheLimitsAndTheWholeComponent(t *testing.T) {
	u := newUnified(t, "cpu io memory pids")
	u.start(guard, os.Getpid(), service)
	tree := u.open()
	g := u.limited(tree)
	u.wantLimits(g)
	main := path.Join(service, leaf)
	if diff := cmp.Diff(map[int]string{os.Getpid(): main, guard: main, component: g.dirs[memory], helper: g.dirs[cpu]}, u.in); diff != "" {
		t.Errorf("cgroups of the processes (-want +got):\n%s", diff)
	}
	if err := g.Remove(); err != nil || !slices.Equal(children(u, service), []string{main}) {
		t.Errorf("%v, and %v remain", err, children(u, service))
	}
	if err := tree.Close(); err != nil {
		t.Error(err)
	}
	u.wantUnchanged(os.Getpid(), guard)
}

func TestOnlyTheGroupsOwnLimitCountsAsExceeded(t *testing.T) {
	u := newUnified(t, "cpu memory")
	g := u.limited(u.open())
	for events, want := range map[string][2]bool{
		"max 90\noom 0\noom_kill 0":                   {false, false}, // the page cache was reclaimed
		"max 90\noom 0\noom_kill 2\noom_group_kill 1": {false, true},  // the machine ran out of memory
		"max 90\noom 1\noom_kill 2\noom_group_kill 1": {true, true},
	} {
		u.put(path.Join(g.dirs[memory], "memory.events"), events)
		if got := [2]bool{g.Exceeded(), g.OOMKilled()}; got != want {
			t.Errorf("%q: exceeded and killed are %v, want %v", events, got, want)
		}
	}
}

func TestTheRecordRemovesEverythingAfterAKill(t *testing.T) {
	u := newUnified(t, "cpu memory")
	tree := u.open()
	g := u.limited(tree)
	if err := u.mkdir(g.dirs[memory] + "/nested"); err != nil {
		t.Fatal(err)
	}
	u.place(helper, g.dirs[memory]+"/nested")
	if err := remove(u, tree.Record()); err != nil {
		t.Error(err)
	}
	u.wantUnchanged(os.Getpid())
	if err := remove(u, `{"Dirs":{"memory":"`+service+`"}}`); err == nil {
		t.Error("a record without a prefix is accepted, which matches every cgroup")
	}
}

func TestTheLastTreeOfAProcessRemovesTheLeaf(t *testing.T) {
	u := newUnified(t, "cpu memory")
	first, second := u.open(), u.open()
	g := u.limited(second)
	if err := first.Close(); err != nil {
		t.Error(err)
	}
	u.wantLimits(g)
	if err := second.Close(); err != nil {
		t.Error(err)
	}
	u.wantUnchanged(os.Getpid())
}

func TestAnUnusableCgroupIsExplainedAndLeftAlone(t *testing.T) {
	for want, spoil := range map[string]func(*unified){
		fmt.Sprintf("with process %d (bash): start gstorm in a cgroup of its own", other): func(u *unified) { u.start(other, 1, service) },
		"(read-only file system): start gstorm in a cgroup of its own":                    func(u *unified) { u.readOnly = true },
		"has no memory controller: set Delegate=":                                         func(u *unified) { u.put(service+"/"+controllersFile, "pids") },
		"this system has no cgroups":                                                      func(u *unified) { u.put("proc/self/cgroup", "") },
	} {
		u := newUnified(t, "cpu memory")
		spoil(u)
		before := u.processes(service)
		if _, err := open(u); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want %q", err, want)
		}
		u.wantUnchanged(before...)
	}
}

func TestMemoryIsLimitedWhereCPUCannotBe(t *testing.T) {
	for want, u := range map[string]*unified{"has no cpu controller": newUnified(t, "memory pids"), "set the cpu limit": newUnified(t, "cpu memory")} {
		u.without = []string{"cpu.max", "memory.swap.max"}
		tree := u.open()
		g, err := tree.Create("7.1", limits)
		if err == nil || !strings.Contains(err.Error(), want) || !g.LimitsMemory() || u.text(path.Join(g.dirs[memory], "memory.max")) != "67108864" {
			t.Errorf("the group is %v and the error %v, want %q", g, err, want)
		}
		if err := tree.Close(); err != nil {
			t.Error(err)
		}
		u.wantUnchanged(os.Getpid())
	}
}

// The test process plays the agent in prepare, and a worker in open.
func TestLimitsReturnAfterARestartOfTheAgent(t *testing.T) {
	u := newUnified(t, "cpu memory")
	u.start(other, 1, service) // a worker of an earlier agent
	if err := prepare(u, []int{other}); err != nil {
		t.Fatal(err)
	}
	tree := u.open()
	before := u.limited(tree)

	for _, off := range []string{"-cpu", "-memory"} { // ExecStopPost
		if err := u.write(service+"/"+subtreeFile, off); err != nil {
			t.Fatal(err)
		}
	}
	before.Restore()
	meanwhile, err := u.open().Create("8.1", limits)
	if err != nil {
		t.Fatal(err)
	}
	if err := move(u, os.Getpid(), service); err != nil {
		t.Fatalf("systemd can't start the next agent: %v", err)
	}
	if err := prepare(u, []int{other}); err != nil {
		t.Fatal(err)
	}
	for _, g := range []*Group{before, meanwhile} {
		g.Restore()
		u.wantLimits(g)
	}
	if err := tree.Close(); err != nil || u.in[other] != path.Join(service, leaf) || !distributes(u, service) {
		t.Errorf("a worker has reversed what the agent has prepared: %v, %v", err, u.in)
	}
}

func TestEmptyGroupsOfEndedProcessesAreRemoved(t *testing.T) {
	u := newUnified(t, "cpu memory")
	name := func(owner int, task string) string {
		return fmt.Sprintf("%s/gstorm-%d-abcdefgh-%s", service, owner, task)
	}
	kept := []string{name(os.Getpid(), "1.1"), name(guard, "2.1"), service + "/unrelated"}
	for _, dir := range append(kept, name(guard, "1.1")) {
		if err := u.mkdir(dir); err != nil {
			t.Fatal(err)
		}
	}
	u.start(other, 1, name(guard, "2.1"))
	u.open()
	if diff := cmp.Diff(slices.Sorted(slices.Values(append(kept, path.Join(service, leaf)))), children(u, service)); diff != "" {
		t.Errorf("cgroups (-want +got):\n%s", diff)
	}
}
