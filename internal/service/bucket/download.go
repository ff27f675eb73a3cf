package bucket

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/disk"
)

const (
	// logsAtOnce is how many logs are downloaded concurrently, and bytesAtOnce how large they may be together, unless it is a single one.
	logsAtOnce  = 16
	bytesAtOnce = 8 << 20
	// trustedFor is how long a directory is used without being read again. That would lengthen the pause of a handover.
	trustedFor = 10 * time.Minute
	// quickToRead is the size up to which a directory is always read again.
	quickToRead = 16 << 20
	// mostReserved limits the memory that is reserved for an object before it is read.
	mostReserved = 1 << 30
)

// WithDirectory calls f with a directory that has the last checkpoint of a place, which is a directory itself, or a URL. f must not change it.
func WithDirectory(ctx context.Context, place string, f func(dir string) error) error {
	if !IsURL(place) {
		return f(place)
	}
	objects, err := Open(place)
	if err != nil {
		return err
	}
	temporary, err := os.MkdirTemp("", "gstorm-state-")
	if err != nil {
		return err
	}
	dir := filepath.Join(temporary, "state")
	if err = Download(ctx, objects, dir); err == nil {
		err = f(dir)
	}
	return errors.Join(err, os.RemoveAll(temporary))
}

// Download writes the last checkpoint into an empty directory, also while a run owns the state.
func Download(ctx context.Context, objects Objects, dir string) error {
	h, _, err := readHead(ctx, objects)
	switch {
	case errors.Is(err, ErrMissing):
		if err := checkUnused(ctx, objects); err != nil && !errors.Is(err, ErrCondition) {
			return err
		}
		return fmt.Errorf("there is no state in %s", objects.URL(""))
	case err != nil:
		return err
	case h.Number == 0:
		return fmt.Errorf("%s has no checkpoint yet", objects.URL(""))
	}
	f := &follower{objects: objects, dir: dir}
	return errors.Join(f.retrying(ctx, h, f.complete), f.close())
}

// follower keeps a directory at the last checkpoint of the bucket, and only downloads what the directory lacks.
type follower struct {
	objects  Objects
	dir      string
	cache    Cache
	store    *disk.Store // of dir; nil: it is not open
	epoch    uint64      // of the last head
	verified time.Time   // when dir was last downloaded or read as a whole
}

// retrying calls do with a head, and again with a later one if the owner has deleted an object meanwhile.
func (f *follower) retrying(ctx context.Context, h *head, do func(context.Context, *head) error) error {
	for {
		failed := do(ctx, h)
		if !errors.Is(failed, ErrMissing) {
			return failed
		}
		next, _, err := readHead(ctx, f.objects)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(h.keys(), func(key string) bool { return !slices.Contains(next.keys(), key) }) {
			return failed
		}
		h = next
	}
}

// copyError says that the directory of a follower does not take a checkpoint.
type copyError struct{ error }

// Unwrap returns the cause.
func (e copyError) Unwrap() error { return e.error }

// follow adds the checkpoints of a head to the directory. If that is damaged, it downloads all of them again.
func (f *follower) follow(ctx context.Context, h *head) error {
	err := f.extend(ctx, h)
	full := errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) // another download would not help
	if !errors.As(err, new(copyError)) || full {
		return err
	}
	if err := f.clear(); err != nil {
		return err
	}
	return f.extend(ctx, h)
}

// reopen opens the directory and verifies all of it.
func (f *follower) reopen(topology string) (err error) {
	f.store, err = disk.Open(f.dir, topology)
	if err == nil {
		_, err = disk.Verify(f.dir)
	}
	if err != nil && !errors.As(err, new(*disk.InUseError)) {
		return copyError{err}
	}
	return err
}

// extend adds the checkpoints of a head to the directory.
func (f *follower) extend(ctx context.Context, h *head) (err error) {
	if f.store == nil {
		f.verified = time.Now()
	}
	if f.store == nil && disk.Has(f.dir) {
		if err := f.reopen(h.Topology); err != nil {
			return err
		}
	}
	if f.store != nil {
		// A base or table has replaced the records that the directory lacks, or the bucket has another history now.
		if last, _ := f.store.Last(); last < h.compactedUpTo() || last > h.Number || h.Epoch < f.epoch {
			if err := f.clear(); err != nil {
				return err
			}
		}
	}
	if f.epoch = h.Epoch; h.Number == 0 {
		return nil
	}
	if f.store == nil {
		if err := f.receiveCompacted(ctx, h); err != nil {
			return errors.Join(err, f.clear())
		}
		f.store, err = disk.Open(f.dir, h.Topology)
		if errors.As(err, new(*disk.DamagedError)) { // it has lost all its logs
			return copyError{err}
		} else if err != nil {
			return err
		}
	}
	f.store.SortFor(len(h.Tables) > 0) // the run that takes over reads them in place
	return replay(ctx, f.objects, h, f.store)
}

// receiveCompacted replaces the directory by the base or the tables of a head, if it has any.
func (f *follower) receiveCompacted(ctx context.Context, h *head) error {
	switch {
	case len(h.Tables) > 0:
		return f.receiveTables(ctx, h)
	case h.Base == nil:
		return nil
	}
	return read(ctx, f.objects, *h.Base, func(from io.Reader) error {
		_, err := disk.Receive(f.dir, from)
		return err
	})
}

