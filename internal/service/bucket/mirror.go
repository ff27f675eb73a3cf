package bucket

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm/state/disk"
)

const (
	// requestWithin limits a small request.
	requestWithin = 20 * time.Second
	// smallLogs is the size up to which records are not replaced by a base, and mostLogs the number of logs from which on they are.
	smallLogs = 4 << 20
	mostLogs  = 1000
	// sortedLogs is smallLogs for a directory with tables, which is asked for another one. Up to unsortedLogs, a base waits for that.
	sortedLogs, unsortedLogs = 16 << 20, 256 << 20
	// listedLog is about how many bytes of head name a log.
	listedLog = 80
	// retryBeat is how long after a failed heartbeat the next one is written.
	retryBeat = 500 * time.Millisecond
	// retryBase is how long after a failed upload of a base the next one begins.
	retryBase = time.Minute
	// slowCommit is how long a checkpoint waits for the bucket before the log says so.
	slowCommit = 5 * time.Second
)

// Options configure a Mirror. All fields but Handover and Cache are required.
type Options struct {
	Topology string
	Host     string // the name of the machine or container
	Handover Handover
	Dir      string   // for the checkpoints: an empty directory, or that of the run's last Mirror
	Files    []string // the names of other files in it that are mirrored. They are never deleted
	Cache    Cache
	Logger   *slog.Logger
}

// Mirror owns the state in a bucket, and keeps it equal to a directory. One goroutine calls its methods at a time.
type Mirror struct {
	options  Options
	owner    *owner
	ctx      context.Context // ends with Close
	cancel   context.CancelFunc
	beside   sync.WaitGroup
	written  atomic.Int64  // when head was last written, in ns since 1970
	due      chan struct{} // holds one element when the records may need a new base
	idle     chan struct{} // holds one element after a heartbeat
	doubt    chan struct{} // holds one element when an audit should not wait for its time
	tenure   tenure
	store    *disk.Store // see TakeStore
	failure  string      // see Fail
	expected int         // see Expected
	unsure   bool        // the last Commit has failed

	copyTo func(to io.Writer) (uint64, error) // writes a base, and returns its number; nil: from Options.Dir

	taken         atomic.Pointer[disk.Store] // the last result of TakeStore; nil: there is none
	storingTables turn                       // held by storeTables

	mu       turn                   // held from the upload of files until head has them
	mirrored map[string]fs.FileInfo // what head has of each file
}

