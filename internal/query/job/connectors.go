package job

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/model/dbtable"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/query/reloaded"
	"github.com/gstorm/gstorm/internal/query/sample"
	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/sys/fileglob"
	"github.com/gstorm/gstorm/internal/value/rowkind"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// options are those after WITH. The built-in component gets all that were not taken, and checks them.
type options map[string]any

// spelled matches the strings that may stand for a boolean or a number, because Flink has all options in quotes.
var spelled = regexp.MustCompile(`^(true|false|\d+(\.\d+)?)$`)

// aliases are Flink's names for options.
var aliases = map[string]string{
	"connector.type": "connector", "connector.path": "path", "format.type": "format", "value.format": "format", "csv.field-delimiter": "separator",
	"properties.bootstrap.servers": "brokers", "properties.group.id": "group", "properties.compression.type": "compression", "table-name": "table",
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
	delete(o, scanTasksOption)
	delete(o, sinkTasksOption)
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
	if _, isList := o["path"].([]any); isList {
		syntax.Fail(t.Name.At, "the connector filesystem takes one path or pattern: for a list, set 'connector' to 'json_lines' or 'csv'")
	}
	if path, format = strings.TrimPrefix(o.takeText("path"), "file://"), o.takeText("format"); path == "" {
		syntax.Fail(t.Name.At, "%s needs the option 'path'", t.Name.Text)
	}
	if ending := strings.ToLower(filepath.Ext(fileglob.Uncompressed(strings.TrimSuffix(path, "*")))); format == "" {
		if format = "json"; ending == ".csv" || ending == ".tsv" {
			format = "csv"
		} else if ending == ".parquet" {
			format = parquet
		}
	}
	if format != "json" && format != "csv" && format != parquet {
		syntax.Fail(t.Name.At, "the format %s is not supported for files, but json, csv and parquet", format)
	}
	return path, format
}

// bare returns the name of a column as the spout csv compares it.
var bare = strings.NewReplacer(" ", "", "_", "", "-", "").Replace

// declareNumbers tells a spout that reads CSV which columns of a table are numbers.
func (o options) declareNumbers(t *syntax.Table) {
	var numbers []string
	for _, c := range t.Columns {
		if c.Type.Kind.Numeric() && c.Computed == nil {
			numbers = append(numbers, c.Name.Text)
		}
	}
	if numbers != nil {
		o["declared_numbers"] = numbers
	}
}

// traits returns what a table's connector says about it.
func (c *compiler) traits(t *syntax.Table) planner.Table {
	o := optionsOf(t)
	connector := o.connector(t)
	spout := trait.OfSpout(connector)
	traits := planner.Table{
		Changes: spout.Has(trait.Captures) || connector == upsertKafka || o.hasEnvelope(),
		Bounded: (connector == "filesystem" || spout.Has(trait.Files)) && fmt.Sprint(o["follow"]) != "true" && o.text("path") != "-",
	}
	if traits.Changes && t.Key == nil {
		syntax.Fail(t.Name.At, "%s has changes, so it needs the PRIMARY KEY by which they replace and delete rows", t.Name.Text)
	}
	if traits.Changes && slices.ContainsFunc(t.Columns, func(c syntax.Column) bool { return c.Name.Text == Operation && c.Metadata == "" && c.Computed == nil }) {
		syntax.Fail(t.Name.At, "%s has changes, so a column with the name %s is not supported", t.Name.Text, Operation)
	}
	endsAfterOneLoad := readsOnce(t) && o[history.ReloadEveryOption] == nil
	traits.Bounded = traits.Bounded || o.text("scan.bounded.mode") == "latest-offset" || endsAfterOneLoad
	return traits
}

