package child

import (
	"log/slog"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/gstorm/gstorm/internal/sys/standby"
)

const (
	// guardPatience is how long the guard may take to read a line, or to end, before it counts as broken.
	guardPatience = 2 * time.Second
	// guardShortLife is the shortest life after which the guard is replaced. One that dies earlier would die again.
	guardShortLife = time.Second
)

// guard is the host's connection to the guard process (see RunGuard), which it tells the existing process groups. If the guard
// process dies, another one replaces it. A nil guard does nothing.
type guard struct {
	argv    []string
	folders []string // to be removed; "" is none
	mark    string   // prefix of the marks of all children
	held    *Hold    // nil: no limit
	log     *slog.Logger
	waiting sync.WaitGroup

	mu      sync.Mutex // guards all below
	groups  map[int]struct{}
	cgroups string      // see removeCgroups
	proc    *os.Process // of the guard; nil: could not be started
	pipe    *os.File
	began   time.Time
	closed  bool
}

// startGuard returns at once, and the guard process starts in the background. add waits until the process exists, so that no
// child runs before it. If the guard cannot be started, that is logged as an error, and the host continues.
func startGuard(argv, remove []string, mark string, held *Hold, log *slog.Logger) *guard {
	if len(argv) == 0 {
		return nil
	}
	g := &guard{argv: argv, folders: remove, mark: mark, held: held, log: log, groups: make(map[int]struct{})}
	if held != nil {
		held.guard.Store(g)
	}
	g.mu.Lock() // locked here and not in the goroutine, which might begin after the first add
	g.waiting.Go(func() {
		defer g.mu.Unlock()
		if err := g.launchLocked(); err != nil {
			g.log.Error("guard process can not be started: "+unguarded, "error", err)
		}
	})
	return g
}

const unguarded = "if gstorm is killed, its components may live on"

// launchLocked starts a guard process in a session of its own, so that signals of the terminal do not reach it, and tells it
// everything.
func (g *guard) launchLocked() error {
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer func() { _ = null.Close() }()
	r, w, err := os.Pipe()
	if err != nil {
		return err
	}
	defer func() { _ = r.Close() }()
	words := null // a reader of the host's stderr must not have to wait for the guard to end
	if g.held != nil && g.held.LastWords != nil {
		words = g.held.LastWords
	}
	env := unmarked(os.Environ())
	if g.held == nil { // otherwise it has to watch the clock
		env = append(env, standby.Env+"=1")
	}
	proc, err := os.StartProcess(g.argv[0], g.argv, &os.ProcAttr{
		Dir: "/", Env: env, Files: []*os.File{r, null, words}, Sys: &syscall.SysProcAttr{Setsid: true},
	})
	if err != nil {
		_ = w.Close()
		return err
	}
	g.proc, g.pipe, g.began = proc, w, time.Now()
	for _, folder := range g.folders {
		g.tellLocked(removeMark + folder)
	}
	g.tellLocked(markMark + g.mark)
	g.tellLocked(hostMark + strconv.Itoa(os.Getpid()))
	g.tellLocked(cgroupsMark + g.cgroups)
	g.holdLocked()
	for pgid := range g.groups {
		g.tellLocked(addMark + strconv.Itoa(pgid))
	}
	g.waiting.Go(func() { g.attend(proc) })
	return nil
}

// unmarked returns the environment without markEnv. It is set if this gstorm was started by a component of another one, whose end
// must not end the guard for this one's children.
func unmarked(env []string) []string {
	return slices.DeleteFunc(env, func(entry string) bool { return strings.HasPrefix(entry, markEnv+"=") })
}

// attend waits for a guard process to end, and replaces it unless it was asked to.
func (g *guard) attend(proc *os.Process) {
	_, _ = proc.Wait() // how it ended changes nothing
	g.mu.Lock()
	defer g.mu.Unlock()
	_ = g.pipe.Close()
	if g.closed {
		return
	}
	if time.Since(g.began) < guardShortLife {
		g.log.Error("guard process ended at once: "+unguarded, "pid", proc.Pid)
		return
	}
	if err := g.launchLocked(); err != nil {
		g.log.Error("guard process died and can not be started again: "+unguarded, "pid", proc.Pid, "error", err)
		return
	}
	g.log.Warn("guard process died, started another", "pid", proc.Pid)
}

// await waits until the guard process knows which folders to remove.
func (g *guard) await() {
	if g != nil {
		g.mu.Lock()
		defer g.mu.Unlock()
	}
}

func (g *guard) add(pgid int) {
	if g == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.groups[pgid] = struct{}{}
	g.tellLocked(addMark + strconv.Itoa(pgid))
}

func (g *guard) remove(pgid int) {
	if g == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.groups, pgid)
	g.tellLocked(dropMark + strconv.Itoa(pgid))
}

// removeCgroups tells the guard which cgroups to remove at the end: the result of cgroup.Tree.Record, or "" for none.
func (g *guard) removeCgroups(record string) {
	if g == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.cgroups = record
	g.tellLocked(cgroupsMark + record)
}

// hold tells the guard until when the host and its children may run.
func (g *guard) hold() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.closed {
		g.holdLocked()
	}
}

func (g *guard) holdLocked() {
	if g.held == nil {
		return
	}
	if until := g.held.until.Load(); until != 0 {
		g.tellLocked(holdMark + strconv.FormatInt(until, 10))
	}
}

// tellLocked writes one line, which is short enough for a pipe to take as a whole. A guard that does not read it is killed, and
// attend replaces it.
func (g *guard) tellLocked(line string) {
	if g.proc == nil {
		return // it never started
	}
	_ = g.pipe.SetWriteDeadline(time.Now().Add(guardPatience))
	if _, err := g.pipe.WriteString(line + "\n"); err != nil {
		_ = g.proc.Kill()
	}
}

// dismiss is close for a host that has removed its folders and cgroups itself. Unless a process group is left, the guard has nothing to do.
func (g *guard) dismiss() {
	if g == nil {
		return
	}
	g.mu.Lock()
	g.closed = true
	if g.proc != nil && len(g.groups) == 0 {
		_ = g.proc.Kill() // it may have ended
	}
	g.mu.Unlock()
	g.close()
}

// close ends the guard by closing its input, and waits for it.
func (g *guard) close() {
	if g == nil {
		return
	}
	g.mu.Lock()
	g.closed = true
	proc := g.proc
	if proc != nil {
		_ = g.pipe.Close()
		stuck := time.AfterFunc(guardPatience, func() { _ = proc.Kill() })
		defer stuck.Stop()
	}
	g.mu.Unlock()
	g.waiting.Wait()
}

// Hold limits from outside how long a host and its children may run. The limit is the time that was last given to Until, and has
// to be extended before it passes. Otherwise the guard kills the children and the host, even if the host was stopped or gets no
// processor time. It needs a guard and belongs to one Launcher. There is no limit before the first call of Until, nor after
// Launcher.Close.
type Hold struct {
	// LastWords receives a line when the guard kills the host, which cannot log it itself; nil: nothing is written.
	LastWords *os.File

	until atomic.Int64 // 0: not set
	guard atomic.Pointer[guard]
}

// Until sets the limit, in the time of internal/sys/clock. It may be called at any time from any goroutine.
func (h *Hold) Until(t time.Duration) {
	h.until.Store(int64(t))
	if g := h.guard.Load(); g != nil {
		g.hold()
	}
}
