// Package gotask runs one task of a component in Go, whose host is at the other end of a stream. It speaks gstorm's extension of the multilang
// protocol, with packed values. The host is gstorm for the processes of plugin.Main, and the bridge to Apache Storm for built-in components.
package gotask

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/gosdk/background"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
	"github.com/gstorm/gstorm/internal/value/badtuple"
	"github.com/gstorm/gstorm/internal/value/errorclass"
	"github.com/gstorm/gstorm/multilang"
)

// errOtherVersion is the error for a gstorm that does not offer what the component needs.
var errOtherVersion = errors.New("this program was built with another version of gstorm, whose protocol for components in Go differs: build it with the version that runs it")

// BadTupleClass is the class of a reported error that is caused by the values of its tuple (package badtuple), so a replay would fail again.
const BadTupleClass = "bad tuple"

// frame is one frame from gstorm.
type frame struct {
	tuples  []byte  // content of a packed frame
	command command // content of a text frame
}

// conversation is the connection of one task to gstorm. It has a reader, which answers heartbeats even while the
// component is busy, and the component's own goroutine.
type conversation struct {
	classes   errorclass.Classes
	evictions atomic.Uint64 // how many commands to evict were read

	in         *multilang.HostReader
	out        *outbox
	shaken     *handshake
	agreed     *multilang.Extension
	task       *gstorm.TaskContext
	waiting    *backlog
	values     chan []map[string]json.RawMessage // the answer to ask; closed at the end
	background *background.Group                 // background work of the component
	done       atomic.Uint64                     // number of finished calls of the component
	calling    atomic.Bool                       // a call is running
	unhandled  atomic.Int64                      // number of frames that are queued or in a call
	profile    profile
	concurrent *concurrentBolt // nil: only the component's goroutine calls the component

	code any // the user's component; nil: not created yet

	// For the component's goroutine: stream and fields of the last emit, because most emits are on the same stream;
	// -1: there was no emit.
	stream string
	fields int
}

// Run runs one task of a component. It returns nil when gstorm has closed the connection and everything is
// answered, or the error after which the component can't continue.
func Run(ctx context.Context, s io.ReadWriter, component *gstorm.Component) error {
	c := &conversation{in: multilang.NewHostReader(s), out: newOutbox(s), waiting: newBacklog(), values: make(chan []map[string]json.RawMessage, 1), fields: -1}
	defer c.out.close()
	text, packed, err := c.in.Next()
	if err == nil && packed {
		err = errors.New("it is packed")
	}
	if err != nil {
		return fmt.Errorf("read handshake: %w", err)
	}
	if c.shaken, err = readHandshake(text); err != nil {
		return err
	}
	if c.agreed = multilang.OfferPacked().Agree(c.shaken.Extension); !c.agreed.Has(multilang.FeaturePacked) {
		return errOtherVersion
	}
	if c.agree(multilang.FeatureMigrate) {
		return c.migrate(component.Implementation.Migrations)
	}
	c.classes = component.Implementation.ErrorClasses
	c.task = c.shaken.task()
	c.task.Sources = c.shaken.sources(component.Inputs)
	c.task.Logger, c.task.Metrics = slog.New(&handler{out: c.out}), metrics{c.out}
	c.profile.send = func(stacks []sampled) {
		if text, err := json.Marshal(stacks); err == nil { // it only has texts and numbers
			c.out.say(report{Command: "profile", Params: text})
			c.out.flush()
		}
	}
	c.background = background.New(ctx, c.Lost)
	c.background.Tell(func(busy bool) { c.out.say(report{Command: "background", Idle: !busy}) })
	c.task.Background = c.background
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if component.Kind == gstorm.SpoutKind {
		return c.run(ctx, newSpoutTask(c, component.Implementation.NewSpout()))
	}
	b := newBoltTask(c, component.Implementation.NewBolt())
	if err := b.declareStates(); err != nil {
		return c.failed(err, 0)
	}
	r, err := withConcurrency(b)
	if err != nil {
		return c.failed(err, 0)
	}
	return c.run(ctx, r)
}

