package postgres

import (
	"sync"

	"github.com/jackc/pglogrepl"

	"github.com/gstorm/gstorm/connectors/broker"
)

// progress finds up to where all changes are handled. Any goroutine may use it. The zero value is ready.
type progress struct {
	mu       sync.Mutex
	open     broker.Sequence[change]
	received change        // the last one in open
	ended    pglogrepl.LSN // the last end of a transaction in open
	all      pglogrepl.LSN // up to where the server has sent everything
	last     pglogrepl.LSN // up to where all was handled
	stored   pglogrepl.LSN // up to where the offset in a checkpoint is known to reach
	bounded  bool          // done does not pass stored. It is set before any other use
}

// resume notes the position of the slot on connecting. With forget, earlier positions may be from another history.
func (p *progress) resume(confirmed pglogrepl.LSN, forget bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if forget {
		p.stored, p.ended = 0, 0
	}
	p.all, p.last, p.stored = confirmed, confirmed, max(p.stored, confirmed)
}

// checkpointed notes that a checkpoint has all changes before a position.
func (p *progress) checkpointed(at pglogrepl.LSN) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stored = max(p.stored, at)
}

// sent returns up to where the server has sent everything.
func (p *progress) sent() pglogrepl.LSN {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.all
}

// receive notes a place. One without a tuple is handled at once.
func (p *progress) receive(at change, handled bool) {
	p.mu.Lock()
	p.open.Receive(at)
	p.received = at
	p.mu.Unlock()
	if handled {
		p.handle(at)
	}
}

// end notes the end of a transaction, unless it comes again after a lost connection. Only the goroutine that receives calls it.
func (p *progress) end(at pglogrepl.LSN) {
	if at > p.ended {
		p.ended = at
		p.receive(change{at: at, segments: p.received.segments, source: p.received.source}, true)
	}
	p.sentAll(at)
}

// sentAll notes that the server has sent all transactions that have ended before a position.
func (p *progress) sentAll(at pglogrepl.LSN) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.all = max(p.all, at)
}

func (p *progress) handle(at change) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.open.Handle(at)
	if reached, ok := p.open.Reached(); ok && !reached.copied {
		p.last = max(p.last, reached.at) // the server sends a transaction again whose commit is there
	}
}

// done returns the position up to which the server can forget its log.
func (p *progress) done() pglogrepl.LSN {
	p.mu.Lock()
	defer p.mu.Unlock()
	if reached, _ := p.open.Reached(); reached == p.received { // all was handled, and changes of other tables need no handling
		p.last = max(p.last, p.all)
	}
	if p.bounded {
		return min(p.last, p.all, p.stored)
	}
	return min(p.last, p.all)
}

// reached returns the place up to which all is handled. Its source is nil if there is none.
func (p *progress) reached() change {
	p.mu.Lock()
	defer p.mu.Unlock()
	reached, _ := p.open.Reached()
	return reached
}
