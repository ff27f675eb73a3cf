package s3

import (
	"errors"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/connectors/internal/columnar"
	"github.com/gstorm/gstorm/connectors/internal/reload"
	"github.com/gstorm/gstorm/connectors/internal/target"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/value/stability"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// startNew is a value of the option start.
const startNew = broker.StartNew

var label = stability.Label{Level: stability.Beta, TestedAgainst: "gofakes3, a mock of S3; not against AWS"}

// Definitions returns the components of the package.
func Definitions() []catalog.Definition {
	return []catalog.Definition{spoutDefinition(), boltDefinition()}
}

// fields are those that the option metadata can add.
var fields = []string{"object", "line"}

func spoutDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "s3", Kind: gstorm.SpoutKind, Doc: "reads the rows of the objects in an S3 bucket, including new ones",
		Stability: label,
		Traits:    trait.Set{trait.Loads, trait.Objects, trait.Grouped, trait.Rewinds},
		Details:   "Each object is read once, whatever its name. The objects that a listing finds are read in the order of their names. Each poll lists the last names, and about 10,000 of the others in turn, so in a larger bucket [an object under an earlier name waits longer](docs/limits/connectors.md#s3). An object that is overwritten after it was read is not read again; if its ETag has changed, it is reported and counts as a loss, unless it is [an export that is loaded again](docs/guides/reloading.md#exports-in-s3). A new object with the content of a recent one is read, [with a warning](docs/guides/connectors.md#uploads-to-s3). Empty objects and [the temporary objects and markers of writers](docs/limits/connectors.md#s3), such as those under `_temporary/`, are skipped. Objects in gzip, zstd, xz or bzip2 format are decompressed. An object that is damaged, such as a truncated `.gz`, or archived is reported and counts as one loss; its readable rows are emitted, and the next object is read. With `on_error: fail` it ends the topology. The offset is stored in the object `.gstorm/GROUP` of the bucket, from the start. A key that may not write it needs `--state`. Only one task can read a bucket. With `format: parquet`, names that begin with `.` or `_` are skipped. " + columnar.ReadDetails,
		Options: slices.Concat(connectionOptions(), []catalog.Option{
			{Name: "prefix", Type: catalog.Text, Doc: "read only objects whose names start with this. After a change, an unrelated prefix is read from its first object. A longer or shorter one continues at the offset, and a shorter one is refused if it adds objects before it"},
			{Name: "group", Type: catalog.Text, Doc: "name under which the offset is stored; the default is `TOPOLOGY-COMPONENT`"},
			broker.StartOption("where a new group begins: at the `first` object, or at `new` ones"),
			{Name: "every", Type: catalog.Seconds, Default: 10, Doc: "interval between polls for new objects"},
			{Name: "stop_at_end", Type: catalog.Truth, Default: false, Doc: "finish when there are no more objects"},
			broker.MetadataOption(fields, ". `object` is the object's name, `line` the number of the row"),
			columnar.SkipOption(),
			{Name: history.LogKeyOption, Type: catalog.Texts, Doc: "the key of a table whose objects are [a log of changes](docs/guides/reloading.md#several-files-with-a-key), which gstorm sets"},
		}, withParquet(codec.FileOptions()), reload.BucketOptions()),
		Streams: []catalog.Stream{
			{Name: "default", Fields: "those of `fields`, or `value`, then those of `metadata`", Doc: "each line, value or row of an object"},
			line.DescribeErrors("`message`, `error`, then those of `metadata`", "invalid rows, with `on_error: emit`"),
		},
		Promise: "At least once. Failed rows are replayed from memory. The offset is stored every 5 seconds; after a restart, the rows after it are read again." + broker.LogPromise +
			" A partly read object that is then gone or overwritten is an error, unless `--accept-loss` skips the gap. An object that is deleted before its turn gets a warning, but only if the spout had listed it.",
		Example: `{url: "https://s3.eu-central-1.amazonaws.com", bucket: logs, prefix: "2026/", format: json, fields: [user, page]}`,
		Make: func(v catalog.Values, _ []gstorm.Fields) (catalog.Made, error) {
			err := checkConnection(v)
			if v.Duration("every") <= 0 {
				err = errors.Join(err, errors.New("option every must be more than 0"))
			}
			makeSpout := makeLog
			if reload.Wraps(v) || reload.IsWanted(v) {
				makeSpout = makeExport
			}
			made, wrong := makeSpout(v)
			return made, errors.Join(err, wrong)
		},
	}
}

// makeLog returns the spout that reads each object once.
func makeLog(v catalog.Values) (catalog.Made, error) {
	return broker.Make(v, v.Texts("metadata"), func() broker.Client { return &bucket{values: v} })
}

func boltDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "s3", Kind: gstorm.BoltKind, Doc: "writes tuples as rows of objects to an S3 bucket",
		Stability: label,
		Traits:    trait.Set{trait.Sink},
		Details:   "Each task writes an object when it has enough rows or time has passed. Names are `PREFIX2026/12/31/235959.123456789-TASK.gz`, in UTC. With `format: parquet` there is an object for each partition, such as `PREFIXday=2026-12-31/part-TIME-RANDOM.parquet`.",
		Options: slices.Concat(connectionOptions(), []catalog.Option{
			{Name: "prefix", Type: catalog.Text, Doc: "beginning of the names, such as `totals/`"},
			{Name: "every", Type: catalog.Seconds, Default: 10, Doc: "longest time before an object is written. Without `--state` it must be less than `topology.message.timeout.secs`"},
			{Name: "max_bytes", Type: catalog.Size, Default: "64MB", Least: 1, Doc: "length of the rows after which an object is written"},
			{Name: "gzip", Type: catalog.Truth, Default: true, Doc: "compress objects with gzip, unless they are Parquet"},
		}, withParquet(codec.RowOptions()), columnar.WriteOptions("with `format: parquet`: ")),
		Promise: "At least once. Acks tuples when their object is stored. Each object is stored atomically." +
			broker.WriterPromise + ": tuples wait in the state until the first checkpoint after `every`, or until they take `max_bytes` there, at most 32 MB. Objects whose names begin with `.gstorm/commits/` record the written batches.",
		Example: `{url: "https://s3.eu-central-1.amazonaws.com", bucket: archive, prefix: "counts/", format: json}`,
		Make: func(v catalog.Values, inputs []gstorm.Fields) (catalog.Made, error) {
			made := sink{values: v}
			var err error
			if v.Text("format") == parquet {
				made.layout, err = columnar.NewLayout(v, inputs)
			} else {
				made.encoder, err = codec.NewRowEncoder(v, inputs)
			}
			err = errors.Join(err, checkFormat(v))
			if v.Duration("every") <= 0 {
				err = errors.Join(err, errors.New("option every must be more than 0"))
			}
			return catalog.Made{
				Outline: gstorm.Outline{Config: gstorm.Config{gstorm.TopologyTickFreq: 1}},
				NewBolt: func() gstorm.Bolt {
					own := made
					own.check = &target.Check{}
					return &own
				},
			}, errors.Join(err, checkConnection(v))
		},
	}
}
