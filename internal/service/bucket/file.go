package bucket

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// ErrInUse says that a run owns the state, so only that run can change it.
var ErrInUse = errors.New("a run is using the state")

// WithFile calls use with the path of a copy of one of Options.Files, which is empty if the bucket has none. It downloads no checkpoint.
// If use changes the copy, WithFile stores it. The error is then ErrInUse if a run is alive or has started meanwhile, and nothing is changed.
func WithFile(ctx context.Context, objects Objects, topology, name string, use func(path string) error) error {
	h, etag, before, err := readFile(ctx, objects, name)
	if err != nil {
		return err
	}
	if h.Topology != topology {
		return fmt.Errorf("%s has the state of topology %q, not of %q", objects.URL(""), h.Topology, topology)
	}
	after, err := editCopy(before, use)
	if err != nil || bytes.Equal(before, after) {
		return err
	}
	if h.Owner != "" { // an owner that is alive replaces head meanwhile
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(silence):
		}
	}
	own, err := claim(ctx, objects, "command/"+rand.Text(), h, etag)
	if errors.Is(err, ErrCondition) {
		return fmt.Errorf("%s: %w", objects.URL(""), ErrInUse)
	} else if err != nil {
		return err
	}
	stored, err := own.upload(ctx, ".file", bytes.NewReader(after), int64(len(after)))
	if err != nil {
		return err
	}
	// The next run sweeps the former object.
	return own.update(ctx, func(h *head) {
		h.setFiles(map[string]object{name: stored})
		h.Owner, h.Address = "", ""
	})
}

// readFile returns head, its ETag, and the content of a file that it names.
func readFile(ctx context.Context, objects Objects, name string) (h *head, etag string, text []byte, err error) {
	for range attempts { // the owner may replace the file meanwhile
		if h, etag, err = readHead(ctx, objects); errors.Is(err, ErrMissing) {
			return nil, "", nil, fmt.Errorf("there is no state in %s", objects.URL(""))
		} else if err != nil {
			return nil, "", nil, err
		}
		file, has := h.Files[name]
		if !has {
			return h, etag, nil, nil
		}
		if text, err = readAll(ctx, objects, file); !errors.Is(err, ErrMissing) {
			break
		}
	}
	return h, etag, text, err
}

// editCopy returns what edit makes of a temporary file with some content.
func editCopy(text []byte, edit func(path string) error) (_ []byte, err error) {
	dir, err := os.MkdirTemp("", "gstorm-file-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	path := filepath.Join(dir, "copy")
	if err := os.WriteFile(path, text, 0o600); err != nil {
		return nil, err
	}
	if err := edit(path); err != nil {
		return nil, err
	}
	return os.ReadFile(path)
}
