package job

import (
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// flinkFormats are the formats of the built-in components for Flink's names. Those that begin with debezium have changes.
var flinkFormats = map[string]string{"protobuf": "protobuf", "avro-confluent": "avro", "debezium-json": "json", "debezium-avro-confluent": "avro"}

// hasEnvelope reports whether the messages of a table are change events.
func (o options) hasEnvelope() bool {
	return o["envelope"] != nil || strings.HasPrefix(o.text("format"), "debezium-")
}

// messageFormat changes Flink's name of a format, and its options, into those of the built-in components.
func (c *compiler) messageFormat(t *syntax.Table, o options, reading bool) {
	format := o.text("format")
	if o.hasEnvelope() {
		o.readEnvelope(t, reading)
	}
	if flinkFormats[format] == "" {
		if strings.HasPrefix(format, "debezium-") {
			syntax.Fail(t.Name.At, "the format %s is not supported, but debezium-json and debezium-avro-confluent", format)
		}
		return
	}
	o["format"] = flinkFormats[format]
	for _, name := range slices.Sorted(maps.Keys(o)) {
		own, is := strings.CutPrefix(strings.TrimPrefix(name, "value."), format+".")
		if !is {
			continue
		}
		switch text := o.takeText(name); own {
		case "message-class-name": // of Java, whose package and outer class need not be those of the schema
			o["message_type"] = text[strings.LastIndexAny(text, ".$")+1:]
		case "url", "schema-registry.url":
			o["registry"] = text
		case "schema", "schema-registry.schema":
			o["schema"] = text
		case "bearer-auth.token":
			o["registry_token"] = text
		case "bearer-auth.credentials-source":
			if text != "STATIC_TOKEN" {
				syntax.Fail(t.Name.At, "%s can only be STATIC_TOKEN", name)
			}
		case "ssl.truststore.location", "ssl.truststore.password", "ssl.keystore.location", "ssl.keystore.password":
			syntax.Fail(t.Name.At, "the option %s is not supported: name PEM files with 'registry_tls_ca', 'registry_tls_cert' and 'registry_tls_key'", name)
		case "subject", "schema-registry.subject":
			if !reading {
				o["schema_subject"] = text
			}
		case "ignore-parse-errors":
			if reading && text == "true" {
				o["on_error"] = "skip"
			}
		case "schema-include", "timestamp-format.standard": // each message shows them
		case "read-default-values":
			if text != "true" {
				syntax.Fail(t.Name.At, "%s can only be true: fields without presence are read as their default values", name)
			}
		default:
			syntax.Fail(t.Name.At, "the option %s is not supported", name)
		}
	}
	if format == "protobuf" && o["schema"] == nil && o["registry"] == nil {
		syntax.Fail(t.Name.At, "the format protobuf can't read classes of Java: add the option 'schema' with a .proto file or a descriptor set, or 'registry'")
	}
	if !reading && o["registry"] != nil { // the reader's schema is for the queries that read the table
		delete(o, "schema")
	}
	if file := o.text("schema"); file != "" && !strings.ContainsAny(file, `{["$`) {
		o["schema"] = c.env.path(file, false)
	}
	if !reading && o["registry"] != nil && o["schema_subject"] == nil && o["topic"] != nil {
		o["schema_subject"] = o.text("topic") + "-value" // Confluent's default
	}
}

// readEnvelope sets the options of a spout that reads change events.
func (o options) readEnvelope(t *syntax.Table, reading bool) {
	switch connector := optionsOf(t).text("connector"); {
	case !reading:
		syntax.Fail(t.Name.At, "writing change events of Debezium to %s is not supported: use the connector %s", t.Name.Text, upsertKafka)
	case connector == upsertKafka:
		syntax.Fail(t.Name.At, "change events of Debezium can't be read with the connector %s: use kafka", connector)
	case connector == "filesystem" && tasksOf(t, scanTasksOption) > 1:
		syntax.Fail(t.Name.At, "%s has one task, because its changes have an order: remove '%s'", t.Name.Text, scanTasksOption)
	}
	if o["change_fields"] != nil || o["primary_key"] != nil {
		syntax.Fail(t.Name.At, "%s takes no option change_fields or primary_key: its PRIMARY KEY says which rows change", t.Name.Text)
	}
	o["envelope"], o["primary_key"] = "debezium", keyOf(t)
	o["change_fields"] = []string{Operation, rowkind.UnchangedColumns}
}

// keyOf returns the columns of a table's primary key, as the columns are spelled.
func keyOf(t *syntax.Table) (key []string) {
	for _, column := range t.Columns {
		if slices.ContainsFunc(t.Key, func(name syntax.Name) bool { return strings.EqualFold(name.Text, column.Name.Text) }) {
			key = append(key, column.Name.Text)
		}
	}
	return key
}
