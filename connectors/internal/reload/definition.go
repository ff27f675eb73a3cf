// Package reload has the spout of a table that is loaded again by difference: a file or an export in a bucket with a key, or a table of a database.
//
// It wraps the spout that reads the source, and stores a digest of each row by its key. As long as a file only grows, the wrapped spout resumes at its
// offset. Otherwise a new one reads the whole source, and nothing is emitted until that load is complete. Then the deletes follow, and then the new and
// changed rows. So a load that fails changes nothing, and of several rows with one key only the last counts.
//
// The invariant is that the digests are those of the rows that were emitted. They are in the same checkpoint as the consumers' state. While they
// do not agree with the offsets, the stored header says so, and the next run loads the table again.
//
// The alternative is to emit all rows, and to have each query mark its own. That needs no digests, but consumers without state would get
// unchanged rows again, and a query would have applied a part of a load before it learns that the load has failed.
package reload

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// Source says how a table is read.
type Source struct {
	// Once returns a spout that reads the current rows and finishes. It is a history.Source. If its files have changed before its offsets, it
	// returns a *history.ChangedError.
	Once func() gstorm.Spout
	// Follow returns such a spout that does not finish, and understands the offsets of Once; nil: the files are not followed.
	Follow func() gstorm.Spout
	// Files returns the paths of the table's files; nil: the table is in a database or a bucket.
	Files func() []string
	// InBucket says that a table without Files is an export in a bucket.
	InBucket bool
	// IsLog reports whether the files are followed and rotated, so that they do not have the whole table; nil: they never are.
	IsLog func() bool
	// MayBeLog returns why the files may be a rotated log, although the user has not said what they are; "" or nil: nothing suggests that.
	MayBeLog func() string
	// IsEmpty reports whether a file has no content, not even a header; nil: IsDamage covers that.
	IsEmpty func(path string) bool
	// HasHeader reports whether a file begins with a header. That is only known if it has a valid row. nil: the format has none.
	HasHeader func(path string) (has, isKnown bool)
	// NumbersOrTexts has the fields in which one load can have a number where another has its text.
	NumbersOrTexts []string
	// IsDamage reports whether an error about the input says that the rest of a file can't be read; nil: none does.
	IsDamage func(error) bool
}

// FileOptions returns the options of a spout of files for Wrap.
func FileOptions() []catalog.Option { return options("a single file") }

// DatabaseOptions returns the options of a spout of a database for Wrap.
func DatabaseOptions() []catalog.Option { return remoteOptions("a table of a database") }

// BucketOptions returns the options of a spout of a bucket for Wrap.
func BucketOptions() []catalog.Option { return remoteOptions("no table in a bucket") }

func remoteOptions(usual string) []catalog.Option {
	return slices.Insert(options(usual), 1, catalog.Option{
		Name: history.ReloadEveryOption, Type: catalog.Seconds,
		Doc: "the interval between two loads of a table with a key; the spout then never finishes. Without it, the table is loaded every minute while other spouts run",
	})
}

func options(usual string) []catalog.Option {
	return []catalog.Option{
		{Name: history.ReloadOption, Type: catalog.Truth, Doc: "whether a table with a key is [loaded again by difference](docs/guides/reloading.md); by default, " + usual + " is"},
		{Name: history.ReloadKeyOption, Type: catalog.Texts, Doc: "the key of such a table, which gstorm sets. The tuples then have the field `" + rowkind.ReloadOperation + "`"},
		{Name: history.AppendingReadersOption, Type: catalog.Texts, Doc: "the queries that can't retract its rows, which gstorm sets"},
		{Name: history.OutdatedReadersOption, Type: catalog.Texts, Doc: "those that can after a rebuild, which gstorm sets"},
	}
}

// Wraps reports whether Wrap changes a spout with some options.
func Wraps(v catalog.Values) bool { return v.Has(history.ReloadKeyOption) }

// IsWanted reports whether the user has set an option that only such a spout has.
func IsWanted(v catalog.Values) bool {
	return v.Bool(history.ReloadOption) || v.Has(history.ReloadEveryOption)
}

