package gotask

import (
	"encoding/json"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/gstorm/gstorm/multilang"
)

const (
	// writeBytes is the size from which on gathered messages are written, even if there is more to send.
	writeBytes = 32 << 10
	// writeAfter limits how long messages wait for others while the component is working.
	writeAfter = 2 * time.Millisecond
)

// freshFor limits how long messages wait between two frames.
const freshFor = 100 * time.Microsecond

// frameEnd is the end of a text frame.
const frameEnd = "\nend\n"

// outbox gathers the messages of a task and writes them in order. Any goroutine may use it.
type outbox struct {
	to      io.Writer
	least   slog.LevelVar // log level
	writing sync.Mutex    // held from taking the gathered messages until they are written; locked before mu

	mu    sync.Mutex // guards all below
	batch multilang.PackedBatch
	ready []byte // frames that are written before batch
	spare []byte // previous memory of ready, for reuse
	late  *time.Timer
	armed bool
	since time.Time // time of the first gathered message
}

func newOutbox(to io.Writer) *outbox {
	o := &outbox{to: to}
	o.least.Set(everything)
	o.late = time.AfterFunc(time.Hour, o.flush)
	o.late.Stop()
	return o
}

// add changes the batch. It reports whether writeBytes are reached, so that it is time to write.
func (o *outbox) add(change func(*multilang.PackedBatch)) (full bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	change(&o.batch)
	o.arm()
	return o.batch.Len()+len(o.ready) > writeBytes
}

// emit adds a tuple.
func (o *outbox) emit(stream string, task int, anchors []uint64, id uint64, values []any) error {
	o.mu.Lock()
	err := o.batch.Emit(stream, task, anchors, id, values)
	o.arm()
	full := o.batch.Len()+len(o.ready) > writeBytes
	o.mu.Unlock()
	if full {
		o.flush()
	}
	return err
}

// addCall adds what has come of a call that has ended.
func (o *outbox) addCall(call *multilang.PackedBatch) {
	if o.add(func(b *multilang.PackedBatch) { b.Append(call) }) {
		o.flush()
	}
}

// arm starts the timer that writes the gathered messages in time. mu is held.
func (o *outbox) arm() {
	if !o.armed {
		o.armed, o.since = true, time.Now()
		o.late.Reset(writeAfter)
	}
}

// say adds a frame of JSON text after all gathered messages.
func (o *outbox) say(message any) {
	text, err := json.Marshal(message)
	if err != nil {
		panic(err) // messages only have text and numbers
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.ready = o.batch.Take(o.ready)
	o.ready = append(append(o.ready, text...), frameEnd...)
	o.arm()
}

// flushIfOld writes the gathered messages if the first one has waited for freshFor.
func (o *outbox) flushIfOld() {
	o.mu.Lock()
	old := o.armed && time.Since(o.since) > freshFor
	o.mu.Unlock()
	if old {
		o.flush()
	}
}

// flush writes the gathered messages. It ignores errors: they mean that gstorm no longer reads, which the reader
// notices.
func (o *outbox) flush() {
	o.writing.Lock()
	defer o.writing.Unlock()
	o.mu.Lock()
	frames := o.batch.Take(o.ready)
	o.ready = o.spare[:0]
	if o.armed {
		o.armed = false
		o.late.Stop()
	}
	o.mu.Unlock()
	if len(frames) > 0 {
		_, _ = o.to.Write(frames)
	}
	o.mu.Lock()
	o.spare = frames
	o.mu.Unlock()
}

// close stops the timer.
func (o *outbox) close() {
	o.flush()
	o.late.Stop()
}

// report is an error, a log message or a metric in the form of the protocol.
type report struct {
	Command string          `json:"command"`
	Msg     string          `json:"msg,omitempty"`
	Level   *int            `json:"level,omitempty"`
	Class   string          `json:"class,omitempty"`
	File    string          `json:"file,omitempty"`
	Line    int             `json:"line,omitempty"`
	ID      uint64          `json:"id,omitempty"`
	Lost    uint64          `json:"lost,omitempty"`
	Idle    bool            `json:"idle,omitempty"`
	Name    string          `json:"name,omitempty"`
	Params  json.RawMessage `json:"params,omitempty"`
	Match   *match          `json:"match,omitempty"`
}

// match is what the host needs to apply gstorm.ErrorRules to an error.
type match struct {
	Classes []string `json:"classes"`
	IDs     []uint64 `json:"ids,omitempty"`
}
