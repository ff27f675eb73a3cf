package disk

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/gstorm/gstorm/internal/sys/durable"
)

// Tables never change, so a copy of a directory only needs those that it lacks. Two tables of one state with the same Span have the same changes,
// whichever directory has made them.

// Span names a table: it has the net changes of the commits after From, up to To.
type Span struct{ From, To uint64 }

// TableFile is an open table. It stays readable when a merge replaces it.
type TableFile struct {
	Span
	// Path is where the file was when it was opened.
	Path  string
	table *table
}

// Content verifies the table, and returns its bytes. The error is a *DamagedError.
func (t TableFile) Content() (*io.SectionReader, error) {
	if err := t.table.verify(); err != nil {
		return nil, err
	}
	return io.NewSectionReader(t.table.part, 0, t.table.size), nil
}

// SortedUpTo returns the last commit in the tables of a directory; 0: it has none, or can't be read.
func SortedUpTo(dir string) uint64 {
	d := &directory{dir: dir}
	names, _ := d.names() // whoever opens it gets the error
	if files := layoutOf(names); len(files.tables) > 0 {
		return files.number
	}
	return 0
}

// WithTables calls f with the tables of a directory in the order of their commits, also while a process uses the directory. They are valid during the call.
func WithTables(dir string, f func([]TableFile) error) (err error) {
	d, err := openDirectory(dir, os.O_RDONLY)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.close()) }()
	files, err := openTables(d)
	for tries := 0; isReplaced(err) && tries < mostReopens; tries++ {
		files, err = openTables(d)
	}
	if err != nil {
		return err
	}
	return errors.Join(f(files.tableFiles()), files.close())
}

// mostReopens is how often a reader opens a directory again whose files were just replaced.
const mostReopens = 10

// isReplaced reports whether an error of opening a directory can stem from a base or table that has just replaced some of its files.
func isReplaced(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.As(err, new(*missingError))
}

// openTables is openContents without reading the logs.
func openTables(f folder) (*contents, error) {
	files, err := openContents(f)
	if err != nil {
		return nil, err
	}
	if err := files.checkFirstTable(); err != nil {
		return nil, errors.Join(err, files.close())
	}
	return files, nil
}

func (c *contents) tableFiles() (files []TableFile) {
	for _, t := range c.tables {
		files = append(files, TableFile{Span{t.from, t.number}, t.path, t})
	}
	return files
}

// ReceiveTables replaces what a directory has by some tables. create makes the file of one at a path, and checks its content. No process may use the directory.
func ReceiveTables(dir string, spans []Span, create func(s Span, path string) error) error {
	return replaceDirectory(dir, func(partial string) error { return createTables(partial, spans, create) })
}

func createTables(dir string, spans []Span, create func(s Span, path string) error) error {
	if err := durable.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	for _, s := range spans {
		path := filepath.Join(dir, tableName(s.From, s.To))
		if err := create(s, path); err != nil {
			return err
		}
		created, err := os.OpenFile(path, os.O_RDWR, 0)
		if err != nil {
			return err
		}
		if err := errors.Join(durable.Sync(created), created.Close()); err != nil {
			return err
		}
	}
	return durable.SyncDir(dir)
}
