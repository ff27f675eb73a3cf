package host

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/internal/ending"
	"github.com/gstorm/gstorm/host/internal/function"
	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Share is a worker's part of a topology that several workers run together. Such a worker waits for the others: its spouts begin
// when Begin is called, it keeps running when its own spouts have finished, and in a drain its bolts end stage by stage as
// EndStage allows. SetPeers names the other workers.
type Share struct {
	Tasks    []int  // tasks that this worker runs, ascending
	Topology string // ID of the topology
	Shape    uint64 // of the topology; task numbers of another shape mean other tasks
	Self     transfer.Peer
	Listener net.Listener // for connections from other workers; the worker closes it
	Dial     func(ctx context.Context, address string) (net.Conn, error)
	// Stranger is called when a worker connects that SetPeers has not named, so that the caller can ask for the current peers. It
	// must not block.
	Stranger func()
	// Flushed is called at a graceful end, when the other workers have confirmed all that this one has sent. The worker confirms what they send
	// until it returns, which it must do when ctx ends. It may be nil.
	Flushed func(ctx context.Context)
}

// Progress is how far a worker with a Share has got.
type Progress struct {
	Ready    bool // every bolt task has been ready once
	Finished bool // every spout task has finished, its trees have ended, and no tuple is stuck or unwritten
	Ended    int  // in a drain: number of stages in which every task of the worker has ended
	Stages   int  // number of stages of the topology
	Up       int  // number of tasks that have been ready once; a change does not close the channel of Worker.Progress
	// Migrated is the number of stored values that migrations have converted; a change does not close that channel either.
	Migrated uint64
	// Refusal says why the stored state can't be migrated. The worker then never becomes ready, and waits until it is drained.
	Refusal string
	// Unready says which component has not started, or can't use its target; "": none. A change of a target does not close that channel.
	Unready string
}

// share is the state of a worker that has a Share.
type share struct {
	worker  *Worker
	options *Share
	streams map[string][]string // stream IDs by component; their positions are the numbers on the wire
	sources map[int][]*gstorm.Source

	begin sync.Once
	begun chan struct{} // closed by Begin

	mu       sync.Mutex // guards all below
	progress Progress
	changed  chan struct{} // closed when progress or mayEnd changes
	mayEnd   int
}

func newShare(w *Worker, o *Share) *share {
	s := &share{
		worker: w, options: o, streams: map[string][]string{}, sources: map[int][]*gstorm.Source{},
		begun: make(chan struct{}), changed: make(chan struct{}),
	}
	for i := range w.env.Plan.Components {
		c := &w.env.Plan.Components[i]
		s.streams[c.ID] = c.StreamIDs()
		for _, task := range c.TaskIDs {
			for _, stream := range s.streams[c.ID] {
				s.sources[task] = append(s.sources[task], &gstorm.Source{Component: c.Visible().ID, Stream: stream, Task: c.VisibleTask(task), Fields: c.Outputs[stream].Fields})
			}
			if c.Function() != "" { // behind its own streams
				s.sources[task] = append(s.sources[task], function.Source(task))
			}
		}
	}
	s.progress.Stages = len(w.env.Plan.Stages())
	w.env.PeersReady = s.begun
	w.env.Network = transfer.NewNetwork(transfer.NetworkOptions{
		Topology: o.Topology, Shape: o.Shape, Self: o.Self, Listener: o.Listener, Dial: o.Dial, Logger: w.env.Log, Local: s, Posted: s.posted,
	})
	return s
}

// check returns what is wrong with the share for a plan, or nil.
func (o *Share) check(p *plan.Plan) error {
	for i, task := range o.Tasks {
		if task < 1 || task > len(p.Tasks) || i > 0 && task <= o.Tasks[i-1] {
			return fmt.Errorf("the worker's tasks are %v, and the plan has tasks 1 to %d", o.Tasks, len(p.Tasks))
		}
	}
	return nil
}