// runner is the component of a task.
type runner interface {
	// component returns the user's component.
	component() any
	// handle handles a frame. An error ends the process.
	handle(ctx context.Context, f *frame) error
	// finish is called after the last frame.
	finish(ctx context.Context) error
}

func (c *conversation) run(ctx context.Context, r runner) error {
	if chooser, ok := r.component().(interface{ SetComponents(tasks map[int]string) }); ok {
		chooser.SetComponents(c.shaken.Context.TaskComponents)
	}
	if opener, ok := r.component().(gstorm.Opener); ok {
		if err := guard.Call(func() error { return opener.Open(ctx, c.task) }); err != nil {
			return c.failed(fmt.Errorf("open: %w", err), 0)
		}
	}
	stopReports := c.reportSteps(r.component())
	defer stopReports()
	if err := c.greet(); err != nil {
		return err
	}
	read := make(chan error, 1)
	go func() {
		read <- c.read()
		close(c.values)
		c.waiting.close()
	}()
	defer c.waiting.end()
	for frames := c.waiting.take(nil); len(frames) > 0; frames = c.waiting.take(frames) {
		for i := range frames {
			c.calling.Store(true)
			err := r.handle(ctx, &frames[i])
			c.calling.Store(false)
			if err != nil {
				return c.failed(err, 0)
			}
			c.unhandled.Add(-1)
			c.out.flushIfOld()
		}
		if c.concurrent != nil {
			if err := c.concurrent.awaitRoom(ctx); err != nil {
				return c.failed(err, 0)
			}
		}
		if c.waiting.empty() {
			c.out.flush()
		}
	}
	if err := <-read; err != nil {
		return err
	}
	if err := r.finish(ctx); err != nil {
		return err
	}
	stopReports()
	if err := c.awaitBackground(ctx); err != nil {
		return err
	}
	c.out.say(report{Command: "end"})
	return nil
}

// awaitBackground waits for the component's background work, until gstorm sends SIGTERM because it takes too long.
// Work that is cut off is reported, and returned as an error.
func (c *conversation) awaitBackground(ctx context.Context) error {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM)
	defer stop()
	idle := c.background.Idle()
	if names := c.background.Names(); names != "" {
		c.out.say(report{Command: "end", Msg: names})
		c.out.flush()
	}
	select {
	case <-idle:
		return nil
	case <-ctx.Done():
	}
	lost, err := c.background.Cut()
	if err != nil {
		c.report(err, 0, lost)
	}
	return err
}

// agree takes one more feature, which only some components need. It returns false if gstorm does not offer it.
func (c *conversation) agree(feature string) bool {
	c.agreed = c.agreed.With(feature).Agree(c.shaken.Extension)
	return c.agreed.Has(feature)
}

// ask returns the states of some keys. Meanwhile frames may come in any number, because the answer may be behind them.
func (c *conversation) ask(keys []json.RawMessage) ([]map[string]json.RawMessage, error) {
	c.out.say(map[string]any{"command": "get", "keys": keys})
	c.out.flush()
	c.waiting.lift(true)
	defer c.waiting.lift(false)
	values, ok := <-c.values
	if !ok {
		return nil, errNoAnswer
	}
	return values, nil
}

// greet answers the handshake. gstorm sends nothing else before the answer.
func (c *conversation) greet() error {
	pid := os.Getpid()
	if dir := c.shaken.PidDir; dir != "" {
		if err := os.WriteFile(filepath.Join(dir, strconv.Itoa(pid)), nil, 0o600); err != nil {
			return fmt.Errorf("write pid file: %w", err)
		}
	}
	c.out.say(map[string]any{"pid": pid, "gstorm": map[string]any{"v": c.agreed.V, "features": c.agreed.Features}})
	c.out.flush()
	return nil
}

