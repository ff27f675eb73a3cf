package verify

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/service/bucket"
	"github.com/gstorm/gstorm/internal/value/record"
	"github.com/gstorm/gstorm/internal/value/trait"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/disk"
)

const (
	// pollEvery is the time between two looks for new checkpoints.
	pollEvery = 20 * time.Millisecond
	// settling is how long a job gets to write the results of what it had read at the checkpoint. One without a checkpoint for so long is idle.
	settling = 3 * time.Second
	// lagPatience is how long a job that takes checkpoints gets to reach the snapshot of a database.
	lagPatience = 2 * time.Minute
	// earlierCheckpoints is how many checkpoints are searched for the last values of busy rows.
	earlierCheckpoints = 32
)

// writes follows what the job's sinks and views get from its checkpoint on. Any goroutine may use it.
type writes struct {
	follower *disk.Follower
	stop     chan struct{}
	polling  sync.WaitGroup
	records  map[outbox]record.Range // the numbers that the targets may have at the first checkpoint; it does not change once that is read

	mu       sync.Mutex                            // guards all below
	first    uint64                                // the number of the checkpoint
	latestAt time.Time                             // when a later one was last found; zero: none was
	earlier  outboxFile                            // of the last checkpoints up to the first one, as far as the log still has them
	later    outboxFile                            // of the first checkpoint and the later ones
	pending  map[outbox]*backlog                   // of the first checkpoint
	values   map[string]map[string]json.RawMessage // by component and key; see follow
	watches  func(component string) (keys, values bool)
	err      error
}

// outbox identifies a value of state.Outbox.
type outbox struct{ sink, key string }

// backlog is the groups of tuples that an outbox had at the first checkpoint.
type backlog struct {
	next      uint64 // the number of the first group after them
	isWritten bool
}

// newWrites is called before the checkpoint is read.
func newWrites(dir, scratch string) (_ *writes, err error) {
	w := &writes{stop: make(chan struct{}), records: map[outbox]record.Range{}, pending: map[outbox]*backlog{}, values: map[string]map[string]json.RawMessage{}}
	if w.earlier.file, err = os.CreateTemp(scratch, "earlier"); err != nil {
		return nil, err
	}
	if w.later.file, err = os.CreateTemp(scratch, "later"); err != nil {
		return nil, errors.Join(err, w.earlier.file.Close())
	}
	if w.follower, err = disk.Follow(dir); err != nil {
		return nil, errors.Join(err, w.earlier.file.Close(), w.later.file.Close())
	}
	return w, nil
}

// follow reads the checkpoints after one until close. watches says of which components it notes the changed keys, or also their values.
func (w *writes) follow(first uint64, watches func(component string) (keys, values bool)) {
	w.first, w.watches = first, watches
	w.polling.Go(func() {
		tick := time.NewTicker(pollEvery)
		defer tick.Stop()
		for {
			select {
			case <-w.stop:
				return
			case <-tick.C:
				w.poll()
			}
		}
	})
}

func (w *writes) poll() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.err != nil {
		return
	}
	w.err = w.follower.Read(func(number uint64, c *state.Change) error {
		if number+earlierCheckpoints <= w.first {
			return nil
		}
		if number <= w.first {
			return w.earlier.add(c)
		}
		w.latestAt = time.Now()
		if keys, values := w.watches(c.Component); keys && c.State == "" && !strings.HasPrefix(c.Key, history.RowKeyPrefix) {
			if w.values[c.Component] == nil {
				w.values[strings.Clone(c.Component)] = map[string]json.RawMessage{}
			}
			if w.values[c.Component][c.Key] = nil; values {
				w.values[c.Component][c.Key] = slices.Clone(c.Value)
			}
		}
		if b := w.pending[outbox{c.Component, c.Key}]; b != nil && !b.isWritten && c.State == state.Outbox {
			var now state.Waiting
			b.isWritten = c.Value == nil || json.Unmarshal(c.Value, &now) == nil && !now.Open && now.Next-uint64(len(now.Groups)) >= b.next
		}
		return w.later.add(c)
	})
}

// hasLaterCheckpoint reports whether the job has taken a checkpoint since the first one. It does so before it writes a batch.
func (w *writes) hasLaterCheckpoint() bool {
	w.poll()
	w.mu.Lock()
	defer w.mu.Unlock()
	return !w.latestAt.IsZero()
}

// isBehind reports whether a sink has tuples of the first checkpoint that are not known to be written.
func (w *writes) isBehind(sink string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for at, b := range w.pending {
		if at.sink == sink && !b.isWritten {
			return true
		}
	}
	return false
}

