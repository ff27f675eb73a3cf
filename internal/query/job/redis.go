package job

import (
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/syntax"
)

// deleteInRedis gives a sink with a primary key the command for deleted rows, unless the user handles these.
func (c *compiler) deleteInRedis(o options, p *planner.Plan, at int) {
	command, fields, key := plan.Names(o["command"]), columnNames(p), keyNames(p)
	if o["on_delete"] != nil {
		named := fieldsIn(plan.Names(o["on_delete"]), fields)
		if slices.ContainsFunc(named, func(field string) bool { return !slices.Contains(key, field) }) {
			syntax.Fail(at, "an update of a column that on_delete names would leave its old entry in Redis: declare PRIMARY KEY (%s)", strings.Join(named, ", "))
		}
		return
	}
	if readsOperation(command) {
		return
	}
	if inverse := deleteCommand(command, fields, key); inverse != nil {
		o["on_delete"] = inverse
		return
	}
	hint := "use SET, HSET, SADD or ZADD with exactly the primary key in the name of the key or member, or set 'on_delete'"
	if fitting := RedisKey(o, fields); len(fitting) > 0 {
		hint = "declare PRIMARY KEY (" + strings.Join(fitting, ", ") + "), by which the command stores a row"
	}
	c.warn(at, "the command also runs for deleted rows, so Redis does not hold this table", hint)
}

// RedisKey returns those of a row's fields by which a sink redis with some options stores and deletes it; nil: there are none.
func RedisKey(options map[string]any, fields []string) []string {
	if options["on_delete"] != nil {
		return fieldsIn(plan.Names(options["on_delete"]), fields)
	}
	command := plan.Names(options["command"])
	key := fieldsIn(deleteCommand(command, nil, nil), fields)
	if deleteCommand(command, fields, key) == nil {
		return nil
	}
	return key
}

// fieldsIn returns those of some fields that the parts of a command name.
func fieldsIn(parts, fields []string) (named []string) {
	text := strings.ReplaceAll(strings.Join(parts, " "), "{{", "")
	for _, field := range fields {
		if strings.Contains(text, "{"+field+"}") {
			named = append(named, field)
		}
	}
	return named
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
		named := fieldsIn(place, fields)
		return len(named) == len(key) && !slices.ContainsFunc(named, func(field string) bool { return !slices.Contains(key, field) })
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
