package file

import (
	"errors"
	"maps"
	"os"
	"slices"
	"sync"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/connectors/internal/logname"
	"github.com/gstorm/gstorm/connectors/internal/reload"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/value/trait"
)

func jsonLinesDefinition() catalog.Definition {
	return recordsDefinition(catalog.Definition{
		Name: "json_lines", Doc: "reads JSON values from files; a value may take several lines", Details: line.JSONDetails,
		Traits:  trait.Set{trait.Files},
		Options: slices.Concat(line.JSONOptions(), codec.LineEnvelopeOptions()),
		Streams: line.JSONStreams(),
		Example: "{path: events.ndjson, fields: [user, action]}",
	}, line.JSON, func(l line.Limits, v catalog.Values) (line.Limits, error) {
		if v.Has("envelope") { // its fields are no keys of the values
			return l.OfJSON(nil), nil
		}
		return l.OfJSON(v), nil
	})
}

func csvDefinition() catalog.Definition {
	return recordsDefinition(catalog.Definition{
		Name: "csv", Doc: "reads the rows of tables in CSV files, as programs and spreadsheets save them", Details: line.CSVDetails,
		Traits:  trait.Set{trait.Files},
		Options: line.CSVOptions(),
		Streams: line.CSVStreams(),
		Example: "{path: orders/*.csv, fields: [user, amount, day], numbers: amount, dates: day}",
	}, line.CSV, func(l line.Limits, v catalog.Values) (line.Limits, error) {
		if v.Text("start") == "end" && v.Bool("header") {
			return l, errors.New("option start: end needs header: false, because the header at the beginning is not read")
		}
		return l.OfCSV(v)
	})
}

// recordsDefinition completes the definition of a spout that reads records from files or standard input. shape and limitsOf are those of
// the records' format.
func recordsDefinition(d catalog.Definition, shape func(catalog.Values) (line.Shape, gstorm.Outline), limitsOf func(line.Limits, catalog.Values) (line.Limits, error)) catalog.Definition {
	options := following()
	options[0].Doc += "; `-` is standard input, with the delivery guarantees of the spout `stdin`"
	d.Kind, d.Promise = gstorm.SpoutKind, replay
	d.Details = unreadable + " " + d.Details
	d.Options = slices.Concat(options, d.Options, line.LimitOptions(), reload.FileOptions(), []catalog.Option{logKeyOption()})
	d.Make = func(v catalog.Values, _ []gstorm.Fields) (catalog.Made, error) {
		text, wrong := line.NewLimits(v)
		limits, mistakes := limitsOf(text, v)
		_, err := readFiles(v, limits)
		by, outline := shape(v)
		changes, ofChanges, invalid := codec.ChangeLines(v)
		if changes != nil {
			by, outline = changes, ofChanges
		}
		sampled := sync.OnceValue(func() line.Limits { return withUsualDecimal(v.Texts("path"), limits) }) // files are only read where the spout runs
		spoutOf := func(options catalog.Values) func() gstorm.Spout {
			return func() gstorm.Spout {
				from, _ := readFiles(options, sampled()) // mistakes are reported below
				lines := from()
				switch f := lines.(type) {
				case *followed:
					f.hasChanges = changes != nil
				case *files:
					f.hasChanges = changes != nil
				}
				return newSpout(lines, by, checkOf(v, outline))
			}
		}
		spout := spoutOf(v)
		outline.Config = positioned()
		if paths := v.Texts("path"); len(paths) == 1 && paths[0] == "-" {
			spout = func() gstorm.Spout { return line.NewSpout(newInput(os.Stdin, limits.OfFiles()), by) }
			outline.Config = nil
			if v.Bool("follow") {
				err = errors.New("option follow can't be used with standard input")
			}
		}
		table := tableSource(v, spoutOf)
		if d.Name == "csv" { // SQL sets the option header by what the file has now
			table.NumbersOrTexts = line.InferredNumbers(v)
			table.HasHeader = func(path string) (has, isKnown bool) { return hasHeader(path, limits) }
		}
		made, unfit := reload.Wrap(v, catalog.Made{Outline: outline, NewSpout: spout}, table)
		return made, errors.Join(wrong, mistakes, invalid, err, unfit)
	}
	return d
}

// tableSource says how the files of some options are read as a table.
func tableSource(v catalog.Values, spoutOf func(catalog.Values) func() gstorm.Spout) reload.Source {
	once := maps.Clone(v)
	once["follow"] = false
	source := reload.Source{Once: spoutOf(once), IsEmpty: isEmpty, IsDamage: isCutOff}
	if v.Bool("follow") {
		source.Follow = spoutOf(v)
		source.IsLog = func() bool { return !tableModeOf(v).isExport(v.Texts("path")) }
	}
	if tableModeOf(v) == unlessRotated {
		source.MayBeLog = func() string { return signOfLog(v.Texts("path")[0]) }
	}
	source.Files = func() (paths []string) {
		for _, pattern := range v.Texts("path") {
			found, _ := matches(pattern) // a reader reports it
			paths = append(paths, found...)
		}
		return paths
	}
	return source
}

// signOfLog is reload.Source.MayBeLog. A copy with a date in its name is no sign, because people keep former exports so.
func signOfLog(path string) string {
	for _, rotated := range logname.Rotated(path) {
		if !logname.IsDated(rotated.Name) || logname.IsLog(path) {
			return "has the rotated file " + rotated.Name
		}
	}
	if logname.IsLog(path) {
		return "has the name of a log"
	}
	return ""
}

// isCutOff reports whether the error of a record says that the end of its file is missing.
func isCutOff(err error) bool { return errors.Is(err, errDamaged) || errors.Is(err, line.ErrOpenList) }

// hasHeader is reload.Source.HasHeader.
func hasHeader(path string, l line.Limits) (has, isKnown bool) {
	t, err := newTail(path, l.OfFiles().Small())
	if err != nil { // reading the file reports it
		return false, false
	}
	defer func() { _ = t.close() }() // it was only read
	first, err := t.last()
	if err != nil {
		return false, false
	}
	return first.Number > 1, first.Number == 1 || first.Err == nil
}