// awaitBacklog gives a sink time to write the tuples of the first checkpoint, and returns the backlogs that it has written. Their rows can be
// compared, if the target is read afterwards.
func (w *writes) awaitBacklog(ctx context.Context, sink string) (written map[string]uint64) {
	for begun := time.Now(); w.isBehind(sink) && time.Since(begun) < settling && ctx.Err() == nil; {
		<-time.After(pollEvery)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	written = map[string]uint64{}
	for at, b := range w.pending {
		if at.sink == sink && b.isWritten {
			written[at.key] = b.next
		}
	}
	return written
}

// addStored takes a value of the first checkpoint.
func (w *writes) addStored(c *state.Change) error {
	if c.State != state.Outbox {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	var waiting state.Waiting
	at := outbox{strings.Clone(c.Component), c.Key}
	if json.Unmarshal(c.Value, &waiting) == nil && waiting.Tuples > 0 {
		w.pending[at] = &backlog{next: waiting.Next}
	}
	if waiting.Next > 0 && !waiting.Open {
		w.records[at] = record.Range{Least: waiting.Recorded, Most: waiting.Next - 1}
	}
	return w.later.add(c)
}

// await waits until the job has written what it had read at the first checkpoint, and until hasRead holds. It reports whether the job has taken
// a checkpoint since the first, and what hasRead has returned last.
func (w *writes) await(ctx context.Context, hasRead func() bool) (isRunning, isCurrent bool, _ error) {
	for begun := time.Now(); ; {
		w.poll()
		w.mu.Lock()
		latestAt, err := w.latestAt, w.err
		w.mu.Unlock()
		isCurrent = hasRead()
		waited, isIdle := time.Since(begun), time.Since(latestAt) > 2*settling
		if err != nil || waited >= settling && (isCurrent || isIdle) || waited >= lagPatience {
			return !latestAt.IsZero(), isCurrent, err
		}
		select {
		case <-ctx.Done():
			return false, false, ctx.Err()
		case <-time.After(pollEvery):
		}
	}
}

// changed returns the values of a watched component that later checkpoints have changed.
func (w *writes) changed(component string) map[string]json.RawMessage {
	w.mu.Lock()
	defer w.mu.Unlock()
	return maps.Clone(w.values[component])
}

// tuples returns those that the outbox of a sink has had so far. Later lacks the backlogs that awaitBacklog has returned.
func (w *writes) tuples(sink string, written map[string]uint64) history.Writes {
	w.mu.Lock()
	defer w.mu.Unlock()
	return history.Writes{Earlier: w.earlier.tuples(sink, nil), Later: w.later.tuples(sink, written)}
}

func (w *writes) close() error {
	close(w.stop)
	w.polling.Wait()
	return errors.Join(w.follower.Close(), w.earlier.file.Close(), w.later.file.Close())
}

// awaitWrites is called when an output has differences, after its target was read. It reports whether the job runs, so that some may be its writes.
func (v *verification) awaitWrites(ctx context.Context, output *Output) (isRunning bool, err error) {
	if bucket.IsURL(v.State) {
		return false, v.checkBucket(ctx)
	}
	hasRead, err := v.snapshotsOf(output)
	if err != nil {
		return false, err
	}
	isRunning, isCurrent, err := v.writes.await(ctx, hasRead)
	if err != nil {
		return false, fmt.Errorf("it differs, but the job may have written these rows meanwhile: %w", err)
	}
	if !isCurrent {
		output.caveats = append(output.caveats, "the source may have changes that the job has not read yet: let the job catch up, and verify again")
	}
	if !isRunning && v.writes.isBehind(v.plan.FormerID(output.id)) {
		output.caveats = append(output.caveats, "the checkpoint has rows that the sink may not have written yet: run the job, and verify again")
	}
	output.isRunning = isRunning
	return isRunning, nil
}

// snapshotsOf returns a function that reports whether the job has read all that the snapshots before an output have seen.
func (v *verification) snapshotsOf(output *Output) (hasRead func() bool, _ error) {
	var checks []func() bool
	for _, spout := range output.snapshots {
		past := v.plan.Rebuild().Replays[spout].Range
		extent, err := v.connectors.Extent(spout, past)
		if err != nil {
			return nil, err
		}
		checks = append(checks, func() bool {
			offsets := v.writes.changed(v.plan.FormerID(spout))
			if extent.HasRead == nil { // a table that is loaded again
				return false
			}
			if len(offsets) == 0 {
				offsets = past.Cut
			}
			return extent.HasRead(offsets)
		})
	}
	return func() bool { return !slices.ContainsFunc(checks, func(check func() bool) bool { return !check() }) }, nil
}

// checkBucket returns an error if the job has stored a checkpoint in its bucket meanwhile. Only those of a directory can be followed.
func (v *verification) checkBucket(ctx context.Context) error {
	return bucket.WithDirectory(ctx, v.State, func(dir string) error {
		return disk.View(dir, func(_ string, number uint64, _ func(func(*state.Change) error) error) error {
			if number != v.report.Checkpoint {
				return errors.New("it differs, but the job may have written these rows meanwhile: with the state in a bucket, stop the job first")
			}
			return nil
		})
	})
}

// writtenTo returns the argument written of history.Comparer. It is called before the target is read.
func (v *verification) writtenTo(ctx context.Context, output *Output) func() (history.Writes, error) {
	sink := cmp.Or(v.plan.FormerID(output.id), output.id)
	backlogs := v.writes.awaitBacklog(ctx, sink)
	return func() (history.Writes, error) {
		if isRunning, err := v.awaitWrites(ctx, output); !isRunning {
			return history.Writes{}, err
		}
		return v.writes.tuples(sink, backlogs), nil
	}
}

// watches is the argument of writes.follow. It takes the stored IDs for those of the version, because a job that runs has the file's components.
func (v *verification) watches(component string) (keys, values bool) {
	c := v.version.Component(component)
	if c == nil {
		return false, false
	}
	isCaptured := c.Has(trait.Captures)
	return isCaptured || isOutput(c), isCaptured
}
