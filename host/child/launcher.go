package child

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"sync"
)

// ErrClosed is in the Death that Launcher.Start returns after Close.
var ErrClosed = errors.New("the launcher is closed")

// LauncherOptions apply to all children of a Launcher.
type LauncherOptions struct {
	// Logger receives the children's stderr, line by line at level info, and warnings about them, with the keys component, task,
	// pid and stream. nil: nothing is logged.
	Logger *slog.Logger

	// Print receives each line that components print, in order for each task, from several goroutines. While it blocks, the
	// component waits, and after the component's end also Close. nil: the output is dropped.
	Print func(component string, task int, line string)

	// Guard is the command of a process that calls RunGuard, with an absolute path. nil: no guard. If the host is then killed,
	// processes that its children have started continue to run, and except on Linux also the children.
	Guard []string

	// Hold limits how long the host and its children may run; nil: no limit.
	Hold *Hold

	// Libraries are gstorm's own libraries for python, ruby and javascript. Scripts find them in the folder library beside the
	// module storm of their language (see Spec.Storm).
	Libraries map[string]fs.FS

	// Remove is a folder that is removed with the children, also if the host is killed and there is a guard; "": none.
	Remove string

	// TempDir is the parent of the directory for pid files; "": the system's default.
	TempDir string
}

// Launcher starts the children of one worker. It owns the directory for their pid files, the guard process, and the thread that
// starts processes. It is safe for concurrent use.
type Launcher struct {
	options LauncherOptions
	pidDir  string
	guard   *guard
	oom     *oomWatch
	cgroups cgroups
	marks   *marks
	starts  *starts
	work    chan func()
	storm   func() []addition // variables for children with Spec.Storm
	running sync.WaitGroup    // Start calls, and the goroutines of all children
	thread  sync.WaitGroup    // the starting thread

	preloaders preloaders

	mu     sync.Mutex // guards all below
	closed bool
	live   map[*Process]struct{} // until Recv has returned the Death
}

// NewLauncher starts the guard and the thread. If the guard cannot be started, that is logged as an error. The caller must call
// Close in any case.
func NewLauncher(o LauncherOptions) (*Launcher, error) {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Print == nil {
		o.Print = func(string, int, string) {}
	}
	dir, err := os.MkdirTemp(o.TempDir, "gstorm-pids-")
	if err == nil {
		dir, err = filepath.Abs(dir) // children and guard have other working directories
	}
	if err != nil {
		return nil, fmt.Errorf("make directory for pid files: %w", err)
	}
	m := newMarks()
	l := &Launcher{
		options: o, pidDir: dir, marks: m, starts: newStarts(), guard: startGuard(o.Guard, []string{dir, o.Remove}, m.all(), o.Hold, o.Logger), oom: newOOMWatch("/"),
		work: make(chan func()), live: make(map[*Process]struct{}), storm: stormVariables(dir, o.Libraries, o.Logger),
	}
	l.preloaders.all = map[string]*preloader{}
	l.guard.await() // otherwise a kill could leave behind what the first start writes to dir
	l.thread.Go(l.startOnOneThread)
	return l, nil
}

// startOnOneThread starts all processes from one thread that lives as long as the Launcher, because the kernel kills a child when
// the thread that started it ends (see procgroup.Attributes), and Go ends threads at any time.
func (l *Launcher) startOnOneThread() {
	runtime.LockOSThread()
	for start := range l.work {
		start()
	}
}

// onThread runs f on that thread and waits for it.
func (l *Launcher) onThread(f func()) {
	done := make(chan struct{})
	l.work <- func() {
		defer close(done)
		f()
	}
	<-done
}

// enter admits one call of Start. The caller must call l.running.Done afterwards.
func (l *Launcher) enter() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.closed {
		l.running.Add(1)
	}
	return !l.closed
}

// remember makes Close responsible for p. If Close has begun, p is killed at once.
func (l *Launcher) remember(p *Process) {
	l.mu.Lock()
	l.live[p] = struct{}{}
	closed := l.closed
	l.mu.Unlock()
	if closed {
		p.Kill(closing)
	}
}

func (l *Launcher) isClosed() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.closed
}

func (l *Launcher) forget(p *Process) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.live, p)
}

const closing = "its worker ended"

// Close kills the remaining children with everything that they have started, waits for them, and removes their cgroups and the
// directory for pid files. Messages that were not received are lost. Children that should end in order must be stopped before.
func (l *Launcher) Close() error {
	l.mu.Lock()
	if l.closed {
		l.mu.Unlock()
		return nil
	}
	l.closed = true
	live := make([]*Process, 0, len(l.live))
	for p := range l.live {
		live = append(live, p)
	}
	l.mu.Unlock()

	for _, p := range live {
		p.Kill(closing)
	}
	l.running.Wait()
	l.preloaders.close()
	if n, first := killMarked(l.marks.all()); n > 0 {
		l.options.Logger.Warn("killed what components had started outside of their process groups", "processes", n, "first", first)
	}
	for _, p := range live {
		_ = p.out.Close()
	}
	close(l.work)
	l.thread.Wait()
	l.closeCgroups()
	defer l.guard.dismiss()
	return removeAll(l.pidDir, l.options.Remove)
}
