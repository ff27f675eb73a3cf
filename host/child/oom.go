package child

import (
	"io/fs"
	"os"
	"sync"

	"github.com/gstorm/gstorm/internal/sys/cgroup"
)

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
