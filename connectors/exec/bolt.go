//go:build unix

package exec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/sys/backoff"
)

func boltDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "exec", Kind: gstorm.BoltKind, Doc: "writes each tuple to a command as a line, and emits the line that the command answers",
		Details: "The command runs as long as the topology. It must answer every line with one line, in order, and must not buffer its output (`grep --line-buffered`, `sed -u`, `python3 -u`, `stdbuf -oL`). " +
			"Its standard error is logged. Each task runs its own command; the environment variables GSTORM_TASK_INDEX and GSTORM_TASKS have its number and the number of tasks. " + ending,
		Options: slices.Concat(commandOptions(), []catalog.Option{
			line.FormatOption("input", "format of the lines for the command"),
			{Name: "format", Type: catalog.Text, Default: "text", Choices: []string{"text", "json"}, Doc: "format of the answers: `text` is emitted in the field `line`; `json` is parsed"},
			{Name: "fields", Type: catalog.Texts, Doc: "with `format: json`: the keys whose values are emitted as fields of these names; without it, the field `value` has the whole answer"},
			{Name: "skip_blank", Type: catalog.Truth, Default: false, Doc: "emit nothing for blank answers"},
			{Name: "timeout", Type: catalog.Seconds, Doc: "time limit for an answer, after which the command is killed; without it, `topology.message.timeout.secs`"},
		}, answerOptions()),
		Streams: []catalog.Stream{{Name: "default", Fields: "`line`, or with `format: json` those of `fields`, or `value`", Doc: "each answer"}},
		Promise: "Acks a tuple after its answer was emitted, anchored to the tuple. If the command exits, is too slow, or gives an invalid answer, the tuple fails, and the command is started again for the next tuple. The backoff grows while the command answers nothing. A replayed tuple is written to the command again.",
		Example: "{command: [sed, -u, s/colour/color/g]}",
		Make: func(v catalog.Values, _ []gstorm.Fields) (catalog.Made, error) {
			command, err := newCommand(v)
			read, outline := line.Plain(false)
			if v.Text("format") == "json" {
				read, outline = line.JSON(catalog.Values{"fields": v["fields"], "on_error": "fail"})
			} else if v.Has("fields") {
				return catalog.Made{}, errors.New("option fields needs format json")
			}
			if v.Has("timeout") && v.Duration("timeout") == 0 {
				return catalog.Made{}, errors.New("option timeout must be more than 0")
			}
			return catalog.Made{Outline: outline, NewBolt: func() gstorm.Bolt {
				return &bolt{command: command, write: line.FormatOf(v.Text("input")), read: read, skipBlank: v.Bool("skip_blank"), timeout: v.Duration("timeout")}
			}}, err
		},
	}
}

// of returns the command of one task, with its environment.
func (c command) of(task *gstorm.TaskContext) command {
	env := maps.Clone(c.env)
	if env == nil {
		env = map[string]string{}
	}
	env["GSTORM_TASK_INDEX"], env["GSTORM_TASKS"] = strconv.Itoa(task.Index), strconv.Itoa(task.Tasks)
	c.env, c.limits = env, c.limits.Counted(task)
	return c
}

// Limits of the wait before a command is started again that has answered nothing since its last start.
const (
	firstPause   = 100 * time.Millisecond
	longestPause = 5 * time.Second
)

// bolt runs its command with one tuple at a time.
type bolt struct {
	catalog.NoTicks
	command
	write     line.Format
	read      line.Shape
	skipBlank bool
	timeout   time.Duration

	log     *slog.Logger
	process *process // nil: the command does not run
	life    int
	useless int  // number of deaths in a row without an answer
	worked  bool // the command has answered since its last start
	text    []byte
}

// Open implements gstorm.Opener.
func (b *bolt) Open(ctx context.Context, task *gstorm.TaskContext) error {
	b.log, b.command = task.Logger, b.of(task)
	if b.timeout == 0 {
		timeout, ok, err := task.Config.Seconds(gstorm.TopologyMessageTimeout)
		if err != nil {
			return err
		}
		if b.timeout = timeout; !ok {
			b.timeout = 30 * time.Second
		}
	}
	return b.start(ctx)
}

