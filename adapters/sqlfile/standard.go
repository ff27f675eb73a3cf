package sqlfile

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/adapters"
	"github.com/gstorm/gstorm/internal/sql/job"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/stream/sql"
)

// newTopology returns the topology of a file, without components.
func newTopology(file string) *gstorm.Topology {
	name := strings.TrimSuffix(filepath.Base(file), filepath.Ext(file))
	return &gstorm.Topology{Version: gstorm.DescriptionVersion, Name: strings.ReplaceAll(name, ".", "_"), Language: sql.Language, File: file, Components: []gstorm.Component{}}
}

// buildStandard returns the topology of a file in standard SQL.
func buildStandard(file, text string) (*gstorm.Topology, error) {
	compiled, err := job.Compile(text, environment(file))
	if err != nil {
		return nil, err
	}
	if len(compiled.Components) == 0 {
		return nil, failed(gstorm.Position{File: file}, "it has nothing to run: add an INSERT, a SELECT or a materialized view. gstorm sql shows what EXPLAIN says")
	}
	t := newTopology(file)
	t.Components, t.Problems = compiled.Components, compiled.Warnings
	return t, nil
}

// environment returns what a script in a file can read.
func environment(file string) job.Environment {
	path := func(written string) string {
		if written == "-" {
			return written
		}
		resolved := adapters.PartFile(file, written)
		if info, err := os.Stat(resolved); err == nil && info.IsDir() {
			return filepath.Join(resolved, "*")
		}
		return resolved
	}
	return job.Environment{At: gstorm.Position{File: file}, Path: path, Look: func(written, format string) (*job.File, error) {
		found, err := look(path(written), format)
		if err != nil {
			return nil, err
		}
		described := &job.File{Path: path(written), Builtin: found.builtin}
		for _, name := range found.fields {
			described.Columns = append(described.Columns, value.Field{Name: name, Type: found.typeOf(name)})
		}
		return described, nil
	}}
}

// typeOf guesses the type of a column. Only times need one: the values of the others have their own.
func (f *found) typeOf(column string) value.Type {
	text, _ := f.samples[column].(string)
	if len(text) >= len("2006-01-02 15:04:05") && text[4] == '-' && value.Catch(func() { value.ToTimestamp(text) }) == nil {
		return value.TimestampKind.Type()
	}
	if _, number := f.samples[column].(json.Number); !number && slices.Contains(f.numbers, column) {
		return value.Exact.Type()
	}
	return value.Any.Type()
}
