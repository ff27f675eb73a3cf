package process

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/child"
	"github.com/gstorm/gstorm/host/internal/ending"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/multilang"
)

// Converter returns the converter of the task. It starts a process of its own, which only calls migrations and never creates the bolt.
func (c *Child) Converter() task.Converter {
	return &converter{child: c, at: map[step]gstorm.Position{}}
}

type converter struct {
	child    *Child
	p        task.Process // nil: there is none
	at       map[step]gstorm.Position
	frame    []byte
	reported multilang.Message // the last error of the process
}

// step names a migration.
type step struct {
	state string
	from  int
}

// Convert implements task.Converter. After a crash a second process gets the values one by one, which finds the one that causes it.
func (c *converter) Convert(ctx context.Context, state string, from int, values []json.RawMessage) ([]json.RawMessage, gstorm.Position, error) {
	s := step{state, from}
	results, err := c.convert(ctx, s, values)
	if death, crashed := errors.AsType[*child.Death](err); crashed && ctx.Err() == nil {
		c.child.Log.Warn("the process of a migration has ended, and is started once more", slog.Any("error", death))
		results, err = nil, nil
		for i := 0; i < len(values) && err == nil; i++ {
			var one []json.RawMessage
			one, err = c.convert(ctx, s, values[i:i+1])
			results = append(results, one...)
		}
	}
	at := c.at[s]
	if death, crashed := err.(*child.Death); crashed { //nolint:errorlint // a FailedError around it is about the start
		err = errors.New("its process " + death.How())
		if why := cmp.Or(death.Reason, c.reported.Msg, death.LastWords()); why != "" {
			err = fmt.Errorf("%w: %s", err, why)
		}
	}
	if err != nil && c.reported.File != "" {
		at = gstorm.Position{File: c.reported.File, Line: c.reported.Line}
	}
	return results, at, err
}

func (c *converter) convert(ctx context.Context, s step, values []json.RawMessage) ([]json.RawMessage, error) {
	if c.p == nil {
		if err := c.start(ctx); err != nil {
			return nil, &task.FailedError{Component: c.child.Component.ID, Task: c.child.ID, Cause: fmt.Errorf("start the migration of bolt %q: %w", c.child.Component.ID, err)}
		}
	}
	if _, known := c.at[s]; !known { // a process that crashes can't say where the function is
		if _, err := c.ask(ctx, s, nil); err != nil {
			return nil, err
		}
	}
	return c.ask(ctx, s, values)
}

func (c *converter) start(ctx context.Context) error {
	spec, err := c.child.spec()
	if err != nil {
		return err
	}
	spec.Handshake.Extension = spec.Handshake.Extension.With(multilang.FeatureMigrate)
	p, err := c.child.Env.Starter.Start(ctx, spec)
	if err != nil {
		return err
	}
	if c.p, c.reported = p, (multilang.Message{}); !p.Extension().Has(multilang.FeatureMigrate) {
		c.Close() // a library that can't load the user's file reports that first
		return errors.New(cmp.Or(c.reported.Msg, "its library has no migrations: use one of gstorm's libraries"))
	}
	return nil
}

// ask sends values and waits for the answer, however long it takes.
func (c *converter) ask(ctx context.Context, s step, values []json.RawMessage) (results []json.RawMessage, err error) {
	p := c.p
	defer context.AfterFunc(ctx, func() { p.Kill("the run ends") })()
	c.frame, c.reported = multilang.AppendMigrate(c.frame[:0], s.state, s.from, values), multilang.Message{}
	var writing sync.WaitGroup // the process may log before it has read the frame
	defer writing.Wait()
	writing.Go(func() { _ = p.Write(c.frame) }) // after an error, Recv returns the death
	var m multilang.Message
	for m.Command != multilang.Migrated {
		if err := c.receive(&m); err != nil {
			p.Kill("it has sent an invalid message") // unless it has ended
			return nil, err
		}
	}
	c.at[s] = gstorm.Position{File: m.File, Line: m.Line}
	switch {
	case m.Invalid != nil:
		return nil, fmt.Errorf("a result for this key or a later one can't be stored: %w", m.Invalid)
	case json.Unmarshal(m.Params, &results) != nil || len(results) > len(values):
		return nil, fmt.Errorf("its process has answered %d values with %.100s", len(values), m.Params)
	case len(results) < len(values):
		return results, errors.New(cmp.Or(c.reported.Msg, "its process has returned no result"))
	}
	return results, nil
}

// receive reads a message, and handles logs and errors.
func (c *converter) receive(m *multilang.Message) error {
	err := c.p.Recv(m)
	switch {
	case errors.As(err, new(*child.Death)):
		c.p = nil
	case err != nil:
	case m.Command == multilang.Log:
		c.child.Log.LogAttrs(context.Background(), level(m.Level), c.child.Hide(m.Msg), slog.Int("pid", c.p.PID()), slog.String("stream", "log"))
	case m.Command == multilang.Error:
		c.reported = *m
	}
	return err
}

// Close implements task.Converter.
func (c *converter) Close() {
	p := c.p
	if p == nil {
		return
	}
	_ = p.CloseInput() // after an error the process sees the end of its input too
	defer time.AfterFunc(ending.StopGrace, func() { p.Kill("it did not end after the migration") }).Stop()
	for m := new(multilang.Message); c.p != nil; {
		_ = c.receive(m) // how it ends does not matter
	}
}