// readsOnce reports whether a table is one of a database or an export in a bucket, of which a query gets the current rows.
func readsOnce(t *syntax.Table) bool {
	o := optionsOf(t)
	spout := trait.OfSpout(o.text("connector"))
	if spout.Has(trait.Objects) {
		return reloaded.Applies(o.text("connector"), o)
	}
	return o.text("connector") == "jdbc" || spout.Has(trait.Scans) || spout.Has(trait.ScansIfOnce) && fmt.Sprint(o["once"]) == "true"
}

// source returns the subscription to a table, and adds its spout if it is the first.
func (c *compiler) source(in planner.Input, p *planner.Plan) gstorm.Input {
	t := in.Table
	if _, exists := c.sources[t]; !exists {
		c.sources[t] = from(c.addSpout(t))[0]
	}
	c.readColumns(t, p)
	if in.Static {
		spout := c.component(c.sources[t].From)
		spout.Config = spout.Config.Merge(gstorm.Config{gstorm.TimeStatic: true})
	}
	return c.sources[t]
}

// notInIDs matches what the IDs of components do not have.
var notInIDs = regexp.MustCompile(`[^\pL\pN_]+`)

// spoutID returns a free ID for the spout of a table or file.
func (c *compiler) spoutID(name string) string {
	return c.unique(cmp.Or(strings.Trim(notInIDs.ReplaceAllString(name, "_"), "_"), "file"))
}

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
		if len(file.Guessed) > 0 {
			o["guess"] = file.Guessed
		}
		if file.Decimal != "" {
			o["decimal"] = file.Decimal
		}
	} else {
		o = optionsOf(t.Table)
		delete(o, replaceOption) // for writing
		c.messageFormat(t.Table, o, true)
		if builtin = c.spoutOf(t, o, fields); builtin == "csv" || o.text("format") == "csv" {
			o.declareNumbers(t.Table)
		}
	}
	upserts := builtin == upsertKafka
	if upserts {
		builtin, metadata = "kafka", o.readUpserts(t.Table, metadata)
	} else if t.Changes && !o.hasEnvelope() && !c.isReloaded(t) {
		for _, name := range []string{Operation, rowkind.TruncatedPartition, rowkind.SnapshotRow, rowkind.UnchangedColumns, rowkind.ServerTime} {
			if !slices.Contains(metadata, name) {
				metadata = append(metadata, name)
			}
		}
	}
	if !trait.OfSpout(builtin).Has(trait.OwnFields) && o.text("format") != "text" { // these name their fields themselves
		o["fields"] = fields
	}
	if builtin == parquet || builtin == "s3" && o["format"] == parquet {
		o["skip"] = slices.Clone(fields) // until a query reads them
	}
	if metadata != nil {
		o["metadata"] = metadata
	}
	if c.completed[t.Table] != "" {
		if o[gstorm.TypesOption] = typesOf(t); trait.OfSpout(builtin).Has(trait.Captures) {
			o[dbtable.Option] = true
		}
	}
	id = c.spoutID(id)
	config := gstorm.Config{}
	if t.HasEventTime() {
		field, format, lag, err := planner.EventTime(t.Table)
		if err != nil {
			panic(err) // a *syntax.Error
		}
		if config[gstorm.TimeField], config[gstorm.TimeLag] = field, float64(lag)/value.Second; format != "" {
			config[gstorm.TimeFormat] = format
		}
		if t.Changes { // a delete has only its key
			config[gstorm.TimeOptional] = true
		}
	}
	spout := c.add(gstorm.SpoutKind, id, builtin, o, t.Name.At)
	spout.Config, spout.Parallelism = config, c.scanTasks(t.Table, builtin)
	if upserts {
		return c.changesOf(t, id, slices.Concat(fields, metadata), o.text("key_format") == "json")
	}
	return id
}

