package file

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/internal/absent"
	"github.com/gstorm/gstorm/connectors/internal/keyedlog"
	"github.com/gstorm/gstorm/connectors/internal/merge"
	"github.com/gstorm/gstorm/connectors/line"
)

// lingering is how long a file is still read after it was renamed or removed, because its writer may continue for a
// while.
const lingering = time.Minute

// busyPoll is the shortest interval between polls while there are lines to read.
const busyPoll = 100 * time.Millisecond

// followed is the source of the lines of growing files; it never ends. A file's first record decides which task reads
// it, because renaming, copying and compressing do not change that.
type followed struct {
	patterns   []string
	atEnd      bool // begin existing files at their ends
	every      time.Duration
	limits     line.Limits
	table      tableMode
	keyed      *keyedlog.Check // nil: the rows have no key
	hasChanges bool            // the records update and delete rows, also if the spout does not know their key

	task    *gstorm.TaskContext
	counted line.Limits     // limits with the task's metric
	files   []*followedFile // of this task
	turn    int             // index of the file that was read last
	reading bool            // the last call of Next has returned a line of that file
	opened  int             // number of tails so far, so that no two lines have the same message ID
	kept    int             // about how many tails have a descriptor
	listing listing
	awaited []*entry // new compressed files that are not read yet, see stillPolls
	backlog *backlog // nil: nothing depends on event time
	watcher watcher
	polled  time.Time
	losses  []line.Line // not reported yet
	headers map[fileID]headerWait
	warned  map[fileID]bool // see warnOfUnfinished
	denied  map[fileID]bool // the files that checkDenied has reported

	caseChecked  time.Time // see checkCase
	warnedOfCase bool
	doubts       decimalDoubts

	series    map[string]bool // to which a log is known to be rotated, see logname.File
	doubted   map[string]bool // the other series that a warning has named
	onlyFinds bool            // it opens no file, because a source without follow reads them

	positions map[string]json.RawMessage // what Positions returns
	gone      tombstones
	forgotten forgotten
	replaced  string // a file of the table that has lost its name or content; see checkTable
	resumed   bool   // Seek has had positions
	loaded    bool   // see Loaded
}

// followedFile is the content of a file, which is followed through renames, copies and compression.
type followedFile struct {
	followedPlace           // up to date only while tail is nil
	id            string    // name of its position and of its partition
	adopted       string    // name of its position from before it was followed; "": it has none
	tail          *tail     // nil: it is finished, or its file was not found yet
	entry         *entry    // where the last poll has found it; nil: nowhere
	former        string    // its name before this poll
	log           string    // logOf it when it last had an entry
	size          int64     // the largest size that its file is known to have had
	modified      time.Time // when its file was last written
	after         *tail     // the rotated file whose lines come first; nil: none
	held          bool      // the lines of an awaited file come first
	misses        int       // polls in a row that have not found it
	wasMissing    bool      // the poll before the current one has not found it, even if it was open
	caughtUp      bool      // this run has reached its end once
	rewrittenAt   time.Time // when only the length of its successor has suggested an edit; zero: it has not
	isExtract     bool      // see followed.sourceOfExtract
	foundAt       time.Time // by this run
	storedOffset  int64     // the last one that Positions has returned, or Seek has got

	// These are for backlog.
	bound   int64 // the event time of a line that was read; 0: none
	sampled bool  // it has had a turn
	tried   int64 // size when it last had no line
}

// newFileID returns a followedFile.id.
func newFileID() string { return "file " + rand.Text() }

// Open implements line.Source.
func (f *followed) Open(ctx context.Context, task *gstorm.TaskContext) error {
	f.task, f.counted, f.positions = task, f.limits.Counted(task), map[string]json.RawMessage{}
	f.series, f.doubted = map[string]bool{}, map[string]bool{}
	if err := f.poll(start{skipRotated: true, atEnd: f.atEnd}); err != nil {
		return errors.Join(err, f.Close())
	}
	f.watcher.watch(ctx, f.patterns, max(f.every, busyPoll))
	return nil
}

// Next reads the files in turn, and polls for changes at intervals. It implements line.Source.
func (f *followed) Next(context.Context) (line.Line, error) {
	f.reading = false
	if time.Since(f.polled) >= max(f.every, busyPoll) { // also while it is behind, or it would miss rotations
		if err := f.poll(start{}); err != nil {
			return line.Line{}, err
		}
	}
	if len(f.losses) > 0 {
		l := f.losses[0]
		f.losses = f.losses[1:]
		return l, nil
	}
	if f.backlog != nil {
		if l, err := f.nextOfBacklog(); !errors.Is(err, io.EOF) {
			f.reading = err == nil
			return l, err
		}
	}
	if f.readsByName() {
		if l, err := f.nextByName(); !errors.Is(err, io.EOF) {
			f.reading = err == nil
			return l, err
		}
	}
	for again := true; again; {
		again = false
		for range len(f.files) {
			f.turn = (f.turn + 1) % len(f.files)
			if s := f.files[f.turn]; s.waits() {
				again = again || !s.held
			} else if l, err := s.next(); !errors.Is(err, io.EOF) {
				f.reading = err == nil
				return l, err
			}
		}
	}
	if time.Since(f.polled) >= f.every {
		if err := f.poll(start{}); err != nil {
			return line.Line{}, err
		}
	}
	return line.Line{}, line.ErrNothing
}

// waits reports whether an earlier file of the same log has unread lines.
func (s *followedFile) waits() bool { return s.held || s.after != nil && !s.after.dry }

// next returns the next line, or io.EOF. It finishes a file that lost its name long ago, whose last line needs no line break.
func (s *followedFile) next() (line.Line, error) {
	t := s.tail
	if t == nil || t.asleep {
		return line.Line{}, io.EOF
	}
	l, err := t.read()
	if err == nil {
		return l, nil
	}
	if errors.Is(err, merge.ErrGone) {
		s.lose()
		return line.Line{}, io.EOF
	}
	if t.dry && !s.caughtUp { // a run that only catches up may not poll again
		s.caughtUp = true
		s.noteEnd()
	}
	t.asleep = t.dry && t.file.Released() && t.left.IsZero() && !t.awaitsFinish()
	if !errors.Is(err, io.EOF) || t.left.IsZero() || t.content.truncated || time.Since(t.left) <= lingering {
		return l, err
	}
	if l, err = t.last(); errors.Is(err, io.EOF) {
		s.close()
		s.Finished, s.Size = true, s.size
	}
	return l, err
}

// close closes the file and keeps the offset.
func (s *followedFile) close() {
	if s.tail != nil {
		s.followedPlace = s.place()
		_ = s.tail.close() // it was only read
		s.tail = nil
	}
}

// owns reports whether the files with a key belong to this task.
func (f *followed) owns(key uint32) bool {
	return int(key%uint32(max(f.task.Tasks, 1))) == f.task.Index
}

// Close implements line.Source.
func (f *followed) Close() error {
	f.watcher.close()
	f.warnOfUnfinished(0)
	f.checkEnds()
	for _, s := range f.files {
		s.close()
	}
	return nil
}

// Absent is called by line.Spout.
func (f *followed) Absent() *absent.Watch { return f.limits.Absent() }

// Limits is called by line.Spout.
func (f *followed) Limits() line.Limits { return f.limits }
