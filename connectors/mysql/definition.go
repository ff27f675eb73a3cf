package mysql

import (
	"errors"
	"maps"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/capture"
	"github.com/gstorm/gstorm/connectors/internal/convert"
	"github.com/gstorm/gstorm/connectors/internal/sinkcore"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/connectors/mysql/internal/encryption"
	"github.com/gstorm/gstorm/internal/value/stability"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// startFirst is the value of the option start that asks for a snapshot.
const startFirst = "first"

var urlOption = catalog.Option{Name: "url", Type: catalog.Text, Required: true, Doc: "the database, such as `mysql://user:$secret:DB_PASSWORD@host:3306/name`"}

var label = stability.Label{Level: stability.Stable, TestedAgainst: "MariaDB 10.11, and once against MySQL 8.4"}

// Definitions returns the components of the package.
func Definitions() []catalog.Definition {
	return []catalog.Definition{changesDefinition(), boltDefinition(), scanDefinition()}
}

// changeFields are those that the option metadata can add.
var changeFields = []string{"operation", "table", "timestamp", "old", "unchanged", "truncated_partition", "snapshot_row", "unchanged_columns", "server_time_ms"}

func changesDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "mysql_changes", Kind: gstorm.SpoutKind, Doc: "reads all changes of MySQL or MariaDB tables: new, changed and deleted rows",
		Stability: label,
		Traits:    trait.Set{trait.Loads, trait.Captures, trait.LacksCascades},
		Details: "It reads the binlog, and emits the same tuples as `postgres_changes`. With `start: first` it begins with a snapshot of the tables. " +
			"[The guide](docs/guides/cdc-mysql.md) has the server's settings, the privileges and the types. " +
			"The server purges its binlog by age, whether it was read or not. Without `--state` the offset is stored in the table `gstorm_positions`, which the spout creates. Only one task can read changes.",
		Options: slices.Concat([]catalog.Option{
			urlOption,
			{Name: "tables", Type: catalog.Texts, Required: true, Doc: "names of the tables, also with their databases"},
			{Name: "group", Type: catalog.Text, Doc: "name under which the offset is stored without `--state`; the default is `TOPOLOGY-COMPONENT`"},
			{Name: "start", Type: catalog.Text, Default: broker.StartNew, Choices: []string{startFirst, broker.StartNew}, Doc: "`first`: a snapshot of each table as inserts, then its changes; `new`: only the changes after the first start"},
			broker.MetadataOption(changeFields, ". `operation` is `insert`, `update`, `delete` or `truncate`; `snapshot_row` is true for the changes of a snapshot; `timestamp` is that of the commit, in milliseconds since 1970, which MariaDB has in whole seconds. "+
				"`old` is the row before an update or delete. For a truncate that leaves other partitions alone it is `{\"partition\": NAME}`, and `truncated_partition` is the name. "+
				"Without `old`, an update of the key is emitted as a delete and an update. `unchanged` and `unchanged_columns` are always empty. `server_time_ms` is for the tables of flows and SQL: the time of the commit, or that at which a rebuild has read the row"),
			{Name: "fields", Type: catalog.Texts, Doc: "the columns whose values are emitted as fields of these names; one that no table has is an error. Without it, the field `value` has an object of all"},
			capture.KeyOption(),
			convert.TagDefinition(),
			capture.NewSnapshotOption(),
			cascadesOption(),
			capture.FromCatalogOption(),
			line.OnError("a row whose values are nested too deep for a tuple"),
		}, encryption.Options()),
		Streams: []catalog.Stream{{Name: "default", Fields: "those of `fields`, or `value`, then those of `metadata`", Doc: "each change: the columns that `fields` names, or an object of all"},
			line.DescribeErrors("`message`, `error`, then those of `metadata`", "invalid changes, with `on_error: emit`")},
		Promise: "At least once. Failed changes are replayed from memory. MySQL gets no acks: without checkpoints, the spout stores the offset of the " +
			"processed changes in `gstorm_positions`, and a restart reads the binlog from there." + broker.LogPromise + broker.GapPromise,
		Example: `{url: "mysql://reader@localhost/shop", tables: orders, fields: [id, amount], metadata: operation}`,
		Make: func(v catalog.Values, _ []gstorm.Fields) (catalog.Made, error) {
			rows := maps.Clone(v)
			rows["format"] = "json"
			delete(rows, "primary_key") // the decoder has an option of this name
			made, wrong := broker.Make(rows, v.Texts("metadata"), func() broker.Client { return newChanges(v) })
			return made, errors.Join(checkServer(v), wrong)
		},
	}
}

func boltDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "mysql", Kind: gstorm.BoltKind, Doc: "writes each tuple as a row to a MySQL or MariaDB table",
		Stability: label,
		Traits:    trait.Set{trait.Sink, trait.Upserts, trait.Columns, trait.CollatesKeys},
		Details: "Each field is written to the column of its name. Lists and objects become JSON. Bytes are written as they are, and so is a text such as `\\x00ff` to a binary column. " +
			"Times with an offset are written in UTC, and numbers in columns of times count from 1970, in seconds to nanoseconds. All waiting tuples are written in one transaction, so the table needs an engine such as InnoDB. " +
			"The session is in strict mode: a value that is too long or out of range is rejected.",
		Options: slices.Concat([]catalog.Option{
			urlOption,
			sinkcore.TableOption("name of the table, also with its database"),
			sinkcore.MigrateOption(),
			{Name: exactKeysOption, Type: catalog.Truth, Doc: "refuses a row whose key differs from an existing one only by what the column's collation ignores, such as case, " +
				"instead of overwriting that row. It is on if the sink gets a table or captured changes"},
		}, broker.ColumnOptions(), encryption.Options()),
		Promise: "At least once; with `upsert` a replayed tuple adds no row, but can overwrite a newer value. Acks tuples when their transaction is committed. A tuple that the table rejects, for example because of a constraint or a trigger, fails alone." +
			broker.WriterPromise + ": the table `gstorm_commits`, which the bolt creates, records the written batches.",
		Example: `{url: "mysql://app@localhost/shop", table: totals, upsert: word}`,
		Make: func(v catalog.Values, inputs []gstorm.Fields) (catalog.Made, error) {
			return catalog.Made{NewBolt: func() gstorm.Bolt { return sinkcore.NewDatabaseSink(v, &writer{values: v}) }}, errors.Join(checkServer(v), sinkcore.CheckOptions(v, inputs))
		},
	}
}

func checkServer(v catalog.Values) error {
	if catalog.Unresolved(v.Text("url")) {
		return encryption.Check(v)
	}
	_, err := parseURL(v.Text("url"))
	return errors.Join(err, encryption.Check(v))
}
