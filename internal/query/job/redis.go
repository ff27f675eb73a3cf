package job

import (
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/sql/planner"
)

// deleteInRedis gives a sink with a primary key the command for deleted rows, unless the user handles these.
func (c *compiler) deleteInRedis(o options, p *planner.Plan, at int) {
	command := plan.Names(o["command"])
	if o["on_delete"] != nil || readsOperation(command) {
		return
	}
	if inverse := deleteCommand(command, columnNames(p), keyNames(p)); inverse != nil {
		o["on_delete"] = inverse
		return
	}
	c.warn(at, "the command also runs for deleted rows, so Redis does not hold this table",
		"use SET, HSET, SADD or ZADD with exactly the primary key in the name of the key or member, or set 'on_delete'")
}

func readsOperation(command []string) bool {
	return slices.ContainsFunc(command, func(part string) bool { return strings.Contains(part, "{"+Operation+"}") })
}

// deleteCommand returns the command that removes what a command has stored for a row; nil: there is none. fields are those of the
// row, of which key identifies it.
func deleteCommand(command, fields, key []string) []string {
	if len(command) < 3 || readsOperation(command) {
		return nil
	}
	// A place that other fields have a part in would move with an update, and one without the whole key is shared with other rows.
	isOwn := func(place ...string) bool {
		text := strings.ReplaceAll(strings.Join(place, " "), "{{", "")
		return !slices.ContainsFunc(fields, func(field string) bool { return strings.Contains(text, "{"+field+"}") != slices.Contains(key, field) })
	}
	name, target := strings.ToUpper(command[0]), command[1]
	var members []string
	switch name {
	case "SET", "SETEX", "PSETEX":
		if isOwn(target) {
			return []string{"DEL", target}
		}
		return nil
	case "HSET", "HMSET":
		name = "HDEL"
		for pair := range slices.Chunk(command[2:], 2) {
			members = append(members, pair[0])
		}
	case "SADD":
		name, members = "SREM", command[2:]
	case "ZADD":
		name, members = "ZREM", command[len(command)-1:]
	default:
		return nil
	}
	if slices.ContainsFunc(members, func(member string) bool { return !isOwn(target, member) }) {
		return nil
	}
	return append([]string{name, target}, members...)
}