// spoutOf returns the built-in spout of a declared table, and changes the options for it.
func (c *compiler) spoutOf(t *planner.Table, o options, fields []string) string {
	switch connector := o.connector(t.Table); connector {
	case "filesystem":
		path, format := o.file(t.Table)
		o["path"] = c.env.path(path, format == parquet)
		c.checkFolder(t.Name.At, path, format)
		if format == "json" {
			return "json_lines"
		} else if format == parquet {
			return parquet
		}
		// Flink's files have no header. If the first row names none of the columns, it is data.
		file, err := sample.Look(o.text("path"), format)
		if c.samples[t] = file; err == nil && o["header"] == nil {
			o["header"] = countNamed(file, fields) > 0 || othersNameAll(o.text("path"), fields)
			if o["header"] == false {
				c.checkFirstRow(t.Name.At, file, fields)
			}
		}
		return "csv"
	case "kafka", upsertKafka:
		o.readKafka(t.Table)
		return connector
	case "jdbc":
		builtin := o.jdbc(t.Table)
		if trait.OfSpout(builtin).Has(trait.ScansIfOnce) {
			o["once"] = true
		}
		return builtin
	case "postgres-cdc", "mysql-cdc":
		syntax.Fail(t.Name.At, "reading from the connector %s is not supported: postgres_changes and mysql_changes read a table and keep it current", connector)
	case "print", "blackhole":
		syntax.Fail(t.Name.At, "%s can only be written, because its connector is %s", t.Name.Text, connector)
	case "faker", "datagen", "nexmark":
		syntax.Fail(t.Name.At, "reading from the connector %s is not supported: use filesystem, kafka, or the name of a built-in spout", connector)
	default:
		if trait.OfSpout(connector).Has(trait.Captures) {
			o.readChanges(t.Table, fields)
		}
		return connector
	}
	return ""
}

// readChanges sets the options by which a spout captures a table.
func (o options) readChanges(t *syntax.Table, fields []string) {
	if o["table"] != nil && o["tables"] == nil {
		o["tables"] = []string{o.takeText("table")}
	}
	if o["start"] == nil { // a table has the rows that were there before, too
		o["start"] = "first"
	}
	key := slices.DeleteFunc(keyOf(t), func(column string) bool { return !slices.Contains(fields, column) }) // the source has no metadata columns
	if len(key) > 0 {
		o["primary_key"] = key
	}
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
	c.written = append(c.written, writtenTable{t, name.At})
	if replacesFile(t.Table, p) {
		c.addFileView(t.Table, p, id, name.At)
		return id
	}
	c.warnOfRepeatedKeys(t.Table, p, name.At)
	o := optionsOf(t.Table)
	delete(o, replaceOption)
	delete(o, history.ReloadOption) // for reading
	delete(o, history.ReloadEveryOption)
	c.messageFormat(t.Table, o, false)
	builtin := c.sinkOf(t.Table, o, p, name.At)
	last := id
	if builtin == "kafka" || builtin == upsertKafka {
		builtin, last = "kafka", c.writeKafka(t.Table, o, p, id, builtin == upsertKafka)
	}
	switch earlier := c.component(sink); {
	case builtin == "":
	case earlier == nil:
		bolt := c.add(gstorm.BoltKind, sink, builtin, o, t.Name.At)
		bolt.Inputs, bolt.Parallelism = sinkInput(t.Table, builtin, o, p, last), max(tasksOf(t.Table, sinkTasksOption), 1)
	case p.Updating || slices.ContainsFunc(c.Results, func(r Result) bool {
		return r.Plan.Updating && (r.Component == earlier.Inputs[0].From || r.Component+keySuffix == earlier.Inputs[0].From)
	}):
		syntax.Fail(name.At, "several INSERTs into %s are not supported if one updates: combine them by UNION ALL", name.Text)
	default:
		earlier.Inputs = append(earlier.Inputs, sinkInput(t.Table, builtin, o, p, last)...)
	}
	return id
}

// writtenTable is a table, and the offset of an INSERT into it.
type writtenTable struct {
	*planner.Table
	at int
}