// Acquire makes this run the owner of the state, and downloads its last checkpoint. It waits until a former owner has ended, is silent or has handed over.
// The caller calls Close.
func Acquire(ctx context.Context, objects Objects, o Options) (*Mirror, error) {
	c := &candidate{Options: o, objects: objects, id: fmt.Sprintf("%s/%d/%.10s", o.Host, os.Getpid(), rand.Text()), copy: &follower{objects: objects, dir: o.Dir, cache: o.Cache}}
	own, err := c.acquire(ctx)
	if err != nil {
		return nil, errors.Join(err, c.copy.close())
	}
	m := newMirror(ctx, o, own)
	m.expected = c.expects
	if peers := o.Handover.Peers; peers != nil {
		own.runs = func() int { return len(peers.Hosts()) }
	}
	m.beside.Go(m.beat)
	err = c.copy.complete(ctx, own.known.Load())
	if m.store = c.copy.store; err != nil {
		m.Fail(err.Error())
		return nil, errors.Join(err, m.leave(nil)) // the directory is incomplete, so it can repair nothing
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.mirrored = map[string]fs.FileInfo{}
	for _, name := range o.Files {
		m.mirrored[name], _ = os.Stat(filepath.Join(o.Dir, name))
	}
	m.beside.Go(m.compact)
	m.beside.Go(m.settle)
	m.beside.Go(m.watch)
	return m, nil
}

// newMirror returns the mirror of a run that has just become the owner. It starts no goroutine.
func newMirror(ctx context.Context, o Options, own *owner) *Mirror {
	m := &Mirror{options: o, owner: own, mu: make(turn, 1), storingTables: make(turn, 1), due: make(chan struct{}, 1), idle: make(chan struct{}, 1)}
	m.ctx, m.cancel = context.WithCancel(context.WithoutCancel(ctx))
	own.wrote = func() { m.written.Store(time.Now().UnixNano()) }
	own.wrote()
	m.doubt = make(chan struct{}, 1)
	m.tenure = tenure{began: time.Now(), number: own.known.Load().Number}
	own.reverted = func() {
		logReverted(o.Logger, own.objects)
		signal(m.doubt)
	}
	return m
}

// signal puts an element into a channel, unless it is full.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// TakeStore returns the open store of the directory, which the caller then closes. Opening it again would read all of it.
func (m *Mirror) TakeStore() (store *disk.Store, err error) {
	if store, m.store = m.store, nil; store == nil {
		store, err = disk.Open(m.options.Dir, m.options.Topology)
	}
	m.taken.Store(store)
	return store, err
}

// Begin is called once, when the directory is open, with the number of its last checkpoint. If the directory was filled from a savepoint, that
// becomes the bucket's first checkpoint.
func (m *Mirror) Begin(number uint64) error {
	if number == 0 || m.owner.known.Load().Number > 0 {
		return nil
	}
	return m.rebase()
}

// Commit stores a checkpoint, before the directory gets it. changes are as state.Pieces yields them. The error is a *FencedError if another run owns the
// state. After another error the caller tries again with the same arguments.
func (m *Mirror) Commit(number uint64, changes iter.Seq[[]byte]) error {
	began, place := time.Now(), slog.String("state", m.owner.objects.URL(""))
	slow := time.AfterFunc(slowCommit, func() {
		m.options.Logger.Warn(fmt.Sprintf("checkpoint %d has waited %v for the bucket; acks and transactional sinks wait for it", number, slowCommit), place)
	})
	err := m.write(true, func(ctx context.Context, files map[string]object) error {
		return m.owner.commit(ctx, number, changes, files)
	})
	warned := !slow.Stop()
	if warned && err == nil {
		m.options.Logger.Info(fmt.Sprintf("the bucket has stored checkpoint %d after %v", number, time.Since(began).Round(time.Second)), place)
	}
	m.unsure = err != nil
	signal(m.due)
	return err
}

// Fenced reports whether another run is known to own the state. Any goroutine may call it.
func (m *Mirror) Fenced() bool { return m.owner.fenced.Load() != nil }

// Close uploads again what the bucket has lost, stores the files, and lets the next run start at once. Unless a successor waits, it first stores the
// tables of the directory, or short runs would never get to that.
func (m *Mirror) Close() error {
	listing, err := m.lastAudit()
	if isReachable := listing != nil; isReachable && m.owner.known.Load().Successor == nil {
		if err := m.storeTables(); err != nil && !m.Fenced() {
			m.warnOfCompaction(err)
		}
	}
	return errors.Join(err, m.leave(listing))
}

// leave is Close without the audit. It sweeps a listing, which may be nil, unless the run has failed or has stored no checkpoint.
func (m *Mirror) leave(listing map[string]int64) error {
	m.cancel()
	if m.beside.Wait(); m.store != nil {
		_ = m.store.Close() // it is only a copy
		m.store = nil
	}
	if m.Fenced() {
		return nil
	}
	m.ctx = context.WithoutCancel(m.ctx)
	err := m.write(!m.OnTrial(), func(ctx context.Context, files map[string]object) error {
		ctx, cancel := context.WithTimeout(ctx, requestWithin)
		defer cancel()
		if err := m.owner.update(ctx, func(h *head) { h.setFiles(files); m.release(h) }); err != nil {
			return err
		}
		_ = m.owner.collect(ctx) // the next owner deletes the rest
		if m.failure == "" && m.advanced() {
			_ = m.owner.sweep(ctx, listing)
		}
		return nil
	})
	if errors.As(err, new(*FencedError)) {
		return nil // that can be this very write, if its answer was lost
	}
	return err
}

// write uploads the files that have changed, and calls do, which writes them to head. A dead letter is thus stored no
// later than the checkpoint that has the ack of its tuple.
func (m *Mirror) write(withFiles bool, do func(ctx context.Context, files map[string]object) error) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	files, infos := map[string]object{}, map[string]fs.FileInfo{}
	for name, before := range m.mirrored {
		path := filepath.Join(m.options.Dir, name)
		info, err := os.Stat(path)
		if !withFiles || errors.Is(err, fs.ErrNotExist) || err == nil && before != nil && os.SameFile(info, before) && info.Size() == before.Size() && info.ModTime().Equal(before.ModTime()) {
			continue
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		files[name], err = m.owner.upload(m.ctx, ".file", bytes.NewReader(text), int64(len(text)))
		if err != nil {
			return err
		}
		infos[name] = info
	}
	if err := do(m.ctx, files); err != nil {
		return err
	}
	maps.Copy(m.mirrored, infos)
	return nil
}

// beat writes head when no checkpoint has for a while, so that other runs see that the owner is alive, and the owner sees whether it is fenced.
// It waits for no upload.
func (m *Mirror) beat() {
	for wait, failing := heartbeat, false; !m.Fenced(); {
		select {
		case <-m.ctx.Done():
			return
		case <-time.After(wait):
		}
		if wait = heartbeat - time.Since(time.Unix(0, m.written.Load())); wait > 0 {
			wait = min(wait, heartbeat)
			continue
		}
		wait = heartbeat
		err := m.touch()
		if err != nil && !failing && m.ctx.Err() == nil && !m.Fenced() {
			m.options.Logger.Warn("the bucket can't be written, so another run may take over the state", slog.Any("error", err))
		}
		failing = err != nil
		if failing {
			wait = retryBeat
		} else {
			signal(m.idle)
		}
	}
}

func (m *Mirror) touch() error { return m.owner.update(m.ctx, func(*head) {}) }

// settle stores changed files and shortens head while there are no checkpoints.
func (m *Mirror) settle() {
	for failing := false; ; {
		select {
		case <-m.ctx.Done():
			return
		case <-m.idle:
		}
		err := m.write(!m.OnTrial(), m.owner.settle)
		if err != nil && !failing && m.ctx.Err() == nil && !m.Fenced() {
			m.options.Logger.Warn("an upload to the bucket has failed, and is retried", slog.Any("error", err))
		}
		failing = err != nil
		signal(m.due) // for the objects that this replaces
	}
}

func (m *Mirror) warnOfCompaction(err error) {
	m.options.Logger.Warn("the state in the bucket can't be compacted; nothing is lost", slog.Any("error", err))
}

// compact replaces the records by tables or a base, and deletes the objects that are no longer needed.
func (m *Mirror) compact() {
	var err error
	var next time.Time
	for {
		if err != nil && m.ctx.Err() == nil && !m.Fenced() && time.Now().After(next) {
			m.warnOfCompaction(err)
			next = time.Now().Add(retryBase)
		}
		select {
		case <-m.ctx.Done():
			return
		case <-m.due:
		}
		if time.Now().After(next) {
			err = cmp.Or(m.replaceRecords(), m.owner.collect(m.ctx))
		} else {
			err = m.owner.collect(m.ctx)
		}
	}
}

// replaceRecords uploads the new tables of the directory, or a base when the records have outgrown what precedes them.
func (m *Mirror) replaceRecords() error {
	h := m.owner.known.Load()
	if m.hasNewTables(h) {
		return m.storeTables()
	}
	base, records := h.sizes()
	listed := listedLog * m.owner.listed.Load() // a base or table also saves each write of head the list of logs
	limit := max(base, smallLogs)
	if store := m.taken.Load(); store != nil && m.sortedUpTo() > 0 {
		if records > max(base, sortedLogs) || listed > smallLogs || len(h.Logs) >= mostLogs/2 {
			store.SortSoon()
		}
		limit = max(2*base, unsortedLogs)
	}
	if hasOutgrown := max(records, listed) > limit || len(h.Logs) >= mostLogs; hasOutgrown && m.hasLogs(h) {
		return m.rebase()
	}
	return nil
}

// hasLogs reports whether the directory has a checkpoint that is at least as late as the first log, which a base would then replace.
func (m *Mirror) hasLogs(h *head) bool { return len(h.Logs) > 0 && h.Logs[0].Number < h.Number }

// rebase uploads the last checkpoint of the directory as a base.
func (m *Mirror) rebase() error {
	from, to := io.Pipe()
	var copying sync.WaitGroup
	var number uint64
	copying.Go(func() {
		var err error
		if m.copyTo != nil {
			number, err = m.copyTo(to)
		} else {
			number, err = disk.Copy(m.options.Dir, nil, to)
		}
		_ = to.CloseWithError(err)
	})
	base, err := m.owner.upload(m.ctx, ".base", from, -1)
	_ = from.Close()
	if copying.Wait(); err != nil {
		return err
	}
	if number == 0 {
		return errors.New("the local copy has no checkpoint yet")
	}
	base.Number = number
	return m.write(!m.OnTrial(), func(ctx context.Context, files map[string]object) error { return m.owner.rebase(ctx, base, files) })
}
