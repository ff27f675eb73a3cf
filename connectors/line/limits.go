package line

import (
	"bytes"
	"cmp"
	"fmt"
	"strings"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/absent"
	"github.com/gstorm/gstorm/internal/sys/textfile"
)

// bufferBytes is how much of a file is read at a time.
const bufferBytes = 64 << 10

// Values of the option long_lines.
const (
	rejectLong = "reject"
	failLong   = "fail"
	skipLong   = "skip"
	cutLong    = "cut"
)

// Values of the option bad_bytes.
const (
	loseBad    = "lose"
	replaceBad = "replace"
)

// Limits configure how lines are read.
type Limits struct {
	doubtful string // see DecimalDoubt
	longest  int    // maximum length in bytes
	onLong   string // the option long_lines
	encoding textfile.Encoding
	named    string        // the option encoding; "": it is not set
	onBad    string        // loseBad or replaceBad
	oldLines bool          // a CR alone may end lines
	json     bool          // the text is JSON, and a value may take several lines
	fields   bool          // JSON values must be objects
	keys     []string      // those that are taken from them
	absent   *absent.Watch // of keys
	reuse    bool          // see Reusing
	plain    bool          // see OfPlainLines
	table    *columns      // the text is a table in CSV; nil: it is none
	buffer   int           // how much is read at a time
	chunk    int           // see packer.chunkSize
	count    func()        // called for each line with invalid text

	finishedAfter time.Duration // see OfGrowingFiles
}

// LimitOptions returns the options of all spouts that read lines.
func LimitOptions() []catalog.Option {
	return append(TextOptions(),
		catalog.Option{Name: "max_line_bytes", Type: catalog.Size, Default: "1MB", Least: 1, Doc: "maximum length of a line"},
		catalog.Option{Name: "long_lines", Type: catalog.Text, Default: rejectLong, Choices: []string{rejectLong, failLong, skipLong, cutLong}, Doc: "what to do with longer lines: `reject` treats them as invalid, `fail` ends the topology with an error that names file and line, `skip` leaves them out, `cut` emits their beginning"})
}

// TextOptions returns the options of all components that read text.
func TextOptions() []catalog.Option {
	return []catalog.Option{
		{Name: "encoding", Type: catalog.Text, Doc: "encoding of input without a byte-order mark: `windows-1252`, `shift_jis`, or another name that browsers know; without it, UTF-8, or UTF-16 if the first character shows that"},
		{Name: "bad_bytes", Type: catalog.Text, Default: loseBad, Choices: []string{loseBad, replaceBad}, Doc: "what to do with text that is invalid in that encoding: `lose` rejects its line or message as invalid, `replace` replaces invalid bytes by U+FFFD"},
	}
}

// NewLimits returns the limits that the options configure.
func NewLimits(v catalog.Values) (Limits, error) {
	l := Limits{longest: v.Int("max_line_bytes"), onLong: v.Text("long_lines"), onBad: v.Text("bad_bytes"), buffer: bufferBytes, count: func() {}}
	if !v.Has("encoding") {
		return l, nil
	}
	return l.InEncoding(v.Text("encoding"))
}

// detected stands for no option encoding.
const detected = "auto"

// Encoding returns a name of the option encoding, which is not empty.
func (l Limits) Encoding() string { return cmp.Or(l.named, detected) }

// InEncoding returns the limits with another encoding: a result of Encoding.
func (l Limits) InEncoding(name string) (_ Limits, err error) {
	if l.named = name; name == detected {
		l.named, l.encoding = "", Limits{}.encoding
	} else if l.encoding, err = textfile.Named(name); err != nil {
		return l, fmt.Errorf("option encoding: %w", err)
	}
	return l, nil
}

// OfJSON returns the limits for JSON, with the values of JSONOptions.
func (l Limits) OfJSON(v catalog.Values) Limits {
	l.json, l.fields, l.keys = true, v.Has("fields"), v.Texts("fields")
	l.absent = absent.New(l.keys)
	return l
}

