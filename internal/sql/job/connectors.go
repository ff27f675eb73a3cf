package job

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/sample"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// options are those after WITH. The built-in component gets all that were not taken, and checks them.
type options map[string]any

// spelled matches the strings that may stand for a boolean or a number, because Flink has all options in quotes.
var spelled = regexp.MustCompile(`^(true|false|\d+(\.\d+)?)$`)

// aliases are Flink's names for options.
var aliases = map[string]string{
	"connector.type": "connector", "connector.path": "path", "format.type": "format", "value.format": "format", "csv.field-delimiter": "separator",
	"properties.bootstrap.servers": "brokers", "properties.group.id": "group", "table-name": "table",
}

func optionsOf(t *syntax.Table) options {
	o := options{}
	for _, option := range t.Options {
		name := option.Name.Text
		if alias := aliases[name]; alias != "" {
			name = alias
		}
		if o[name] != nil {
			syntax.Fail(option.Name.At, "the option %s is there twice", name)
		}
		if o[name] = option.Value; spelled.MatchString(o.text(name)) {
			o[name] = catalog.Spelled(o.text(name))
		}
	}
	return o
}

func (o options) text(name string) string {
	if o[name] == nil {
		return ""
	}
	text, _ := o[name].(string)
	if s, is := o[name].(catalog.Spelled); is {
		return string(s)
	}
	return text
}

func (o options) take(name string) any {
	defer delete(o, name)
	return o[name]
}

func (o options) takeText(name string) string {
	defer delete(o, name)
	return o.text(name)
}

// connector takes the name of a table's connector.
func (o options) connector(t *syntax.Table) string {
	name := o.takeText("connector")
	if name == "" {
		syntax.Fail(t.Name.At, "%s needs WITH ('connector' = ...), such as 'filesystem', 'kafka', 'postgres' or 'print'", t.Name.Text)
	}
	if brokers := o.text("brokers"); brokers != "" {
		o["brokers"] = strings.Split(brokers, ",")
	}
	return name
}

// file takes the path and format of the connector filesystem. Without a format, the path's ending says it.
func (o options) file(t *syntax.Table) (path, format string) {
	if path, format = strings.TrimPrefix(o.takeText("path"), "file://"), o.takeText("format"); path == "" {
		syntax.Fail(t.Name.At, "%s needs the option 'path'", t.Name.Text)
	}
	if ending := strings.ToLower(filepath.Ext(strings.TrimSuffix(strings.TrimSuffix(path, ".gz"), ".zst"))); format == "" {
		if format = "json"; ending == ".csv" || ending == ".tsv" {
			format = "csv"
		}
	}
	if format != "json" && format != "csv" {
		syntax.Fail(t.Name.At, "the format %s is not supported for files, but json and csv", format)
	}
	return path, format
}

// bare returns the name of a column as the spout csv compares it.
var bare = strings.NewReplacer(" ", "", "_", "", "-", "").Replace

// decimal has the spout csv read the numbers of a table, if they have commas. Otherwise the query converts the cells, so that
// a bad one is a dead letter.
func (o options) decimal(file *sample.File, t *syntax.Table) {
	commas := slices.ContainsFunc(file.Numbers, func(name string) bool { return strings.Contains(fmt.Sprint(file.Samples[name]), ",") })
	if o["decimal"] == nil && (file.Decimal == "comma" || commas && file.Decimal != "") {
		o["decimal"] = file.Decimal
	}
	var numbers []string
	for _, c := range t.Columns {
		if c.Type.Kind.Numeric() && c.Computed == nil {
			numbers = append(numbers, c.Name.Text)
		}
	}
	if (commas || o["decimal"] != nil) && o["numbers"] == nil && numbers != nil {
		o["numbers"] = numbers
	}
}

// traits returns what a table's connector says about it.
func (c *compiler) traits(t *syntax.Table) planner.Table {
	o := optionsOf(t)
	connector := o.connector(t)
	traits := planner.Table{
		Changes: connector == "postgres_changes",
		Bounded: slices.Contains([]string{"filesystem", "csv", "json_lines", "lines"}, connector) && fmt.Sprint(o["follow"]) != "true" && o.text("path") != "-",
	}
	if traits.Changes && t.Key == nil {
		syntax.Fail(t.Name.At, "%s has changes, so it needs the PRIMARY KEY by which they replace and delete rows", t.Name.Text)
	}
	return traits
}

// source returns the subscription to a table, and adds its spout if it is the first.
func (c *compiler) source(in planner.Input) gstorm.Input {
	t := in.Table
	if _, exists := c.sources[t]; !exists {
		c.sources[t] = from(c.addSpout(t))[0]
	}
	if in.Static {
		spout := c.component(c.sources[t].From)
		spout.Config = spout.Config.Merge(gstorm.Config{gstorm.TimeStatic: true})
	}
	return c.sources[t]
}

// notInIDs matches what the IDs of components do not have.
var notInIDs = regexp.MustCompile(`[^\pL\pN_]+`)

