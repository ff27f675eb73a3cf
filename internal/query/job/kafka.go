package job

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// upsertKafka is the connector of a topic in which a message replaces the one with its key, and a tombstone deletes it.
const upsertKafka = "upsert-kafka"

// keySuffix follows the ID of a query in that of the bolt that adds the keys of its messages.
const keySuffix = ".key"

// startupMillis is Flink's option with the time at which a table begins.
const startupMillis = "scan.startup.timestamp-millis"

// readKafka changes Flink's options into those of the spout kafka.
func (o options) readKafka(t *syntax.Table) {
	if topic := o.takeText("topic"); topic != "" {
		o["topics"] = strings.Split(topic, ";")
	} else if pattern := o.takeText("topic-pattern"); pattern != "" {
		o["topics"] = []string{"/" + pattern + "/"}
	}
	o.readStartup(t)
	delete(o, "compression") // for writing
	if o.hasEnvelope() {
		o.readWhole()
	}
	if mode := o.takeText("scan.bounded.mode"); mode == "latest-offset" {
		o["stop_at_end"] = true
	} else if mode != "" && mode != "unbounded" {
		syntax.Fail(t.Name.At, "the scan.bounded.mode %s is not supported, but latest-offset", mode)
	}
	if o.takeText("key.fields") != "" { // the value has them too
		delete(o, "key.format")
	}
	if o["format"] == nil {
		o["format"] = "json"
	}
}

// readStartup changes Flink's scan.startup options. Its mode timestamp ignores the group's offsets, as earliest-offset does.
func (o options) readStartup(t *syntax.Table) {
	mode, millis := o.takeText("scan.startup.mode"), o.takeText(startupMillis)
	if mode == "timestamp" {
		n, err := strconv.ParseInt(millis, 10, 64)
		if err != nil {
			syntax.Fail(t.Name.At, "the scan.startup.mode timestamp needs %s, with milliseconds since 1970", startupMillis)
		}
		o["start_time"] = time.UnixMilli(n).UTC().Format(time.RFC3339Nano)
	} else if millis != "" {
		syntax.Fail(t.Name.At, "%s needs 'scan.startup.mode' = 'timestamp'", startupMillis)
	}
	if mode == "" {
		return
	}
	start := map[string]string{"earliest-offset": "earliest", "timestamp": "earliest", "group-offsets": "first", "latest-offset": "new"}[mode]
	if o["start"] = start; start == "" {
		syntax.Fail(t.Name.At, "the scan.startup.mode %s is not supported, but earliest-offset, group-offsets, latest-offset and timestamp", mode)
	}
}

// readWhole has a table with changes begin at its first message, unless the user has chosen a start. The later changes alone are no table.
func (o options) readWhole() {
	if o["start"] == nil {
		o["start"] = "earliest"
	}
}

// keyIsJSON takes the option key.format, and reports whether a key is an object of its columns. Otherwise it is the text of the only one.
func (o options) keyIsJSON(t *syntax.Table, columns int) bool {
	format := o.takeText("key.format")
	if format != "" && format != "json" && (format != "raw" || columns != 1) {
		syntax.Fail(t.Name.At, "the key.format %s is not supported here, but json, or raw for a key of one column", format)
	}
	return format != "raw"
}

// readUpserts sets the options of a spout that reads upsert-kafka, and returns its metadata.
func (o options) readUpserts(t *syntax.Table, metadata []string) []string {
	o.readWhole()
	if o.keyIsJSON(t, len(t.Key)) {
		o["key_format"] = "json"
	}
	for _, name := range []string{"key", "tombstone"} {
		if i := slices.IndexFunc(t.Columns, func(c syntax.Column) bool { return c.Name.Text == name && c.Metadata == "" && c.Computed == nil }); i >= 0 {
			syntax.Fail(t.Columns[i].Name.At, "reading a column with the name %s from %s is not supported", name, upsertKafka)
		}
		if !slices.Contains(metadata, name) {
			metadata = append(metadata, name)
		}
	}
	return metadata
}

// changesOf adds the bolt that makes changes of the messages of upsert-kafka, and returns its ID. Key columns are read from the key.
func (c *compiler) changesOf(t *planner.Table, spout string, fields []string, json bool) string {
	var items []string
	for _, field := range fields {
		item := syntax.Quote(field)
		if slices.ContainsFunc(t.Key, func(name syntax.Name) bool { return strings.EqualFold(name.Text, field) }) {
			if json {
				item = "m.`key`." + item + " AS " + item
			} else {
				item = "`key` AS " + item
			}
		}
		items = append(items, item)
	}
	items = append(items, "CASE WHEN tombstone THEN 'delete' ELSE 'update' END AS "+Operation)
	return c.mapping(spout+".changes", spout, fields, items, t.Name.At)
}

// writeKafka changes Flink's options into those of the bolt kafka. It returns the component with the messages for the result of query.
func (c *compiler) writeKafka(t *syntax.Table, o options, p *planner.Plan, query string, upserts bool) string {
	for _, name := range []string{"scan.startup.mode", startupMillis, "start_time", "scan.bounded.mode", "group"} { // for reading
		delete(o, name)
	}
	var key []string
	if names := o.takeText("key.fields"); upserts {
		key = keyNames(p)
	} else if names != "" {
		key = strings.Split(names, ";")
	} else {
		return query
	}
	fields, pairs := columnNames(p), []string{}
	for _, name := range key {
		if !slices.Contains(fields, name) {
			syntax.Fail(t.Name.At, "key.fields: %s has no column %s%s", t.Name.Text, name, syntax.Meant(name, fields))
		}
		pairs = append(pairs, fmt.Sprintf("'%s' VALUE %s", strings.ReplaceAll(name, "'", "''"), syntax.Quote(name)))
	}
	items := []string{"*", "JSON_OBJECT(" + strings.Join(pairs, ", ") + ") AS `message key`"}
	if !o.keyIsJSON(t, len(key)) {
		items[1] = syntax.Quote(key[0]) + " AS `message key`"
	}
	if p.Updating {
		fields = append(fields, Operation)
	}
	if o["key"], o["fields"] = rowkind.MessageKey, fields; upserts {
		deletes := "FALSE"
		if p.Updating {
			deletes = Operation + " = 'delete'"
		}
		o["fields"], o["tombstone"], items = columnNames(p), "message deletes", append(items, deletes+" AS `message deletes`")
	}
	return c.mapping(query+keySuffix, query, fields, items, t.Name.At)
}

// mapping adds a bolt that selects items from each tuple of a component, which is the table m, and returns its ID.
func (c *compiler) mapping(id, source string, fields, items []string, at int) string {
	var columns []string
	for _, field := range fields {
		columns = append(columns, syntax.Quote(field)+" ANY")
	}
	statements := []string{"CREATE TABLE m (" + strings.Join(columns, ", ") + ")", "SELECT " + strings.Join(items, ", ") + " FROM m"}
	c.add(gstorm.BoltKind, id, Builtin, options{"sql": statements}, at).Inputs = from(source)
	return id
}