// read queues the frames and answers heartbeats. It returns nil when gstorm closes the connection, or the
// connection's error.
func (c *conversation) read() error {
	var beat struct { // state at the last heartbeat during the same call
		done  uint64
		first time.Time
	}
	for {
		text, packed, err := c.in.Next()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		f := frame{tuples: text}
		if !packed {
			f.tuples = nil
			if f.command, err = readCommand(text); err != nil {
				return err
			}
			if f.command.Command == levelCommand {
				c.out.setLevel(f.command.Level)
				continue
			}
			if f.command.Command == profileCommand {
				c.profile.extend(f.command.Seconds)
				continue
			}
			if f.command.Command == evictCommand { // it takes effect ahead of the queued tuples; the frame wakes an idle bolt
				c.evictions.Add(1)
			}
			if f.command.Command == valuesCommand {
				c.values <- f.command.Values
				continue
			}
			if f.command.Stream == heartbeatStream {
				now, done := time.Now(), c.done.Load()
				if beat.first.IsZero() || done != beat.done || !c.calling.Load() {
					beat.first, beat.done = now, done
				}
				c.answerHeartbeat(now.Sub(beat.first))
				continue
			}
		}
		c.unhandled.Add(1)
		if !c.waiting.put(f) {
			return nil
		}
	}
}

// answerHeartbeat answers a heartbeat. busy is how long the current call has been running.
func (c *conversation) answerHeartbeat(busy time.Duration) {
	unfinished := c.unhandled.Load() > 0 // an answer without busy says that everything before the heartbeat is done
	if c.concurrent != nil {
		busy = max(busy, c.concurrent.oldestCall())
	}
	sync := map[string]any{"command": "sync"}
	if busy > 0 || unfinished {
		sync["busy"] = busy.Seconds()
	}
	c.out.say(sync)
	c.out.flush()
}

// failed reports an error that has ended the component, about a tuple if id is not 0, and returns it.
func (c *conversation) failed(err error, id uint64) error {
	c.report(err, id, 0)
	return err
}

// Lost implements gstorm.LossSink.
func (c *conversation) Lost(err error) { c.report(err, 0, 1) }

// report reports an error, about a tuple if id is not 0. lost is the number of tuples or records that were lost. batch has the tuples
// that fail together.
func (c *conversation) report(err error, id, lost uint64, batch ...uint64) {
	class := err
	var placed *guard.Placed
	if errors.As(err, &placed) {
		class = placed.Unwrap()
	}
	r := report{Command: "error", Msg: err.Error(), Class: fmt.Sprintf("%T", class), ID: id, Lost: lost}
	r.File, r.Line = guard.Position(err)
	if errors.As(err, new(*guard.Panic)) {
		r.Class = "panic"
	} else if r.Line == 0 {
		r.File, r.Line = guard.Declared(c.code, "ExecuteBatch", "Execute", "Next")
	}
	if _, several := errors.AsType[gstorm.TupleErrors](err); id != 0 && !several && badtuple.Is(err) {
		r.Class = BadTupleClass
	}
	if classes := c.classes.Of(err); classes != nil {
		r.Match = &match{classes, batch}
	}
	c.out.say(r)
}

// check returns what is wrong with an emit. skip is true if the emit is ignored, because the component declares no
// streams at all.
func (c *conversation) check(stream string, values gstorm.Values) (skip bool, err error) {
	if stream == c.stream && len(values) == c.fields {
		return false, nil
	}
	declared := c.shaken.Context.OutputFields
	fields, ok := declared[stream]
	switch {
	case !ok && len(declared) == 0 && stream == gstorm.DefaultStream:
		return true, nil
	case !ok:
		return false, guard.AtCall(fmt.Errorf("emit on stream %q, which the component does not declare", stream))
	case len(fields) != len(values):
		return false, guard.AtCall(fmt.Errorf("emit of %d values on stream %q, which has %d fields (%s)", len(values), stream, len(fields), fields))
	}
	if c.concurrent == nil {
		c.stream, c.fields = stream, len(fields)
	}
	return false, nil
}

// metrics implements gstorm.Metrics for a task.
type metrics struct{ out *outbox }

// Set implements gstorm.Metrics.
func (m metrics) Set(name string, value any) {
	text, err := json.Marshal(value)
	if err != nil {
		m.out.say(report{Command: "error", Msg: fmt.Sprintf("metric %q: %v", name, err)})
		return
	}
	m.out.say(report{Command: "metrics", Name: name, Params: text})
}
