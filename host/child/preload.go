package child

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"strings"
	"sync"

	"github.com/gstorm/gstorm/internal/sys/forkserver"
)

// Preload has a child forked from a preloader: a process that has loaded what its children share, such as a model or a Rails
// application (spec/preload.md). The Launcher starts it when it is first needed, and again if it has ended.
type Preload struct {
	// Command and Env start the preloader. It also gets the variables of Spec.Env, except those named in Own. Children for
	// which all of this is equal share a preloader.
	Command []string
	Env     map[string]string
	// Own are the variables of Spec.Env that the child gets only after the fork.
	Own []string
	// Running is a preloader that has been started already, without variables of Spec.Env; nil: none. Its owner closes it.
	Running *forkserver.Server
	// Version identifies the code, by ==, and is not nil. A child with another version gets a new preloader, and the old one ends with its children.
	Version any
}

// preloader is one preloader of a Launcher and its successors.
type preloader struct {
	spec  Spec
	plain bool          // Spec.Env has nothing for it
	turn  chan struct{} // a semaphore that guards all below

	version any
	server  *forkserver.Server // nil: none runs
	process *Process           // nil: server is Preload.Running
	proven  bool               // it has finished loading, so its end is no error of a start
}

// preloaders are the preloaders of a Launcher, by what starts them.
type preloaders struct {
	mu  sync.Mutex // guards all
	all map[string]*preloader
}

// of returns the preloader of a child.
func (ps *preloaders) of(s *Spec) *preloader {
	env := map[string]string{}
	maps.Copy(env, s.Env)
	for _, name := range s.Preload.Own {
		delete(env, name)
	}
	plain := len(env) == 0
	maps.Copy(env, s.Preload.Env)
	key := fmt.Sprintf("%q %q %q", s.Preload.Command, s.Dir, env)
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if ps.all[key] == nil {
		ps.all[key] = &preloader{
			spec: Spec{Command: s.Preload.Command, Dir: s.Dir, Env: env, Inherit: s.Inherit}, plain: plain, turn: make(chan struct{}, 1),
		}
	}
	return ps.all[key]
}

// close releases the connections, after all starts have returned.
func (ps *preloaders) close() {
	for _, pl := range ps.all {
		pl.drop()
	}
}

// drop has the next child get a new preloader.
func (pl *preloader) drop() {
	if pl.process != nil {
		pl.server.Close()
	}
	pl.server, pl.process, pl.proven = nil, nil, false
}

// fork is spawn for a child with a Preload.
func (l *Launcher) fork(ctx context.Context, s Spec, begun *start) (*Process, error) {
	pl := l.preloaders.of(&s)
	select {
	case pl.turn <- struct{}{}:
		defer func() { <-pl.turn }()
	case <-ctx.Done():
		return nil, givenUp(ctx, &s)
	}
	if pl.version != s.Preload.Version {
		pl.drop()
		if pl.version = s.Preload.Version; pl.plain && s.Preload.Running != nil {
			pl.server, pl.proven = s.Preload.Running, true
		}
	}
	for {
		if pl.server == nil {
			if err := l.startPreloader(pl, &s); err != nil {
				return nil, err
			}
		}
		pipes, err := openPipes()
		if err != nil {
			return nil, notStarted(&s, "", err)
		}
		mark := l.marks.next(s.Task)
		forked, err := pl.fork(ctx, &s, mark, pipes.child)
		pipes.closeChildEnds()
		if err == nil {
			l.guard.add(forked.PID)
			if pl.proven = true; forked.Last {
				pl.drop()
			}
			s.Handshake.PidDir = l.pidDir
			p := l.newProcess(s, "", pipes)
			p.mark, p.forked, p.pid = mark, forked, forked.PID
			l.adopt(p, l.newCgroup(&p.spec.Resources, mark), begun)
			return p, nil
		}
		pipes.closeHostEnds()
		if ctx.Err() != nil {
			return nil, givenUp(ctx, &s)
		}
		if death := pl.bury(&s); death != nil {
			return nil, death
		}
	}
}

// startPreloader starts the process of pl. Its output is logged as that of the child s.
func (l *Launcher) startPreloader(pl *preloader, s *Spec) error {
	server, socket, err := forkserver.Open()
	if err != nil {
		return notStarted(s, "", err)
	}
	defer func() { _ = socket.Close() }()
	spec := pl.spec
	spec.Component, spec.Task, spec.socket = s.Component, s.Task, socket
	p, err := l.spawn(spec, map[string]string{forkserver.Variable: socketFD}, new(start))
	if err != nil {
		server.Close()
		return err
	}
	l.running.Go(func() {
		<-p.done
		_ = p.stdout.Close()
		l.forget(p)
	})
	pl.server, pl.process = server, p
	return nil
}

// fork asks for a child, and waits for it as long as a start may take.
func (pl *preloader) fork(ctx context.Context, s *Spec, mark string, files []*os.File) (*forkserver.Child, error) {
	request := forkserver.Request{Component: s.Component, Env: map[string]string{printsEnv: printsFD, markEnv: mark}}
	for _, name := range s.Preload.Own {
		if value, ok := s.Env[name]; ok {
			request.Env[name] = value
		}
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if limit := cmp.Or(s.StartTimeout, DefaultStartTimeout); limit > 0 {
		defer whenLate(limit, func() *Process { return pl.process }, func() {
			if pl.process != nil {
				pl.process.Kill(fmt.Sprintf("preloading took longer than %s (limit: gstorm.start.timeout.secs)", limit))
			}
			cancel()
		})()
	}
	return pl.server.Fork(ctx, request, files)
}

// bury ends a preloader that has not answered. If it never has, bury returns its death as that of the child s.
func (pl *preloader) bury(s *Spec) *Death {
	p, proven := pl.process, pl.proven
	pl.drop()
	if p == nil {
		return nil
	}
	if !p.endsWithin(closedBound) {
		p.Kill("its preloader closed the connection and continued to run")
		<-p.done
	}
	if proven {
		return nil
	}
	death := p.Death()
	death.Component, death.Task = s.Component, s.Task
	if death.ExitCode == 0 {
		death.Hint = "look for an exit in the code that it loads"
	}
	if death.Reason == "" {
		death.Hint = strings.TrimSuffix("it was still preloading: "+death.Hint, ": ")
	}
	return death
}

func givenUp(ctx context.Context, s *Spec) *Death {
	return notStarted(s, "", fmt.Errorf("its start was given up: %w", context.Cause(ctx)))
}
