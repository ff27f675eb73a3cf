package child

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"

	"github.com/gstorm/gstorm/internal/sys/cgroup"
	"github.com/gstorm/gstorm/internal/sys/procgroup"
	"github.com/gstorm/gstorm/internal/sys/rawpipe"
	"github.com/gstorm/gstorm/multilang"
)

// earlyMessages is how many messages may come before the pid message.
const earlyMessages = 1000

// Start starts a child, sends it the handshake and waits for its pid message. Messages that come before it (logs, errors, emits)
// are kept for Recv. Every error, including the end of ctx, is a *Death, and no process is left then. If too many other processes
// are starting, Start first waits for them.
//
// The guard is told of the child's group right after the fork. If the host is killed in the microseconds between the two, the
// kernel kills the child on Linux. On other systems the child finds its stdin closed.
func (l *Launcher) Start(ctx context.Context, s Spec) (*Process, error) {
	if !l.enter() {
		return nil, notStarted(&s, "", ErrClosed)
	}
	defer l.running.Done()
	begun, err := l.starts.begin(ctx)
	if err != nil {
		return nil, givenUp(ctx, &s)
	}
	p, err := l.start(ctx, s, begun)
	if err != nil {
		l.starts.end(begun)
		return nil, err
	}
	begun.answered.Store(true)
	return p, nil
}

// start starts a child that has been admitted by starts, and waits for its pid message.
func (l *Launcher) start(ctx context.Context, s Spec, begun *start) (p *Process, err error) {
	switch {
	case l.isClosed():
		return nil, notStarted(&s, "", ErrClosed)
	case s.Link != nil:
		p, err = l.link(ctx, s, begun)
	case s.Preload != nil:
		p, err = l.fork(ctx, s, begun)
	default:
		p, err = l.spawn(s, nil, begun)
	}
	if err != nil {
		return nil, err
	}
	if err := p.shakeHands(ctx); err != nil {
		return nil, err
	}
	return p, nil
}

// spawn starts the process and the goroutines that read its pipes. more is added to its environment.
func (l *Launcher) spawn(s Spec, more map[string]string, begun *start) (*Process, error) {
	mark := l.marks.next(s.Task)
	env := environment(os.Environ(), &s, mark)
	if s.Storm {
		env = extend(env, l.storm())
	}
	for name, value := range more {
		env = append(env, name+"="+value)
	}
	path := variable(env, "PATH")
	if len(s.Command) == 0 {
		return nil, notStarted(&s, path, errNoCommand)
	}
	program, err := lookup(s.Command[0], path, s.Dir)
	if err != nil {
		return nil, notStarted(&s, path, err)
	}
	pipes, err := openPipes()
	if err != nil {
		return nil, notStarted(&s, path, err)
	}
	s.Handshake.PidDir = l.pidDir
	p := l.newProcess(s, path, pipes)
	p.mark = mark
	group := l.newCgroup(&p.spec.Resources, mark)
	files := pipes.child
	if s.socket != nil {
		files = append(slices.Clip(files), s.socket)
	}
	l.onThread(func() {
		p.proc, err = os.StartProcess(program, s.Command, &os.ProcAttr{
			Dir: s.Dir, Env: env, Files: files, Sys: procgroup.Attributes(),
		})
		if err == nil {
			p.pid = p.proc.Pid
			l.guard.add(p.pid)
		}
	})
	pipes.closeChildEnds()
	if err != nil {
		pipes.closeHostEnds()
		_ = group.Remove() // Close tries again
		return nil, notStarted(&s, path, err)
	}
	l.adopt(p, group, begun)
	return p, nil
}

// adopt takes care of a process that has just been started or forked.
func (l *Launcher) adopt(p *Process, group *cgroup.Group, begun *start) {
	p.confine(group)
	p.run()
	begun.process.Store(p)
	l.remember(p)
}

