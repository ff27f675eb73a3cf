// Package hosttest has doubles for tests of the host: children in memory that write what a test tells them to, and an
// environment that plays scripts (testdata/*.txt) against a whole worker on a virtual clock (testing/synctest).
package hosttest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/host/child"
	"github.com/gstorm/gstorm/multilang"
)

// closedBound is how long a process may continue to run after it has closed its stdout.
const closedBound = time.Second

// Starter starts processes in memory. Each answers the handshake at once, unless Refuse returns a death.
type Starter struct {
	// Refuse, if set, returns how a task's process failed to start, or nil to start it.
	Refuse func(s child.Spec) *child.Death
	// Unanswered are commands that no process answers.
	Unanswered []string
	// Classic processes do not support the protocol extension.
	Classic bool
	// Batches is set if processes accept batches of tuples, and may send them.
	Batches bool
	// Order is set if processes with Batches also accept multilang.FeatureOrder.
	Order bool
	// Ends is set if processes report that no work is left and that they end in order (multilang.FeatureEnd).
	Ends bool
	// MaxFrame is the longest message that is accepted from a process; 0: the multilang package's limit.
	MaxFrame int

	mu      sync.Mutex // guards the two below
	current map[int]*Process
	starts  map[int]int // number of starts by task, so that PIDs do not depend on the order of the tasks' starts
}

// Start implements host.Starter.
func (st *Starter) Start(_ context.Context, s child.Spec) (host.Process, error) {
	if st.Refuse != nil {
		if death := st.Refuse(s); death != nil {
			return nil, death
		}
	}
	st.mu.Lock()
	defer st.mu.Unlock()
	if st.current == nil {
		st.current = map[int]*Process{}
	}
	if st.starts == nil {
		st.starts = map[int]int{}
	}
	st.starts[s.Task]++
	out := newStdout()
	p := &Process{
		unanswered: st.Unanswered, task: s.Task, component: s.Component, pid: 100*s.Task + st.starts[s.Task], stdout: out,
		reader: multilang.NewReader(out, multilang.ReaderOptions{MaxFrame: st.MaxFrame}), done: make(chan struct{}),
	}
	if st.Classic {
		p.Say(fmt.Sprintf(`{"pid":%d}`, p.pid))
	} else {
		accepted := `{"v":1,"features":["finished","busy","error_at","level"]}`
		switch {
		case st.Batches:
			accepted = `{"v":1,"features":["finished","busy","error_at","batch","level","state","position","flush"]}`
			if st.Order {
				accepted = strings.Replace(accepted, `"state"`, `"state","order"`, 1)
			}
			p.reader.Batches()
		case st.Ends:
			accepted = `{"v":1,"features":["finished","busy","error_at","level","end","profile"]}`
		}
		p.extension = s.Handshake.Extension.Agree([]byte(accepted))
		p.Say(fmt.Sprintf(`{"pid":%d,"gstorm":%s}`, p.pid, accepted))
	}
	if before := st.current[s.Task]; before != nil {
		p.answers = before.answers
	}
	st.current[s.Task] = p
	return p, nil
}

// Close implements host.Starter. It kills the remaining processes.
func (st *Starter) Close() error {
	st.mu.Lock()
	defer st.mu.Unlock()
	for _, p := range st.current {
		p.Kill("the worker has ended")
	}
	return nil
}

// Process returns the newest process of a task, or nil.
func (st *Starter) Process(task int) *Process {
	st.mu.Lock()
	defer st.mu.Unlock()
	return st.current[task]
}

// Process is a child in memory. It automatically answers what every library answers: commands to a spout, heartbeats
// and the end of its input. Everything else it writes when a test tells it to.
type Process struct {
	unanswered []string
	task       int
	component  string
	pid        int
	extension  *multilang.Extension
	reader     *multilang.Reader
	stdout     *stdout
	done       chan struct{}

	mu       sync.Mutex          // guards all below
	received []string            // frames since the last Received
	asked    string              // the last next command
	mute     bool                // it gives no automatic answers
	answers  map[string][]string // by command: messages that it writes before its sync
	stopping bool
	death    *child.Death
}

// Say makes the process write a message.
func (p *Process) Say(message string) { p.Print(message + "\nend\n") }

// Print makes the process write any text to its stdout. It reports whether the stdout is still open.
func (p *Process) Print(text string) bool { return p.stdout.write(text) }

// CloseOutput makes the process close its stdout and continue to run.
func (p *Process) CloseOutput() { p.stdout.close() }

// Mute stops all automatic answers, as if the process hung.
func (p *Process) Mute() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.mute = true
}

// EndOfInput is the command for Answer that stands for the end of the process's input.
const EndOfInput = "(end of input)"

// Answer makes the process write messages before its sync each time that it gets a command, also after a restart.
func (p *Process) Answer(command string, messages []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.answers == nil {
		p.answers = map[string][]string{}
	}
	p.answers[command] = messages
}

