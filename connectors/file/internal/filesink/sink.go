// Package filesink is the bolt file, which writes tuples as lines.
package filesink

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/connectors/internal/fileformat"
	"github.com/gstorm/gstorm/internal/value/badtuple"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// Definition returns that of the bolt file.
func Definition() catalog.Definition {
	return catalog.Definition{
		Name: "file", Kind: gstorm.BoltKind, Doc: "writes each tuple as a line to a file",
		Traits:  trait.Set{trait.Sink, trait.ParallelSink},
		Details: "In a flow or in SQL, `replace: true` keeps [a table in the file](docs/guides/sql.md#a-table-in-a-file) instead of appending.\n\nWithout `format`, the ending of `path` decides: `json` for `.json`, `.jsonl` and `.ndjson`, `csv` for `.csv`, otherwise `text`. A single field that is a finished line is then written as it is, except for its line breaks: in JSON an object or list, and otherwise a field called `line`, `row` or `csv`. A format that contradicts the ending is refused, and so are endings such as `.parquet`, `.gz`, `.avro` and `.xlsx`. In `.tsv`, the separator of `csv` is a tab. An existing file is appended to. A full file is renamed: `out.txt` becomes `out.txt.1`, or gets the next higher number. So is a table in CSV that has other columns than the tuples. With several tasks each task has its own file, with its number before the extension: `out-0.txt`, `out-1.txt`, and so on.",
		Options: slices.Concat([]catalog.Option{
			{Name: "path", Type: catalog.Text, File: catalog.Output, Required: true, Doc: "the file, relative to gstorm's working directory; a missing directory is created. `-` is the standard output of gstorm, and in a cluster the topology's log"},
		}, rowOptions(), []catalog.Option{
			{Name: "sync", Type: catalog.Truth, Default: false, Doc: "ack tuples only when they are on the disk (fsync), so that they survive a crash of the machine. With checkpoints, the file is always synced"},
			{Name: "max_bytes", Type: catalog.Size, Least: 1, Doc: "maximum size of a file; only a single line may exceed it"},
			{Name: "max_age", Type: catalog.Seconds, Doc: "maximum age of a file. It is renamed before the next line is written, so a file without new lines stays"},
		}),
		Promise: "At least once. Acks tuples, several at a time if possible, when their lines were written to the operating system, or with `sync` to the disk. A line that could not be written completely is removed, and its tuple fails. Replayed tuples are written again." +
			broker.WriterPromise + ", also if the machine crashes. The directory `.gstorm` next to the file records what was written. If the file is moved away, removed or emptied, a warning says so and the next rows begin a new one; if it has lost a part, or its last batch was changed, the run stops. The lines of one batch stay in one file, even if it exceeds `max_bytes`. The standard output gets lines as they come, at least once.",
		Example: "{path: out/words.ndjson, format: json, max_bytes: 64MB}",
		Make: func(v catalog.Values, inputs []gstorm.Fields) (catalog.Made, error) {
			if v.Text("path") == "" || strings.HasSuffix(v.Text("path"), "/") {
				return catalog.Made{}, fmt.Errorf("option path is %q: a file is expected", v.Text("path"))
			}
			if v.Has("max_age") && v.Duration("max_age") <= 0 {
				return catalog.Made{}, errors.New("option max_age must be more than 0")
			}
			encoder, err := fileformat.NewEncoder(v, inputs)
			if v.Text("path") == stdout && (v.Bool("sync") || v.Has("max_bytes") || v.Has("max_age")) {
				return catalog.Made{}, errors.New("the options sync, max_bytes and max_age can't be used with the standard output")
			}
			return catalog.Made{NewBolt: func() gstorm.Bolt {
				s := sink{
					path: v.Text("path"), encoder: encoder,
					rotation: rotation{sync: v.Bool("sync"), maxBytes: int64(v.Int("max_bytes")), maxAge: v.Duration("max_age")},
				}
				if s.path == stdout {
					return &s
				}
				return &writer{s}
			}}, err
		},
	}
}

// rowOptions returns codec.RowOptions without a default format, because that depends on the path.
func rowOptions() []catalog.Option {
	options := codec.RowOptions()
	options[slices.IndexFunc(options, func(o catalog.Option) bool { return o.Name == "format" })].Default = nil
	return options
}

// sink writes tuples to a file, all waiting ones at once.
type sink struct {
	catalog.NoTicks
	path     string
	encoder  fileformat.Encoder
	rotation rotation
	out      *output
	begun    bool // begin has been called
	text     []byte
}

// Open implements gstorm.Opener.
func (s *sink) Open(_ context.Context, task *gstorm.TaskContext) error {
	path := s.path
	if task.Tasks > 1 && path != stdout {
		ending := filepath.Ext(path)
		path = fmt.Sprintf("%s-%d%s", strings.TrimSuffix(path, ending), task.Index, ending)
	}
	s.out = &output{path: path, rotation: s.rotation, log: task.Logger, print: task.Print}
	return s.out.open()
}

// Execute implements gstorm.Bolt.
func (s *sink) Execute(ctx context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	return s.ExecuteBatch(ctx, []*gstorm.Tuple{t}, out)
}

// ExecuteBatch implements gstorm.BatchBolt.
func (s *sink) ExecuteBatch(ctx context.Context, tuples []*gstorm.Tuple, _ *gstorm.Collector) error {
	now := time.Now()
	if err := s.out.follow(false); err != nil {
		return err
	}
	if !s.begun {
		if err := s.begin(tuples[0], now); err != nil {
			return err
		}
	}
	s.text = s.text[:0]
	failed := gstorm.TupleErrors{}
	for i, t := range tuples {
		before := len(s.text)
		if err := s.add(ctx, t); err != nil {
			failed[i] = badtuple.Mark(err)
			continue
		}
		if length := len(s.text) - before; s.out.full(int64(before), int64(length), now) {
			if err := s.out.write(s.text[:before]); err != nil {
				return err
			}
			if err := s.out.rotate(now); err != nil {
				return err
			}
			s.text = s.text[:0]
			if err := s.add(ctx, t); err != nil {
				return err
			}
		}
	}
	if err := s.out.write(s.text); err != nil {
		return err
	}
	return broker.Refused(failed)
}

// begin is called before the first tuple is written. If the file is a table with other columns, begin rotates it.
func (s *sink) begin(t *gstorm.Tuple, now time.Time) error {
	if header := s.encoder.AppendHeader(nil, t); len(header) > 0 {
		same, err := s.out.beginsWith(append(header, '\n'))
		if err != nil {
			return err
		}
		if !same {
			if err := s.out.rotate(now); err != nil {
				return err
			}
		}
	}
	s.begun = true
	return nil
}

// add adds a line to the text, after the header if the file is empty. After an error the text is unchanged.
func (s *sink) add(ctx context.Context, t *gstorm.Tuple) error {
	text := s.text
	if s.out.size == 0 && len(text) == 0 {
		if text = s.encoder.AppendHeader(text, t); len(text) > 0 {
			text = append(text, '\n')
		}
	}
	text, err := s.encoder.Append(ctx, text, t)
	if err == nil {
		s.text = append(text, '\n')
	}
	return err
}

// Close implements gstorm.Closer.
func (s *sink) Close(context.Context, *gstorm.Collector) error {
	return errors.Join(s.out.follow(false), s.out.close())
}
