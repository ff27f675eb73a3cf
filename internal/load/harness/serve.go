package harness

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/load/trial"
	"github.com/gstorm/gstorm/internal/model/typed"
)

// request is a call of a library. Call says which of the other fields it has.
type request struct {
	Call      string            `json:"call"`
	Component string            `json:"component"`
	Stream    string            `json:"stream"`
	Name      string            `json:"name"`
	Key       []json.RawMessage `json:"key"`
	Tuples    json.RawMessage   `json:"tuples"`
	Time      any               `json:"time"`
	Seconds   float64           `json:"seconds"`
	Times     int               `json:"times"`
	Named     bool              `json:"named"` // tuples are returned as objects of their fields

	// Only start has these.
	Run         []string `json:"run"`
	Capture     []string `json:"capture"`
	AllowErrors bool     `json:"allow_errors"`
}

// reply answers a request with a value, or an error and its kind: name, usage, component or failed.
type reply struct {
	Value any    `json:"value"`
	Type  any    `json:"type,omitempty"` // of Value, if it is a list of tuples with typed fields; see spec/types.md
	Error string `json:"error,omitempty"`
	Kind  string `json:"kind,omitempty"`
	File  string `json:"file,omitempty"` // the position of a component's error
	Line  int    `json:"line,omitempty"`
}

// Load loads the topology under test. log and print receive what its file writes.
type Load func(ctx context.Context, log *slog.Logger, print func(line string)) (*launch.Loaded, error)

// server is the harness of one client.
type server struct {
	load    Load
	loaded  *launch.Loaded // nil: no start has got that far
	harness *Harness       // nil: none runs
	log     lockedBuffer
}

// Serve answers each JSON object of in with a line on out, until in ends. The call start loads the topology, unless an earlier one
// has, and starts a Harness, which stop closes. The end of ctx interrupts the current call; the caller then has to close in.
func Serve(ctx context.Context, load Load, in io.Reader, out io.Writer) (err error) {
	s := &server{load: load}
	defer func() {
		if err = errors.Join(err, s.stop()); s.loaded != nil {
			err = errors.Join(err, s.loaded.Close())
		}
	}()
	requests, replies := json.NewDecoder(in), json.NewEncoder(out)
	requests.UseNumber()
	for {
		var r request
		err := requests.Decode(&r)
		var value any
		if misfit, is := errors.AsType[*json.UnmarshalTypeError](err); is {
			err = usagef("%s can't be a %s", misfit.Field, misfit.Value)
		} else if errors.Is(err, io.EOF) || ctx.Err() != nil {
			return nil
		} else if err != nil {
			return fmt.Errorf("read a call: %w", err)
		} else {
			value, err = s.answer(ctx, &r)
		}
		if err := replies.Encode(replyOf(value, err)); err != nil {
			return fmt.Errorf("write a reply: %w", err)
		}
	}
}

func replyOf(value any, err error) reply {
	if whole, is := value.(reply); is && err == nil {
		return whole
	}
	if err == nil {
		return reply{Value: value}
	}
	r := reply{Error: err.Error(), Kind: "failed"}
	if failure, is := errors.AsType[*ComponentError](err); is {
		r.Kind, r.File, r.Line = "component", failure.Errors[0].File, failure.Errors[0].Line
	} else if errors.As(err, new(*NameError)) {
		r.Kind = "name"
	} else if errors.As(err, new(*UsageError)) {
		r.Kind = "usage"
	}
	return r
}

func (s *server) answer(ctx context.Context, r *request) (any, error) {
	switch {
	case r.Call == "start":
		return nil, s.start(ctx, r)
	case r.Call == "stop":
		return nil, s.stop()
	case r.Call == "log":
		return s.log.text(), nil
	case s.harness == nil:
		return nil, usagef("the harness is closed")
	}
	switch h := s.harness; r.Call {
	case "send":
		rows, err := (&gstorm.Tuple{Source: &gstorm.Source{}, JSON: r.Tuples}).Decode()
		if err != nil {
			return nil, usagef("the tuples for spout %q: %v", r.Component, err)
		}
		return nil, h.Send(ctx, r.Component, cmp.Or(r.Stream, gstorm.DefaultStream), rows)
	case "advance_watermark":
		return nil, h.AdvanceWatermark(ctx, r.Component, r.Time)
	case "advance_clock":
		by, err := duration(r.Seconds)
		if err != nil {
			return nil, err
		}
		return nil, h.AdvanceClock(ctx, by)
	case "fail_next":
		return nil, h.FailNext(r.Component, r.Times)
	case "restart":
		return nil, h.Restart(ctx)
	case "finish":
		return nil, h.Finish(ctx, r.Component)
	case "clear":
		h.Clear()
		return nil, nil
	}
	return s.read(r)
}

