package launch

import "github.com/gstorm/gstorm/internal/observe/stats"

// Want sets what later snapshots have as Wanted. Any goroutine may call it.
func (w *Worker) Want(wanted *stats.Wanted) { w.wanted.Store(wanted) }

// Snapshot returns the snapshot of the host, with what Want was given last.
func (w *Worker) Snapshot() stats.Snapshot {
	s := w.Worker.Snapshot()
	s.Wanted = w.wanted.Load()
	return s
}
