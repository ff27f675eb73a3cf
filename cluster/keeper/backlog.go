package keeper

import (
	"errors"
	"os"
)

// backlog has the commits that come while a second node gets a copy. They wait in a file, because a large copy takes minutes.
type backlog struct {
	file    *os.File // it has no name, so a crash leaves nothing
	records []waiting
	size    int64
	most    int64
}

// waiting is a Record whose changes are in the file.
type waiting struct {
	after, number uint64
	at, length    int64
}

// newBacklog returns the backlog for the copy of a state that has so many bytes. It is limited, so that a copy that hangs does not fill the disk.
func newBacklog(folder string, stored uint64) (*backlog, error) {
	file, err := os.CreateTemp(folder, ".backlog")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(file.Name()); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return &backlog{file: file, most: 256<<20 + 2*int64(stored)}, nil
}

// add appends a commit, unless it is the last one again.
func (b *backlog) add(r *Record) error {
	if b.last() == r.Number {
		return nil
	}
	if b.size > b.most {
		return errors.New("too much has changed during the copy")
	}
	if _, err := b.file.WriteAt(r.Changes, b.size); err != nil {
		return err
	}
	b.records = append(b.records, waiting{r.After, r.Number, b.size, int64(len(r.Changes))})
	b.size += int64(len(r.Changes))
	return nil
}

// last returns the number of the last commit; 0: there is none.
func (b *backlog) last() uint64 {
	if len(b.records) == 0 {
		return 0
	}
	return b.records[len(b.records)-1].number
}

// each calls f with the commits behind a number, in their order.
func (b *backlog) each(topology string, behind uint64, f func(*Record) error) error {
	for _, w := range b.records {
		if w.number <= behind {
			continue
		}
		r := &Record{Topology: topology, After: w.after, Number: w.number, Changes: make([]byte, w.length)}
		if _, err := b.file.ReadAt(r.Changes, w.at); err != nil {
			return err
		}
		if err := f(r); err != nil {
			return err
		}
	}
	return nil
}

// close frees the space on the disk.
func (b *backlog) close() { _ = b.file.Close() } // nothing that was written is needed any more
