package tree

import (
	"math"
	"math/rand/v2"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/internal/value/cacheline"
)

// MostShared is how many messages share a tree at most.
const MostShared = 256

// Shared puts successive messages without IDs into one tree, which saves most of the cost of tracking them. Each keeps its event time, watermark
// and line. It is only for tuples that can neither fail nor be held for long, because one would take the others with it. The goroutine that
// opens the tracker's trees uses it.
type Shared struct {
	tracker  *Tracker
	random   *rand.PCG
	root     acker.Root
	messages int32 // 0: no tree is open
	xor      uint64
	edges    []acker.Lineage // memory for Edges
	reached  int64
	begun    int64 // the tracker's time when the tree was opened
	ofBlock  bool  // the tree has a Message.Block
	file     *string
	line     int64 // of the first message
}

// Share returns a Shared for the tracker, whose trees must have no timeout.
func (t *Tracker) Share() *Shared {
	t.lock()
	defer t.unlock()
	return cacheline.New(Shared{tracker: t, random: cacheline.New(*rand.NewPCG(t.random.Uint64(), uint64(t.task)))})
}

// Open is Tracker.OpenMarked for a silent message with at least one tuple. The tree can't end before Close.
func (s *Shared) Open(now int64, m *Message, at, watermark int64, n int, edges []acker.Lineage) []acker.Lineage {
	if s.tracker.Sample.Take(now, func() any { return nil }) {
		s.Close()
		return s.tracker.open(now, *m, at, watermark, n, edges, true)
	}
	stamps := []acker.Stamp{{Time: at, Watermark: watermark}}
	s.Add(now, m, stamps)
	for _, l := range s.Edges(n) {
		l.Restamp(stamps[0])
		edges = append(edges, l)
	}
	return edges
}

// Add adds up to MostShared messages to the tree. They are not traced, and their tuples get Edges. m is the first
// message. It completes the stamps, which have the event times and watermarks, and as places the lines after that of m, or the
// rows of m.Block.
func (s *Shared) Add(now int64, m *Message, stamps []acker.Stamp) {
	t := s.tracker
	if !s.Fits(m, len(stamps)) {
		s.Close()
	}
	if s.messages == 0 {
		s.begin(now, *m)
	}
	s.messages += int32(len(stamps))
	now = max(now, s.begun) // processing time may have passed now before the tree began to hold it back
	present := t.Present(now)
	for i := range stamps {
		stamp := &stamps[i]
		if m.File != nil {
			stamp.Place += m.Line - s.line
		}
		if t.Origin == nil {
			continue
		}
		var reached int64
		if stamp.Time, reached = t.times(now, stamp.Time); reached > s.reached && progress.Moves(present, reached) {
			s.reached = reached
		}
	}
}

// Fits reports whether Add would keep the current tree open for so many messages.
func (s *Shared) Fits(m *Message, messages int) bool {
	return int(s.messages)+messages <= MostShared && m.File == s.file && m.Block == nil && !s.ofBlock
}

// Edges returns n new lineages without stamps, in the tree of the last call of Add. They are valid until the next call.
func (s *Shared) Edges(n int) []acker.Lineage {
	s.edges = s.edges[:0]
	for range n {
		id := s.random.Uint64()
		s.xor ^= id
		s.edges = append(s.edges, acker.First(acker.Edge{Root: s.root, ID: id}, 0, 0, 0))
	}
	return s.edges
}

func (s *Shared) begin(now int64, m Message) {
	t := s.tracker
	s.xor, s.reached, s.file, s.line = 0, math.MinInt64, m.File, m.Line
	s.ofBlock = m.Block != nil
	t.lock()
	defer t.unlock()
	if t.Origin != nil {
		m.span = t.Origin.BeginNew(t.Present(now), math.MinInt64)
		s.begun = t.Now()
	}
	for {
		t.seq++
		if s.root = acker.NewRoot(t.task, t.seq); t.ledger.Open(s.root, m, now, 0) == nil {
			return
		}
	}
}

// Close lets the current tree end, if there is one. It does nothing for nil.
func (s *Shared) Close() {
	if s == nil || s.messages == 0 {
		return
	}
	t := s.tracker
	t.lock()
	if t.Origin != nil {
		t.Origin.Shared(int(s.messages-1), s.reached)
	}
	t.ledger.CloseShared(s.root, s.xor, s.messages-1, t.Now())
	ended := !t.ledger.Has(s.root)
	t.unlock()
	if s.messages = 0; ended {
		t.Signal()
	}
}
