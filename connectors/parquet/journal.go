package parquet

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/internal/columnar"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/value/jsontext"
)

// journalSuffix follows the name of the files that a journal becomes.
const journalSuffix = ".journal"

// journal has the acked tuples that are in no Parquet file yet, as JSON lines. Without it and without checkpoints, tuples could only be acked when
// their file is written, and the limit of pending tuples would keep the files tiny. A lock tells the journal of a running task from an orphan.
type journal struct {
	file *os.File
	size int64
}

// name returns that of the journal's Parquet files.
func (j *journal) name() string {
	return strings.TrimSuffix(filepath.Base(j.file.Name()), journalSuffix)
}

func newJournal(in directory) (*journal, error) {
	if err := create(in.path(own)); err != nil {
		return nil, err
	}
	for { // another task may adopt it before it is locked
		j, err := lockJournal(in.path(own+"/"+columnar.NewName()+journalSuffix), os.O_CREATE|os.O_EXCL)
		if j != nil || err != nil {
			return j, err
		}
	}
}

// lockJournal opens a journal; nil: another task has it, or has removed it.
func lockJournal(path string, flags int) (*journal, error) {
	file, err := os.OpenFile(path, os.O_RDWR|flags, 0o666)
	if flags == 0 && errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	if err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err == nil {
		_, err = os.Stat(path)
	}
	if errors.Is(err, syscall.EWOULDBLOCK) || errors.Is(err, fs.ErrNotExist) {
		return nil, file.Close()
	} else if err != nil {
		return nil, errors.Join(fmt.Errorf("lock %s: %w", path, err), file.Close())
	}
	return &journal{file: file}, nil
}

// append adds lines: all of them, or none if it returns an error.
func (j *journal) append(lines []byte) error {
	if _, err := j.file.WriteAt(lines, j.size); err != nil {
		return errors.Join(err, j.file.Truncate(j.size))
	}
	j.size += int64(len(lines))
	return nil
}

// replay adds the journal's tuples to a table. A last line that a crash has cut was not acked.
func (j *journal) replay(fields gstorm.Fields, to *columnar.Table) error {
	lines, source := bufio.NewReader(io.NewSectionReader(j.file, 0, 1<<62)), &gstorm.Source{Fields: fields}
	for number := 1; ; number++ {
		text, err := lines.ReadString('\n')
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if values, ok := jsontext.Pick(text, fields, line.Deepest+10); !ok {
			err = errors.New("it is not a JSON object")
		} else {
			err = to.Add(&gstorm.Tuple{Source: source, Values: values})
		}
		if err != nil {
			return fmt.Errorf("%s has unwritten rows, and line %d does not fit the columns: run once with the former ones, or correct that line: %w", j.file.Name(), number, err)
		}
	}
}

// remove ends a journal whose files are written.
func (j *journal) remove() error { return errors.Join(os.Remove(j.file.Name()), j.file.Close()) }
