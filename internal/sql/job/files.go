package job

import (
	"os"
	"path/filepath"
	"regexp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/sql/sample"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// InFile returns the environment of a script that begins a file.
func InFile(file string) Environment {
	return Environment{At: gstorm.Position{File: file}, Folder: filepath.Dir(file)}
}

// path returns what a spout needs for a path of the script. It is relative to the script, unless only the working directory has it. A
// folder stands for its files; the spout parquet finds those itself.
func (env *Environment) path(written string, parquet bool) string {
	path := written
	if near := filepath.Join(env.Folder, written); written != "-" && !filepath.IsAbs(written) && (exists(near) || !exists(written)) {
		path = near
	}
	if info, err := os.Stat(path); err == nil && info.IsDir() && !parquet && !sample.IsParquet(path) {
		return filepath.Join(path, "*")
	}
	return path
}

func exists(pattern string) bool {
	matches, _ := filepath.Glob(pattern) // none match a wrong pattern
	return len(matches) > 0
}

// file is a file without a declaration.
type file struct {
	*sample.File
	path string
}

// timestamp matches the beginning of a time in ISO 8601.
var timestamp = regexp.MustCompile(`^\d{4}-\d\d-\d\d[T ]\d\d:\d\d`)

// declaration returns the type of a column in CREATE TABLE. Values have their own types, except for times.
func (f *file) declaration(column string) value.Kind {
	if text, _ := f.Samples[column].(string); timestamp.MatchString(text) {
		return value.TimestampKind
	}
	return value.Any
}
