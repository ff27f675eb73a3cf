package hosttest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/state"
)

// errNoSpace is the error of a commit that Commits.Full refuses.
var errNoSpace = errors.New("no space left on device")

// Commits is a host.Commits in memory. The zero value is empty.
type Commits struct {
	// Full reports whether there is no space for a commit. nil: there always is.
	Full func() bool

	mu     sync.Mutex // guards all below
	number uint64
	values map[id]state.Change
}

type id struct{ component, state, key string }

// Load implements host.Commits.
func (c *Commits) Load(f func(*state.Change) error) (uint64, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, v := range c.values {
		v.Value = slices.Clone(v.Value)
		if err := f(&v); err != nil {
			return 0, err
		}
		clear(v.Value) // the host must not keep it
	}
	return c.number, nil
}

// Commit implements host.Commits.
func (c *Commits) Commit(number uint64, changes []state.Change) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.Full != nil && c.Full() {
		return errNoSpace
	}
	if number != c.number+1 {
		return fmt.Errorf("%w: commit %d comes after %d", host.ErrAnew, number, c.number)
	}
	c.number = number
	if c.values == nil {
		c.values = map[id]state.Change{}
	}
	for _, v := range changes {
		if at := (id{v.Component, v.State, v.Key}); v.Value == nil {
			delete(c.values, at)
		} else {
			v.Value = slices.Clone(v.Value)
			c.values[at] = v
		}
	}
	return nil
}

// Number returns the number of the last commit.
func (c *Commits) Number() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.number
}

// Values returns the values of a component's state by key.
func (c *Commits) Values(component, state string) map[string]string {
	c.mu.Lock()
	defer c.mu.Unlock()
	values := map[string]string{}
	for at, v := range c.values {
		if at.component == component && at.state == state {
			values[at.key] = string(v.Value)
		}
	}
	return values
}

// String returns all values, one a line. How far time is depends on whether a commit or the time came first in the same moment, so it is left out.
func (c *Commits) String() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	var lines []string
	for at := range c.values {
		if at.state == state.Time {
			continue
		}
		lines = append(lines, fmt.Sprintf("%s %s %s = %s\n", at.component, at.state, at.key, c.values[at].Value))
	}
	slices.Sort(lines)
	return fmt.Sprintf("commit %d\n%s", c.number, strings.Join(lines, ""))
}