// Wrap returns the spout that reloads a table if the options ask for that, and otherwise made.
func Wrap(v catalog.Values, made catalog.Made, source Source) (catalog.Made, error) {
	if !Wraps(v) {
		if IsWanted(v) {
			return made, errors.New("only a table with a key is loaded again: declare its PRIMARY KEY and no WATERMARK, or in a flow use table and no other step on the spout")
		}
		return made, nil
	}
	if v.Has(history.ReloadEveryOption) && v.Duration(history.ReloadEveryOption) <= 0 {
		return made, fmt.Errorf("option %s must be more than 0", history.ReloadEveryOption)
	}
	stream := made.Outputs[gstorm.DefaultStream]
	t := &table{
		Source: source, operation: stream.Fields.Index(rowkind.Operation), header: headerOf(v), keyNames: v.Texts(history.ReloadKeyOption),
		every: v.Duration(history.ReloadEveryOption), quiet: defaultQuiet,
		appending: v.Texts(history.AppendingReadersOption), outdated: v.Texts(history.OutdatedReadersOption),
	}
	if v.Has(quietOption) {
		t.quiet = v.Duration(quietOption)
	}
	for _, field := range v.Texts(history.ReloadKeyOption) {
		if !stream.Fields.Contains(field) {
			return made, fmt.Errorf("option %s: there is no field %s (there are: %s)", history.ReloadKeyOption, field, stream.Fields)
		}
		t.key = append(t.key, stream.Fields.Index(field))
	}
	for place, field := range stream.Fields {
		if slices.Contains(source.NumbersOrTexts, field) {
			t.numbers = append(t.numbers, place)
		}
	}
	t.width = len(stream.Fields)
	stream.Fields = append(slices.Clone(stream.Fields), rowkind.ReloadOperation)
	made.Outputs = maps.Clone(made.Outputs)
	made.Outputs[gstorm.DefaultStream] = stream
	made.NewSpout = func() gstorm.Spout { return newSpout(t) }
	return made, nil
}

// quietOption is the option of spouts of files that says after how long an unchanged file is complete.
const quietOption = "finished_after"

// table is what all tasks of a spout share.
type table struct {
	Source
	width     int   // the number of the wrapped spout's fields
	key       []int // the places of the key among them
	numbers   []int // the places of NumbersOrTexts
	operation int   // the place of the field by which a record deletes its row; -1: there is none
	header    header
	keyNames  []string

	every, quiet        time.Duration // every is 0 unless the user has set it
	appending, outdated []string
}

func (t *table) isInDatabase() bool { return t.Files == nil && !t.InBucket }

func (t *table) isLog() bool { return t.IsLog != nil && t.IsLog() }

// hasHeader reports whether one of some files is known to have a header, or with want false to lack one.
func (t *table) hasHeader(paths []string, want bool) bool {
	return t.HasHeader != nil && slices.ContainsFunc(paths, func(path string) bool {
		has, isKnown := t.HasHeader(path)
		return isKnown && has == want
	})
}

// usualReader returns the spout that the options describe.
func (t *table) usualReader() gstorm.Spout {
	if t.Follow != nil {
		return t.Follow()
	}
	return t.Once()
}

// headerFormat is the format of a spout's stored values: its header, and its digests.
const headerFormat = 1

// header is the stored value that says what the digests are of. The checksums are of options.
type header struct {
	Format  int    `json:"format"`
	Key     uint32 `json:"key"`
	Columns uint32 `json:"columns"` // they change the digests, but not the rows that consumers have
	Others  uint32 `json:"others"`
	Files   uint32 `json:"files,omitempty"` // checksum of the paths
	// Initial says that the first load from a database is not complete.
	Initial bool `json:"initial,omitempty"`
	// Stale says that the offsets do not tell which rows were emitted.
	Stale bool `json:"stale,omitempty"`
	// EndsWithBreak says that the writer of the files is known to end them with a line break.
	EndsWithBreak bool `json:"ends_with_break,omitempty"`
	// HasHeader says that the files had a header.
	HasHeader bool `json:"has_header,omitempty"`
	// Last has the last rows of the files.
	Last lastRows `json:"last,omitzero"`
}

func headerOf(v catalog.Values) header {
	key, columns, others := map[string]any{}, map[string]any{}, map[string]any{}
	for name, value := range v {
		switch name {
		case history.ReloadKeyOption:
			key[name] = value
		case "fields", "skip", "declared_numbers", gstorm.TypesOption:
			columns[name] = value
		case history.ReloadOption, history.ReloadEveryOption, history.AppendingReadersOption, history.OutdatedReadersOption:
		default:
			others[name] = value
		}
	}
	sum := func(options map[string]any) uint32 {
		text, _ := json.Marshal(options) // they were JSON
		return crc32.ChecksumIEEE(text)
	}
	return header{Format: headerFormat, Key: sum(key), Columns: sum(columns), Others: sum(others)}
}
