package job

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"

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
	path   string
	former bool // the columns have the types of their first values
}

// declaration returns the type of a column in CREATE TABLE. Values have their own types, unless they are strings that stand for others.
func (f *file) declaration(column string) string {
	switch {
	case !f.former:
		return cmp.Or(f.Types[column], value.Any.String())
	case sample.BeginsAsTime(f.First[column]):
		return value.TimestampKind.String()
	}
	return value.Any.String()
}

// isRetyped reports whether a column has another type than its first value would give it.
func (f *file) isRetyped() bool {
	former := file{File: f.File, former: true}
	return slices.ContainsFunc(f.Fields, func(column string) bool { return f.declaration(column) != former.declaration(column) })
}