// complete is follow, and also downloads the other files.
func (f *follower) complete(ctx context.Context, h *head) error {
	var size uint64
	if f.store != nil {
		_, size = f.store.Stored()
	}
	if size <= quickToRead || time.Since(f.verified) > trustedFor {
		_ = f.close() // follow opens it again, and finds what is wrong
	}
	if err := f.follow(ctx, h); err != nil {
		return err
	}
	if err := os.MkdirAll(f.dir, 0o700); err != nil {
		return err
	}
	for name, file := range h.Files {
		text, err := readAll(ctx, f.objects, file)
		if err == nil {
			err = os.WriteFile(filepath.Join(f.dir, filepath.Base(name)), text, 0o600)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (f *follower) clear() error {
	_ = f.close() // its files are removed
	return os.RemoveAll(f.dir)
}

func (f *follower) close() error {
	if f.store == nil {
		return nil
	}
	store := f.store
	f.store = nil
	return store.Close()
}

// replay adds the records of a head to a store that has its base.
func replay(ctx context.Context, objects Objects, h *head, store *disk.Store) error {
	stored, _ := store.Last()
	lacking := slices.DeleteFunc(slices.Clone(h.Logs), func(log object) bool { return log.Number <= stored })
	for len(lacking) > 0 {
		logs := nextBatch(lacking)
		lacking = lacking[len(logs):]
		texts := make([][]byte, len(logs))
		var group errgroup.Group
		for i, log := range logs {
			group.Go(func() (err error) {
				texts[i], err = readAll(ctx, objects, log)
				return err
			})
		}
		if err := group.Wait(); err != nil {
			return err
		}
		if err := apply(store, texts...); err != nil {
			return replayError(objects.URL(logs[0].Key), err)
		}
	}
	if err := apply(store, h.Tail); err != nil {
		return replayError(objects.URL(headKey), err)
	}
	if last, _ := store.Last(); last != h.Number {
		return &DamagedError{fmt.Errorf("%s names checkpoint %d, but its objects end with checkpoint %d", objects.URL(headKey), h.Number, last)}
	}
	return nil
}

// replayError names the object for an error of apply. Unless the directory has failed, the records do not fit together.
func replayError(url string, err error) error {
	err = fmt.Errorf("%s: %w", url, err)
	if errors.As(err, new(copyError)) {
		return err
	}
	return &DamagedError{err}
}

// nextBatch returns the first logs, which are downloaded together.
func nextBatch(logs []object) []object {
	size := int64(0)
	for i, log := range logs {
		size += log.Size
		if i == logsAtOnce || i > 0 && size > bytesAtOnce {
			return logs[:i]
		}
	}
	return logs
}

// apply stores small records as one commit, because each commit waits for the disk. Large ones are not copied for that.
func apply(store *disk.Store, texts ...[]byte) error {
	var merged state.Packer
	stored, _ := store.Last()
	last := stored
	commit := func(number uint64, changes []byte) error {
		if err := store.CommitPacked(number, changes); err != nil {
			return copyError{err}
		}
		return nil
	}
	commitMerged := func(number uint64) error {
		if has, _ := store.Last(); has == number {
			return nil
		}
		changes := merged.Text
		merged = state.Packer{}
		return commit(number, changes)
	}
	for _, text := range texts {
		if err := eachRecord(text, func(number uint64, changes []byte) error {
			if number <= stored {
				return nil
			}
			if last++; number != last {
				return fmt.Errorf("checkpoint %d is missing", last)
			}
			if len(changes) > mostMerged {
				if err := commitMerged(number - 1); err != nil {
					return err
				}
				return commit(number, changes)
			}
			return state.Unpack(changes, func(c *state.Change, key []byte) error {
				c.Key = string(key)
				merged.Add(c)
				return nil
			})
		}); err != nil {
			return err
		}
	}
	return commitMerged(last)
}

// read calls f with the content of an object, and then checks it.
func read(ctx context.Context, objects Objects, o object, f func(io.Reader) error) error {
	content, _, err := objects.Get(ctx, o.Key)
	if errors.Is(err, ErrMissing) {
		return &DamagedError{fmt.Errorf("%w, and the last checkpoint needs it", err)}
	}
	if err != nil {
		return err
	}
	got := object{Key: o.Key, After: o.After, Number: o.Number}
	err = f(io.TeeReader(content, &got))
	_, broken := io.Copy(&got, content) // f may stop at the damage, and only the checksum tells that from a local failure
	closed := content.Close()
	if broken == nil && got != o {
		return &DamagedError{fmt.Errorf("%s: it is damaged: it has another size or checksum", objects.URL(o.Key))}
	}
	if err := cmp.Or(err, broken, closed); err != nil {
		return fmt.Errorf("%s: %w", objects.URL(o.Key), err)
	}
	return nil
}

func readAll(ctx context.Context, objects Objects, o object) ([]byte, error) {
	var text bytes.Buffer
	text.Grow(int(min(max(o.Size, 0), mostReserved)) + bytes.MinRead)
	err := read(ctx, objects, o, func(from io.Reader) error {
		_, err := text.ReadFrom(from)
		return err
	})
	return text.Bytes(), err
}