// warnOfStaleReads names the tables that the script writes, and whose source ends without waiting for these rows.
func (c *compiler) warnOfStaleReads() {
	for _, t := range c.written {
		if _, isRead := c.sources[t.Table]; isRead && t.Bounded {
			c.warn(t.at, "the job also reads "+t.Name.Text+", and misses the rows and updates that this statement writes",
				"make this query a view, and read that in both statements")
		}
	}
}

// sinkOf returns the built-in bolt of a table, and changes the options for it; "": it needs none.
func (c *compiler) sinkOf(t *syntax.Table, o options, p *planner.Plan, at int) string {
	connector := o.connector(t)
	if connector == "filesystem" {
		if o["path"], o["format"] = o.file(t); o["format"] == parquet {
			connector = o.takeText("format")
		}
	}
	if connector == parquet || connector == "s3" && o["format"] == parquet {
		o.writeParquet(t, p)
		return connector
	}
	if t.Partitioned != nil && connector != "blackhole" {
		syntax.Fail(t.Partitioned[0].At, "PARTITIONED BY is not supported for this format, but for parquet: this sink writes one file, which max_bytes and max_age roll")
	}
	if connector == "jdbc" {
		connector = o.jdbc(t)
	}
	switch connector {
	case "blackhole":
		return ""
	case "print":
		o["path"], o["format"] = "-", "json"
		return "file"
	case "filesystem":
		return "file"
	case "redis":
		if text, _ := o["command"].(string); strings.Contains(text, " ") {
			syntax.Fail(t.Name.At, "the option command is a list, as in 'command' = ('ZADD', 'top', '{score}', '{user}')")
		}
		if t.Key != nil && p.Updating {
			c.deleteInRedis(o, p, at)
		}
	}
	if trait.OfBolt(connector).Has(trait.Upserts) {
		delete(o, "once") // for reading
		if o["table"] == nil && slices.Contains([]string{"postgres", "mysql", "sqlite"}, connector) {
			o["table"] = t.Name.Text
		}
		if t.Key == nil && p.Updating {
			syntax.Fail(at, "the result updates, so %s needs a PRIMARY KEY by which its rows are replaced and deleted; for a single total, select a constant as its key", t.Name.Text)
		}
		if t.Key != nil {
			o["upsert"], o["changes"] = keyNames(p), p.Updating
		}
		if p.Updating && o["fields"] == nil { // otherwise the bolt leaves out columns with the names old and unchanged
			o["fields"] = columnNames(p)
		}
	}
	return connector
}

func columnNames(p *planner.Plan) (names []string) {
	for _, c := range p.Columns {
		names = append(names, c.Name)
	}
	return names
}

// jdbc changes the options of Flink's connector jdbc into those of the built-in that it returns.
func (o options) jdbc(t *syntax.Table) string {
	address := o.takeText("url")
	delete(o, "driver")
	if path, is := strings.CutPrefix(address, "jdbc:sqlite:"); is {
		o["path"] = path
		return "sqlite"
	}
	scheme, rest, _ := strings.Cut(address, "://")
	builtin := map[string]string{"jdbc:postgresql": "postgres", "jdbc:mysql": "mysql", "jdbc:mariadb": "mysql"}[scheme]
	if builtin == "mysql" {
		rest = o.mysqlProperties(t, rest)
	} else if builtin == "" {
		syntax.Fail(t.Name.At, "the connector jdbc is only supported with a 'url' that begins with jdbc:postgresql://, jdbc:mysql://, jdbc:mariadb:// or jdbc:sqlite:")
	}
	escaped := func(name string) string {
		text := o.takeText(name)
		if strings.HasPrefix(text, "$secret:") {
			return text
		}
		return url.User(text).String()
	}
	user, password := escaped("username"), escaped("password")
	if password != "" {
		user += ":" + password
	}
	if user != "" {
		user += "@"
	}
	o["url"] = builtin + "://" + user + rest
	return builtin
}
