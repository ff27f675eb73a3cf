// Package parquetfile lets SQL find the columns of Parquet files, and write whole tables, without linking the large library for that.
package parquetfile

import (
	"io"
	"iter"

	"github.com/gstorm/gstorm"
)

// Head is the beginning of a file.
type Head struct {
	Fields []string
	Values map[string][]any  // of its first rows, by field
	Types  map[string]string // of the columns whose values do not show their type, in SQL's spelling
}

// ReadHead reads up to so many rows of a file, or of the first one in a directory. It is nil in a program without package
// connectors/parquet, which sets it.
var ReadHead func(path string, rows int) (*Head, error)

// Format encodes the rows of a file. One goroutine at a time uses it.
type Format interface {
	// Check returns why a file can't hold a row; nil: it can.
	Check(row *gstorm.Tuple) error
	// Write writes a whole file.
	Write(to io.Writer, rows iter.Seq[*gstorm.Tuple]) error
}

// NewFormat returns the format for the checked options of the bolt parquet. It is set like ReadHead.
var NewFormat func(options map[string]any) (Format, error)