// OfPlainLines returns the limits for a reader whose tuples have a line's text as their only value. Its Cutter is a Packer.
func (l Limits) OfPlainLines() Limits {
	l.plain = true
	return l
}

// IsJSON reports whether OfJSON has made the limits.
func (l Limits) IsJSON() bool { return l.json }

// Absent returns what warns of fields that the objects lack; nil: no fields are taken from objects in JSON.
func (l Limits) Absent() *absent.Watch { return l.absent }

// OfFiles returns the limits for whole files, whose lines may end with CR as on old Macs. In the output of commands,
// a CR may only mean that a line is overwritten.
func (l Limits) OfFiles() Limits {
	l.oldLines = true
	return l
}

// Reusing returns the limits for a reader that is done with the slice Line.Values when it asks for the next line, as a Spout is.
func (l Limits) Reusing() Limits {
	l.reuse = true
	return l
}

// Small returns the limits with a small buffer, for a reader that wants only the first lines, or is one of thousands.
func (l Limits) Small() Limits {
	l.buffer = min(l.buffer, 4<<10)
	return l
}

// OfMessage returns the limits for a message of some bytes. It is in memory already, so its lines can have any length.
func (l Limits) OfMessage(size int) Limits {
	l.longest, l.buffer = utf8.UTFMax*size, min(l.buffer, size+1)
	return l.OfFiles()
}

// Counted returns the limits with a metric of the task that counts lines with invalid text.
func (l Limits) Counted(task *gstorm.TaskContext) Limits {
	var n atomic.Int64
	l.count = func() { task.Metrics.Set("invalid_utf8_lines", n.Add(1)) }
	return l
}

// Text returns the text of a message that is UTF-8 without a byte-order mark, as nearly all are. ok is false for all others, and for some of one
// character: Whole finds out what they are.
func (l *Limits) Text(message []byte) (text string, ok bool) {
	mayBeWideOrMarked := len(message) < 2 || message[0] == 0 || message[1] == 0 || message[0] >= byteOrderMark[0]
	if l.named != "" || mayBeWideOrMarked || !utf8.Valid(message) {
		return "", false
	}
	return string(message), true
}

// Whole returns all text of a message as one line.
func (l *Limits) Whole(message []byte) Line {
	encoding, mark := textfile.Detect(message, l.encoding)
	text := message[mark:]
	if encoding != textfile.UTF8 {
		var b bytes.Buffer
		decoded := textfile.NewReader(bytes.NewReader(message), l.encoding, false)
		_, err := b.ReadFrom(decoded)
		if err == nil && decoded.Finish() {
			_, err = b.ReadFrom(decoded)
		}
		if err != nil {
			return Line{Err: err}
		}
		text = b.Bytes()
	}
	return l.line(text, encoding)
}

// Unchanged reports whether a text that begins like this is in UTF-8 without a mark, so that offsets of its lines are those of its bytes.
func (l Limits) Unchanged(begin []byte) bool {
	encoding, mark := textfile.Detect(begin, l.encoding)
	return encoding == textfile.UTF8 && mark == 0
}

// byteOrderMark is at the beginning of some texts, and of some lines in joined files.
const byteOrderMark = "\uFEFF"

// line returns a line of a text with the given encoding.
func (l *Limits) line(text []byte, e textfile.Encoding) Line {
	text = bytes.TrimPrefix(text, []byte(byteOrderMark))
	if utf8.Valid(text) {
		return Line{Text: string(text)}
	}
	l.count()
	made := Line{Text: strings.ToValidUTF8(string(text), "\uFFFD")}
	if l.onBad == loseBad {
		bad := &bytesError{error: fmt.Errorf("%s: set the option encoding, for example encoding: windows-1252", e.Misfit(text))}
		if e == textfile.UTF8 {
			bad.original = string(text)
		}
		made.Err = bad
	}
	return made
}
