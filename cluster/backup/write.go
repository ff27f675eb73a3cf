package backup

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
)

// The names of the archive's files.
const (
	summaryFile = "backup.json"
	stateFile   = "state.json"
	sumsFile    = "SHA256SUMS"
	bundles     = "bundles/"
	bundleEnd   = ".tar.gz"
	states      = "states/"
	stateEnd    = ".savepoint"
)

// Bundle has the packed files of a topology.
type Bundle struct {
	Hash string // SHA-256
	Size int64
	Open func() (io.ReadCloser, error)
}

// State is the savepoint of a topology.
type State struct {
	Topology string // name
	Open     func() (from io.ReadCloser, size int64, err error)
}

// Write writes a backup without states.
func Write(w io.Writer, sum Summary, s *fsm.State, list []Bundle) error {
	return WriteWithStates(w, sum, s, list, nil)
}

// WriteWithStates writes a backup. It sets the States of the summary, and opens one state at a time.
func WriteWithStates(w io.Writer, sum Summary, s *fsm.State, list []Bundle, saved []State) error {
	for _, each := range saved {
		sum.Format, sum.States = Format, append(sum.States, each.Topology)
	}
	out := &writer{tar: tar.NewWriter(w), at: sum.At}
	text, err := json.MarshalIndent(sum, "", "  ")
	if err != nil {
		return err
	}
	var state bytes.Buffer
	if _, err := s.WithoutState().WriteTo(&state); err != nil {
		return err
	}
	if err := errors.Join(out.file(summaryFile, int64(len(text)), bytes.NewReader(text)), out.file(stateFile, int64(state.Len()), &state)); err != nil {
		return err
	}
	for _, b := range list {
		if err := out.bundle(b); err != nil {
			return fmt.Errorf("bundle %s: %w", b.Hash, err)
		}
	}
	for _, each := range saved {
		if err := out.state(each); err != nil {
			return fmt.Errorf("the state of %s: %w", each.Topology, err)
		}
	}
	sums := out.sums
	if err := out.file(sumsFile, int64(sums.Len()), &sums); err != nil {
		return err
	}
	return out.tar.Close()
}

type writer struct {
	tar  *tar.Writer
	at   time.Time
	sums bytes.Buffer
}

func (w *writer) file(name string, size int64, from io.Reader) error {
	if err := w.tar.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: name, Size: size, Mode: 0o600, ModTime: w.at.Truncate(time.Second)}); err != nil {
		return err
	}
	sum := sha256.New()
	if _, err := io.CopyN(io.MultiWriter(w.tar, sum), from, size); err != nil {
		return err
	}
	fmt.Fprintf(&w.sums, "%x  %s\n", sum.Sum(nil), name)
	return nil
}

func (w *writer) bundle(b Bundle) (err error) {
	from, err := b.Open()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, from.Close()) }()
	return w.file(bundles+b.Hash+bundleEnd, b.Size, from)
}

func (w *writer) state(s State) error {
	from, size, err := s.Open()
	if err != nil {
		return err
	}
	return errors.Join(w.file(states+s.Topology+stateEnd, size, from), from.Close())
}
