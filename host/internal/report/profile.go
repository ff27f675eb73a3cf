package report

import (
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

const (
	// ProfileSeconds is for how many seconds a component takes samples after each request. While a caller looks, requests come more often.
	ProfileSeconds = 10
	// mostStacks limits how many different stacks of a task are kept, and longestFrame the bytes of a frame.
	mostStacks, longestFrame = 5000, 300
)

// Profile has the samples of a task's component. Any goroutine may use it.
type Profile struct {
	mu     sync.Mutex // guards all below
	asked  time.Time  // when a caller has asked last
	wanted bool       // the process has to be told
	taken  stats.Profile
}

// Ask returns the samples since a caller began to ask, and has more taken.
func (p *Profile) Ask(now time.Time) stats.Profile {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now.Sub(p.asked) > ProfileSeconds*time.Second {
		p.taken = stats.Profile{}
	}
	p.asked, p.wanted = now, true
	all := stats.Profile{}
	all.Add(&p.taken)
	return all
}

// Add adds the samples of a message. It returns false if they are not as the protocol describes them.
func (p *Profile) Add(params []byte) bool {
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

// Take reports whether the process has to be told to take samples.
func (p *Profile) Take() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	wanted := p.wanted
	p.wanted = false
	return wanted
}
