package file

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/internal/absent"
	"github.com/gstorm/gstorm/connectors/internal/keyedlog"
	"github.com/gstorm/gstorm/connectors/internal/logname"
	"github.com/gstorm/gstorm/connectors/internal/merge"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/sys/fileglob"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// mostBegun is how many files a task reads in turns. Each takes about 200 KB.
const mostBegun = 64

// files is the source of the lines of files that are not followed. The tasks divide the files among themselves.
type files struct {
	patterns   []string
	limits     line.Limits
	uncounted  line.Limits     // without the task's metric, for lines that are read again
	isFirstRun bool            // noteStart is still to be done
	isTable    bool            // it is loaded again after a *history.ChangedError
	shape      line.Shape      // with host
	host       eventtime.Files // nil: nothing depends on event time
	task       *gstorm.TaskContext
	missing    error    // about a pattern without files, unless an earlier run has read some
	all        []string // the files of all tasks, sorted
	names      []string // of this task, sorted
	postponed  []string // that this run leaves out, sorted
	order      *merge.Order
	opener     func(name string) (*tail, error) // opens a file at its offset; nil without an error: the file is skipped
	paused     map[string]*tail                 // files that wait for their next turn
	now        *tail                            // current file; nil: none
	begun      map[string]place                 // where the last run was, by file
	read       map[string]json.RawMessage       // positions in files that were begun
	contents   *contentIndex                    // of begun; nil: not needed yet
	endings    *endings                         // see lacksUsualBreak; nil: not needed yet
	replaced   forgotten                        // the files whose names others have taken, with --accept-loss
	keyed      *keyedlog.Check                  // nil: the rows have no key
	hasChanges bool                             // see followed.hasChanges
	openedAt   time.Time                        // see merge.Span.Found
	isChecked  bool                             // findEdit is not needed, or is done
	isPlanned  bool                             // keyed knows the files
	doubts     decimalDoubts
	inOrder    []string          // names, in the order in which they are read
	found      map[string]*entry // the files of rotated logs, by their names when the run began
}

// Open implements line.Source.
func (f *files) Open(_ context.Context, task *gstorm.TaskContext) error {
	for _, pattern := range f.patterns {
		names, err := matches(pattern)
		if err != nil {
			return err
		}
		if len(names) == 0 {
			f.missing = fmt.Errorf("path %q: there is no such file%s", pattern, inFolder(pattern))
			mayBeArchived := strings.ContainsAny(pattern, "*?[") || !f.isTable && len(logname.Rotated(pattern)) > 0
			if !task.Commits || !mayBeArchived {
				return f.missing
			}
		}
		f.names = append(f.names, names...)
	}
	if hasOtherFiles := f.missing != nil && len(f.names) > 0; hasOtherFiles { // as before a log's first rotation to another directory
		if task.Index == 0 {
			task.Logger.Warn("only the other patterns are read: " + f.missing.Error())
		}
		f.missing = nil
	}
	warnOfOtherCase(task, f.patterns)
	slices.Sort(f.names)
	f.all = slices.DeleteFunc(slices.Compact(f.names), func(name string) bool {
		_, isPostponed := slices.BinarySearch(f.postponed, name)
		return isPostponed
	})
	f.task, f.uncounted, f.limits = task, f.limits, f.limits.Counted(task)
	f.opener, f.paused, f.read = f.open, map[string]*tail{}, map[string]json.RawMessage{}
	f.divide(f.all)
	f.openedAt = time.Now()
	f.isFirstRun = true // until Seek
	return nil
}

// divide takes the task's share of f.all. inOrder has the same names, in the order in which they are read.
func (f *files) divide(inOrder []string) {
	f.names = nil
	for i := f.task.Index; i < len(f.all); i += max(f.task.Tasks, 1) {
		f.names = append(f.names, f.all[i])
	}
	f.inOrder = slices.DeleteFunc(slices.Clone(inOrder), func(name string) bool { return !f.stores(name) })
	var ranks []int
	if f.readsByName() {
		ranks = merge.Sequence(len(f.inOrder))
	}
	f.order = merge.NewOrder(f.inOrder, ranks, f.partitionHost(), mostBegun, f.firstTime)
}

// partitionHost returns the host for merge.NewOrder. With one file, the task itself is usually the partition.
func (f *files) partitionHost() eventtime.Files {
	if f.host == nil || len(f.all) == 1 && !f.host.AwaitsFinish() {
		return nil
	}
	return f.host
}

// stores reports whether the task stores the offset in a file. The first task stores those in files that no task reads.
func (f *files) stores(name string) bool {
	_, listed := slices.BinarySearch(f.all, name)
	_, own := slices.BinarySearch(f.names, name)
	return own || !listed && f.task.Index == 0
}

