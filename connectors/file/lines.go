package file

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/reload"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// replay is the delivery text of spouts that read files.
const replay = "Emits every line with its file and offset as message id, and replays failed lines until they are acked. Unacked lines are kept in memory; `topology.max.spout.pending` limits their number. Without checkpoints, a restarted spout starts from the first line. With [checkpoints](docs/concepts/checkpoints.md), it resumes at the stored offset, and each line changes state exactly once. A file that is then missing or shorter is an error, unless `--accept-loss` skips the gap."

// following returns the options of all spouts that read files.
func following() []catalog.Option {
	return []catalog.Option{
		{Name: "path", Type: catalog.Texts, File: catalog.Input, Required: true, Doc: "files or patterns such as `logs/*.gz`, relative to gstorm's working directory; divided among the tasks, and read in the order of their names, or of their [event times](docs/concepts/watermarks.md#files) if a bolt depends on these"},
		{Name: "follow", Type: catalog.Truth, Default: false, Doc: "never finish: also read lines that are added later, new files that match the patterns, and files that replace rotated or truncated ones"},
		{Name: "start", Type: catalog.Text, Default: "beginning", Choices: []string{"beginning", "end"}, Doc: "with `follow`: read existing files from their `beginning`, or only what is added at their `end`"},
		{Name: "poll", Type: catalog.Seconds, Default: 0.25, Doc: "with `follow`: interval at which the files are checked; this works on every file system"},
		{Name: "finished_after", Type: catalog.Seconds, Doc: "with `follow`: a file that has not changed for so long is complete, so its last line needs no line break, and it can be archived. Set it for uploads and exports, and not for logs, whose writers can pause within a line. A [table that is loaded again](docs/guides/reloading.md) waits so long also without `follow`, by default for 2 seconds"},
	}
}

// rotations describes how the files of a log are identified, for the documentation.
const rotations = " With `follow` or `--state`, a file is identified by its inode and a fingerprint of what was read, so its lines are read once when it is renamed, copied and truncated (`copytruncate`), or compressed. [Rotated files](docs/guides/connectors.md#rotated-logs) need not match `path`: the spout reads what it has missed in them, but not those that existed when it first started. It can't notice a file that came and went while the topology was stopped, nor lines that `copytruncate` drops between copy and truncation. If a followed file is truncated while it is known to have unread lines, and there is no copy, they count as lost; with `--state` that is an error, as for a file that is gone. A task reads the files of a log in the order in which they were written. With `follow`, files with the same first record are read by the same task."

// unreadable describes which files can be read, for the documentation.
const unreadable = "Files in gzip, zstd, xz and bzip2 format are decompressed, whatever their names are. Lines end with LF or CR LF, or with CR if a file has neither outside of quotes. The last line needs no line break. With `follow` it waits for one, unless it is a complete JSON object, the file is compressed, or `finished_after` has passed. With `follow`, compressed files are read when they have not changed for four checks. Byte-order marks decide the encoding and are removed. The metric `invalid_utf8_lines` counts lines with invalid text." + rotations

// readFiles returns the constructor of the source of each task.
func readFiles(v catalog.Values, l line.Limits) (func() source, error) {
	var errs []error
	l = l.Reusing()
	for _, pattern := range v.Texts("path") {
		if _, err := filepath.Match(pattern, ""); err != nil || pattern == "" {
			errs = append(errs, fmt.Errorf("option path: %q is not a file name or pattern", pattern))
		}
	}
	if v.Text("start") == "end" && !v.Bool("follow") {
		errs = append(errs, errors.New("option start: end needs follow, because otherwise there is nothing to read"))
	}
	return func() source {
		if v.Bool("follow") {
			return &followed{patterns: v.Texts("path"), atEnd: v.Text("start") == "end", every: v.Duration("poll"), limits: l.OfGrowingFiles(v.Duration("finished_after")), table: tableModeOf(v)}
		}
		return &files{patterns: v.Texts("path"), limits: l.OfFiles(), isTable: reload.Wraps(v)}
	}, errors.Join(errs...)
}

func linesDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "lines", Kind: gstorm.SpoutKind, Doc: "reads the lines of files", Details: unreadable,
		Traits: trait.Set{trait.Files, trait.OwnFields},
		Options: slices.Concat(following(), []catalog.Option{
			{Name: "position", Type: catalog.Truth, Default: false, Doc: "also emit the fields `file` and `number`: the line's file and its number, counted from where reading began"},
			{Name: "regex", Type: catalog.Text, Doc: "emit the named groups of this regular expression instead of the line: `(?<user>\\w+) logged (?<what>in|out)` gives the fields `user` and `what`, which are strings"},
		}, line.LimitOptions()),
		Streams: []catalog.Stream{
			{Name: "default", Fields: "`line`, or the groups of `regex`; with `position` also `file` and `number`", Doc: "each line without its line break"},
			line.DescribeErrors(line.LineErrorFields, "with `regex`: lines that do not match"),
		},
		Promise: replay,
		Example: "{path: logs/*.log, follow: true}",
		Make: func(v catalog.Values, _ []gstorm.Fields) (catalog.Made, error) {
			limits, wrong := line.NewLimits(v)
			if !v.Bool("position") && !v.Has("regex") {
				limits = limits.OfPlainLines()
			}
			from, err := readFiles(v, limits)
			by, outline := line.Plain(v.Bool("position"))
			var unclear error
			if v.Has("regex") {
				by, outline, unclear = line.Regex(v.Text("regex"), v.Bool("position"))
			}
			outline.Config = positioned()
			return catalog.Made{Outline: outline, NewSpout: func() gstorm.Spout { return newSpout(from(), by, nil) }}, errors.Join(wrong, err, unclear)
		},
	}
}
