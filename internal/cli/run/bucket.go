package run

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/service/bucket"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/service/savepoint"
	"github.com/gstorm/gstorm/state"
)

// lettersFile is the name of the list of dead letters, in a directory that is mirrored.
const lettersFile = "dead-letters"

// remote is the state of a run in a bucket. Options.State is then a temporary directory that the bucket mirrors.
type remote struct {
	url       string
	objects   bucket.Objects
	temporary string
	mirror    *bucket.Mirror // nil: the state is not acquired yet
}

// useBucket replaces the URL in Options.State by a directory. The caller calls leaveBucket.
func (r *runner) useBucket() error {
	objects, err := bucket.Open(r.options.State)
	if err != nil {
		return &launch.InvalidError{Cause: err}
	}
	temporary, err := os.MkdirTemp("", "gstorm-state-")
	if err != nil {
		return err
	}
	r.remote = &remote{url: r.options.State, objects: objects, temporary: temporary}
	r.options.State = filepath.Join(temporary, "state")
	return nil
}

// acquireBucket makes the run the owner of the state, and downloads it. A signal ends the wait for another run.
func (r *runner) acquireBucket(ctx context.Context, topology string) (err error) {
	if r.remote == nil {
		return nil
	}
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	interrupted := false
	watching.Go(func() {
		select {
		case <-r.options.Signals:
			interrupted = true
			cancel()
		case <-ctx.Done():
		}
	})
	r.remote.mirror, err = bucket.Acquire(ctx, r.remote.objects, bucket.Options{
		Topology: topology, Dir: r.options.State, Files: []string{lettersFile, queriesFile, savepoint.OriginFile}, Logger: r.log,
	})
	cancel()
	if watching.Wait(); interrupted {
		return &launch.InterruptedError{File: r.remote.url}
	}
	if err != nil {
		return err
	}
	return r.loadQueries()
}

// releaseBucket lets the next run have the state.
func (r *runner) releaseBucket() error {
	if r.remote == nil || r.remote.mirror == nil {
		return nil
	}
	mirror := r.remote.mirror
	r.remote.mirror = nil
	return mirror.Close()
}

func (r *runner) leaveBucket() {
	if err := os.RemoveAll(r.remote.temporary); err != nil {
		r.log.Warn("the copy of the state can't be removed", "error", err)
	}
}

// lettersOf returns the dead letters of a topology.
func (r *runner) lettersOf(topology string) (*deadletters.List, error) {
	if r.remote == nil {
		return deadletters.OfRun(topology)
	}
	return deadletters.At(filepath.Join(r.options.State, lettersFile)), nil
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
}

// Commit implements host.Commits.
func (m *mirrored) Commit(number uint64, changes []state.Change) error {
	err := m.mirror.Commit(number, state.Pack(changes))
	if errors.As(err, new(*bucket.FencedError)) {
		return fencedError{err}
	}
	if err != nil {
		return err
	}
	return m.followed.Commit(number, changes)
}

// Pending implements host.CommitsPending, so that an idle run ends too when it is fenced.
func (m *mirrored) Pending() bool { return m.mirror.Fenced() }

// fencedError is a host.ErrAnew, which ends the run.
type fencedError struct{ error }

// Is reports whether target is host.ErrAnew.
func (fencedError) Is(target error) bool { return target == host.ErrAnew }
