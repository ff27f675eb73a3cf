package redis

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/internal/value/stability"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// Values of the option side.
const (
	leftSide  = "left"
	rightSide = "right"
)

var urlOption = catalog.Option{Name: "url", Type: catalog.Text, Required: true, Doc: "the server, such as `redis://:$secret:REDIS_PASSWORD@host:6379/0`; `rediss://` encrypts the connection"}

var label = stability.Label{Level: stability.Stable, TestedAgainst: "Redis 7.0"}

// Definitions returns the components of the package.
func Definitions() []catalog.Definition {
	return []catalog.Definition{spoutDefinition(), boltDefinition()}
}

func spoutDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "redis", Kind: gstorm.SpoutKind, Doc: "reads a Redis stream, list or channel",
		Stability: label,
		Traits:    trait.Set{trait.LoadsStream, trait.Grouped, trait.Rewinds},
		Details: "An entry of a stream is a JSON object of its fields, whose values are strings; with `value`, the message is that field alone. Exactly one of `stream`, `list` and `channel` is given. The tasks share a stream or a list; of a channel only the first one reads. An entry that is not valid UTF-8 is an invalid message, unless `value` and `format: bytes` read it. " +
			"A changed key or number of tasks takes effect: the tasks take over the pending messages of former tasks. A second run with the same group waits until the first one ends, or 3 seconds after its crash; the key `KEY:GROUP:TASK:owner` is the lease. Runs that read a stream with `--state` need none. " +
			"Needs Redis 6.2 or later. A Redis Cluster with several shards is refused, except for channels.",
		Options: slices.Concat([]catalog.Option{
			urlOption,
			{Name: "stream", Type: catalog.Text, Doc: "key of a stream, which is read by a consumer group"},
			{Name: "list", Type: catalog.Text, Doc: "key of a list, from which elements are taken. Until they are processed they are kept in the lists `KEY:GROUP:TASK`"},
			{Name: "channel", Type: catalog.Text, Doc: "name of a channel (pub/sub), or a pattern such as `orders.*`"},
			{Name: "group", Type: catalog.Text, Doc: "the consumer group; the default is `TOPOLOGY-COMPONENT`"},
			broker.StartOption("where a new group begins to read a stream: at the `first` entry, or at `new` ones"),
			{Name: "value", Type: catalog.Text, Doc: "field of a stream's entries that has the message"},
			{Name: "side", Type: catalog.Text, Default: leftSide, Choices: []string{leftSide, rightSide}, Doc: "from which side of the list to take: `left` if producers use RPUSH, `right` if they use LPUSH"},
		}, codec.Options()),
		Streams: codec.Streams(""),
		Promise: "Streams and lists: " + strings.ToLower(broker.Promise[:1]) + broker.Promise[1:] + " Channels: at most once, because Redis sends a message only to current subscribers." +
			broker.LogPromise + " That holds for streams, which only the first task reads then." + broker.GapPromise +
			" That is checked with each read, and needs Redis 7. Without `--state`, trimming of unread entries is the same error, except in a stream on which XDEL was ever used, and so is a stream that is deleted during the run.",
		Example: `{url: "redis://localhost", stream: orders, format: json, fields: [user, amount]}`,
		Make: func(v catalog.Values, _ []gstorm.Fields) (catalog.Made, error) {
			err := checkURL(v)
			var client func() broker.Client
			sources := 0
			for name, given := range map[string]func() broker.Client{
				"stream":  func() broker.Client { return &stream{connection: connection{values: v}, key: v.Text("stream")} },
				"list":    func() broker.Client { return &list{connection: connection{values: v}} },
				"channel": func() broker.Client { return &channel{connection: connection{values: v}} },
			} {
				if v.Text(name) != "" {
					sources++
					client = given
				}
			}
			if sources != 1 {
				err = errors.Join(err, fmt.Errorf("it needs exactly one of the options stream, list and channel, and has %d", sources))
			}
			if v.Has("value") && !v.Has("stream") {
				err = errors.Join(err, errors.New("the option value needs the option stream"))
			}
			made, wrong := broker.Make(v, nil, client)
			if v.Text("channel") != "" {
				made = made.Guarantees(gstorm.AtMostOnce)
			}
			return made, errors.Join(err, wrong)
		},
	}
}

func boltDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "redis", Kind: gstorm.BoltKind, Doc: "runs a Redis command for each tuple",
		Stability: label,
		Traits:    trait.Set{trait.Sink},
		Details:   "In each part of the command, `{name}` stands for the value of a field: a string or bytes as they are, null as an empty string, anything else as JSON; `{{` is a brace. A value is always one part of the command, or of one, whatever is in it. Examples: `[XADD, totals, '*', user, '{user}', sum, '{sum}']`, `[RPUSH, queue, '{line}']`, `[PUBLISH, news, '{text}']`, `[HINCRBY, counts, '{word}', '1']`. A Redis Cluster with several shards is refused, except for `PUBLISH` without `--state`.",
		Options: []catalog.Option{
			urlOption,
			{Name: "command", Type: catalog.Texts, Required: true, Doc: "the command's name and arguments"},
			{Name: "on_delete", Type: catalog.Texts, Doc: "the command for a tuple whose field `operation` is `delete`. A table of SQL with a `PRIMARY KEY` derives it from `SET`, `HSET`, `SADD` and `ZADD`"},
		},
		Promise: "At least once. Acks tuples when Redis has run their commands; all waiting ones are sent at once. A tuple whose command is refused fails alone." +
			broker.WriterPromise + ": the hash `gstorm_commits` records the written batches. A command that runs a script, such as `EVAL`, is run at least once.",
		Example: `{url: "redis://localhost", command: [HSET, totals, "{word}", "{count}"]}`,
		Make: func(v catalog.Values, inputs []gstorm.Fields) (catalog.Made, error) {
			arguments := v.Texts("command")
			templates, invalid := parseCommand(v, "command", inputs)
			onDelete, wrong := parseCommand(v, "on_delete", inputs)
			err := errors.Join(checkURL(v), invalid, wrong, checkOnDelete(v, inputs))
			made := catalog.Made{NewBolt: func() gstorm.Bolt {
				w := &writer{connection: connection{values: v}, command: templates, onDelete: onDelete}
				if len(arguments) == 0 || runsScript([]any{arguments[0]}) || strings.Contains(arguments[0], "{") { // a field may name a script
					return broker.NewSink(w)
				}
				return broker.NewRecordSink(w)
			}}
			if len(arguments) > 0 && runsScript([]any{arguments[0]}) {
				made = made.Guarantees(gstorm.AtLeastOnce)
			}
			return made, err
		},
	}
}

// parseCommand returns the parts of the command in an option.
func parseCommand(v catalog.Values, option string, inputs []gstorm.Fields) (parts []*broker.Template, err error) {
	arguments := v.Texts(option)
	if len(arguments) == 1 && strings.Contains(arguments[0], " ") {
		err = errors.New("option " + option + " must be a list, such as [RPUSH, queue, '{line}']")
	}
	for _, text := range arguments {
		part, wrong := broker.ParseTemplate(option, text, inputs)
		parts, err = append(parts, part), errors.Join(err, wrong)
	}
	return parts, err
}

func checkOnDelete(v catalog.Values, inputs []gstorm.Fields) error {
	arguments := v.Texts("on_delete")
	switch {
	case len(arguments) == 0:
		return nil
	case runsScript([]any{arguments[0]}) || strings.Contains(arguments[0], "{"):
		return errors.New("option on_delete must name a plain command: give a script in the option command the argument {operation}")
	}
	return catalog.CheckFields("on_delete", []string{"operation"}, inputs)
}