// firstTime returns the first event time in a file. Errors are reported when the file is read.
func (f *files) firstTime(name string) int64 {
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() { // a pipe can be read only once
		return eventtime.Unknown
	}
	t, err := newTail(name, f.uncounted.Small())
	if err != nil {
		return eventtime.Unknown
	}
	return f.probe(t)
}

// probe returns the first event time of a tail, and closes it.
func (f *files) probe(t *tail) int64 {
	defer func() { _ = t.close() }() // it was only read
	for range merge.ProbedRows {
		l, err := t.last()
		if err != nil {
			break
		}
		if at, ok := timeOf(l, f.shape, f.host); ok {
			return at
		}
	}
	return eventtime.Unknown
}

// valuesOf returns the values of a line's tuple; nil: it has none on the default stream.
func valuesOf(l line.Line, shape line.Shape) []any {
	e, err := shape(l)
	if err != nil || e.Stream != gstorm.DefaultStream {
		return nil
	}
	return e.Values
}

// inFolder returns " in " and the working directory for a relative path, and nothing for an absolute one. It ends error messages.
func inFolder(path string) string {
	folder, err := os.Getwd()
	if err != nil || filepath.IsAbs(path) {
		return ""
	}
	return " in " + folder
}

// matches returns the files that match a pattern. It leaves out folders, and symbolic links to files that match too. A folder that is named
// without a pattern is an error.
func matches(pattern string) ([]string, error) {
	if info, err := os.Stat(pattern); err == nil { // the name may have characters that are special in patterns
		if info.IsDir() {
			return nil, fmt.Errorf("path %q: it is a directory; a pattern for the files in it ends with /*", pattern)
		}
		return []string{pattern}, nil
	} else if !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("path %q: %w", pattern, err)
	}
	names, err := fileglob.Glob(pattern)
	if err != nil {
		return nil, fmt.Errorf("path %q: %w", pattern, err)
	}
	isLink := map[string]bool{}
	targets := map[fileID]bool{} // that match under their own names
	names = slices.DeleteFunc(names, func(name string) bool {
		info, err := os.Lstat(name)
		if err == nil && info.Mode()&fs.ModeSymlink != 0 {
			isLink[name] = true
		} else if err == nil {
			targets[idOf(info)] = true
		}
		return err != nil || info.IsDir()
	})
	return slices.DeleteFunc(names, func(name string) bool {
		if !isLink[name] {
			return false
		}
		info, err := os.Stat(name)
		return err != nil || info.IsDir() || targets[idOf(info)]
	}), nil
}

// Next implements line.Source.
func (f *files) Next(context.Context) (line.Line, error) {
	for {
		for f.now == nil {
			if err := f.enter(); err != nil {
				return line.Line{}, err
			}
		}
		l, err := f.nextLine()
		if err == nil && f.order.Count(1) {
			err = f.yield(l)
		}
		if !errors.Is(err, io.EOF) {
			return l, err
		}
		if f.now.hasNewDamage() {
			return f.now.damagedRest(), nil
		}
		if err := f.end(); err != nil {
			return line.Line{}, err
		}
	}
}

// enter sets the current file or skips one. It returns io.EOF if all were read.
func (f *files) enter() (err error) {
	if f.missing != nil {
		return f.missing
	}
	if err := f.noteStart(); err != nil {
		return err
	}
	if err := f.findEdit(); err != nil {
		return err
	}
	f.planKeyed()
	name, ok := f.order.Next()
	if !ok {
		return io.EOF
	}
	if f.now = f.paused[name]; f.now != nil {
		delete(f.paused, name)
		f.now.file.Keep()
		return nil
	}
	f.now, err = f.opener(name)
	if f.now == nil && err == nil {
		f.order.End()
	}
	return err
}

// yield pauses the current file after a line, if another one is further behind.
func (f *files) yield(l line.Line) error {
	values := valuesOf(l, f.shape)
	if values == nil || !f.order.Yield(values) {
		return nil
	}
	_, err := f.Positions()
	if len(f.paused) >= merge.Descriptors() {
		f.now.file.Release()
	}
	f.paused[f.now.name], f.now = f.now, nil
	return err
}

// Replay is called by line.Spout for failed lines.
func (f *files) Replay(emit func()) { f.order.Replay(emit) }

// Close implements line.Source.
func (f *files) Close() error {
	for _, t := range f.paused {
		_ = t.close() // it was only read
	}
	clear(f.paused)
	return f.leave()
}

// leave closes the current file, and keeps its offset.
func (f *files) leave() error {
	if f.now == nil {
		return nil
	}
	_, noted := f.Positions()
	err := f.now.close()
	f.now = nil
	return errors.Join(noted, err)
}

