package redis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/gomodule/redigo/redis"

	"github.com/gstorm/gstorm/connectors/broker"
)

// consumer returns the name of a task's consumer.
func consumer(task int) string { return "task-" + strconv.Itoa(task) }

// join creates the group, unless it exists.
func (s *stream) join(ctx context.Context) error {
	at, err := s.groupOffset(s.do(ctx, s.reader, "XINFO", "GROUPS", s.key))
	if err == nil {
		return s.warnOfSkipped(ctx, at)
	}
	if !errors.Is(err, errNoGroup) {
		return err
	}
	if s.joined && !s.task.Commits { // the group had the only offset
		if err := broker.Gap(s.task, s.key, fmt.Sprintf("the stream or its group %s was deleted during the run", s.group)); err != nil {
			return err
		}
	}
	now, err := parseExtent(s.do(ctx, s.reader, "XINFO", "STREAM", s.key))
	start := offset{none, unknown} // what is trimmed before the first read is no gap
	switch {
	case errors.Is(err, errNoGroup):
		start.Count = 0
	case err != nil:
		return err
	case now.trimmed(now.last), s.values.Text("start") == broker.StartNew && !s.joined:
		start = offset{now.last, now.added}
	}
	create := []any{"CREATE", s.key, s.group, start.ID, "MKSTREAM"}
	_, err = s.do(ctx, s.reader, "XGROUP", slices.Concat(create, start.arguments()[1:])...)
	if broker.IsPermanent(err) { // Redis 6 takes no count
		_, err = s.do(ctx, s.reader, "XGROUP", create...)
	}
	if err != nil && strings.Contains(err.Error(), "BUSYGROUP") { // another task was faster
		return nil
	}
	return err
}

// setID returns the arguments of XGROUP that move the group to an offset.
func (s *stream) setID(at offset) []any {
	return append([]any{"SETID", s.key, s.group}, at.arguments()...)
}

// inherit takes over the entries of tasks that no longer exist, and removes their consumers.
func (s *stream) inherit(ctx context.Context) error {
	consumers, err := redis.Values(s.do(ctx, s.reader, "XINFO", "CONSUMERS", s.key, s.group))
	if err != nil {
		return err
	}
	for _, c := range consumers {
		about, err := properties(c, nil)
		if err != nil {
			return err
		}
		index, err := strconv.Atoi(strings.TrimPrefix(about["name"], "task-"))
		if err != nil || about["name"] != consumer(index) || index < s.task.Tasks || index%s.task.Tasks != s.task.Index {
			continue
		}
		if err := s.take(ctx, about["name"]); err != nil {
			return err
		}
	}
	return nil
}

// take takes over the entries of a consumer, and removes it.
func (s *stream) take(ctx context.Context, from string) error {
	for {
		entries, err := redis.Values(s.do(ctx, s.reader, "XPENDING", s.key, s.group, "-", "+", atOnce, from))
		if err != nil {
			return err
		}
		if len(entries) == 0 {
			_, err := s.do(ctx, s.reader, "XGROUP", "DELCONSUMER", s.key, s.group, from)
			if broker.IsPermanent(err) { // the user may lack the right, and an empty consumer does no harm
				return nil
			}
			return err
		}
		ids := make([]string, len(entries))
		for i, e := range entries {
			about, err := redis.Values(e, nil)
			if err != nil {
				return err
			}
			if ids[i], err = redis.String(about[0], nil); err != nil {
				return err
			}
		}
		claimed, err := redis.Strings(s.do(ctx, s.reader, "XCLAIM", redis.Args{s.key, s.group, consumer(s.task.Index), 0}.AddFlat(ids).Add("JUSTID")...))
		if err != nil {
			return err
		}
		for _, id := range ids {
			if !slices.Contains(claimed, id) { // XCLAIM drops entries that were trimmed
				s.lost = append(s.lost, s.message(id, nil))
			}
		}
	}
}

// consume returns the entries that the task had received before Connect and not handled, and after them new ones.
func (s *stream) consume(ctx context.Context) ([]broker.Message, error) {
	if lost := s.lost; lost != nil {
		s.lost = nil
		return lost, nil
	}
	read := []any{"XREADGROUP", "GROUP", s.group, consumer(s.task.Index), "COUNT", atOnce, "STREAMS", s.key, s.before}
	if s.before != ">" {
		messages, err := s.read(s.do(ctx, s.reader, "XREADGROUP", read[1:]...))
		if s.before = ">"; len(messages) > 0 {
			s.before = messages[len(messages)-1].Place.(entry).ID
		}
		return messages, err
	}
	answers, err := s.atomically(ctx, []any{"XINFO", "STREAM", s.key}, []any{"XINFO", "GROUPS", s.key}, read)
	if err != nil {
		return nil, err
	}
	now, err1 := parseExtent(answers[0], nil)
	at, err2 := s.groupOffset(answers[1], nil)
	messages, err3 := s.read(answers[2], nil)
	if err := errors.Join(err1, err2, err3); err != nil {
		return nil, err
	}
	if lost := now.gap(at); lost != "" && now.deleted == none { // after XDEL the count of a group is not reliable
		gap := broker.Gap(s.task, s.key, lost)
		if gap == nil {
			at.Count = now.removed
		}
		return nil, errors.Join(gap, s.rewind(ctx, at, messages))
	}
	s.NoteEnd(len(messages) < atOnce)
	if len(messages) == 0 {
		return nil, s.await(ctx, now.last)
	}
	if now.added != unknown && !s.noScripts {
		limited, cancel := context.WithTimeout(ctx, answerLimit)
		defer cancel()
		_, err := storeCount.DoContext(limited, s.reader, s.key, s.group) // the next read notices a lost connection
		s.noScripts = err != nil && strings.HasPrefix(err.Error(), "NOPERM")
	}
	return messages, nil
}

// storeCount sets the group to where it is. Redis 7.0 sends the count of a group to replicas and to the append-only file only with XGROUP, so
// it would be too low after a restart, and look like a gap. At the end of the stream, the script corrects a count that is too low already.
var storeCount = redis.NewScript(1, `
local function properties(list)
	local all = {}
	for i = 1, #list, 2 do all[list[i]] = list[i + 1] end
	return all
end
local stream = properties(redis.call('XINFO', 'STREAM', KEYS[1]))
for _, group in ipairs(redis.call('XINFO', 'GROUPS', KEYS[1])) do
	group = properties(group)
	local id = group['last-delivered-id']
	local count = id == stream['last-generated-id'] and stream['entries-added'] or group['entries-read']
	if group.name == ARGV[1] and count then
		redis.call('XGROUP', 'SETID', KEYS[1], ARGV[1], id, 'ENTRIESREAD', string.format('%d', count))
	end
end`)

// rewind undoes the read of entries after a gap, so that the next run notices the gap too.
func (s *stream) rewind(ctx context.Context, to offset, read []broker.Message) error {
	ack := []any{"XACK", s.key, s.group, none} // it needs at least one id
	for _, m := range read {
		ack = append(ack, m.Place.(entry).ID)
	}
	_, err := s.atomically(ctx, append([]any{"XGROUP"}, s.setID(to)...), ack)
	return err
}
