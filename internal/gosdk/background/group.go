// Package background runs the goroutines that a component in Go has registered with gstorm.TaskContext.Go, and waits for them
// when the component ends.
package background

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/gstorm/gstorm/internal/gosdk/guard"
)

// Group has the background work of one task. It implements gstorm.Background.
type Group struct {
	ctx    context.Context
	cancel context.CancelFunc
	failed func(error)
	told   func(busy bool) // may be nil

	mu   sync.Mutex // guards the fields below
	work map[uint64]string
	last uint64
	idle chan struct{} // closed when there is no work; nil until Idle is called
}

// New returns a group without work. failed is called with panics in the work, from any goroutine. The work gets the values of
// ctx, but it is not cancelled with ctx.
func New(ctx context.Context, failed func(error)) *Group {
	g := &Group{failed: failed, work: map[uint64]string{}}
	g.ctx, g.cancel = context.WithCancel(context.WithoutCancel(ctx))
	return g
}

// Tell sets a function that is called before the first work begins, and when no work is left. The function must not wait, or call
// the group. Tell must be called before Go.
func (g *Group) Tell(told func(busy bool)) { g.told = told }

// Go runs work in a goroutine. The context of the work is cancelled by Cut.
func (g *Group) Go(name string, work func(ctx context.Context)) {
	g.mu.Lock()
	g.last++
	id := g.last
	g.work[id] = name
	if len(g.work) == 1 && g.told != nil {
		g.told(true)
	}
	g.mu.Unlock()
	go func() {
		defer g.end(id)
		err := guard.Call(func() error {
			work(g.ctx)
			return nil
		})
		if err != nil {
			g.failed(fmt.Errorf("background work %q: %w", name, err))
		}
	}()
}

func (g *Group) end(id uint64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.work, id)
	if len(g.work) == 0 && g.told != nil {
		g.told(false)
	}
	if len(g.work) == 0 && g.idle != nil {
		close(g.idle)
		g.idle = nil
	}
}

// Idle returns a channel that is closed when no work is left.
func (g *Group) Idle() <-chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.idle == nil {
		g.idle = make(chan struct{})
		if len(g.work) == 0 {
			defer func() { g.idle = nil }()
			close(g.idle)
		}
	}
	return g.idle
}

// Names returns the names of the running work as a text for users, such as "upload (3), index". It is "" if nothing runs.
func (g *Group) Names() string {
	g.mu.Lock()
	defer g.mu.Unlock()
	counts := map[string]int{}
	for _, name := range g.work {
		counts[name]++
	}
	var names []string
	for name, n := range counts {
		if n > 1 {
			name = fmt.Sprintf("%s (%d)", name, n)
		}
		names = append(names, name)
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}

// Cut cancels the work that is still running, and doesn't wait for it. It returns how many pieces of work are lost, and an error
// with their names, or nil if there were none.
func (g *Group) Cut() (lost uint64, err error) {
	names := g.Names()
	g.mu.Lock()
	lost = uint64(len(g.work))
	g.mu.Unlock()
	g.cancel()
	if names == "" {
		return 0, nil
	}
	return lost, fmt.Errorf("cut off at the end: %s", names)
}
