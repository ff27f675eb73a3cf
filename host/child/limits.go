package child

import (
	"io/fs"
	"math"
	"os"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/gstorm/gstorm/internal/sys/cgroup"
)

// Resources are what a child may use, together with all processes that it starts. The zero value has no limits.
type Resources struct {
	Memory float64 // in MB of 2^20 bytes; 0: no limit
	CPU    float64 // in percent of a core; 0: no limit

	// Enforce puts the child into a cgroup, which throttles it at CPU. It is killed if it exceeds Memory. Without Enforce, or if there
	// can be no cgroup, its memory is only watched. Both need Linux.
	Enforce bool

	// Unenforced is called during Start if Enforce is set and a limit can't be enforced. The error says what the user can do. It may be nil.
	Unenforced func(error)
	// Exceeded is called from any goroutine, at most once, if the child uses more than Memory and is not killed for it. used is in MB.
	// It may be nil.
	Exceeded func(pid int, used float64)
}

const (
	megabyte = 1 << 20
	// resourcesEvery is how often the memory of a child with Resources is checked.
	resourcesEvery = time.Second
	// memoryKey is the configuration key of Resources.Memory, for messages.
	memoryKey = "topology.component.resources.onheap.memory.mb"
)

// MemoryHint is the advice for a component that uses more memory than it has declared.
const MemoryHint = "raise " + memoryKey + ", or look for a leak; gstorm.restart.after replaces a leaking process in time"

// bytes returns Memory in bytes. An absurd value is cut to what the kernel accepts.
func (r *Resources) bytes() int64 { return int64(math.Ceil(min(r.Memory*megabyte, 1<<59))) }

func (r *Resources) unenforced(err error) {
	if err != nil && r.Unenforced != nil {
		r.Unenforced(err)
	}
}

// cgroups are the cgroups of a Launcher's children. Nothing is created before the first child needs one.
type cgroups struct {
	mu   sync.Mutex // guards tree
	tree *cgroup.Tree
}

// newCgroup returns the cgroup for a child that is about to start; nil if it needs none, or there can be none.
func (l *Launcher) newCgroup(r *Resources, mark string) *cgroup.Group {
	if !r.Enforce || r.Memory <= 0 && r.CPU <= 0 {
		return nil
	}
	tree, err := l.openCgroups()
	if err != nil {
		r.unenforced(err)
		return nil
	}
	group, err := tree.Create(strings.TrimPrefix(mark, l.marks.all()), cgroup.Limits{Memory: r.bytes(), CPU: r.CPU / 100})
	r.unenforced(err)
	return group
}

// openCgroups returns the tree. After a failure the next call tries again, because the cause may have gone.
func (l *Launcher) openCgroups() (*cgroup.Tree, error) {
	l.cgroups.mu.Lock()
	defer l.cgroups.mu.Unlock()
	if l.cgroups.tree == nil {
		tree, err := cgroup.Open()
		if err != nil {
			return nil, err
		}
		l.cgroups.tree = tree
		l.guard.removeCgroups(tree.Record())
		l.oom.reset()
	}
	return l.cgroups.tree, nil
}

// closeCgroups removes the cgroups after all children have ended. A failure is only logged, because it does not affect the results.
func (l *Launcher) closeCgroups() {
	l.cgroups.mu.Lock()
	defer l.cgroups.mu.Unlock()
	if l.cgroups.tree == nil {
		return
	}
	if err := l.cgroups.tree.Close(); err != nil {
		l.options.Logger.Warn("a cgroup of the components remains", "error", err)
	}
	l.guard.removeCgroups("")
}

// confine moves a child that has just been started into its cgroup. Until then it runs without limits, but it has not got its
// handshake yet.
func (p *Process) confine(group *cgroup.Group) {
	if err := group.Add(p.pid); err != nil {
		p.spec.Resources.unenforced(err)
		return // the group may have some of the processes, so only Launcher.Close removes it
	}
	p.cgroup = group
}

// watchResources checks the child's memory until it has ended. It kills a child with a memory limit in the two cases that the kernel
// does not: version 1 of cgroups has killed only one of its processes, or the cgroup has not counted all of its memory.
func (p *Process) watchResources() {
	r := &p.spec.Resources
	ticks := time.NewTicker(resourcesEvery)
	defer ticks.Stop()
	before := false // it was above its limit at the previous check
	reported := false
	for watch := r.Memory > 0; watch || p.cgroup != nil; {
		select {
		case <-p.done:
			return
		case <-ticks.C:
		}
		p.cgroup.Restore()
		if !watch {
			continue
		}
		used, _ := memoryAbove(p.pid, r.bytes()/5*4, p.forked != nil) // exact from where the diagnosis warns
		p.charged.Store(uint64(used))
		above := used > r.bytes()
		// It takes two checks in a row, because a process that starts a program counts twice for a moment (vfork).
		above, before = above && before, above
		switch {
		case p.cgroup.LimitsMemory() && (above || p.cgroup.Exceeded()):
			p.killAtLimit()
			return
		case above && !reported:
			reported = true
			if r.Exceeded != nil {
				r.Exceeded(p.pid, float64(used)/megabyte)
			}
		}
	}
}

// Footprint returns how many bytes counted against Resources.Memory at the last check, and how many the child is known to share with no other
// process. 0: there is no limit, or it is not known.
func (p *Process) Footprint() (charged, private uint64) {
	if p.forked == nil {
		private = uint64(anonymousMemory(p.pid))
	}
	return p.charged.Load(), private
}

func (p *Process) killAtLimit() {
	p.mu.Lock()
	p.overLimit = p.overLimit || !p.reaped
	p.mu.Unlock()
	p.signal(syscall.SIGKILL)
}

// megabytes formats a declared amount of memory.
func megabytes(mb float64) string { return strconv.FormatFloat(mb, 'f', -1, 64) + " MB" }

// oomWatch finds out whether a SIGKILL came from the kernel because memory ran out. The kernel does not tell the parent, but the
// memory cgroup counts such kills. Each kill that was counted since the start explains one death.
type oomWatch struct {
	root fs.FS

	mu        sync.Mutex // guards explained
	explained int64
}

// newOOMWatch watches the counter of this process's cgroup. root is "/", except in tests.
func newOOMWatch(root string) *oomWatch {
	w := &oomWatch{root: os.DirFS(root)}
	w.explained = cgroup.OOMKills(w.root)
	return w
}

// claim reports whether a counted kill explains a death. Each kill explains only one.
func (w *oomWatch) claim() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if cgroup.OOMKills(w.root) <= w.explained {
		return false
	}
	w.explained++
	return true
}

// reset takes all kills so far as explained. It is for when this process may have moved to another cgroup.
func (w *oomWatch) reset() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.explained = cgroup.OOMKills(w.root)
}
