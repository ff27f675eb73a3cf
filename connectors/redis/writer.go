package redis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gomodule/redigo/redis"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
)

// writer runs a command for each tuple. It implements broker.Writer.
type writer struct {
	connection
	command  []*broker.Template
	onDelete []*broker.Template // nil: deletes run command too
}

func (w *writer) commandOf(t *gstorm.Tuple) []*broker.Template {
	if w.onDelete != nil {
		if operation, _ := t.Value("operation"); operation == broker.Delete { // validation has found the field
			return w.onDelete
		}
	}
	return w.command
}

// Connect implements broker.Writer.
func (w *writer) Connect(ctx context.Context, task *gstorm.TaskContext) (err error) {
	w.disconnect() // it has failed
	keyless := strings.EqualFold(w.values.Texts("command")[0], "PUBLISH") && !task.Commits
	if w.writer, err = w.dial(ctx); err != nil || keyless {
		return err
	}
	return w.refuseCluster(ctx)
}

// Write implements broker.Writer.
func (w *writer) Write(ctx context.Context, c gstorm.Commit, tuples []*gstorm.Tuple) error {
	commands, of := make([][]any, 0, len(tuples)), make([]int, 0, len(tuples)) // and the positions of their tuples
	failed, err := broker.Prepare(tuples, func(i int, t *gstorm.Tuple) (err error) {
		parts := w.commandOf(t)
		command := make([]any, len(parts))
		for j, part := range parts {
			if command[j], err = part.Fill(t, nil); err != nil {
				return err
			}
		}
		commands, of = append(commands, command), append(of, i)
		return nil
	})
	if err != nil {
		return err
	}
	run := w.run
	if c.Writer != "" && !slices.ContainsFunc(commands, runsScript) {
		run = func(ctx context.Context, commands [][]any) (gstorm.TupleErrors, error) {
			return w.runOnce(ctx, c, commands)
		}
	}
	refused, err := run(ctx, commands)
	if err != nil {
		return err
	}
	for i, err := range refused {
		failed[of[i]] = fmt.Errorf("redis refuses %s: %w", commands[i][0], err)
	}
	return broker.Refused(failed)
}

// lastNumber returns the number of a writer's last group. It deletes a field that no writer has, because a replica refuses that, so its lag is not
// taken for lost commands.
var lastNumber = redis.NewScript(1, `redis.call('HDEL', KEYS[1], '') return redis.call('HGET', KEYS[1], ARGV[1]) or '0'`)

// ReadRecord implements broker.RecordWriter.
func (w *writer) ReadRecord(ctx context.Context, writer string) (gstorm.Record, error) {
	command := w.values.Texts("command")
	number, err := redis.Uint64(lastNumber.DoContext(ctx, w.writer, "gstorm_commits", writer))
	if err != nil {
		return gstorm.Record{}, explain(err)
	}
	record := gstorm.Record{Number: number, Target: broker.ServerTarget(w.values.Text("url"), command[:min(2, len(command))]...)}
	if strings.EqualFold(command[0], "PUBLISH") { // a server that restarts loses only the record, because it keeps no messages
		process, err := w.info(ctx, "server", "run_id")
		record.Target, record.Expires = record.Target+process, true
		return record, err
	}
	if number == 0 {
		policy, err := w.info(ctx, "memory", "maxmemory_policy")
		record.Expires = policy == "" || strings.HasPrefix(policy, "allkeys")
		return record, err
	}
	return record, nil
}

// info returns a value of a section of INFO; "": the server does not tell it.
func (w *writer) info(ctx context.Context, section, name string) (string, error) {
	text, err := redis.String(w.do(ctx, w.writer, "INFO", section))
	if errors.As(err, new(redis.Error)) {
		return "", nil
	}
	for line := range strings.FieldsSeq(text) {
		if value, found := strings.CutPrefix(line, name+":"); found {
			return value, nil
		}
	}
	return "", err
}

// run runs commands and returns the errors of those that were refused.
func (w *writer) run(ctx context.Context, commands [][]any) (gstorm.TupleErrors, error) {
	for _, command := range commands {
		if err := w.writer.Send(command[0].(string), command[1:]...); err != nil {
			return nil, err
		}
	}
	if err := w.writer.Flush(); err != nil {
		return nil, err
	}
	failed := gstorm.TupleErrors{}
	for i := range commands {
		if _, err := redis.ReceiveContext(w.writer, ctx); refused(err) {
			failed[i] = err
		} else if err != nil {
			return nil, err
		}
	}
	return failed, nil
}

// runsScript reports whether a command runs a script or function, which no other script can do.
func runsScript(command []any) bool {
	return slices.Contains([]string{"EVAL", "EVALSHA", "EVAL_RO", "EVALSHA_RO", "FCALL", "FCALL_RO"}, strings.ToUpper(command[0].(string)))
}

// once runs the commands of a group and stores its number and the refused commands, all at once. If that was done before, it only returns the
// refused ones. Its arguments are the writer, the number, the names of the group and of the forgotten one, and each command behind the number of
// its parts. An error that ends by itself comes with the first command that writes, so nothing was written then.
var once = redis.NewScript(1, `
local writer, number, group = ARGV[1], ARGV[2], ARGV[3]
if tonumber(redis.call('HGET', KEYS[1], writer) or 0) >= tonumber(number) then
	return redis.call('HGET', KEYS[1], group) or ''
end
local refused, wrote, at, i = {}, false, 5, 0
while ARGV[at] do
	local parts = tonumber(ARGV[at])
	local answer = redis.pcall(unpack(ARGV, at + 1, at + parts))
	if type(answer) == 'table' and answer.err then
		for _, temporary in ipairs({'`+strings.Join(temporary, "', '")+`'}) do
			if not wrote and string.find(answer.err, temporary, 1, true) then
				return redis.error_reply(temporary .. ' ' .. answer.err)
			end
		end
		refused[tostring(i)] = answer.err
	else
		wrote = true
	end
	at, i = at + parts + 1, i + 1
end
redis.call('HSET', KEYS[1], writer, number)
redis.call('HDEL', KEYS[1], ARGV[4])
if not next(refused) then
	return ''
end
local text = cjson.encode(refused)
redis.call('HSET', KEYS[1], group, text)
return text`)

// runOnce is run for a group with a name. It runs nothing if the group was written before.
func (w *writer) runOnce(ctx context.Context, c gstorm.Commit, commands [][]any) (failed gstorm.TupleErrors, err error) {
	arguments := []any{"gstorm_commits", c.Writer, c.Number, c.String(), broker.Forgotten(c)}
	for _, command := range commands {
		arguments = append(append(arguments, len(command)), command...)
	}
	text, err := redis.String(once.DoContext(ctx, w.writer, arguments...))
	if err != nil {
		return nil, explain(err)
	}
	if err = broker.ParseRefused(text); errors.As(err, &failed) {
		err = nil
	}
	return failed, err
}
