package bucket

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/sys/backoff"
)

const (
	// heartbeat is how long an owner leaves head unchanged at most, and silence how long another run waits before it replaces the owner.
	heartbeat = 2 * time.Second
	silence   = 3 * heartbeat
	// patience is how long a run waits for an owner that is alive. A platform gives the former run some time to end.
	patience = time.Minute
	// lookEvery is how often a run that waits reads head.
	lookEvery = 250 * time.Millisecond
)

// acquire makes a run the owner of a topology's state, once the former one has ended or is silent.
func acquire(ctx context.Context, objects Objects, id, topology string, log *slog.Logger) (*owner, error) {
	if err := probe(ctx, objects, id); err != nil {
		return nil, err
	}
	seen, began, changed := "", time.Now(), time.Now()
	for {
		asked := time.Now()
		h, etag, err := readHead(ctx, objects)
		if errors.Is(err, ErrMissing) {
			h, etag, err = &head{Topology: topology}, Absent, checkUnused(ctx, objects)
		}
		switch {
		case errors.Is(err, ErrCondition):
			continue
		case err != nil:
			return nil, err
		case h.Topology != topology && h.Number > 0:
			return nil, fmt.Errorf("%s has the state of topology %q, not of %q: each topology needs a prefix of its own", objects.URL(""), h.Topology, topology)
		case h.Owner == "" || etag == seen && asked.Sub(changed) >= silence:
			h.Topology = topology
			if o, err := claim(ctx, objects, id, h, etag); !errors.Is(err, ErrCondition) {
				return o, err
			}
		case etag == seen:
		case time.Since(began) >= patience:
			return nil, fmt.Errorf("the state in %s is in use by the run %s, and only one run can use it at a time: stop that one, or use another prefix", objects.URL(""), h.Owner)
		default:
			if seen == "" {
				log.Info("waiting until the last run has ended or is silent", slog.String("state", objects.URL("")), slog.String("run", h.Owner))
			}
			seen, changed = etag, time.Now()
		}
		if err := backoff.Sleep(ctx, lookEvery); err != nil {
			return nil, err
		}
	}
}

// checkUnused returns an error if a prefix without head has checkpoints, which a new owner would delete. It is ErrCondition if head exists by now.
func checkUnused(ctx context.Context, objects Objects) error {
	keys, err := objects.List(ctx, dataDir)
	if err != nil || len(keys) == 0 {
		return err
	}
	if _, _, err := readHead(ctx, objects); err == nil {
		return ErrCondition
	}
	return fmt.Errorf("%s is missing, although %s has objects: restore it, or use another prefix", objects.URL(headKey), objects.URL(dataDir))
}

// probe returns an error unless the store honours both conditions, and the credentials may list, write and delete.
func probe(ctx context.Context, objects Objects, id string) (err error) {
	key := "probe-" + id[strings.LastIndexByte(id, '/')+1:]
	put := func(match string) error {
		_, err := objects.Put(ctx, key, strings.NewReader(id), int64(len(id)), match)
		return err
	}
	if _, err := objects.List(ctx, key); err != nil { // some stores only answer this clearly if the bucket is missing
		return err
	}
	if err := put(""); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, objects.Delete(ctx, key)) }()
	for _, c := range [][2]string{{"If-None-Match", Absent}, {"If-Match", strings.Repeat("0", 32)}} {
		if err := put(c[1]); err == nil {
			return fmt.Errorf("the store of %s ignores the condition %s, so two runs could overwrite each other's checkpoints: use one that supports conditional writes", objects.URL(""), c[0])
		} else if !errors.Is(err, ErrCondition) {
			return fmt.Errorf("a write with the condition %s has failed: %w", c[0], err)
		}
	}
	return nil
}
