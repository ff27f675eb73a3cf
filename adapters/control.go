package adapters

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/gstorm/gstorm"
)

// longestMessage limits the length of a line, so that a faulty process can't fill the memory. A description of ten
// thousand components has about 5 MB.
const longestMessage = 64 << 20

// message is one line from the describing process. Unknown keys are ignored.
type message struct {
	Topology json.RawMessage `json:"topology"`
	// Interpreter comes with Topology: the path of the program that runs the process, as the process reports it.
	Interpreter string `json:"interpreter"`

	// Preload comes with Topology, too.
	Preload preload `json:"preload"`

	Problems *gstorm.Problems `json:"problems"`
	Event    string           `json:"event"`

	Call string          `json:"call"`
	ID   json.RawMessage `json:"id"` // chosen by the caller; the reply repeats it
	Name string          `json:"name"`
	Wait *float64        `json:"wait"` // seconds
	// Arguments are those of the function Name, for the call execute.
	Arguments string `json:"arguments"`
}

// preload says which tasks are forked from a preloader; see spec/preload.md.
type preload struct {
	All        bool     `json:"all"`
	Components []string `json:"components"`
	Running    bool     `json:"running"`
}

// submitted tells the describing process that the topology was submitted.
type submitted struct {
	Event string `json:"event"`
	Env   string `json:"env"`
	Name  string `json:"name"`
}

// reply answers a call. Error is null if the call succeeded. Answer is that of a function.
type reply struct {
	Reply  json.RawMessage `json:"reply"`
	Error  *string         `json:"error"`
	Answer string          `json:"answer,omitempty"`
}

// control is gstorm's end of the control channel: JSON objects in both directions, one a line.
type control struct {
	to    *os.File
	from  *os.File
	lines *bufio.Scanner // over from
}

func newControl(to, from *os.File) *control {
	lines := bufio.NewScanner(from)
	lines.Buffer(nil, longestMessage)
	lines.Split(wholeLines)
	return &control{to: to, from: from, lines: lines}
}

// wholeLines splits into lines and drops a last line without a line break, because its writer died while it was
// writing.
func wholeLines(data []byte, atEOF bool) (advance int, line []byte, err error) {
	if i := bytes.IndexByte(data, '\n'); i >= 0 {
		return i + 1, data[:i], nil
	}
	if atEOF {
		return len(data), nil, nil
	}
	return 0, nil, nil
}

// receive returns the next message. The error is io.EOF if there will be none, os.ErrDeadlineExceeded if it was
// interrupted, and another error if the line is not a message.
func (c *control) receive() (message, error) {
	for c.lines.Scan() {
		line := bytes.TrimSpace(c.lines.Bytes())
		if len(line) == 0 {
			continue
		}
		var m message
		if err := json.Unmarshal(line, &m); err != nil {
			return message{}, fmt.Errorf("read from describing process: %q is no message: %w", line[:min(len(line), 200)], err)
		}
		return m, nil
	}
	if err := c.lines.Err(); err != nil {
		return message{}, fmt.Errorf("read from describing process: %w", err)
	}
	return message{}, io.EOF
}

// send writes one message. It ignores errors, because receive reports why the channel is broken.
func (c *control) send(v any) {
	line, err := json.Marshal(v)
	if err != nil {
		panic(fmt.Sprintf("control message %T: %v", v, err)) // the types above can always be written
	}
	_, _ = c.to.Write(append(line, '\n'))
}

// during runs f. receive and send return early in f when ctx ends, or a moment after ended is closed. By then the
// process has ended, but its last messages may still be in the pipe, which another process may keep open.
func (c *control) during(ctx context.Context, ended <-chan struct{}, f func() error) error {
	c.setDeadline(time.Time{})
	ctx, cancel := context.WithCancel(ctx)
	returned := make(chan struct{})
	go func() {
		defer close(returned)
		select {
		case <-ended:
			c.setDeadline(time.Now().Add(leftovers))
		case <-ctx.Done():
			c.setDeadline(time.Unix(1, 0))
		}
	}()
	err := f()
	cancel()
	<-returned
	return err
}

func (c *control) setDeadline(t time.Time) {
	// These fail only when the files are closed, which interrupts just as well.
	_ = c.from.SetReadDeadline(t)
	_ = c.to.SetWriteDeadline(t)
}
