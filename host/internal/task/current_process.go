package task

import (
	"sync"
	"time"

	"github.com/gstorm/gstorm/host/child"
)

// CurrentProcess is the current process of a task, and the CPU time of the earlier ones.
type CurrentProcess struct {
	mu      sync.Mutex // guards all below
	process Process    // nil: there is none
	since   time.Time  // when it began; zero: it has not begun or has ended
	spent   time.Duration
}

// Begin records that the task runs, in a process of its own, or as Go code in this process (nil).
func (p *CurrentProcess) Begin(process Process) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.process, p.since = process, time.Now()
}

// End records that it has ended.
func (p *CurrentProcess) End() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.process != nil {
		p.spent += p.process.Usage().CPU
	}
	p.process, p.since = nil, time.Time{}
}

// running returns the current process; nil: there is none.
func (p *CurrentProcess) running() Process {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.process
}

// Footprint returns child.Process.Footprint of the current process; 0: there is none.
func (p *CurrentProcess) Footprint() (charged, private uint64) {
	if process, ok := p.running().(interface{ Footprint() (uint64, uint64) }); ok {
		return process.Footprint()
	}
	return 0, 0
}

// Current returns the current process. usage includes the CPU time of the earlier ones.
func (p *CurrentProcess) Current() (pid int, since time.Time, usage child.Usage) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.process != nil {
		pid, usage = p.process.PID(), p.process.Usage()
	}
	usage.CPU += p.spent
	return pid, p.since, usage
}
