package backup

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/gstorm/gstorm/cluster/fsm"
)

// mostSummary is the maximum size of backup.json and SHA256SUMS in bytes.
const mostSummary = 16 << 20

// InvalidError says why a file is not a valid backup.
type InvalidError struct{ Reason string }

// Error returns the reason.
func (e *InvalidError) Error() string { return e.Reason }

func invalid(format string, args ...any) error {
	return &InvalidError{fmt.Sprintf(format, args...)}
}

var (
	errCutShort = &InvalidError{"the backup is truncated: copy it again, or take another one"}
	errDamaged  = &InvalidError{"the backup is damaged, its checksums do not match: copy it again, or take another one"}
	errForeign  = &InvalidError{"this is not a backup of gstorm"}
)

// Read reads a complete backup and compares its checksums. It passes each bundle to keep, which may return before it has read all
// of it; if keep is nil, bundles are only checked. Bundles may be damaged until Read returns without an error. The error is an
// *InvalidError if the file is not a valid backup.
func Read(r io.Reader, keep func(hash string, from io.Reader) error) (*Summary, *fsm.State, error) {
	return ReadWithStates(r, keep, nil)
}

// ReadWithStates is Read, and passes the savepoint of each topology to keepState in the same way, with the topology's name.
func ReadWithStates(r io.Reader, keep, keepState func(name string, from io.Reader) error) (*Summary, *fsm.State, error) {
	in := &reader{tar: tar.NewReader(r), keep: keep, keepState: keepState}
	for !in.whole {
		if err := in.next(); err != nil {
			return nil, nil, err
		}
	}
	return in.summary, in.state, nil
}

type reader struct {
	tar       *tar.Reader
	keep      func(hash string, from io.Reader) error
	keepState func(topology string, from io.Reader) error
	summary   *Summary
	text      []byte // content of state.json; it is parsed after the checksums were compared
	state     *fsm.State
	sums      bytes.Buffer // the expected content of SHA256SUMS
	whole     bool
}

// next reads the next file.
func (r *reader) next() error {
	header, err := r.tar.Next()
	switch {
	case err != nil:
		return r.explain(err)
	case r.summary == nil && header.Name != summaryFile:
		return errForeign
	case header.Name == sumsFile:
		return r.end()
	}
	sum := sha256.New()
	from := io.TeeReader(r.tar, sum)
	if err := r.file(header.Name, from); err != nil {
		return r.explain(err)
	}
	if _, err := io.Copy(io.Discard, from); err != nil {
		return r.explain(err)
	}
	fmt.Fprintf(&r.sums, "%x  %s\n", sum.Sum(nil), header.Name)
	return nil
}

// explain returns an *InvalidError if err says that the archive is incomplete or malformed, and err itself otherwise.
func (r *reader) explain(err error) error {
	incomplete := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
	switch {
	case !incomplete && !errors.Is(err, tar.ErrHeader):
		return err
	case r.summary == nil:
		return errForeign
	case incomplete:
		return errCutShort
	}
	return errDamaged
}

func (r *reader) file(name string, from io.Reader) error {
	hash, isBundle := strings.CutPrefix(name, bundles)
	topology, isState := strings.CutPrefix(name, states)
	switch {
	case name == summaryFile && r.summary == nil:
		return r.readSummary(from)
	case name == stateFile && r.text == nil:
		text, err := io.ReadAll(from)
		r.text = text
		return err
	case isBundle && strings.HasSuffix(hash, bundleEnd):
		if r.keep == nil {
			return nil
		}
		return r.keep(strings.TrimSuffix(hash, bundleEnd), from)
	case isState && strings.HasSuffix(topology, stateEnd):
		if r.keepState == nil {
			return nil
		}
		return r.keepState(strings.TrimSuffix(topology, stateEnd), from)
	}
	return invalid("the backup has a file %q, which this gstorm does not know: install the version that has written it, or a newer one", name)
}

func (r *reader) readSummary(from io.Reader) error {
	var s Summary
	switch err := json.NewDecoder(io.LimitReader(from, mostSummary)).Decode(&s); {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return errCutShort
	case err != nil:
		return errDamaged
	case s.Format == 0:
		return errForeign
	case s.Format > Format:
		return invalid("the backup has format %d, this gstorm reads up to %d: install gstorm %s, which has written it, or a newer one", s.Format, Format, s.Version)
	}
	r.summary = &s
	return nil
}

// end compares the checksums, which come last.
func (r *reader) end() error {
	said, err := io.ReadAll(io.LimitReader(r.tar, mostSummary))
	if err != nil {
		return r.explain(err)
	}
	if !bytes.Equal(said, r.sums.Bytes()) {
		return errDamaged
	}
	s, err := fsm.ReadState(bytes.NewReader(r.text))
	if err != nil {
		return invalid("%v", err)
	}
	r.state, r.whole = s, true
	return nil
}