// SetPeers sets the other workers of the topology. When one of the earlier peers is gone, all open trees of this worker's spouts
// fail, because that worker may have had tuples of them. With Options.Commits the run ends with ErrAnew instead.
func (w *Worker) SetPeers(peers []transfer.Peer) {
	peers = peersWithHidden(w.env.Plan, peers)
	if w.env.Checkpoints == nil {
		w.env.Network.SetPeers(peers)
	} else {
		w.env.Checkpoints.SetPeers(peers, len(w.env.Plan.Tasks))
	}
	w.functions.Moves.SetPeers(peers) // last, because calls that begin before the open trees have failed would fail with them
}

// Links returns the counts of what was sent to each other worker, by worker number.
func (w *Worker) Links() map[int]transfer.LinkCounts { return w.env.Network.Counts() }

// Begin starts the spouts once this worker's own bolts are ready. The caller makes sure that the other workers' bolts are, and that all workers know
// each other. With Options.Commits it calls Begin again when that is so after a change of the peers.
func (w *Worker) Begin() {
	w.share.begin.Do(func() { close(w.share.begun) })
	w.env.Checkpoints.PeersAreReady()
}

// AllowCarrying lets checkpoints carry unanswered tuples, which needs state format 2. The caller makes sure that all who may have to read the
// state know that format. Until then, and while a worker of an earlier version is among the peers, checkpoints wait for all tuples.
func (w *Worker) AllowCarrying(allowed bool) { w.env.Checkpoints.AllowCarrying(allowed) }

// EndStage sets the number of stages that have ended in all workers. If this worker drains, its next stage may then end.
func (w *Worker) EndStage(ended int) {
	w.share.change(func() { w.share.mayEnd = max(w.share.mayEnd, ended) })
}

// Leave is Drain for a worker whose tasks continue on another worker: it handles what it has and ends without waiting for the
// stages of the others. It only waits for their open calls of functions.
func (w *Worker) Leave(reason string) { w.requestEnd(ending.Leave, reason) }

// Progress returns how far the worker has got, and a channel that is closed when that changes.
func (w *Worker) Progress() (Progress, <-chan struct{}) {
	s := w.share
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.progress
	p.Up, p.Migrated = w.env.TasksUp(), w.env.Migrated.Load()
	p.Unready = w.unready()
	return p, s.changed
}

// unready returns Progress.Unready, without the cost of a whole snapshot.
func (w *Worker) unready() string {
	var s stats.Snapshot
	for _, t := range w.env.Own {
		shown := stats.Task{Component: t.Component.ID, Kind: string(t.Component.Kind)}
		shown.Unstarted, shown.TargetError = t.Readiness()
		s.Tasks = append(s.Tasks, shown)
	}
	return s.Unready()
}

func (s *share) change(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
	close(s.changed)
	s.changed = make(chan struct{})
}

// setFinished records whether every spout has finished, and nothing is left to do.
func (s *share) setFinished(finished bool) {
	s.mu.Lock()
	same := s.progress.Finished == finished
	s.mu.Unlock()
	if !same {
		s.change(func() { s.progress.Finished = finished })
	}
}

// ready records that every bolt has been ready.
func (s *share) ready() {
	if s != nil {
		s.change(func() { s.progress.Ready = true })
	}
}

// initialized tells of a change of Progress.Unready.
func (s *share) initialized() {
	if s != nil {
		s.change(func() {})
	}
}

// ended records that every task of this worker in the first stages has ended.
func (s *share) ended(stages int) {
	if s != nil {
		s.change(func() { s.progress.Ended = stages })
	}
}

// await waits until a stage may end. It returns false if ctx ended first.
func (s *share) await(ctx context.Context, stage int) bool {
	if s == nil {
		return true
	}
	for {
		s.mu.Lock()
		may, changed := s.mayEnd >= stage, s.changed
		s.mu.Unlock()
		if may {
			return true
		}
		select {
		case <-changed:
		case <-s.worker.env.Drain.Left:
			return true
		case <-ctx.Done():
			return false
		}
	}
}

// abandon closes the listener when a run cannot start.
func (s *share) abandon() error {
	if s == nil {
		return nil
	}
	return s.options.Listener.Close()
}

// flushLimit limits how long a worker waits, after an orderly end, for the others to confirm what it has sent.
const flushLimit = 5 * time.Second

// flush waits until the others have confirmed everything that was sent.
func (s *share) flush(ctx context.Context) {
	if s == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, flushLimit)
	defer cancel()
	look := time.NewTicker(5 * time.Millisecond)
	defer look.Stop()
	for !s.worker.env.Network.Flushed() {
		select {
		case <-look.C:
		case <-ctx.Done():
			return
		}
	}
}

