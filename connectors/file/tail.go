package file

import (
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"time"

	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/connectors/internal/merge"
	"github.com/gstorm/gstorm/connectors/internal/prefixsum"
	"github.com/gstorm/gstorm/connectors/line"
)

// tail reads the lines of one file, which may be compressed.
type tail struct {
	line.Cutter
	name     string
	life     int
	encoding string // see place.Encoding
	file     *merge.File
	info     os.FileInfo // identifies the file
	content  *content    // reads a followed file; nil: it is not followed
	packed   bool        // compressed, so it is read only once
	base     int64       // what is added to the offsets of the Cutter, if it did not begin with the file
	lines    int64       // what is added to its line numbers
	until    int64       // the offset at which a replay ends; 0: it is no replay
	behind   struct {    // the last line that was returned
		End, Number int64
		Text        string
	}
	dry    bool      // it had no more lines at the last look
	summed int64     // how many bytes sum is of
	sum    uint32    // see beginning
	ended  int64     // its size when it was read to its end and did not change any more; 0: more may follow
	left   time.Time // of a followed file: when it was found without its name; zero: it has its name

	hasJumped bool  // its Cutter has not seen the lines before the offset of the last run
	seenUpTo  int64 // place.Size of that offset

	running     *prefixsum.Running // nil: it keeps no checksum
	countsBytes bool               // with running: its offsets are those of the file's bytes
	checkAt     time.Time          // see isUnedited

	limits         line.Limits // with the decimal sign of this file
	damage         error       // why the rest of a compressed file can't be read; nil: it can
	damageReported bool
	isHeld         bool // see files.nextLine
	hasReadOpenEnd bool // see followed.checkEnds
	// awaitsSplitCheck says that its last line had no line break, so a poll has to look at what is added before that is read.
	awaitsSplitCheck bool

	// These spare a followed file without a descriptor from being opened while it does not change.
	seen   os.FileInfo // at the last check; nil: there was none
	asleep bool        // it has had no line since then
}

// newTail opens a file that is not followed.
func newTail(name string, l line.Limits) (*tail, error) {
	file, err := merge.Open(name)
	if err != nil {
		return nil, err
	}
	return (&tail{name: name, file: file}).begin(l)
}

// followTail opens a file that is followed.
func followTail(e *entry, life int, l line.Limits) (*tail, error) {
	opened, err := e.open()
	if err != nil {
		return nil, err
	}
	file, err := merge.Adopt(e.name, opened)
	if err != nil {
		return nil, err
	}
	return (&tail{name: e.name, life: life, file: file, content: &content{file: file}}).begin(l)
}

// begin prepares to read from the beginning. It closes the file after an error.
func (t *tail) begin(l line.Limits) (_ *tail, err error) {
	var from io.Reader
	if t.info, err = t.file.Stat(); err == nil && t.info.IsDir() {
		err = errors.New("it is a directory")
	}
	if from = t.file; t.content != nil { // descriptors of the same file can share their offset
		from = io.NewSectionReader(t.file, 0, math.MaxInt64)
	}
	if err == nil {
		from, t.packed, err = codec.Decompress(from)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("read %s: %w", t.name, err), t.close())
	}
	if t.content != nil {
		if t.packed {
			t.content.decompressed = from
		}
		from = t.content
	}
	if t.limits = l; t.info.Mode().IsRegular() {
		t.limits, _ = limitsOfFile(t.file, l)
	}
	t.Cutter, t.encoding = line.CutPrefix(t.name, from, t.limits, t.until), l.Encoding()
	return t, nil
}

// skipAll continues at the end of a followed file that is not compressed.
func (t *tail) skipAll() (err error) {
	t.file.OnRead = nil
	t.base, err = t.content.Seek(t.info.Size(), io.SeekStart)
	t.behind.End, t.Cutter = t.base, line.Cut(t.name, t.content, t.limits)
	if t.running != nil {
		t.sumFrom(&prefixsum.Sum{From: t.base, To: t.base})
	}
	return err
}

// next returns the next complete line, or io.EOF if there is none at the moment.
func (t *tail) next() (l line.Line, err error) {
	if t.damage != nil {
		return line.Line{}, io.EOF
	}
	if l, err = t.Next(); err != nil && t.isDamage(err) {
		t.damage, err = err, io.EOF
	}
	if t.dry = err != nil && errors.Is(err, io.EOF); err != nil {
		return line.Line{}, err
	}
	return t.take(l, t.next)
}

// take locates a line of the Cutter, and returns it. After a jump, the Cutter lacks the sums by which it skips a row of totals. take then
// leaves out what an earlier run has skipped, or reads the file from its beginning, and returns the result of again.
func (t *tail) take(l line.Line, again func() (line.Line, error)) (line.Line, error) {
	if !t.hasJumped || !t.limits.MayBeTotal(l.Text) {
		t.locate(&l)
		return l, nil
	}
	if wasSkipped := t.base+l.End <= t.seenUpTo; !wasSkipped {
		if err := t.undoJump(); err != nil {
			return line.Line{}, err
		}
	}
	return again()
}

// undoJump gives the tail a Cutter that has read all lines up to its place.
func (t *tail) undoJump() error {
	if p, packs := t.Cutter.(line.Packer); packs {
		p.Wait()
	}
	from := t.reader()
	if _, err := from.Seek(0, io.SeekStart); err != nil {
		return err
	}
	reached := t.behind
	t.Cutter, t.base, t.lines, t.hasJumped, t.behind.End = line.CutPrefix(t.name, from, t.limits, t.until), 0, 0, false, 0
	for t.behind.End < reached.End {
		if _, err := t.next(); err != nil {
			t.behind = reached
			return fmt.Errorf("read %s again up to its offset: %w", t.name, err)
		}
	}
	return nil
}

// reader returns the bytes of a file that is not compressed.
func (t *tail) reader() io.ReadSeeker {
	if t.content != nil {
		return t.content
	}
	return t.file
}

// last returns the next line, even if it has no line break.
func (t *tail) last() (l line.Line, err error) {
	if t.until > 0 && t.behind.End >= t.until { // the Cutter would report an open list of JSON
		return line.Line{}, io.EOF
	}
	if l, err = t.next(); !t.dry || t.damage != nil {
		return l, err
	}
	l, ok, err := t.Rest()
	if err == nil && !ok {
		err = io.EOF
	}
	if err != nil {
		return line.Line{}, err
	}
	return t.take(l, t.last)
}

// locate gives a line its place in the file.
func (t *tail) locate(l *line.Line) {
	l.File, l.Life, l.Offset, l.End, l.Number = t.name, t.life, t.base+l.Offset, t.base+l.End, t.lines+l.Number
	t.behind.End, t.behind.Number, t.behind.Text, t.ended = l.End, l.Number, l.Text, 0
}

func (t *tail) close() error {
	if p, packs := t.Cutter.(line.Packer); packs {
		p.Wait()
	}
	return t.file.Close()
}
