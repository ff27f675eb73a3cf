package file

import (
	"context"
	"errors"
	"io"
	"os"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/absent"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/value/trait"
)

func stdinDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "stdin", Kind: gstorm.SpoutKind, Doc: "reads the lines of gstorm's standard input, and finishes at its end",
		Traits:  trait.Set{trait.OwnFields},
		Options: line.LimitOptions(),
		Streams: []catalog.Stream{{Name: "default", Fields: "`line`", Doc: "each line without its line break"}},
		Promise: "Failed lines are replayed from memory until they are acked. If gstorm ends before that, they are lost, because standard input can't be read again. Only the first task reads lines.",
		Example: "{}",
		Make: func(v catalog.Values, _ []gstorm.Fields) (catalog.Made, error) {
			limits, err := line.NewLimits(v)
			by, outline := line.Plain(false)
			return catalog.Made{Outline: outline, NewSpout: func() gstorm.Spout { return line.NewSpout(newInput(os.Stdin, limits.OfFiles()), by) }}, err
		},
	}
}

// patience is how long a spout waits for a line before it returns to the host.
const patience = 20 * time.Millisecond

// input is the source of the lines of a reader that can be read only once and may block.
type input struct {
	from   io.Reader
	limits line.Limits
	lines  chan line.Line
	stop   chan struct{}
	err    error // why lines was closed; io.EOF: all lines were read
}

func newInput(from io.Reader, l line.Limits) *input {
	return &input{from: from, limits: l, lines: make(chan line.Line, 128), stop: make(chan struct{})}
}

// Open implements line.Source.
func (i *input) Open(_ context.Context, task *gstorm.TaskContext) error {
	if task.Index > 0 {
		i.err = io.EOF
		close(i.lines)
		return nil
	}
	go i.read(line.Cut("stdin", i.from, i.limits.Counted(task)))
	return nil
}

// read reads until the input ends. After close it ends with the next line at the latest, because a blocked read from
// a terminal can't be interrupted.
func (i *input) read(from line.Cutter) {
	defer close(i.lines)
	for {
		l, err := from.Next()
		if errors.Is(err, io.EOF) {
			var ok bool
			if l, ok, err = from.Rest(); err == nil && !ok {
				err = io.EOF
			}
		}
		if err != nil {
			i.err = err
			return
		}
		l.File = "stdin"
		select {
		case i.lines <- l:
		case <-i.stop:
			i.err = io.EOF
			return
		}
	}
}

// Next implements line.Source.
func (i *input) Next(ctx context.Context) (line.Line, error) {
	wait := time.NewTimer(patience)
	defer wait.Stop()
	select {
	case l, ok := <-i.lines:
		if !ok {
			return line.Line{}, i.err
		}
		return l, nil
	case <-wait.C:
	case <-ctx.Done():
	}
	return line.Line{}, line.ErrNothing
}

// Close implements line.Source.
func (i *input) Close() error {
	close(i.stop)
	return nil
}

// Absent is called by line.Spout.
func (i *input) Absent() *absent.Watch { return i.limits.Absent() }

// Limits is called by line.Spout.
func (i *input) Limits() line.Limits { return i.limits }
