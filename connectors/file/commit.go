package file

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
)

// marksFolder is the folder, beside the files of sinks, that has a mark for each writer.
const marksFolder = ".gstorm"

// mark says where the last group of a writer begins. It is stored before the group is written.
type mark struct {
	Number uint64 `json:"number"`
	File   string `json:"file"` // without its folder
	At     int64  `json:"at"`   // size of the file before; less than 0: nothing was written yet
}

// writer is a sink that writes to a file. The standard output can't be looked at, so it gets lines as they come.
type writer struct{ sink }

// Write implements gstorm.Writer.
func (s *writer) Write(ctx context.Context, c gstorm.Commit, tuples []*gstorm.Tuple, _ *gstorm.Collector) error {
	var header []byte
	lines := s.text[:0]
	defer func() { s.text = lines }()
	failed, err := broker.Prepare(tuples, func(_ int, t *gstorm.Tuple) error {
		text, err := s.encoder.Append(ctx, lines, t)
		if err != nil {
			return err
		}
		if len(lines) == 0 {
			if header = s.encoder.AppendHeader(nil, t); len(header) > 0 {
				header = append(header, '\n')
			}
		}
		lines = append(text, '\n')
		return nil
	})
	if err != nil {
		return err
	}
	if len(lines) > 0 {
		if err := s.out.writeOnce(c, header, lines, time.Now()); err != nil {
			return err
		}
	}
	return broker.Refused(failed)
}

// writeOnce writes the lines of a group, unless that was done before. The header is only written to an empty file.
func (o *output) writeOnce(c gstorm.Commit, header, lines []byte, now time.Time) error {
	m, err := o.readMark(c)
	switch {
	case err != nil || m.Number > c.Number:
		return err
	case m.Number == c.Number && m.At >= 0:
		return o.complete(c, m, header, lines)
	}
	fits, err := o.beginsWith(header)
	if err != nil {
		return err
	}
	if !fits || o.full(0, int64(len(lines)), now) {
		if err := o.storeMark(c, -1); err != nil { // so that the last group is not looked for in the new file
			return err
		}
		if err := o.rotate(now); err != nil {
			return err
		}
	}
	return o.begin(c, header, lines)
}

// begin writes a group to the end of the file.
func (o *output) begin(c gstorm.Commit, header, lines []byte) error {
	if err := o.ready(); err != nil {
		return err
	}
	if err := o.storeMark(c, o.size); err != nil {
		return err
	}
	return o.write(o.withHeader(header, lines))
}

// complete writes the group of a mark, if it is not in its file as a whole. This may be the file of a task that no longer exists.
func (o *output) complete(c gstorm.Commit, m mark, header, lines []byte) error {
	if m.File != filepath.Base(o.path) {
		other := &output{path: filepath.Join(filepath.Dir(o.path), m.File), rotation: o.rotation, log: o.log}
		return errors.Join(other.complete(c, m, header, lines), other.close())
	}
	if err := o.ready(); err != nil {
		return err
	}
	text := lines
	if m.At == 0 {
		text = append(bytes.Clone(header), lines...)
	}
	there := make([]byte, len(text)+1)
	n, err := o.file.ReadAt(there, m.At)
	if err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("read an output: %w", err)
	}
	there = there[:n]
	if bytes.HasPrefix(there, text) {
		return nil
	}
	// The last line may have got its line break when the file was opened.
	if n > 0 && bytes.HasPrefix(text, bytes.TrimSuffix(there, []byte("\n"))) {
		if err := o.file.Truncate(m.At); err != nil {
			return fmt.Errorf("remove a partial batch: %w", err)
		}
		o.size = m.At
	}
	return o.begin(c, header, lines)
}

func (o *output) withHeader(header, lines []byte) []byte {
	if o.size > 0 || len(header) == 0 {
		return lines
	}
	return append(header, lines...)
}

func (o *output) markPath(c gstorm.Commit) string {
	return filepath.Join(filepath.Dir(o.path), marksFolder, url.PathEscape(c.Writer))
}

// readMark returns the mark of a writer; without one, the zero value.
func (o *output) readMark(c gstorm.Commit) (m mark, err error) {
	text, err := os.ReadFile(o.markPath(c))
	if errors.Is(err, fs.ErrNotExist) {
		return m, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &m)
	}
	if err != nil {
		err = fmt.Errorf("read what was written last: %w", err)
	}
	return m, err
}

// storeMark stores that a group is written at a place of the file.
func (o *output) storeMark(c gstorm.Commit, at int64) error {
	text, err := json.Marshal(mark{c.Number, filepath.Base(o.path), at})
	if err != nil {
		return err
	}
	path := o.markPath(c)
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		return fmt.Errorf("store what is written: %w", err)
	}
	file, err := os.Create(path + ".new")
	if err != nil {
		return fmt.Errorf("store what is written: %w", err)
	}
	_, err = file.Write(text)
	if err == nil && o.sync {
		err = file.Sync()
	}
	if err = errors.Join(err, file.Close()); err == nil {
		err = os.Rename(path+".new", path)
	}
	if err == nil && o.sync {
		err = syncFolder(filepath.Dir(path))
	}
	if err != nil {
		return fmt.Errorf("store what is written: %w", err)
	}
	return nil
}