// read answers the calls that change nothing. Times are seconds since 1970.
func (s *server) read(r *request) (any, error) {
	switch h := s.harness; r.Call {
	case "emitted":
		tuples, err := h.Emitted(r.Component, cmp.Or(r.Stream, gstorm.DefaultStream))
		return reply{Value: rows(tuples, r.Named), Type: typeOf(tuples)}, err
	case "received":
		tuples, err := h.Received(r.Component)
		return reply{Value: rows(tuples, r.Named), Type: typeOf(tuples)}, err
	case "table":
		tuples, err := h.Table(r.Component)
		return reply{Value: rows(tuples, true), Type: typeOf(tuples)}, err
	case "state":
		return h.State(r.Component, r.Name, r.Key)
	case "timers":
		timers, err := h.Timers(r.Component, r.Key)
		due := map[string]float64{}
		for name, at := range timers {
			due[name] = seconds(at)
		}
		return due, err
	case "now":
		return seconds(h.Now()), nil
	case "errors":
		list := []any{}
		for _, e := range h.Errors() {
			list = append(list, map[string]any{"component": e.Component, "message": e.Reason, "file": e.File, "line": e.Line})
		}
		return list, nil
	case "dead_letters":
		letters := h.DeadLetters()
		list := []any{}
		for i := range letters {
			l := &letters[i]
			list = append(list, map[string]any{"component": l.Component, "values": l.Values, "failures": l.Failures, "reason": l.Cause.Reason})
		}
		return list, nil
	}
	return nil, fmt.Errorf("this gstorm does not know the call %q: use the library of the same version", r.Call)
}

func (s *server) start(ctx context.Context, r *request) (err error) {
	if err := s.stop(); err != nil {
		return err
	}
	s.log.reset()
	o := Options{
		Run: r.Run, Capture: r.Capture, AllowErrors: r.AllowErrors,
		Logger: slog.New(slog.NewTextHandler(&s.log, nil)), Print: func(line string) { _, _ = fmt.Fprintln(&s.log, line) },
	}
	if o.Timeout, err = duration(r.Seconds); err != nil {
		return err
	}
	if r.Time != nil {
		at, err := gstorm.ReadTime(r.Time)
		if err != nil {
			return usagef("the start of the clock: %v", err)
		}
		o.Start = time.UnixMilli(at)
	}
	if s.loaded == nil {
		if s.loaded, err = s.load(ctx, o.Logger, o.Print); err != nil {
			return err
		}
	}
	s.harness, err = Start(ctx, s.loaded, o)
	return err
}

func (s *server) stop() error {
	h := s.harness
	if s.harness = nil; h == nil {
		return nil
	}
	return h.Close()
}

func seconds(t time.Time) float64 { return float64(t.UnixMilli()) / 1000 }

func duration(seconds float64) (time.Duration, error) {
	const century = 100 * 365 * 24 * 3600
	if math.Abs(seconds) > century {
		return 0, usagef("%g seconds are more than 100 years: expected a duration, not a time", seconds)
	}
	return time.Duration(seconds * float64(time.Second)), nil
}

// rows returns tuples as JSON arrays, or with named set as objects.
func rows(tuples []gstorm.Tuple, named bool) []json.RawMessage {
	list := make([]json.RawMessage, len(tuples))
	for i := range tuples {
		list[i] = trial.Text(&tuples[i])
		var values []json.RawMessage
		if fields := tuples[i].Source.Fields; named && json.Unmarshal(list[i], &values) == nil && len(values) == len(fields) {
			object := []byte{'{'}
			for k, field := range fields {
				name, _ := json.Marshal(field) // strings can always be encoded
				object = fmt.Appendf(object, "%s:%s,", name, values[k])
			}
			list[i] = append(bytes.TrimSuffix(object, []byte{','}), '}')
		}
	}
	return list
}

// typeOf returns the type of a list of tuples; nil if they have no typed fields, or not all the same ones.
func typeOf(tuples []gstorm.Tuple) any {
	text := ""
	for i, t := range tuples {
		own := typed.Rows([]gstorm.Fields{t.Source.Fields}, t.Source.Types)
		if own == "" || i > 0 && own != text {
			return nil
		}
		text = own
	}
	if text == "" {
		return nil
	}
	return typed.Trees(gstorm.Types{"": text})[""]
}

// lockedBuffer is a buffer that any goroutine may use.
type lockedBuffer struct {
	mu     sync.Mutex
	buffer bytes.Buffer
}

// Write implements io.Writer.
func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buffer.Write(p)
}

func (b *lockedBuffer) text() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buffer.String()
}

func (b *lockedBuffer) reset() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.buffer.Reset()
}
