package bucket

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
	"sync/atomic"
)

// FencedError says that a run no longer owns its state. It must end.
type FencedError struct {
	URL   string
	Owner string // "": not known
	Older bool   // head is of an earlier epoch than the run's
}

// Error names the new owner.
func (e *FencedError) Error() string {
	if e.Older {
		return fmt.Sprintf("%s/%s was replaced by an older version, or the prefix was deleted and used again: put back the newest version, or start under a new prefix from a savepoint", e.URL, headKey)
	}
	if e.Owner == "" {
		return fmt.Sprintf("the state in %s was deleted, or another run has taken it over", e.URL)
	}
	return fmt.Sprintf("the run %s has taken over the state in %s, because this one could not reach the bucket or did not run for some seconds", e.Owner, e.URL)
}

// turn is a mutex that is held during requests. It is a channel of capacity 1, so that simulated time passes while others wait for it.
type turn chan struct{}

// Lock implements sync.Locker.
func (t turn) Lock() { t <- struct{}{} }

// Unlock implements sync.Locker.
func (t turn) Unlock() { <-t }

// owner has the rules by which one run writes. It has no clock and starts no goroutine, and any goroutine may call it.
type owner struct {
	objects   Objects
	id        string
	tag       string        // ends the names of its objects. An epoch is used twice if an older head is put back
	mostTail  int           // bytes of records in head
	uploads   atomic.Uint64 // numbers the objects
	known     atomic.Pointer[head]
	fenced    atomic.Pointer[FencedError]
	passed    atomic.Bool    // the next write of head ends the trial
	uploading atomic.Bool    // see clusterClaim.Uploading
	asked     chan Successor // gets the first request for a handover
	runs      func() int     // returns head.Runs; nil: 0. It is set before other goroutines use the owner
	wrote     func()         // is called after each write of head; nil: not needed. It is set like runs
	reverted  func()         // is called when an older head of this owner is found, which the next write replaces; nil: not needed. It is set like runs
	listed    atomic.Int64   // counts the logs that writes of head have listed since the last base

	// Only commit and settle use these.
	mergeAtOnce int
	recent      []keptLog // the last logs of this owner, in order
	marked      bool      // usedKey exists

	mu      turn   // held during a write of head, and guards all below
	etag    string // of known
	writes  uint64
	garbage []string // objects that head has referred to
}

// claim makes a run the owner if head is still the one with an ETag, or does not exist for Absent. The error is ErrCondition otherwise.
func claim(ctx context.Context, objects Objects, id string, seen *head, etag string) (*owner, error) {
	next := *seen
	next.Owner, next.Epoch = id, seen.Epoch+1
	next.Successor, next.Writes = nil, 0
	o := &owner{objects: objects, id: id, mostTail: 128 << 10, mergeAtOnce: mergeAtOnce, mu: make(turn, 1), etag: etag, asked: make(chan Successor, 1)}
	o.tag = fmt.Sprintf("-%.5s", rand.Text())
	o.known.Store(&next)
	if err := o.update(ctx, func(*head) {}); errors.As(err, new(*FencedError)) {
		return nil, ErrCondition
	} else if err != nil {
		return nil, err
	}
	return o, nil
}

// update replaces head by a changed copy. After an error the change may count nevertheless, so change must notice if it is called again with its own
// result. It must not modify slices and maps.
func (o *owner) update(ctx context.Context, change func(*head)) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	err := o.replace(ctx, change)
	if err == nil && o.wrote != nil {
		o.wrote()
	}
	return err
}

// replace is update for a caller that holds mu.
func (o *owner) replace(ctx context.Context, change func(*head)) error {
	for attempt := 0; ; attempt++ {
		if fenced := o.fenced.Load(); fenced != nil {
			return fenced
		}
		next := *o.known.Load()
		if change(&next); o.passed.Load() {
			next.Trial = nil
		}
		if next.Cluster != nil {
			next.Cluster = &clusterClaim{next.Cluster.Claim, next.Cluster.Epoch, o.uploading.Load()}
		}
		if next.Runs = 0; o.runs != nil {
			next.Runs = o.runs()
		}
		o.writes++
		next.Writes = o.writes
		o.listed.Add(int64(len(next.Logs)))
		before := o.etag
		etag, err := writeHead(ctx, o.objects, &next, before)
		if err == nil {
			o.adopt(&next, etag)
			return nil
		}
		if !errors.Is(err, ErrCondition) || attempt == 2 {
			return err
		}
		if err := o.reconcile(ctx); err != nil {
			return err
		}
		if now := o.known.Load(); o.etag != before && now.Writes == next.Writes {
			return nil // another request of this very write has replaced head
		}
	}
}

