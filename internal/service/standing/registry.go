package standing

import (
	"sync"
	"sync/atomic"

	"github.com/gstorm/gstorm"
)

// Registry has the queries of a topology for the worker that runs them. Its methods may be called from any goroutine. A nil Registry is empty.
type Registry struct {
	revision atomic.Uint64

	mu     sync.Mutex // guards all below
	list   []Query
	report func() []Status
}

// Runner is implemented by the bolt that runs the queries. The host calls Serve before Open.
type Runner interface {
	Serve(r *Registry)
}

// Described is implemented by a Runner that needs the topology around it. The host calls Describe before Open.
type Described interface {
	Describe(t gstorm.Topology)
}

// Set replaces the list. The caller must not modify it any more.
func (r *Registry) Set(list []Query) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.list = list
	r.revision.Add(1)
}

// List returns the queries, and the revision of the list.
func (r *Registry) List() (list []Query, revision uint64) {
	if r == nil {
		return nil, 0
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.list, r.revision.Load()
}

// Revision returns a number that changes with the list. It is quick enough for every tuple.
func (r *Registry) Revision() uint64 {
	if r == nil {
		return 0
	}
	return r.revision.Load()
}

// Report sets the function that returns what the queries have done. It may be called from any goroutine.
func (r *Registry) Report(report func() []Status) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.report = report
}

// Statuses returns what the queries have done; nil if the worker does not run them.
func (r *Registry) Statuses() []Status {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	report := r.report
	r.mu.Unlock()
	if report == nil {
		return nil
	}
	return report()
}
