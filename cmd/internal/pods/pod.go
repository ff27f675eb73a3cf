package pods

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"os"
	"runtime"
	"sync"

	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/loglevel"
	"github.com/gstorm/gstorm/internal/service/bucket"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/service/standing"
)

// Options configure a Pod. All but Token and CPUs must be set.
type Options struct {
	Revision string
	Host     string  // the name of the machine or container
	IP       string  // at which the other pods reach this one, on any port
	Token    string  // a secret that all pods have
	CPUs     float64 // how many processors it may use; 0: as many as Go does
	Dir      string  // the copy of the state
	// Letters is the path of the list of dead letters, and Levels and Queries are those of the topology, while the pod is the leader.
	Letters string
	Levels  *loglevel.Levels
	Queries *standing.Registry
	// Make returns the worker of a member.
	Make   func(ctx context.Context, t Tasks) (*host.Worker, error)
	Logger *slog.Logger
}

// Tasks is what the worker of a member is made of.
type Tasks struct {
	Plan    *plan.Plan
	Share   *host.Share
	State   host.Commits
	Letters deadletters.Store
	Levels  *loglevel.Levels
	Queries *standing.Registry
}

// Pod is the part of a run that connects it with the others. It implements bucket.Peers. Any goroutine may call its methods.
type Pod struct {
	options  Options
	contact  bucket.Contact
	tls      *tls.Config // of its members
	listener net.Listener
	ctx      context.Context // ends with Close
	cancel   context.CancelFunc
	owned    sync.WaitGroup
	wake     chan struct{}
	over     chan error

	monitor
	presence presence
	// As a leader.
	members []*member // in the order in which they have joined
	rounds  int
	// As a member.
	leader   *link  // nil: it has none
	followed uint64 // the checkpoint of Options.Dir
	working  bool
	worker   *host.Worker // nil: none runs
	problem  string       // the last reason for which it could not join
}

// presence is what a pod tells its leader.
type presence struct {
	Host    string
	PID     int
	CPUs    float64
	Leaving bool // it ends soon, and should get no new tasks
	Stops   bool // it waits for the end of its worker
}

// Start returns a Pod that accepts members. The caller calls Close.
func Start(o Options) (*Pod, error) {
	p := &Pod{options: o, presence: presence{Host: o.Host, PID: os.Getpid(), CPUs: cmp.Or(o.CPUs, float64(runtime.GOMAXPROCS(0)))}, wake: make(chan struct{}, 1), over: make(chan error, 1)}
	var err error
	if p.listener, err = p.listen(); err != nil {
		return nil, err
	}
	p.contact = bucket.Contact{Revision: o.Revision, Address: p.listener.Addr().String(), Key: rand.Text()}
	if p.tls, err = credentials(p.contact.Key, o.Token); err != nil {
		_ = p.listener.Close()
		return nil, err
	}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	p.owned.Go(p.accept)
	return p, nil
}

func (p *Pod) listen() (net.Listener, error) {
	listener, err := net.Listen("tcp", net.JoinHostPort(p.options.IP, "0"))
	if err != nil {
		return nil, fmt.Errorf("--share-ip must be an address of this machine: %w", err)
	}
	return listener, nil
}

// Close ends all connections, and aborts the worker of a member.
func (p *Pod) Close() {
	p.cancel()
	_ = p.listener.Close()
	p.owned.Wait()
}

// Contact implements bucket.Peers.
func (p *Pod) Contact() bucket.Contact { return p.contact }

// Wake implements bucket.Peers.
func (p *Pod) Wake() <-chan struct{} { return p.wake }

func (p *Pod) wakeUp() {
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// Leaving implements bucket.Peers.
func (p *Pod) Leaving() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.presence.Leaving
}

// Leave says that the run ends soon. It keeps its tasks until another pod joins.
func (p *Pod) Leave() { p.change(func() { p.presence.Leaving = true }) }

// monitor guards the fields after it, and lets goroutines wait for them.
type monitor struct {
	mu      sync.Mutex
	changed chan struct{} // closed by change; nil: nobody waits
}

func (m *monitor) change(f func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if f(); m.changed != nil {
		close(m.changed)
		m.changed = nil
	}
}

// look calls f with the lock, and returns a channel that is closed at the next change.
func (m *monitor) look(f func()) <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	if f(); m.changed == nil {
		m.changed = make(chan struct{})
	}
	return m.changed
}

// await returns true when a condition holds, and false if ctx ends first.
func (m *monitor) await(ctx context.Context, condition func() bool) bool {
	for {
		var holds bool
		changed := m.look(func() { holds = condition() })
		if holds {
			return true
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}
