package line

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/internal/absent"
)

// Position is the beginning of a line. It is the message ID of the line's tuple.
type Position struct {
	File   string
	Life   int   // counts the files that have had the same name, from 0 (after a rotation or truncation), or the starts of a command
	Offset int64 // in bytes; in a compressed file, of the decompressed text
}

// Line is a line without its line break.
type Line struct {
	Position
	End    int64 // position behind it, counted like Offset
	Number int64 // from 1
	Text   string
	Values []any // of a row in CSV, or of JSON if the Cutter has parsed it
	Err    error // why the line is invalid; nil: it is valid. Text has the readable part
	// FollowsHole says that the NUL bytes of a hole were skipped before it.
	FollowsHole bool
}

// Source supplies lines. A Spout calls Open first and Close last, as the host does with components.
type Source interface {
	Open(ctx context.Context, task *gstorm.TaskContext) error
	// Next returns the next line. It returns ErrNothing if there is none yet, and io.EOF if there will be no more.
	// Any other error ends the topology.
	Next(ctx context.Context) (Line, error)
	Close() error
}

// ErrNothing is returned by Source.Next if there is no line at the moment.
var ErrNothing = errors.New("no line yet")

// Emission is what is emitted for a line. If Stream is empty, nothing is.
type Emission struct {
	Stream string
	Values []any
	// Unread is why the line is invalid. The line then counts as lost, unless a component subscribes to the stream.
	Unread error
	// Before has the values of another tuple, which a Spout emits first; nil: there is none.
	Before []any
}

// Emit emits a tuple with a message ID. It reports whether there was something to emit that will be acked or failed. An invalid line that
// no component subscribes to is reported as lost instead.
func (e Emission) Emit(task *gstorm.TaskContext, out *gstorm.SpoutCollector, id any) bool {
	if e.Unread != nil && (e.Stream == "" || task.Subscribers != nil && len(task.Subscribers[e.Stream]) == 0) {
		out.Lost(e.Unread)
		return false
	}
	if e.Stream != "" {
		out.EmitID(id, e.Stream, e.Values...)
	}
	return e.Stream != ""
}

// Shape converts a line to an Emission. An error ends the topology.
type Shape func(l Line) (Emission, error)

// Spout emits the lines of a source, and failed lines again. It keeps lines in memory until they are acked.
type Spout struct {
	source  Source
	shape   Shape
	pending map[Position]pendingLine
	failed  []Position
	task    *gstorm.TaskContext
	absent  *absent.Watch // nil: it takes no fields from objects
	noIDs   bool          // see WithoutIDs
	file    string        // of the line that is being emitted
	number  int64         // of that line
	replays bool          // that line has failed before
}

// pendingLine is a line that was not acked yet.
type pendingLine struct {
	stream string
	values []any
	number int64
}

// watched is a Source whose lines may be objects in JSON, of which fields are taken.
type watched interface{ Absent() *absent.Watch }

// NewSpout returns the spout of a source that was not opened yet.
func NewSpout(s Source, by Shape) *Spout {
	return &Spout{source: s, shape: by, pending: map[Position]pendingLine{}}
}

// Open implements gstorm.Opener.
func (s *Spout) Open(ctx context.Context, task *gstorm.TaskContext) error {
	s.task = task
	if w, ok := s.source.(watched); ok {
		s.absent = w.Absent()
	}
	s.absent.Open(task)
	return s.source.Open(ctx, task)
}

// Next emits one line. It implements gstorm.Spout.
func (s *Spout) Next(ctx context.Context, out *gstorm.SpoutCollector) error {
	s.replays = len(s.failed) > 0
	if s.replays {
		id := s.failed[0]
		s.failed, s.file, s.number = s.failed[1:], id.File, s.pending[id].number
		s.replay(id, out)
		return nil
	}
	for {
		l, err := s.source.Next(ctx)
		switch {
		case err == nil:
		case errors.Is(err, io.EOF):
			return gstorm.ErrFinished
		case errors.Is(err, ErrNothing):
			return nil
		default:
			return err
		}
		if l.FollowsHole {
			s.warnOfHole(l)
		}
		e, err := s.shape(l)
		if err != nil {
			return fmt.Errorf("%s, line %d: %w", l.File, l.Number, err)
		}
		if e.Unread != nil {
			e.Unread = l.Rejection(fmt.Sprintf("%s, line %d", l.File, l.Number), e.Unread)
		}
		if s.absent.Active() && e.Stream == gstorm.DefaultStream {
			record, _ := decode(l.Text) // the shape has accepted it
			s.absent.Note(record)
		}
		s.file, s.number = l.File, l.Number
		if e.Before != nil {
			s.emit(Emission{Stream: e.Stream, Values: e.Before}, l.Position, out)
			l.Offset++ // for another ID, which is still within the line
		}
		emitted := s.emit(e, l.Position, out)
		if emitted || e.Unread != nil {
			return nil
		}
	}
}

// warnOfHole names a hole among the lines of a file. One at its beginning is what copytruncate leaves, and has replaced no unread line.
func (s *Spout) warnOfHole(l Line) {
	if l.Number > 1 {
		s.task.Logger.Warn("the file has NUL bytes in place of text, as after a power cut, so lines may be lost there", slog.String("file", l.File), slog.Int64("line", l.Number))
	}
}

// emit is Emission.Emit, and keeps the tuple until it is acked.
func (s *Spout) emit(e Emission, at Position, out *gstorm.SpoutCollector) bool {
	if s.noIDs {
		return e.Emit(s.task, out, nil)
	}
	emitted := e.Emit(s.task, out, at)
	if emitted {
		s.pending[at] = pendingLine{e.Stream, slices.Clone(e.Values), s.number} // see Limits.Reusing
	}
	return emitted
}

// replayer is a Source whose files are partitions, so it has to know which lines are not from the current one.
type replayer interface{ Replay(emit func()) }

// replay emits a failed line again.
func (s *Spout) replay(id Position, out *gstorm.SpoutCollector) {
	emit := func() { out.EmitID(id, s.pending[id].stream, s.pending[id].values...) }
	if r, ok := s.source.(replayer); ok {
		r.Replay(emit)
		return
	}
	emit()
}

// Line returns the file and the number of the line that is being emitted, for dead letters.
func (s *Spout) Line() (file string, number int64) { return s.file, s.number }

// Replays reports whether the line that is being emitted has failed before.
func (s *Spout) Replays() bool { return s.replays }

// WithoutIDs has the spout emit all further lines without message IDs, because the host has positions to go back to instead.
func (s *Spout) WithoutIDs() { s.noIDs = true }

// Ack forgets a line. It implements gstorm.Acknowledger.
func (s *Spout) Ack(id any) { delete(s.pending, id.(Position)) }

// Fail records a line that has to be emitted again. It implements gstorm.Acknowledger.
func (s *Spout) Fail(id any) { s.failed = append(s.failed, id.(Position)) }

// Close implements gstorm.Closer.
func (s *Spout) Close(context.Context, *gstorm.Collector) error {
	s.absent.Close()
	return s.source.Close()
}