// Received returns the frames since the last call, each as one line of JSON. It leaves out heartbeats and repeated
// requests for tuples with the same credit.
func (p *Process) Received() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	r := p.received
	p.received = nil
	return r
}

// Die ends the process.
func (p *Process) Die(d child.Death) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.death != nil {
		return
	}
	d.Component, d.Task, d.PID = p.component, p.task, p.pid
	d.Phase = child.PhaseRun
	if p.stopping {
		d.Phase = child.PhaseStop
	}
	p.death = &d
	close(p.done)
	p.stdout.close()
}

// Recv implements host.Process. Like a real process, one that has closed its stdout is killed.
func (p *Process) Recv(m *multilang.Message) error {
	err := p.reader.Next(m)
	var frame *multilang.FrameError
	switch {
	case err == nil || errors.As(err, &frame):
		return err
	case errors.Is(err, multilang.ErrFrameTooLarge):
		p.Kill(err.Error())
	}
	select {
	case <-p.done:
	case <-time.After(closedBound):
		p.Kill("it closed its stdout and continued to run")
		<-p.done
	}
	return p.Death()
}

// Write implements host.Process. Like a pipe, a living process gets all frames, also if it dies while it answers them.
func (p *Process) Write(frames []byte) error {
	split := strings.Split(strings.TrimSuffix(string(frames), "\nend\n"), "\nend\n")
	if !p.receive(split) {
		return child.ErrGone
	}
	for _, frame := range split {
		p.answer(frame)
	}
	return nil
}

// TryWrite implements host.Process.
func (p *Process) TryWrite(frames []byte) bool { return p.Write(frames) == nil }

// receive records frames, all or, if the process is dead, none.
func (p *Process) receive(frames []string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.death != nil {
		return false
	}
	for _, frame := range frames {
		if !p.quiet(frame) {
			p.received = append(p.received, frame)
		}
	}
	return true
}

// answer writes what the process answers to a frame by itself.
func (p *Process) answer(frame string) {
	var command struct{ Command, Stream string }
	_ = json.Unmarshal([]byte(frame), &command) // fails for task IDs, which are an array
	p.mu.Lock()
	mute, first := p.mute, p.answers[command.Command]
	p.mu.Unlock()
	for _, message := range first {
		p.Say(message)
	}
	switch {
	case mute || slices.Contains(p.unanswered, command.Command) || command.Command == "" && command.Stream != "__heartbeat":
	case command.Command == "" && p.extension.Has(multilang.FeatureEnd):
		p.Say(`{"command":"sync","idle":true}`)
	default:
		p.Say(`{"command":"sync"}`)
	}
}

// quiet reports whether Received leaves out a frame. It is true for frames that are repeated all the time; a next
// with another credit than the previous one is not.
func (p *Process) quiet(frame string) bool {
	if !strings.Contains(frame, `"next"`) {
		return strings.Contains(frame, `"__heartbeat"`)
	}
	same := frame == p.asked || !strings.Contains(frame, `"n":`)
	p.asked = frame
	return same
}

// CloseInput implements host.Process. The process ends when everything that it has written was read.
func (p *Process) CloseInput() error {
	p.mu.Lock()
	p.stopping = true
	mute, last := p.mute, p.answers[EndOfInput]
	p.received = append(p.received, EndOfInput)
	p.mu.Unlock()
	if !mute {
		for _, message := range last {
			p.Say(message)
		}
		if p.extension.Has(multilang.FeatureEnd) {
			p.Say(`{"command":"end"}`)
		}
		p.Die(child.Death{})
	}
	return nil
}

// Stop implements host.Process.
func (p *Process) Stop(context.Context) *child.Death {
	p.Kill("it did not end when asked to")
	return p.Death()
}

// Kill implements host.Process.
func (p *Process) Kill(reason string) {
	p.Die(child.Death{ExitCode: -1, Signal: "SIGKILL", Reason: reason})
}

// Death implements host.Process.
func (p *Process) Death() *child.Death {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.death
}

// LastHeard implements host.Process.
func (p *Process) LastHeard() time.Time { return p.stdout.lastRead() }

// Buffered implements host.Process.
func (p *Process) Buffered() bool { return p.reader.Buffered() }

// Linger implements host.Process. There is nothing to poll for.
func (p *Process) Linger() {}

// Extension implements host.Process.
func (p *Process) Extension() *multilang.Extension { return p.extension }

// PID implements host.Process.
func (p *Process) PID() int { return p.pid }

// Done implements host.Process.
func (p *Process) Done() <-chan struct{} { return p.done }

// CPUTime implements host.Process.
func (p *Process) CPUTime() (child.CPUTime, bool) { return child.CPUTime{}, false }

// Usage implements host.Process. It is unknown for a process in memory.
func (p *Process) Usage() child.Usage { return child.Usage{} }

// Reported implements host.Process.
func (p *Process) Reported(string, string, int) {}
