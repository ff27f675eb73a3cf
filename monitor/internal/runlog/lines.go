// Package runlog has the lines of a topology's log, the queries for them, and the log of a run in memory. Package monitor exports them.
package runlog

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/gstorm/gstorm/internal/observe/logattrs"
)

// Lines keeps the last lines of the log of a run in memory, because a run writes no log files. Its methods may be called from any
// goroutine.
type Lines struct {
	node string

	mu      sync.Mutex // guards all below
	kept    []LogLine  // a ring when it is full
	first   int        // number of the oldest line that is kept
	total   int        // lines added so far
	bytes   int        // size of the kept lines
	changed chan struct{}
}

// The bounds of Lines.
const (
	keptLines = 10_000
	keptBytes = 64 << 20 // if the lines are long, fewer are kept
	lineBytes = 16 << 10 // of a message or value; a longer one is cut
)

// NewLines returns empty Lines for a node with that name.
func NewLines(node string) *Lines { return &Lines{node: node, changed: make(chan struct{})} }

// Add adds a line. It cuts texts that are too long.
func (l *Lines) Add(line LogLine) {
	line.Node, line.Message = l.node, cut(line.Message)
	for i := range line.Attributes {
		line.Attributes[i].Value = cut(line.Attributes[i].Value)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.total-l.first == keptLines {
		l.drop()
	}
	if len(l.kept) < keptLines {
		l.kept = append(l.kept, line)
	} else {
		l.kept[l.total%keptLines] = line
	}
	l.total++
	for l.bytes += line.size(); l.bytes > keptBytes && l.total-l.first > 1; {
		l.drop()
	}
	close(l.changed)
	l.changed = make(chan struct{})
}

// drop removes the oldest line. The caller holds mu.
func (l *Lines) drop() {
	oldest := &l.kept[l.first%keptLines]
	l.bytes -= oldest.size()
	*oldest = LogLine{}
	l.first++
}

// size returns about how many bytes of memory the line takes.
func (l *LogLine) size() int {
	n := 100 + len(l.Message) + len(l.Component)
	for i := range l.Attributes {
		n += 50 + len(l.Attributes[i].Key) + len(l.Attributes[i].Value)
	}
	return n
}

func cut(text string) string {
	text = strings.ToValidUTF8(text, "�")
	if len(text) <= lineBytes {
		return text
	}
	end := lineBytes
	for !utf8.RuneStart(text[end]) {
		end--
	}
	return text[:end] + "…"
}

// Since returns the lines from the nth on that are still kept, how many lines there have been, and a channel that is closed when
// another one is added.
func (l *Lines) Since(n int) (lines []LogLine, total int, changed <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := max(n, l.first); i < l.total; i++ {
		lines = append(lines, l.kept[i%keptLines])
	}
	return lines, l.total, l.changed
}

// Handler returns a slog.Handler that adds the records from a level on.
func (l *Lines) Handler(level slog.Leveler) slog.Handler { return &lineHandler{lines: l, level: level} }

type lineHandler struct {
	lines *Lines
	level slog.Leveler
	attrs logattrs.List
}

// Enabled implements slog.Handler.
func (h *lineHandler) Enabled(_ context.Context, level slog.Level) bool {
	return level >= h.level.Level()
}

// WithAttrs implements slog.Handler.
func (h *lineHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return &lineHandler{h.lines, h.level, h.attrs.With(attrs)}
}

// WithGroup implements slog.Handler.
func (h *lineHandler) WithGroup(name string) slog.Handler {
	return &lineHandler{h.lines, h.level, h.attrs.Group(name)}
}

// Handle implements slog.Handler.
func (h *lineHandler) Handle(_ context.Context, r slog.Record) error {
	line := LogLine{Time: r.Time, Level: r.Level.String(), Message: r.Message}
	for _, a := range h.attrs.Of(r) {
		switch number := a.Value.Kind() == slog.KindInt64; {
		case a.Key == "topology":
		case a.Key == "component":
			line.Component = a.Value.String()
		case a.Key == "task" && number:
			line.Task = int(a.Value.Int64())
		case a.Key == "pid" && number:
			line.PID = int(a.Value.Int64())
		default:
			line.Attributes = append(line.Attributes, Attribute{a.Key, a.Value.String()})
		}
	}
	h.lines.Add(line)
	return nil
}
