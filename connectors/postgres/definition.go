package postgres

import (
	"errors"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/capture"
	"github.com/gstorm/gstorm/connectors/internal/convert"
	"github.com/gstorm/gstorm/connectors/internal/reload"
	"github.com/gstorm/gstorm/connectors/internal/sinkcore"
	"github.com/gstorm/gstorm/connectors/internal/tablescan"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/model/dbtable"
	"github.com/gstorm/gstorm/internal/value/stability"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// startNew is a value of the option start.
const startNew = broker.StartNew

var urlOption = catalog.Option{Name: "url", Type: catalog.Text, Required: true, Doc: "the database, such as `postgres://user:$secret:DB_PASSWORD@host/name`. Any libpq parameter can follow, for example `?sslmode=verify-full&sslrootcert=ca.pem`"}

var label = stability.Label{Level: stability.Stable, TestedAgainst: "PostgreSQL 15"}

// Definitions returns the components of the package.
func Definitions() []catalog.Definition {
	return []catalog.Definition{spoutDefinition(), changesDefinition(), boltDefinition()}
}

// rowOptions are the options of the spouts about what they emit. missing says what a name without a column does.
func rowOptions(missing string) []catalog.Option {
	return []catalog.Option{
		{Name: "fields", Type: catalog.Texts, Doc: "the columns whose values are emitted as fields of these names; " + missing + ". Without it, the field `value` has an object of all"},
		line.OnError("a row whose values are nested too deep for a tuple"),
	}
}

// changeFields are those that the option metadata of the changes can add.
var changeFields = []string{"operation", "table", "timestamp", "old", "unchanged", "truncated_partition", "snapshot_row", "unchanged_columns", "server_time_ms"}

func changesDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "postgres_changes", Kind: gstorm.SpoutKind, Doc: "reads all changes of PostgreSQL tables: new, changed and deleted rows",
		Stability: label,
		Traits:    trait.Set{trait.Loads, trait.Captures, trait.Grouped, trait.NeedsGroup},
		Details: "It reads by logical replication: the server needs `wal_level = logical`, and the user the right `REPLICATION`. With `start: first` it begins with a [snapshot](docs/guides/change-data-capture.md) of the tables. Values are as those of the spout `postgres`. " +
			"A deleted row has only its key columns, unless the table has `REPLICA IDENTITY FULL`. Of a table without a primary key or replica identity only inserts can be read. " +
			"The server keeps its log until the changes are processed, also while the topology does not run. The metric `retained_bytes` is the size of that log, and `retained_bytes_limit` the server's limit for it, or -1. When it will never run again, free the log with `SELECT pg_drop_replication_slot('GROUP')`, and run `DROP PUBLICATION GROUP`, because a publication can block a table's updates after a migration. Only one task can read changes.",
		Options: slices.Concat([]catalog.Option{
			urlOption,
			{Name: "tables", Type: catalog.Texts, Required: true, Doc: "names of the tables, also with their schemas"},
			{Name: "group", Type: catalog.Text, Doc: "name of the replication slot and the publication, which the spout creates unless the tables' owner has; without it, `gstorm_TOPOLOGY_COMPONENT`, or those that [the spouts of the job share](docs/guides/cdc-postgresql.md#one-slot-for-a-job). They [belong to one state](docs/guides/cdc-postgresql.md#the-owner-of-a-slot)"},
			{Name: "start", Type: catalog.Text, Default: startNew, Choices: []string{"first", startNew}, Doc: "`first`: a snapshot of each table as inserts, then its changes; `new`: only the changes after the first start"},
			broker.MetadataOption(changeFields, ". `operation` is `insert`, `update`, `delete` or `truncate`; `snapshot_row` is true for the changes of a snapshot; `table` is the name without its schema, also for rows of a partition; `timestamp` is that of the commit, in milliseconds since 1970. "+
				"`old` is the row before an update or delete, with the types of its fields. It has all columns with `REPLICA IDENTITY FULL`, and otherwise a key that changes: see `old_columns`. For a truncate that leaves rows in other partitions it is `{\"partition\": NAME}`, and `truncated_partition` is the name. Without `old`, an update of the key is emitted as a delete and an update. "+
				"`unchanged` lists the long (TOAST) values that an update has not sent. Without it they are missing in `value`, and for `fields` they are read from the table as it is now. `unchanged_columns` lists them also then, so that a table of a flow or of SQL can take them from its state. `server_time_ms` is for such tables too: the time of the commit, or that at which a rebuild has read the row"),
			oldOption,
			capture.KeyOption(),
			convert.TagDefinition(),
			capture.NewSnapshotOption(),
			capture.FromCatalogOption(),
			{Name: dbtable.OrderedOption, Type: catalog.Texts, Doc: "the fields whose order matters to a query, so that the spout warns of an enum or a `citext` among them; gstorm sets it"},
			{Name: dbtable.EquatedOption, Type: catalog.Texts, Doc: "the same for the fields that a query groups by or tests for equality, and `citext`"},
		}, rowOptions("a generated one, or one that no table has, is an error")),
		Streams: []catalog.Stream{{Name: "default", Fields: "those of `fields`, or `value`, then those of `metadata`", Doc: "each change: the columns that `fields` names, or an object of all"},
			line.DescribeErrors("`message`, `error`, then those of `metadata`", "invalid changes, with `on_error: emit`")},
		Promise: broker.Promise + broker.LogPromise + " The spout [stops](docs/guides/cdc-postgresql.md) if the changes no longer add up to a table, for example after a swap, a restore or the loss of the replication slot.",
		Example: `{url: "postgres://localhost/shop", tables: orders, fields: [id, amount], metadata: operation}`,
		Make: func(v catalog.Values, _ []gstorm.Fields) (catalog.Made, error) {
			rows := maps.Clone(v)
			rows["format"] = "json"
			delete(rows, "primary_key") // the decoder has an option of this name
			made, wrong := broker.Make(rows, v.Texts("metadata"), func() broker.Client { return &changes{values: v} })
			return made, errors.Join(checkURL(v), wrong)
		},
	}
}

func spoutDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "postgres", Kind: gstorm.SpoutKind, Doc: "reads the new rows of a PostgreSQL table, or all rows once",
		Stability: label,
		Traits:    trait.Set{trait.Loads, trait.ScansIfOnce, trait.Grouped, trait.Rewinds},
		Details:   "The rows are found by a column that grows, such as an `id` of the type `bigserial`. Rows of transactions that commit out of order are not skipped: a row waits until all transactions that could bring one before it have ended. If the key has a sequence, these are the transactions that use the sequence or write to the table, and otherwise all that write to the database. After ten seconds the log names them. For that the key has to be taken in the transaction that inserts the row; sequences with `CACHE` and random UUIDs are refused. Changed and deleted rows are not seen. The offset is stored in the table `gstorm_positions`, which the spout creates; with `--state` that table is optional. Only one task can read a table. With `once` the spout needs no such column or table. " + tablescan.Details,
		Options: slices.Concat([]catalog.Option{
			urlOption,
			{Name: "table", Type: catalog.Text, Required: true, Doc: "name of the table, also with its schema"},
			{Name: "once", Type: catalog.Truth, Default: false, Doc: "read the current rows and finish; `key`, `group` and `every` do not apply, and a missing column is an error"},
			{Name: "key", Type: catalog.Text, Default: "id", Doc: "column that grows with each row and has a unique index"},
			{Name: "group", Type: catalog.Text, Doc: "name under which the offset is stored; the default is `TOPOLOGY-COMPONENT`"},
			broker.StartOption("where a new group begins: at the `first` row, or at `new` ones"),
			{Name: "every", Type: catalog.Seconds, Default: 1, Doc: "interval between polls for new rows"},
		}, rowOptions("a missing one gives null"), reload.DatabaseOptions()),
		Streams: []catalog.Stream{{Name: "default", Fields: "those of `fields`, or `value`", Doc: "each row: the columns that `fields` names, or an object of all. Values are as PostgreSQL writes them in JSON"},
			line.DescribeErrors("`message`, `error`", "invalid rows, with `on_error: emit`")},
		Promise: "At least once. Failed rows are replayed from memory. Without checkpoints, the spout stores the offset of the processed rows under " +
			"`group`, and a restart reads the rows after it; with `once`, a restart begins with the first row." + broker.LogPromise,
		Example: `{url: "postgres://localhost/shop", table: orders, fields: [id, amount]}`,
		Make: func(v catalog.Values, _ []gstorm.Fields) (catalog.Made, error) {
			err := checkURL(v)
			if v.Bool("once") && v.Text("start") == startNew {
				err = errors.Join(err, errors.New("option once reads the current rows, so start can't be new"))
			}
			if v.Duration("every") <= 0 {
				err = errors.Join(err, errors.New("option every must be more than 0"))
			}
			rows := maps.Clone(v)
			rows["format"] = "json"
			made, wrong := broker.Make(rows, nil, func() broker.Client {
				if v.Bool("once") {
					return tablescan.New(v, &scanned{values: v})
				}
				return &table{values: v}
			})
			if !v.Bool("once") && reload.IsWanted(v) {
				return made, errors.Join(err, wrong, errors.New("a table is only loaded again with the option once"))
			}
			if wrong == nil {
				made, wrong = reload.Wrap(v, made, reload.Source{Once: made.NewSpout})
			}
			return made, errors.Join(err, wrong)
		},
	}
}

func boltDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "postgres", Kind: gstorm.BoltKind, Doc: "writes each tuple as a row to a PostgreSQL table",
		Stability: label,
		Traits:    trait.Set{trait.Sink, trait.Upserts, trait.Columns},
		Details:   "Each field is written to the column of its name. Lists become arrays in columns of arrays, and otherwise JSON, as objects do. Bytes are written as they are. Times with an offset are [written in UTC](docs/guides/connectors.md#values-in-databases), and numbers in columns of times count from 1970, in seconds to nanoseconds. All waiting tuples are written in one transaction.",
		Options: append([]catalog.Option{
			urlOption,
			sinkcore.TableOption("name of the table, also with its schema"),
			sinkcore.MigrateOption(),
		}, broker.ColumnOptions()...),
		Promise: "At least once; with `upsert` a replayed tuple adds no row, but can overwrite a newer value. Acks tuples when their transaction is committed. A tuple that the table rejects, for example because of a constraint or a trigger, fails alone." +
			broker.WriterPromise + ": the table `gstorm_commits`, which the bolt creates, records the written batches.",
		Example: `{url: "postgres://localhost/shop", table: totals, upsert: word}`,
		Make: func(v catalog.Values, inputs []gstorm.Fields) (catalog.Made, error) {
			return catalog.Made{NewBolt: func() gstorm.Bolt { return sinkcore.NewDatabaseSink(v, &writer{values: v}) }}, errors.Join(checkURL(v), sinkcore.CheckOptions(v, inputs))
		},
	}
}

func checkURL(v catalog.Values) error {
	if catalog.Unresolved(v.Text("url")) {
		return nil
	}
	if _, err := pgconn.ParseConfig(v.Text("url")); err != nil {
		return errors.New("option url must be like postgres://user:password@host:5432/name")
	}
	return nil
}