// open opens a file where the last run has left it.
func (f *files) open(name string) (*tail, error) {
	limits := f.limits
	if info, err := os.Stat(name); err == nil && f.task.Commits && len(f.paused) < mostParallel {
		limits = limits.Parallel(info.Size())
	}
	t, err := newTail(name, limits)
	if err != nil {
		return nil, err
	}
	if e := f.found[name]; e != nil && !os.SameFile(e.info, t.info) {
		return nil, errors.Join(fmt.Errorf("%s was rotated during this run: run the topology again, and it continues with the rotated file", name), t.close())
	}
	if f.isTable && t.hasGrownWithinLine(f.begun[name]) {
		return nil, errors.Join(history.Changed(fmt.Errorf("the last line of %s was read before it was complete", name)), t.close())
	}
	if err := t.returnTo(f.begun[name], f.task, limits); err != nil {
		if err = errors.Join(f.explainChange(name, err), t.close()); err != nil {
			return nil, err
		}
		f.logReplacement(name)
		if t, err = newTail(name, limits); err != nil {
			return nil, err
		}
		t.sumFrom(nil)
	}
	if t.behind.End == 0 {
		f.doubts.check(t, f.task.Logger)
	}
	if wasReplaced := t.behind.End < f.begun[name].Offset && t.behind.Number == 0; wasReplaced {
		f.replaced.add(name, f.begun[name].Line, f.begun[name].Latest)
		f.read[f.replacedName()], _ = json.Marshal(f.replaced) // numbers and strings have no errors
	}
	return t, nil
}

// replacedName returns the name of the position of f.replaced.
func (f *files) replacedName() string {
	return fmt.Sprint(forgottenPrefix, f.task.Index, " without follow")
}

// end closes a file that was read to its end.
func (f *files) end() error {
	info, err := f.now.file.Stat()
	if err != nil {
		return err
	}
	if f.now.damage == nil && !f.now.isHeld {
		f.now.ended = info.Size()
	}
	f.order.End()
	name := f.now.name
	f.noteContent(f.now)
	f.checkEnd(f.now)
	if err := f.leave(); err != nil {
		return err
	}
	return f.keepIdentity(name)
}

// Positions returns the places in all files that were begun, by their names.
func (f *files) Positions() (map[string]json.RawMessage, error) {
	if f.now == nil {
		return f.read, f.noteStart()
	}
	at, err := f.now.place()
	if err != nil {
		return nil, err
	}
	if at.End, err = ending(f.now.file, at.Offset); err != nil {
		return nil, err
	}
	if isShort := 0 < at.Size && at.Size < 2*longestBeginning; isShort && !f.now.packed {
		at.Opening = openingOf(f.now.file.Unobserved())
	}
	at.LacksBreak = at.Size > 0 && f.task.Commits && f.now.lastByteIsInLine(at.Size)
	at.File, at.Latest = idOf(f.now.info).inode, max(f.begun[f.now.name].Latest, f.latest(f.now.name))
	before := f.begun[f.now.name]
	if at.Span = before.Span; at.Offset != before.Offset && !before.isReadAgain() {
		at.Span = before.Extended(before.Offset > 0, f.openedAt, time.Now())
	}
	f.read[f.now.name], err = json.Marshal(at)
	return f.read, err
}

// latest is eventtime.Files.Latest for a file.
func (f *files) latest(name string) int64 {
	if f.host == nil {
		return 0
	}
	if f.partitionHost() == nil {
		name = ""
	}
	return f.host.Latest(name)
}

// Seek goes on where the last run was.
func (f *files) Seek(positions map[string]json.RawMessage) (err error) {
	if f.missing != nil && f.task.Index == 0 {
		f.task.Logger.Warn("there is nothing new to read: " + f.missing.Error())
	}
	f.missing, f.isFirstRun = nil, false
	if stored := positions[f.replacedName()]; stored != nil {
		if err := json.Unmarshal(stored, &f.replaced); err != nil {
			return fmt.Errorf("the offset in %s is %s, which is invalid: %w", f.replacedName(), stored, err)
		}
	}
	if positions, err = f.followRotations(positions); err != nil {
		return err
	}
	adopted, positions, err := f.adoptFollowed(positions)
	if err != nil {
		return err
	}
	if f.begun, err = readPlaces(positions); err != nil {
		return err
	}
	maps.Copy(f.begun, adopted)
	warnOfHoles(f.task, slices.Collect(maps.Keys(f.begun)), f.all)
	if err := f.followRenames(); err != nil {
		return err
	}
	if err := f.storeAdopted(adopted); err != nil {
		return err
	}
	f.orderAfterReset()
	for name, at := range f.begun {
		if _, err := os.Stat(name); errors.Is(err, fs.ErrNotExist) && at.Size == 0 && at.Offset > 0 {
			if err := at.gap(f.task, name, "is gone now"); err != nil {
				return err
			}
			f.read[name] = nil
		}
	}
	return nil
}

// Absent is called by line.Spout.
func (f *files) Absent() *absent.Watch { return f.limits.Absent() }

// Limits is called by line.Spout.
func (f *files) Limits() line.Limits { return f.limits }
