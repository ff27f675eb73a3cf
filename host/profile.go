package host

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/multilang"
)

const (
	// profileFor is for how many seconds a component takes samples after each request. While somebody looks, requests come more often.
	profileFor = 10
	// mostStacks limits how many different stacks of a task are kept, and longestFrame the bytes of a frame.
	mostStacks, longestFrame = 5000, 300
)

// profile has the samples of a task's component. Any goroutine may use it.
type profile struct {
	mu     sync.Mutex // guards all below
	asked  time.Time  // when somebody has asked last
	wanted bool       // the process has to be told
	taken  stats.Profile
}

// ask returns the samples since somebody began to ask, and has more taken.
func (p *profile) ask(now time.Time) stats.Profile {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now.Sub(p.asked) > profileFor*time.Second {
		p.taken = stats.Profile{}
	}
	p.asked, p.wanted = now, true
	all := stats.Profile{}
	all.Add(&p.taken)
	return all
}

// add adds the samples of a message. It returns false if they are not as the protocol describes them.
func (p *profile) add(params []byte) bool {
	var stacks [][2]json.RawMessage
	if json.Unmarshal(params, &stacks) != nil {
		return false
	}
	var more stats.Profile
	for _, s := range stacks {
		var one stats.ProfileStack
		if json.Unmarshal(s[0], &one.Frames) != nil || json.Unmarshal(s[1], &one.Samples) != nil || len(one.Frames) == 0 || one.Samples < 1 {
			return false
		}
		for i, f := range one.Frames {
			one.Frames[i] = stats.Beginning([]byte(f), longestFrame)
		}
		more.Stacks = append(more.Stacks, one)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.taken.Add(&more)
	p.taken.Stacks = slices.Delete(p.taken.Stacks, min(mostStacks, len(p.taken.Stacks)), len(p.taken.Stacks)) // the rarest
	return true
}

// take reports whether the process has to be told to take samples.
func (p *profile) take() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	wanted := p.wanted
	p.wanted = false
	return wanted
}

// appendProfile appends the command that has the child take samples, if somebody wants some. The goroutine that writes to the child calls it.
func (s *childSession) appendProfile(dst []byte) []byte {
	if !s.p.Extension().Has(multilang.FeatureProfile) || !s.task.profile.take() {
		return dst
	}
	return multilang.AppendProfile(dst, profileFor)
}

// Profile returns where the time of a component's tasks on this worker has gone since somebody began to ask, and has samples taken for ten
// more seconds.
func (w *Worker) Profile(component string) stats.Profile {
	all := stats.Profile{Component: component}
	now := time.Now()
	for _, t := range w.own {
		if t.component.ID != component {
			continue
		}
		one := t.profile.ask(now)
		one.Component = component
		switch s := t.session.Load(); {
		case inProcess(t.component):
			one.Problems = []string{fmt.Sprintf("task %d runs within gstorm and not in a process of its own, so it can't be sampled", t.id)}
		case s == nil: // it starts
		case !s.p.Extension().Has(multilang.FeatureProfile):
			one.Problems = []string{fmt.Sprintf("the library of task %d can't take samples: gstorm's own libraries can, from this version on", t.id)}
		default:
			t.wakeUp()
		}
		all.Add(&one)
	}
	return all
}
