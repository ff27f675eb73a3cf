package parquet

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/columnar"
	"github.com/gstorm/gstorm/connectors/internal/merge"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// spout emits the rows of files. It implements history.Source.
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

// Prompt implements rowsource.Prompter.
func (s *spout) Prompt() bool { return true }

// SetFiles implements eventtime.FileSpout.
func (s *spout) SetFiles(host eventtime.Files) { s.files.host = host }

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
	merge.Span
}

// opened is a file that is read.
type opened struct {
	*columnar.Reader
	identity
	name string
	file *merge.File
}

func open(name string, v catalog.Values) (*opened, error) {
	file, err := merge.Open(name)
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
	return &opened{r, identity{info.Size(), r.Rows(), r.Checksum}, name, file}, nil
}

func (o *opened) close() error {
	o.Close()
	return o.file.Close()
}

// mostBegun is how many files a task reads in turns. Each has buffers for all its columns.
const mostBegun = 16

// files is the line.Source of rows. The tasks divide the files among themselves.
type files struct {
	values  catalog.Values
	task    *gstorm.TaskContext
	all     []string        // of all tasks
	own     []string        // of this task
	host    eventtime.Files // nil: nothing depends on event time
	order   *merge.Order
	paused  map[string]*opened // files that wait for their next turn
	now     *opened            // nil: none
	begun   map[string]offset
	reached map[string]json.RawMessage
	warned  []string // missing fields
	past    *replay  // nil: it reads all rows

	openedAt time.Time
}

// Open implements line.Source.
func (f *files) Open(_ context.Context, task *gstorm.TaskContext) (err error) {
	f.task, f.reached = task, map[string]json.RawMessage{}
	if f.past != nil {
		f.all = slices.Sorted(maps.Keys(f.past.cut))
	} else {
		f.all, err = list(f.values.Texts("path"))
	}
	for i := task.Index; i < len(f.all); i += max(task.Tasks, 1) {
		f.own = append(f.own, f.all[i])
	}
	if len(f.all) == 1 { // the task itself is the partition
		f.host = nil
	}
	f.order, f.paused, f.openedAt = merge.NewOrder(f.own, f.ranks(), f.host, mostBegun, f.firstTime), map[string]*opened{}, time.Now()
	return err
}

// ranks returns those of merge.NewOrder.
func (f *files) ranks() []int {
	if f.past == nil {
		return nil
	}
	var spans []merge.Span
	for _, name := range f.own {
		spans = append(spans, f.past.cut[name].Span)
	}
	return merge.ByArrival(spans)
}

// firstTime returns the first event time in a file. Errors are reported when the file is read.
func (f *files) firstTime(name string) int64 {
	file, err := f.openFile(name)
	if err != nil {
		return eventtime.Unknown
	}
	defer func() { _ = file.close() }() // it was only read
	for range merge.ProbedRows {
		values, err := file.Next()
		if err != nil {
			break
		}
		if at, ok := f.host.TimeOf(values); ok {
			return at
		}
	}
	return eventtime.Unknown
}

// Next implements line.Source.
func (f *files) Next(context.Context) (line.Line, error) {
	for {
		name, ok := f.order.Next()
		if !ok {
			return line.Line{}, io.EOF
		}
		l := line.Line{Position: line.Position{File: name}, Number: 1}
		var err error
		if f.now == nil {
			err = f.enter(l.File)
		}
		if err == nil && f.atCut(name) {
			err = io.EOF
		}
		if err == nil {
			l.Offset, l.Number = f.now.Offset(), f.now.Offset()+1
			l.Values, err = f.now.Next()
		}
		switch {
		case err == nil:
			if f.order.Count(1) && f.order.Yield(l.Values) {
				f.pause()
			}
			return l, nil
		case errors.As(err, new(columnar.DamageError)):
			if l.Err = err; f.now == nil { // it gets no offset, so the next run tries again
				f.order.End()
			}
			return l, nil
		case err != io.EOF:
			return l, fmt.Errorf("%s: %w", l.File, err)
		}
		if err := f.leave(); err != nil {
			return l, err
		}
		f.order.End()
	}
}

// pause keeps the current file for its next turn.
func (f *files) pause() {
	f.note()
	if len(f.paused) >= merge.Descriptors() {
		f.now.file.Release()
	}
	f.paused[f.now.name], f.now = f.now, nil
}

// Replay is called by line.Spout for failed rows.
func (f *files) Replay(emit func()) { f.order.Replay(emit) }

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

// enter continues a file, or opens it where the last run has left it. It returns io.EOF for a file that a replay skips.
func (f *files) enter(name string) error {
	if f.now = f.paused[name]; f.now != nil {
		delete(f.paused, name)
		f.now.file.Keep()
		return nil
	}
	if f.atCut(name) {
		return io.EOF
	}
	file, err := f.openFile(name)
	if errors.Is(err, errGone) {
		return cmp.Or(f.task.Missing(f.past.loss(name)), io.EOF)
	}
	if err != nil {
		return err
	}
	if at, begun := f.begun[name]; begun && at.identity == file.identity {
		file.Resume(at.Row)
	} else if begun {
		if err := f.task.Missing(fmt.Sprintf("it was read up to row %d of %d, and is another file now: give a new file a new name", at.Row, at.Rows)); err != nil {
			return errors.Join(history.Changed(err), file.close())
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
		f.past.count(f.now.name, f.now.Offset())
		before := f.begun[f.now.name]
		at := offset{f.now.identity, f.now.Offset(), before.Span}
		if at.Row != before.Row {
			at.Span = before.Extended(before.Row > 0, f.openedAt, time.Now())
		}
		f.reached[f.now.name], _ = json.Marshal(at) // numbers have no errors
	}
}

// Close implements line.Source.
func (f *files) Close() error {
	for _, file := range f.paused {
		_ = file.close() // it was only read
	}
	clear(f.paused)
	return f.leave()
}

// leave closes the current file, and keeps its offset.
func (f *files) leave() error {
	if f.now == nil {
		return nil
	}
	f.note()
	defer func() { f.now = nil }()
	return f.now.close()
}

// readOffsets returns the offsets that positions have, by the same names.
func readOffsets(positions map[string]json.RawMessage) (map[string]offset, error) {
	offsets := map[string]offset{}
	for name, position := range positions {
		var at offset
		if err := json.Unmarshal(position, &at); err != nil {
			return nil, fmt.Errorf("the offset in %s is %s, which is invalid: %w", name, position, err)
		}
		offsets[name] = at
	}
	return offsets, nil
}

func (f *files) seek(positions map[string]json.RawMessage) (err error) {
	if f.begun, err = readOffsets(positions); err != nil {
		return err
	}
	if f.past != nil {
		for name, at := range f.begun {
			f.past.count(name, at.Row)
		}
		return nil
	}
	former := map[identity][]string{} // the names that no task reads any more
	for name, at := range f.begun {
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