func (l *Launcher) newProcess(s Spec, path string, pipes *pipes) *Process {
	p := &Process{
		launcher: l,
		spec:     s,
		path:     path,
		in:       &input{},
		stdout:   newPipeEnd(pipes.out),
		stderr:   newPipeEnd(pipes.stderr),
		prints:   newPipeEnd(pipes.prints),
		queue:    newLogQueue(),
		packer:   newPacker(s.Wire),
		done:     make(chan struct{}),
		phase:    PhaseHandshake,
	}
	p.out = p.stdout
	if s.Link == nil {
		p.in.file, p.in.raw = pipes.in, rawpipe.New(pipes.in)
	} else {
		p.lifeline, p.in.whole = pipes.in, true
	}
	p.reader = newReader(p.out, &p.spec, p.noise.add)
	return p
}

// run starts the goroutines of a process, all of which end with it.
func (p *Process) run() {
	p.log = p.launcher.options.Logger.With("component", p.spec.Component, "task", p.spec.Task, "pid", p.pid)
	p.noise.log = p.log
	drained := make(chan struct{})
	p.launcher.running.Go(func() {
		defer close(drained)
		var pumps sync.WaitGroup
		pumps.Go(p.drainStderr)
		pumps.Go(p.drainPrints)
		pumps.Go(func() { p.queue.log(p.log) })
		pumps.Wait()
	})
	p.launcher.running.Go(func() { p.attend(drained) })
	p.launcher.running.Go(p.watchResources)
}

// shakeHands sends the handshake and reads up to the pid message. If that fails it ends the process and returns the reason.
func (p *Process) shakeHands(ctx context.Context) error {
	frame, err := multilang.AppendHandshake(nil, &p.spec.Handshake)
	if err != nil {
		p.Kill(fmt.Sprintf("its configuration can not be written as JSON: %v", err))
		return p.receivedAll(nil)
	}
	if limit := cmp.Or(p.spec.StartTimeout, DefaultStartTimeout); limit > 0 {
		defer whenLate(limit, func() *Process { return p }, func() {
			p.abandon(fmt.Sprintf("no pid message within %s of its start (limit: gstorm.start.timeout.secs)", limit), true)
		})()
	}
	given := context.AfterFunc(ctx, func() { p.abandon("its start was given up: "+context.Cause(ctx).Error(), false) })
	defer given()

	// at the same time, because a child may write a lot before it reads
	var writing sync.WaitGroup
	var written error
	writing.Go(func() { written = p.send(frame) }) // not noted for reports: the configuration may hold secrets
	pid, err := p.awaitPid()
	writing.Wait() // awaitPid has failed only once the child is gone, and with it its input
	if err != nil {
		return err
	}
	if written != nil {
		p.Kill("it did not read the whole handshake")
		return p.receivedAll(nil)
	}
	if !p.greeted(pid) {
		return p.receivedAll(nil)
	}
	return nil
}

// awaitPid reads up to the pid message and returns it. An error is the child's *Death.
func (p *Process) awaitPid() (int, error) {
	for len(p.early) < earlyMessages {
		var m multilang.Message
		err := p.reader.Next(&m)
		if frame := (*multilang.FrameError)(nil); errors.As(err, &frame) {
			p.noise.add([]byte(frame.Text))
			continue
		}
		if err != nil {
			return 0, p.receivedAll(err)
		}
		p.early = append(p.early, m)
		switch m.Command {
		case multilang.Error:
			p.Reported(m.Msg, m.File, m.Line)
		case multilang.Pid:
			p.extension = p.spec.Handshake.Extension.Agree(m.Extension)
			if p.extension.Has(multilang.FeatureBatch) {
				p.reader.Batches()
			}
			if p.spec.Bolt {
				p.reader.Runs()
			}
			if p.extension.Has(multilang.FeaturePacked) {
				p.reader.Packed()
				p.in.packs()
			}
			return m.PID, nil
		}
	}
	p.Kill(fmt.Sprintf("it sent %d messages, none of which was its pid", earlyMessages))
	return 0, p.receivedAll(nil)
}

// abandon kills a child whose handshake is not complete. It may be called just after it was completed.
func (p *Process) abandon(reason string, late bool) {
	p.mu.Lock()
	over := p.phase != PhaseHandshake
	if !over && p.reason == "" {
		p.reason, p.late = reason, late
	}
	p.mu.Unlock()
	if !over {
		p.Kill(reason)
	}
}
