package child

import (
	"cmp"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gstorm/gstorm/internal/sys/procgroup"
)

// exit is how a process ended.
type exit struct {
	code   int    // -1 if by a signal, or not known
	signal string // "SIGSEGV"; "" if it exited
	oom    bool
}

// attend waits for the end of a child and cleans up after it.
func (p *Process) attend(drained <-chan struct{}) {
	if p.forked != nil {
		p.awaitReaped()
	} else {
		p.reap()
	}
	p.killEscaped()
	_ = p.cgroup.Remove() // Launcher.Close tries again
	p.launcher.guard.remove(p.pid)
	p.in.cut()
	deadline := time.Now().Add(drainBound)
	p.letGo()
	for _, end := range []*pipeEnd{p.stdout, p.stderr, p.prints} {
		end.endAt(deadline)
	}
	late := time.NewTimer(2 * drainBound) // a Print that blocks must not keep the host from learning of the end
	defer late.Stop()
	select {
	case <-drained:
	case <-late.C:
	}
	close(p.done)
}

// reap waits for the child's end, kills the rest of its group, and records how it ended. If the system reports the end without
// reaping the child, the group is killed before that, while its ID cannot have been reused.
func (p *Process) reap() {
	var state *os.ProcessState
	if !procgroup.AwaitExit(p.pid) {
		// An error means that another caller has reaped it; state is nil then.
		state, _ = p.proc.Wait()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	_ = syscall.Kill(-p.pid, syscall.SIGKILL) // fails if the group is empty
	if state == nil {
		state, _ = p.proc.Wait()
	}
	if state != nil {
		p.spent = max(p.spent, state.UserTime()+state.SystemTime())
	}
	p.endedLocked(exitOf(state))
}

// awaitReaped is reap for a forked child, which its preloader reaps.
func (p *Process) awaitReaped() {
	code, signal, err := p.forked.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	_ = syscall.Kill(-p.pid, syscall.SIGKILL) // fails if the group is empty
	if err != nil {
		signal, p.reason = syscall.SIGKILL, cmp.Or(p.reason, "the preloader that it was forked from has ended")
	}
	if signal != 0 {
		p.endedLocked(exit{code: -1, signal: unix.SignalName(signal)})
	} else {
		p.endedLocked(exit{code: code})
	}
}

// endedLocked records how the child has ended.
func (p *Process) endedLocked(how exit) {
	p.reaped, p.exit = true, how
	switch {
	case p.overLimit || p.cgroup.Exceeded(): // whatever the exit status, because a wrapper may have outlived the component
		p.overLimit, p.exit.oom = true, true
	case p.exit.signal == "SIGKILL" && p.reason == "":
		p.exit.oom = p.cgroup.OOMKilled() || p.launcher.oom.claim()
	}
}

// killEscaped kills processes that the child has started and that have left its group, so that they do not run beside its
// successor. For children that were asked to end Launcher.Close does that, because at the end of a run one search of all
// processes is enough for all tasks. The same holds for a preloader, whose mark the kernel shows for the children that it has forked.
func (p *Process) killEscaped() {
	if p.atPhase() == PhaseStop || p.spec.socket != nil || p.launcher.isClosed() {
		return
	}
	if n, first := killMarked(p.mark); n > 0 {
		p.log.Warn("killed what the component had started outside of its process group", "processes", n, "first", first)
	}
}

func exitOf(state *os.ProcessState) exit {
	if state == nil {
		return exit{code: -1}
	}
	status, ok := state.Sys().(syscall.WaitStatus)
	if ok && status.Signaled() {
		return exit{code: -1, signal: unix.SignalName(status.Signal())}
	}
	return exit{code: state.ExitCode()}
}
