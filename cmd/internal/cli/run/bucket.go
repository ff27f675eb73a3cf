package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"

	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/load/savepoint"
	"github.com/gstorm/gstorm/internal/service/bucket"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/sys/memlimit"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/disk"
)

// remote is the state of a run in a bucket. Options.State is then a temporary directory that the bucket mirrors.
type remote struct {
	url       string
	objects   bucket.Objects
	cache     bucket.Cache
	temporary string
	lock      *os.File       // of temporary
	mirror    *bucket.Mirror // nil: the state is not acquired yet

	trial      *trial            // of the current run; nil: it has none
	changed    bool              // the topology has other components than the stored state
	asked      bool              // the current run ends for a handover
	superseded bool              // another version has had the state after this one
	standby    standby           // see standBy
	savepoint  *pendingSavepoint // nil: no savepoint is due
}

// useBucket replaces the URL in Options.State by a directory. The caller calls leaveBucket.
func (r *runner) useBucket() error {
	objects, err := bucket.Open(r.options.State)
	if err != nil {
		return &launch.InvalidError{Cause: err}
	}
	_ = memlimit.Available() // its first call deducts what the process has, which must not include the garbage of the download
	removeAbandoned()
	temporary, err := os.MkdirTemp("", copyPrefix)
	if err != nil {
		return err
	}
	lock, err := lockCopy(temporary, 0)
	if err != nil {
		return errors.Join(err, os.Remove(temporary))
	}
	r.remote = &remote{url: r.options.State, objects: objects, cache: bucket.OpenCache(os.TempDir(), objects.URL("")), temporary: temporary, lock: lock}
	r.options.State = filepath.Join(temporary, "state")
	r.options.inBucket = true
	return nil
}

// copyPrefix begins the names of the temporary directories of runs.
const copyPrefix = "gstorm-bucket-"

// lockCopy marks a temporary directory as used until the result is closed. flags are those of flock.
func lockCopy(dir string, flags int) (*os.File, error) {
	lock, err := os.OpenFile(dir, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_DIRECTORY, 0)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|flags); err != nil {
		return nil, errors.Join(fmt.Errorf("lock %s: %w", dir, err), lock.Close())
	}
	return lock, nil
}

// removeAbandoned removes the copies of runs that were killed. A pod's volume outlasts its containers, so they would fill it.
func removeAbandoned() {
	entries, _ := os.ReadDir(os.TempDir()) // creating the run's own directory reports the error
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), copyPrefix) {
			continue
		}
		dir := filepath.Join(os.TempDir(), entry.Name())
		if lock, err := lockCopy(dir, syscall.LOCK_NB); err == nil {
			if names, _ := lock.Readdirnames(1); len(names) > 0 { // an empty one may be about to be locked
				_ = os.RemoveAll(dir) // the next run tries again
			}
			_ = lock.Close()
		}
	}
}

// acquireBucket makes the run the owner of the state, and downloads it. A signal ends the wait for another run.
func (r *runner) acquireBucket(ctx context.Context, l *launch.Loaded) (err error) {
	if r.remote == nil {
		return nil
	}
	if err := r.prepareMember(l); err != nil {
		return err
	}
	outer := ctx
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	var ended error
	watching.Go(func() {
		select {
		case <-r.options.Signals:
			r.stopMember(ctx)
			ended = &launch.InterruptedError{File: r.remote.url}
		case ended = <-r.sharing.ended():
		case <-ctx.Done():
		}
		cancel()
	})
	r.remote.mirror, err = bucket.Acquire(ctx, r.remote.objects, bucket.Options{
		Host: r.options.instance(), Handover: r.handover(ctx, l), Topology: l.Topology.Name, Dir: r.options.State, Files: []string{deadletters.BucketFile, queriesFile, tasksFile, savepoint.OriginFile},
		Cache: r.remote.cache, Logger: r.log,
	})
	cancel()
	watching.Wait()
	if err = cmp.Or(ended, err); err != nil {
		if r.sharing != nil {
			r.sharing.Follow(nil, 0) // its worker uses l
		}
		return err
	}
	if r.sharing != nil {
		r.sharing.Lead(outer, r.remote.mirror.Expected())
	}
	r.tookOver()
	return r.loadQueries()
}

// releaseBucket lets the next run have the state. failure is the error of this one.
func (r *runner) releaseBucket(failure error) {
	if r.remote == nil || r.remote.mirror == nil {
		return
	}
	mirror := r.remote.mirror
	if r.remote.mirror = nil; failure != nil {
		mirror.Fail(r.shown(failure.Error()))
	}
	r.sortForBucket(mirror)
	if err := mirror.Close(); err != nil {
		r.log.Warn("the state can't be released, so the next run waits some seconds for it", "error", err)
	}
	if r.sharing != nil {
		r.sharing.Resign()
	}
}

// sortForBucket makes a table of the last checkpoints for the next run, unless that is waiting or has the state already.
func (r *runner) sortForBucket(mirror *bucket.Mirror) {
	if r.state == nil {
		return
	}
	if isAwaited := r.remote.asked || mirror.OnTrial() || mirror.Fenced(); !isAwaited {
		r.state.SortLast()
	}
	r.state.KeepLog()
}

func (r *runner) leaveBucket() {
	r.remote.savepoint.finish()
	if err := errors.Join(os.RemoveAll(r.remote.temporary), r.remote.lock.Close()); err != nil {
		r.log.Warn("the copy of the state can't be removed", "error", err)
	}
}

// shown returns a message about the directory of the state with the place that the user has named.
func (r *runner) shown(message string) string {
	if r.remote == nil {
		return message
	}
	return strings.NewReplacer(r.options.State, r.remote.url, "new directory", "new prefix").Replace(message)
}

// mirrored is a host.Commits that stores each checkpoint in the bucket, and then in the directory.
type mirrored struct {
	*followed
	mirror *bucket.Mirror
	trial  *trial
}

// Commit implements host.Commits.
func (m *mirrored) Commit(number uint64, changes []state.Change) error {
	if err := m.trial.admit(); err != nil {
		return fencedError{err}
	}
	err := m.mirror.Commit(number, state.Pieces(changes))
	if errors.As(err, new(*bucket.FencedError)) {
		return fencedError{err}
	}
	if err != nil {
		return err
	}
	return m.followed.Commit(number, changes)
}

// LoadSections implements launch.Sectioned.
func (m *mirrored) LoadSections(selects spill.Selector, memory int64, each func(*state.Change) error, section func(*spill.Section)) (uint64, error) {
	return m.loadSections(disk.InPlace{Selects: selects, Memory: memory, Section: section}, each)
}

// Pending implements host.CommitsPending, so that an idle run ends too when it is fenced.
func (m *mirrored) Pending() bool { return m.mirror.Fenced() }

// fencedError is a host.ErrAnew, which ends the run.
type fencedError struct{ error }

// Is reports whether target is host.ErrAnew.
func (fencedError) Is(target error) bool { return target == host.ErrAnew }
