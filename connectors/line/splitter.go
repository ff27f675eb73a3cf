package line

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"github.com/gstorm/gstorm/internal/sys/textfile"
)

// Splitter is the Cutter for lines. They end with \n or \r\n; the last one may have no line break.
type Splitter struct {
	Limits
	name    string
	text    *textfile.Reader
	from    *bufio.Reader // the decoded text
	begun   []byte        // beginning of a line whose end was not read yet
	start   int64         // its offset
	read    int64         // number of bytes of text that were read
	number  int64         // of the last line
	dropped bool          // the line is too long, and its rest is dropped
	nuls    int           // the NUL bytes with which the line begins, until another byte follows
	hasHole bool          // those were a hole, and are skipped
}

// NewSplitter returns a Splitter for a reader. name appears in errors.
func NewSplitter(name string, from *textfile.Reader, l Limits) *Splitter {
	return &Splitter{Limits: l, name: name, text: from, from: bufio.NewReaderSize(from, l.buffer)}
}

// Next implements Cutter.
func (s *Splitter) Next() (Line, error) {
	for {
		piece, err := s.from.ReadSlice('\n')
		s.read += int64(len(piece))
		s.gather(piece)
		switch {
		case errors.Is(err, bufio.ErrBufferFull):
			continue
		case errors.Is(err, io.EOF):
			return Line{}, io.EOF
		case err != nil:
			return Line{}, fmt.Errorf("read %s after line %d: %w", s.name, s.number, err)
		}
		if l, ok, err := s.end(); ok || err != nil {
			return l, err
		}
	}
}

// Rest implements Cutter.
func (s *Splitter) Rest() (l Line, ok bool, err error) {
	if s.text.Finish() {
		if l, err := s.Next(); !errors.Is(err, io.EOF) {
			return l, err == nil, err
		}
	}
	if s.read == s.start {
		return Line{}, false, nil
	}
	return s.end()
}

// Consumed implements Cutter.
func (s *Splitter) Consumed() int64 { return s.text.Consumed() }

// gather keeps a piece of a line. Of a line that is too long, it keeps only what is needed.
func (s *Splitter) gather(piece []byte) {
	if mayBeInHole := len(s.begun) == 0 && len(piece) > 0 && (piece[0] == 0 || s.nuls > 0); mayBeInHole {
		piece = s.skipHole(piece)
	}
	room := s.longest + len("\r\n") - len(s.begun)
	if len(piece) > room {
		piece, s.dropped = piece[:max(room, 0)], true
	}
	s.begun = append(s.begun, piece...)
}

// skipHole returns a piece at the beginning of a line without the NUL bytes of a hole, which may span several pieces; see records.hole.
func (s *Splitter) skipHole(piece []byte) []byte {
	rest := bytes.TrimLeft(piece, "\x00")
	if s.nuls += len(piece) - len(rest); len(rest) > 0 {
		s.keepFewNULs()
	}
	return rest
}

// keepFewNULs begins the line with the NUL bytes that were read, if they are too few for a hole.
func (s *Splitter) keepFewNULs() {
	if s.hasHole = s.nuls >= shortestHole; !s.hasHole {
		s.begun = append(s.begun, make([]byte, s.nuls)...)
	}
	s.nuls = 0
}

// end returns the complete line; ok is false if it is skipped.
func (s *Splitter) end() (l Line, ok bool, err error) {
	s.number++
	if s.nuls > 0 {
		s.keepFewNULs()
	}
	line, dropped, offset, followsHole := s.begun, s.dropped, s.start, s.hasHole
	s.begun, s.dropped, s.start, s.hasHole = s.begun[:0], false, s.read, false
	if !dropped {
		if unix, ended := bytes.CutSuffix(line, []byte("\n")); ended {
			line = bytes.TrimSuffix(unix, []byte("\r"))
		}
	}
	if dropped || len(line) > s.longest {
		switch s.onLong {
		case failLong:
			return Line{}, false, fmt.Errorf("%s, line %d: %w (%d)", s.name, s.number, ErrLong, s.longest)
		case rejectLong:
			l = tooLong(line[:s.longest], fmt.Errorf("%w (%d)", ErrLong, s.longest))
			l.Offset, l.End, l.Number = offset, s.read, s.number
			return l, true, nil
		case skipLong:
			return Line{}, false, nil
		}
		line = whole(line[:s.longest])
	}
	l = s.line(line, s.text.Encoding())
	l.Offset, l.End, l.Number, l.FollowsHole = offset, s.read, s.number, followsHole
	return l, true, nil
}

// whole removes an incomplete character at the end of a line that was cut.
func whole(line []byte) []byte {
	for i := 1; i <= min(utf8.UTFMax-1, len(line)); i++ {
		if last := line[len(line)-i:]; utf8.RuneStart(last[0]) {
			if !utf8.FullRune(last) {
				return line[:len(line)-i]
			}
			break
		}
	}
	return line
}