// finish is the last flush.
func (s *share) finish(ctx context.Context) {
	if s.flush(ctx); s != nil && s.options.Flushed != nil {
		ctx, cancel := context.WithTimeout(ctx, flushLimit)
		defer cancel()
		s.options.Flushed(ctx)
	}
}

// Stream implements transfer.Local.
func (s *share) Stream(source *gstorm.Source) int {
	if source.Component == gstorm.SystemComponent {
		return len(s.sources[source.Task]) - 1
	}
	return slices.Index(s.streams[source.Component], source.Stream)
}

// Source implements transfer.Local.
func (s *share) Source(task, stream int) *gstorm.Source {
	if list := s.sources[task]; stream >= 0 && stream < len(list) {
		return list[stream]
	}
	return nil
}

// Deliver implements transfer.Local. Tuples for a task that is not here or has ended fail, so that their trees end at once.
func (s *share) Deliver(id int, b *transfer.Batch) {
	b.Epoch = s.worker.env.Plan.Epoch
	if id < len(s.worker.env.Tasks) {
		t := s.worker.env.Tasks[id]
		hasQueue := t != nil && t.Queue != nil
		if takesRows := s.worker.env.TakesRuns[id] || hasQueue && t.Queue.TakesRows; !takesRows {
			b.Unblock()
		}
		if hasQueue && t.Queue.Put(b, 0, true, nil) {
			return
		} else if t != nil && t.Component.Function() != "" {
			if err := s.worker.functions.ReceiveAnswers(t, b); err != nil {
				s.Lost(b.Lineages(), &acker.Cause{Component: t.Component.ID, Task: id, Reason: err.Error()})
			}
			b.Release()
			return
		}
	}
	s.Lost(b.Lineages(), &acker.Cause{Task: id, Reason: "the task is not here, or has ended"})
	b.Release()
}

// Apply implements transfer.Local.
func (s *share) Apply(updates []acker.Update) {
	for len(updates) > 0 {
		task, n := updates[0].Root.Task(), 1
		for n < len(updates) && updates[n].Root.Task() == task {
			n++
		}
		if s.worker.env.Has(task) {
			s.worker.env.Apply(task, updates[:n])
		}
		updates = updates[n:]
	}
}

// Times implements transfer.Local.
func (s *share) Times(reports []progress.Report) {
	s.worker.env.Watermarks.Receive(reports)
	s.worker.rebuild.Receive(reports)
}

// posted is transfer.NetworkOptions.Posted.
func (s *share) posted(id, from int, message []byte) {
	if env := s.worker.env; env.Has(id) && env.Tasks[id].Mailbox != nil && from < len(env.Tasks[id].Component.TaskIDs) {
		env.Post(id, from, message)
	}
}

// Told implements transfer.Local.
func (s *share) Told(from transfer.Peer, text []byte) {
	if !s.worker.functions.Moves.Receive(from, text) {
		s.worker.env.Checkpoints.Receive(from, text)
	}
}

// Lost implements transfer.Local.
func (s *share) Lost(lineages []acker.Lineage, cause *acker.Cause) {
	a := intake.NewAnswers(intake.AnswersOptions{Update: s.worker.env.Update, Tasks: len(s.worker.env.Plan.Tasks), Traces: s.worker.env.Traces})
	for i := range lineages {
		a.GiveUp(nil, &lineages[i], cause)
	}
	a.Flush()
}

// Ended implements transfer.Local. All open trees fail, since it is unknown which of them had tuples in the ended worker.
func (s *share) Ended(p transfer.Peer) {
	s.worker.env.Log.Warn("another worker has ended; all trees that may have tuples there fail", slog.Int("peer", p.Worker))
	cause := &acker.Cause{Reason: fmt.Sprintf("worker %d ended, and may have had tuples of the tree", p.Worker)}
	for _, t := range s.worker.env.Trackers {
		if t != nil {
			t.FailAll(cause)
		}
	}
}

// Stranger implements transfer.Local.
func (s *share) Stranger(int) { s.options.Stranger() }
