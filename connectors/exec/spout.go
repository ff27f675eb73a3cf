//go:build unix

// Package exec has the built-in spout and bolt that run a command: the spout emits its lines, and the bolt exchanges
// lines with it.
package exec

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/absent"
	"github.com/gstorm/gstorm/connectors/line"
)

// Definitions returns the components of the package.
func Definitions() []catalog.Definition {
	return []catalog.Definition{spoutDefinition(), boltDefinition()}
}

// ending describes how a command ends, for the documentation.
const ending = "The command's process group ends with the topology. If gstorm itself is killed, Linux kills the command too; processes that the command has started see closed pipes."

// Values of the option restart: what to do when the command of a spout has ended.
const (
	neverRestart  = "never"
	onFailure     = "on_failure"
	alwaysRestart = "always"
)

func spoutDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "exec", Kind: gstorm.SpoutKind, Doc: "runs a command and emits the lines of its standard output",
		Details: "Its standard error is logged. Each task runs its own command; the environment variables GSTORM_TASK_INDEX and GSTORM_TASKS have its number and the number of tasks. " + ending,
		Options: slices.Concat(commandOptions(), []catalog.Option{
			{Name: "format", Type: catalog.Text, Default: "text", Choices: []string{"text", "json"}, Doc: "format of the lines: `text` is emitted in the field `line`; `json` is parsed"},
		}, line.JSONOptions(), []catalog.Option{
			{Name: "restart", Type: catalog.Text, Default: neverRestart, Choices: []string{neverRestart, onFailure, alwaysRestart}, Doc: "when to run the command again after its end. With `never`, exit status 0 finishes the spout, and any other ends the topology"},
			{Name: "pause", Type: catalog.Seconds, Default: 1, Doc: "wait before the command is run again"},
		}, line.LimitOptions()),
		Streams: append([]catalog.Stream{{Name: "default", Fields: "`line`", Doc: "with `format: text`: each line without its line break"}}, jsonStreams()...),
		Promise: "Failed lines are replayed from memory until they are acked. If gstorm ends before that, they are lost unless the command writes them again.",
		Example: "{command: [vmstat, -n, \"5\"]}",
		Make: func(v catalog.Values, _ []gstorm.Fields) (catalog.Made, error) {
			command, err := newCommand(v)
			by, outline := line.Plain(false)
			if v.Text("format") == "json" {
				command.limits = command.limits.OfJSON(v)
				by, outline = line.JSON(v)
			} else if v.Has("fields") {
				return catalog.Made{}, errors.New("option fields needs format json")
			}
			return catalog.Made{Outline: outline, NewSpout: func() gstorm.Spout {
				return line.NewSpout(&output{command: command, restart: v.Text("restart"), pause: v.Duration("pause")}, by)
			}}, err
		},
	}
}

// jsonStreams returns the streams of JSON lines, with a note that they need format json.
func jsonStreams() []catalog.Stream {
	streams := line.JSONStreams()
	for i := range streams {
		streams[i].Doc = "with `format: json`: " + streams[i].Doc
	}
	return streams
}

// patience is how long the spout waits for a line before it returns to the host.
const patience = 20 * time.Millisecond

// output is the source of the lines of a command.
type output struct {
	command
	restart string
	pause   time.Duration
	log     *slog.Logger
	process *process // nil: the command does not run
	life    int
	ended   time.Time // when the command ended, if it will be run again
	over    bool      // the command will not be run again
}

// Open implements line.Source.
func (o *output) Open(ctx context.Context, task *gstorm.TaskContext) error {
	o.log, o.command = task.Logger, o.of(task)
	return o.start(ctx)
}

func (o *output) start(ctx context.Context) error {
	var err error
	o.process, err = o.command.start(ctx, o.life, false, o.log)
	o.life++
	return err
}

// Next implements line.Source.
func (o *output) Next(ctx context.Context) (line.Line, error) {
	if o.over {
		return line.Line{}, io.EOF
	}
	if o.process == nil {
		if time.Since(o.ended) < o.pause {
			return line.Line{}, line.ErrNothing
		}
		if err := o.start(ctx); err != nil {
			return line.Line{}, err
		}
	}
	wait := time.NewTimer(patience)
	defer wait.Stop()
	select {
	case l, ok := <-o.process.lines:
		if !ok {
			return line.Line{}, o.end()
		}
		return l, nil
	case <-wait.C:
	case <-ctx.Done():
	}
	return line.Line{}, line.ErrNothing
}

// end handles the end of the output. It waits for a command that has only closed its output, because that may still
// fail.
func (o *output) end() error {
	p := o.process
	if p.readErr != nil {
		return p.readErr
	}
	select {
	case <-p.done:
	default:
		return line.ErrNothing
	}
	p.end()
	o.process, o.ended = nil, time.Now()
	failed := p.waitErr != nil || !p.state.Success()
	switch {
	case o.restart == alwaysRestart, o.restart == onFailure && failed:
		o.log.Info("the command has ended and will be run again", slog.String("command", o.argv[0]), slog.String("end", p.ending()), slog.Duration("pause", o.pause))
		return line.ErrNothing
	case failed:
		return fmt.Errorf("command %q: %s", o.argv[0], p.ending())
	}
	o.over = true
	return io.EOF
}

// Close implements line.Source.
func (o *output) Close() error {
	if o.process != nil {
		o.process.end()
	}
	return nil
}

// Absent is called by line.Spout.
func (o *output) Absent() *absent.Watch { return o.command.limits.Absent() }

// Limits is called by line.Spout.
func (o *output) Limits() line.Limits { return o.command.limits }