func (c *compiler) addSpout(t *planner.Table) (id string) {
	var fields, metadata []string
	for _, column := range t.Columns {
		if column.Metadata != "" {
			metadata = append(metadata, column.Metadata)
		} else if column.Computed == nil {
			fields = append(fields, column.Name.Text)
		}
	}
	id = t.Name.Text
	var builtin string
	var o options
	if file := c.files[t]; file != nil {
		id, _, _ = strings.Cut(filepath.Base(id), ".")
		builtin, o = file.Builtin, options{"path": file.path}
		o.decimal(file.File, t.Table)
	} else {
		o = optionsOf(t.Table)
		builtin = c.spoutOf(t, o, fields)
	}
	if t.Changes && !slices.Contains(metadata, Operation) {
		metadata = append(metadata, Operation)
	}
	if !slices.Contains([]string{"lines", "stdin", "generate"}, builtin) && o.text("format") != "text" { // these name their fields themselves
		o["fields"] = fields
	}
	if metadata != nil {
		o["metadata"] = metadata
	}
	id = c.unique(cmp.Or(strings.Trim(notInIDs.ReplaceAllString(id, "_"), "_"), "file"))
	config := gstorm.Config{}
	if t.Watermark != nil {
		field, format, lag, err := planner.EventTime(t.Table)
		if err != nil {
			panic(err) // a *syntax.Error
		}
		if config[gstorm.TimeField], config[gstorm.TimeLag] = field, float64(lag)/value.Second; format != "" {
			config[gstorm.TimeFormat] = format
		}
	}
	c.add(gstorm.SpoutKind, id, builtin, o, t.Name.At).Config = config
	return id
}

// spoutOf returns the built-in spout of a declared table, and changes the options for it.
func (c *compiler) spoutOf(t *planner.Table, o options, fields []string) string {
	switch connector := o.connector(t.Table); connector {
	case "filesystem":
		path, format := o.file(t.Table)
		o["path"] = c.env.path(path)
		if format == "json" {
			return "json_lines"
		}
		// Flink's files have no header. If the first row names none of the columns, it is data.
		if file, err := sample.Look(o.text("path"), format); err == nil && o["header"] == nil {
			o["header"] = slices.ContainsFunc(file.Fields, func(name string) bool {
				return slices.ContainsFunc(fields, func(field string) bool { return strings.EqualFold(bare(name), bare(field)) })
			})
			o.decimal(file, t.Table)
		}
		return "csv"
	case "kafka":
		if topic := o.takeText("topic"); topic != "" {
			o["topics"] = strings.Split(topic, ";")
		}
		if mode := o.takeText("scan.startup.mode"); mode != "" {
			start := map[string]string{"earliest-offset": "first", "group-offsets": "first", "latest-offset": "new"}[mode]
			if o["start"] = start; start == "" {
				syntax.Fail(t.Name.At, "the scan.startup.mode %s is not supported, but earliest-offset, group-offsets and latest-offset", mode)
			}
		}
		if o["format"] == nil {
			o["format"] = "json"
		}
		return connector
	case "print", "blackhole":
		syntax.Fail(t.Name.At, "%s can only be written, because its connector is %s", t.Name.Text, connector)
	case "faker", "datagen", "jdbc", "upsert-kafka", "nexmark":
		syntax.Fail(t.Name.At, "reading from the connector %s is not supported: use filesystem, kafka, or the name of a built-in spout", connector)
	default:
		return connector
	}
	return ""
}

// insert adds the bolts of an INSERT, and returns the ID of the one that emits its result.
func (c *compiler) insert(s *syntax.Statement, p *planner.Plan) string {
	name := s.Insert.Table
	t := c.catalog.Tables[strings.ToLower(name.Text)]
	if t == nil && c.env.Stream != nil && c.catalog.Views[strings.ToLower(name.Text)] == nil {
		if c.unique(name.Text) != name.Text || s.Insert.Columns != nil {
			syntax.Fail(name.At, "INSERT INTO %s needs a CREATE TABLE, or the name of a new component without columns", name.Text)
		}
		return c.run(s, p, name.Text)
	}
	if t == nil || t.Options == nil {
		syntax.Fail(name.At, "there is no table %s to insert into%s", name.Text, syntax.Meant(name.Text, slices.Sorted(maps.Keys(c.catalog.Tables))))
	}
	id, sink := c.run(s, p, t.Name.Text+".sql"), t.Name.Text+".sink"
	o := optionsOf(t.Table)
	builtin := c.sinkOf(t.Table, o, p, name.At)
	switch earlier := c.component(sink); {
	case builtin == "":
	case earlier == nil:
		c.add(gstorm.BoltKind, sink, builtin, o, t.Name.At).Inputs = from(id)
	case p.Updating || slices.ContainsFunc(c.Results, func(r Result) bool { return r.Plan.Updating && r.Component == earlier.Inputs[0].From }):
		syntax.Fail(name.At, "several INSERTs into %s are not supported if one updates: combine them by UNION ALL", name.Text)
	default:
		earlier.Inputs = append(earlier.Inputs, from(id)...)
	}
	return id
}

// sinkOf returns the built-in bolt of a table, and changes the options for it; "": it needs none.
func (c *compiler) sinkOf(t *syntax.Table, o options, p *planner.Plan, at int) string {
	connector := o.connector(t)
	if t.Partitioned != nil && connector != "blackhole" {
		syntax.Fail(t.Partitioned[0].At, "PARTITIONED BY is not supported: the sink writes one file, which max_bytes and max_age roll")
	}
	switch connector {
	case "blackhole":
		return ""
	case "print":
		o["path"], o["format"] = "-", "json"
		return "file"
	case "filesystem":
		o["path"], o["format"] = o.file(t)
		return "file"
	case "postgres", "sqlite":
		if t.Key == nil && p.Updating {
			syntax.Fail(at, "the result updates, so %s needs a PRIMARY KEY by which its rows are replaced and deleted", t.Name.Text)
		}
		if t.Key != nil {
			o["upsert"], o["changes"] = keyNames(p), p.Updating
		}
	case "kafka":
		delete(o, "scan.startup.mode") // for reading
		delete(o, "group")
	case "jdbc", "upsert-kafka":
		syntax.Fail(t.Name.At, "writing to the connector %s is not supported: use postgres, sqlite, kafka, or the name of another built-in bolt", connector)
	}
	return connector
}