func (b *bolt) start(ctx context.Context) error {
	var err error
	b.process, err = b.command.start(ctx, b.life, true, b.log)
	b.life++
	b.worked = false
	return err
}

// Execute implements gstorm.Bolt.
func (b *bolt) Execute(ctx context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	var err error
	if b.text, err = b.write(b.text[:0], t, nil); err != nil {
		return err
	}
	if err := b.ready(ctx); err != nil {
		return err
	}
	answer, err := b.ask(ctx, append(b.text, '\n'))
	if err != nil {
		return b.replace(err)
	}
	b.worked, b.useless = true, 0
	e, err := b.read(answer)
	if err = cmp.Or(err, e.Unread); err != nil {
		return fmt.Errorf("command %q answered %.200q: %w", b.argv[0], answer.Text, err)
	}
	if blank := e.Stream == "" || answer.Text == ""; blank && b.skipBlank {
		return nil
	}
	if e.Stream == "" {
		return fmt.Errorf("command %q answered with a blank line, which is not JSON; the option skip_blank allows that", b.argv[0])
	}
	out.EmitTo(e.Stream, e.Values...)
	return nil
}

// ready starts the command if it does not run.
func (b *bolt) ready(ctx context.Context) error {
	if b.process != nil {
		return nil
	}
	if b.useless > 0 {
		if err := backoff.Sleep(ctx, backoff.Policy{First: firstPause, Max: longestPause}.Delay(b.useless)); err != nil {
			return err
		}
	}
	if err := b.start(ctx); err != nil {
		b.useless++
		return err
	}
	return nil
}

// ask writes a line to the command and waits for its answer.
func (b *bolt) ask(ctx context.Context, text []byte) (line.Line, error) {
	select {
	case l, ok := <-b.process.lines:
		if ok {
			return l, fmt.Errorf("command %q wrote a line that answers no tuple: %.200q", b.argv[0], l.Text)
		}
		return l, b.died()
	default:
	}
	wait := time.NewTimer(b.timeout)
	defer wait.Stop()
	_ = b.process.stdin.SetWriteDeadline(time.Now().Add(b.timeout)) // pipes have deadlines
	if _, err := b.process.stdin.Write(text); err != nil {
		if errors.Is(err, syscall.EPIPE) {
			return line.Line{}, b.died()
		}
		return line.Line{}, fmt.Errorf("command %q did not read its line: %w", b.argv[0], err)
	}
	select {
	case l, ok := <-b.process.lines:
		if !ok {
			return l, b.died()
		}
		return l, nil
	case <-wait.C:
		return line.Line{}, fmt.Errorf("command %q did not answer within %v", b.argv[0], b.timeout)
	case <-ctx.Done():
		return line.Line{}, ctx.Err()
	}
}

// died returns why the command gave no answer. It waits for the end of the command, which has closed its output.
func (b *bolt) died() error {
	if b.process.readErr != nil {
		return b.process.readErr
	}
	select {
	case <-b.process.done:
		return fmt.Errorf("command %q died with the tuple: %s", b.argv[0], b.process.ending())
	case <-time.After(leftovers):
		return fmt.Errorf("command %q has closed its output", b.argv[0])
	}
}

// replace ends the command, because its next answers would belong to other tuples. The next tuple starts a new one.
func (b *bolt) replace(why error) error {
	b.process.kill()
	b.process = nil
	if !b.worked {
		b.useless++
	}
	return why
}

// Close implements gstorm.Closer.
func (b *bolt) Close(context.Context, *gstorm.Collector) error {
	if b.process != nil {
		b.process.end()
	}
	return nil
}

// answerOptions returns the limits of a command's answers. A long one ends the topology by default, because its tuple would be retried for ever.
func answerOptions() []catalog.Option {
	options := line.LimitOptions()
	options[slices.IndexFunc(options, func(o catalog.Option) bool { return o.Name == "long_lines" })].Default = "fail"
	return options
}