// reconcile finds out who has replaced head. That can be an earlier write of this owner, whose answer was lost, a request for a handover, or
// a user who has restored an older version.
func (o *owner) reconcile(ctx context.Context) error {
	known := o.known.Load()
	now, etag, err := readHead(ctx, o.objects)
	switch {
	case errors.Is(err, ErrMissing):
		o.fenced.Store(&FencedError{URL: o.objects.URL("")})
	case err != nil:
		return err
	case now.Owner != o.id:
		o.fenced.Store(&FencedError{URL: o.objects.URL(""), Owner: now.Owner, Older: now.Epoch < known.Epoch})
	case now.Writes < known.Writes:
		o.etag = etag
		if o.reverted != nil {
			o.reverted()
		}
	default:
		o.adopt(now, etag)
	}
	return nil
}

func (o *owner) adopt(next *head, etag string) {
	before := o.known.Swap(next)
	if before.Successor == nil && next.Successor != nil {
		select {
		case o.asked <- *next.Successor:
		default:
		}
	}
	o.etag = etag
	kept := map[string]bool{}
	for _, key := range next.keys() {
		kept[key] = true
	}
	o.garbage = append(o.garbage, slices.DeleteFunc(before.keys(), func(key string) bool { return kept[key] })...)
}

// upload writes an object under a key that was never used.
func (o *owner) upload(ctx context.Context, suffix string, content io.Reader, size int64) (object, error) {
	made := object{Key: fmt.Sprintf("%s%d-%d%s%s", dataDir, o.known.Load().Epoch, o.uploads.Add(1), o.tag, suffix)}
	_, err := o.objects.Put(ctx, made.Key, io.TeeReader(content, &made), size, "")
	return made, err
}

// Write adds to the size and the checksum of an object.
func (o *object) Write(text []byte) (int, error) {
	o.Size, o.Sum = o.Size+int64(len(text)), crc32.Update(o.Sum, castagnoli, text)
	return len(text), nil
}

func (h *head) setFiles(files map[string]object) {
	if len(files) > 0 {
		all := map[string]object{}
		maps.Copy(all, h.Files)
		maps.Copy(all, files)
		h.Files = all
	}
}

// rebase replaces the objects that a new base contains. The base of a state without checkpoints is its first one.
func (o *owner) rebase(ctx context.Context, base object, files map[string]object) error {
	if base.Number > o.known.Load().Number { // a compaction adds no checkpoint, and nobody waits for it
		o.uploading.Store(false)
	}
	o.listed.Store(0)
	return o.update(ctx, func(h *head) {
		if h.setFiles(files); h.compactedUpTo() > base.Number {
			return // a later base or table has overtaken this one
		}
		h.Base, h.Tables, h.Number = &base, nil, max(h.Number, base.Number)
		h.dropLogsUpTo(base.Number)
	})
}

// collect deletes this owner's objects that head no longer refers to. Those of former owners, and those that it can't delete, are left to a sweep.
func (o *owner) collect(ctx context.Context) error {
	o.mu.Lock()
	garbage := o.garbage
	o.garbage = nil
	o.mu.Unlock()
	for _, key := range garbage {
		if !strings.HasSuffix(strings.TrimSuffix(key, path.Ext(key)), o.tag) {
			continue
		}
		if err := o.objects.Delete(ctx, key); err != nil {
			return err
		}
	}
	return nil
}

// sweep deletes what former owners have left in a listing. No head will refer to their objects unless this owner's does, so it is safe even if this
// owner is fenced.
func (o *owner) sweep(ctx context.Context, listing map[string]int64) error {
	known := o.known.Load()
	kept := known.keys()
	for _, key := range slices.Sorted(maps.Keys(listing)) {
		if epoch, ours := epochOf(key); ours && epoch < known.Epoch && !slices.Contains(kept, key) {
			if err := o.objects.Delete(ctx, key); err != nil {
				return err
			}
		}
	}
	return nil
}
