package redis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/gomodule/redigo/redis"
)

const (
	// none is the id before that of the first entry.
	none = "0-0"
	// unknown is a count that the server does not report. Redis 6 reports none.
	unknown = -1
)

// offset is how far a stream was read. Ids are not consecutive, so only the count shows whether trimming has removed unread entries.
type offset struct {
	ID    string `json:"id"`
	Count int64  `json:"count"` // of the entries that were ever added up to ID, or unknown
}

// arguments returns the offset as XGROUP takes it.
func (o offset) arguments() []any {
	if o.Count == unknown {
		return []any{o.ID}
	}
	return []any{o.ID, "ENTRIESREAD", o.Count}
}

// extent is what XINFO STREAM reports.
type extent struct {
	first, last    string // ids of the first entry that is left, and of the last one that was added
	deleted        string // the highest id that XDEL has removed
	added, removed int64  // numbers of entries, or unknown
}

func parseExtent(answer any, err error) (extent, error) {
	about, err := properties(answer, err)
	e := extent{first: about["recorded-first-entry-id"], last: about["last-generated-id"], deleted: about["max-deleted-entry-id"], added: count(about["entries-added"]), removed: unknown}
	if e.added != unknown {
		e.removed = e.added - count(about["length"])
	}
	return e, err
}

// trimmed reports whether all entries up to an id are known to be removed.
func (e extent) trimmed(id string) bool {
	return e.added != unknown && (e.added == e.removed || compare(e.first, id) > 0)
}

// gap says which entries after an offset were trimmed; "": none, or that is unknown.
func (e extent) gap(at offset) string {
	if at.Count == unknown || !e.trimmed(at.ID) || e.removed <= at.Count {
		return ""
	}
	return fmt.Sprintf("%d entries after %s were removed before they were read (XTRIM or MAXLEN)", e.removed-at.Count, at.ID)
}

// replaced says why the stream can't be the one of an offset; "": it can be.
func (e extent) replaced(at offset) string {
	switch {
	case compare(e.last, at.ID) < 0:
		return fmt.Sprintf("the stream was read up to entry %s, and now ends at %s, because it was created again", at.ID, e.last)
	case e.added != unknown && (e.added < at.Count || e.trimmed(at.ID) && e.removed < at.Count):
		return fmt.Sprintf("the stream was read up to entry %s, and was then deleted and created again", at.ID)
	}
	return ""
}

// groupOffset returns the offset of the group in the answer of XINFO GROUPS.
func (s *stream) groupOffset(answer any, err error) (offset, error) {
	groups, err := redis.Values(answer, err)
	if err != nil {
		return offset{}, err
	}
	for _, g := range groups {
		if about, err := properties(g, nil); err != nil || about["name"] == s.group {
			return offset{about["last-delivered-id"], count(about["entries-read"])}, err
		}
	}
	return offset{}, errNoGroup
}

// errNoGroup says that the stream or its group does not exist. Connect handles that.
var errNoGroup = errors.New("the stream or its group was deleted")

// atomically runs commands in a transaction, so that no trimming comes between them, and returns their answers.
func (s *stream) atomically(ctx context.Context, commands ...[]any) ([]any, error) {
	for _, command := range slices.Concat([][]any{{"MULTI"}}, commands) {
		if err := s.reader.Send(command[0].(string), command[1:]...); err != nil {
			return nil, err
		}
	}
	answers, err := redis.Values(s.do(ctx, s.reader, "EXEC"))
	if err != nil && strings.HasPrefix(err.Error(), "OOM") { // a full server queues no commands, but it adds no entries either
		answers = make([]any, len(commands))
		for i, command := range commands {
			if answers[i], err = s.do(ctx, s.reader, command[0].(string), command[1:]...); err != nil {
				return nil, err
			}
		}
	}
	for _, answer := range answers {
		if failed, ok := answer.(redis.Error); ok {
			return nil, explain(failed)
		}
	}
	return answers, err
}

// properties returns the strings and integers of an answer that has names and values in turn.
func properties(answer any, err error) (map[string]string, error) {
	list, err := redis.Values(answer, err)
	if err != nil {
		return nil, err
	}
	texts := map[string]string{}
	for i := 0; i+1 < len(list); i += 2 {
		name, err := redis.String(list[i], nil)
		if err != nil {
			return nil, err
		}
		switch value := list[i+1].(type) {
		case []byte:
			texts[name] = string(value)
		case int64:
			texts[name] = strconv.FormatInt(value, 10)
		}
	}
	return texts, nil
}

// count returns the number in a property, or unknown.
func count(property string) int64 {
	n, err := strconv.ParseInt(property, 10, 64)
	if err != nil {
		return unknown
	}
	return n
}

// compare compares the ids of two entries, such as 1700000000000-1. An empty one is the lowest.
func compare(a, b string) int { return slices.Compare(numbers(a), numbers(b)) }

func numbers(id string) []uint64 {
	milliseconds, count, _ := strings.Cut(id, "-")
	first, _ := strconv.ParseUint(milliseconds, 10, 64) // Redis writes nothing else
	second, _ := strconv.ParseUint(count, 10, 64)
	return []uint64{first, second}
}
