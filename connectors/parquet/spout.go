package parquet

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/columnar"
	"github.com/gstorm/gstorm/connectors/line"
)

// spout emits the rows of files. It implements gstorm.Positioned.
type spout struct {
	*line.Spout
	files *files
}

// Open implements gstorm.Opener.
func (s *spout) Open(ctx context.Context, task *gstorm.TaskContext) error {
	if task.Commits {
		s.WithoutIDs()
	}
	return s.Spout.Open(ctx, task)
}

// Positions implements gstorm.Positioned.
func (s *spout) Positions() (map[string]json.RawMessage, error) {
	s.WithoutIDs()
	s.files.note()
	return s.files.reached, nil
}

// Seek implements gstorm.Positioned.
func (s *spout) Seek(positions map[string]json.RawMessage) error {
	s.WithoutIDs()
	return s.files.seek(positions)
}

// identity tells files apart, because a Parquet file is never changed in place.
type identity struct {
	Size     int64  `json:"size"`
	Rows     int64  `json:"rows"`
	Checksum uint32 `json:"checksum"`
}

// offset is the stored position in a file.
type offset struct {
	identity
	Row int64 `json:"row"` // how many were read
}

// opened is a file that is read.
type opened struct {
	*columnar.Reader
	identity
	file *os.File
}

func open(name string, v catalog.Values) (*opened, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	info, err := file.Stat()
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	r, err := columnar.NewReader(file, info.Size(), filepath.ToSlash(name), v)
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return &opened{r, identity{info.Size(), r.Rows(), r.Checksum}, file}, nil
}

func (o *opened) close() error {
	o.Close()
	return o.file.Close()
}

// files is the line.Source of rows. The tasks divide the files among themselves.
type files struct {
	values  catalog.Values
	task    *gstorm.TaskContext
	all     []string // of all tasks
	own     []string // that are left, beginning with the one that is read
	now     *opened  // nil: none
	begun   map[string]offset
	reached map[string]json.RawMessage
	warned  []string // missing fields
}

// Open implements line.Source.
func (f *files) Open(_ context.Context, task *gstorm.TaskContext) (err error) {
	f.task, f.reached = task, map[string]json.RawMessage{}
	f.all, err = list(f.values.Texts("path"))
	for i := task.Index; i < len(f.all); i += max(task.Tasks, 1) {
		f.own = append(f.own, f.all[i])
	}
	return err
}

// Next implements line.Source.
func (f *files) Next(context.Context) (line.Line, error) {
	for len(f.own) > 0 {
		l := line.Line{Position: line.Position{File: f.own[0]}, Number: 1}
		var err error
		if f.now == nil {
			err = f.enter(l.File)
		}
		if err == nil {
			l.Offset, l.Number = f.now.Offset(), f.now.Offset()+1
			l.Values, err = f.now.Next()
		}
		switch {
		case err == nil:
			return l, nil
		case errors.As(err, new(columnar.DamageError)):
			if l.Err = err; f.now == nil { // it gets no offset, so the next run tries again
				f.own = f.own[1:]
			}
			return l, nil
		case err != io.EOF:
			return l, fmt.Errorf("%s: %w", l.File, err)
		}
		if err := f.Close(); err != nil {
			return l, err
		}
		f.own = f.own[1:]
	}
	return line.Line{}, io.EOF
}

// shape is the line.Shape of rows.
func (f *files) shape(l line.Line) (line.Emission, error) {
	switch {
	case l.Err == nil:
		return line.Emission{Stream: gstorm.DefaultStream, Values: l.Values}, nil
	case f.values.Text("on_error") == "fail":
		return line.Emission{}, l.Err
	}
	return line.Emission{Unread: l.Err}, nil
}

// enter opens a file where the last run has left it.
func (f *files) enter(name string) error {
	file, err := open(name, f.values)
	if err != nil {
		return err
	}
	if at, begun := f.begun[name]; begun && at.identity == file.identity {
		file.Resume(at.Row)
	} else if begun {
		if err := f.task.Missing(fmt.Sprintf("it was read up to row %d of %d, and is another file now: give a new file a new name", at.Row, at.Rows)); err != nil {
			return errors.Join(err, file.close())
		}
	}
	for _, field := range file.Missing {
		if !slices.Contains(f.warned, field) {
			f.warned = append(f.warned, field)
			f.task.Logger.Warn("a file has no column for a field, which is null in all such files", slog.String("file", name), slog.String("field", field))
		}
	}
	f.now = file
	return nil
}

// note updates the offset in the open file.
func (f *files) note() {
	if f.now != nil {
		f.reached[f.own[0]], _ = json.Marshal(offset{f.now.identity, f.now.Offset()}) // numbers have no errors
	}
}

// Close implements line.Source.
func (f *files) Close() error {
	if f.now == nil {
		return nil
	}
	f.note()
	defer func() { f.now = nil }()
	return f.now.close()
}

func (f *files) seek(positions map[string]json.RawMessage) error {
	f.begun = map[string]offset{}
	former := map[identity][]string{} // the names that no task reads any more
	for name, position := range positions {
		var at offset
		if err := json.Unmarshal(position, &at); err != nil {
			return fmt.Errorf("the offset in %s is %s, which is invalid: %w", name, position, err)
		}
		f.begun[name] = at
		if _, listed := slices.BinarySearch(f.all, name); !listed {
			former[at.identity] = append(former[at.identity], name)
		}
	}
	f.followRenames(former)
	for name, at := range f.begun {
		if _, err := os.Stat(name); errors.Is(err, fs.ErrNotExist) && at.Row < at.Rows {
			if err := f.task.Missing(fmt.Sprintf("%s was read up to row %d of %d, and is gone now", name, at.Row, at.Rows)); err != nil {
				return err
			}
			f.reached[name] = nil
		}
	}
	return nil
}

// followRenames gives each file without an offset the one that it had under another name: it was moved, or its path is written in another way.
// Files of different partitions can have the same bytes, so it must still be in the same one.
func (f *files) followRenames(former map[identity][]string) {
	for _, name := range f.all {
		if _, begun := f.begun[name]; begun || len(former) == 0 {
			continue
		}
		file, err := open(name, f.values)
		if err != nil {
			continue // reading it reports that
		}
		_ = file.close() // it was only read
		names := former[file.identity]
		slices.Sort(names)
		i := slices.IndexFunc(names, func(was string) bool { return columnar.SamePartition(filepath.ToSlash(was), filepath.ToSlash(name)) })
		if i < 0 {
			continue
		}
		was := names[i]
		former[file.identity], f.begun[name] = slices.Delete(names, i, i+1), f.begun[was]
		delete(f.begun, was)
		if _, own := slices.BinarySearch(f.own, name); own {
			f.reached[was] = nil
			f.reached[name], _ = json.Marshal(f.begun[name]) // numbers have no errors
		}
	}
}
