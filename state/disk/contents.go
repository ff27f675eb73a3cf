package disk

import (
	"cmp"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/state"
)

// contents are the files of a folder that make up the state.
type contents struct {
	folder    folder
	topology  string
	base      *part      // nil: the state was empty at first, or has tables
	tables    []*table   // in the order of their commits
	logs      []*part    // in the order of their commits
	obsolete  []string   // other files, which a crash has left behind
	committed *committed // nil: an earlier version or Link has written the files

	end        uint64 // the commit at which the directory is frozen, see Link; 0: it is not
	number     uint64 // of the last commit; set by index, as before
	before     uint64 // of the commit before, or the same if that is part of the base
	hash       *hasher
	indexed    bool        // index has read the logs since they last changed
	superseded *superseded // nil: not known
	buffer     *buffer     // set if the values that each gives are only needed during the call
}

// id stands for component, state and key of a value. Two of its kind are equal by chance once in 10^24 states of ten million keys.
type id [2]uint64

// hasher makes ids.
type hasher struct {
	seeds            [2]maphash.Seed
	component, state string // of the last change
	names            id     // of these
}

func newHasher() *hasher {
	return &hasher{seeds: [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}}
}

func (h *hasher) id(c *state.Change, key []byte) id {
	if h.names == (id{}) || c.Component != h.component || c.State != h.state {
		h.component, h.state = c.Component, c.State
		for i, seed := range h.seeds {
			h.names[i] = maphash.Comparable(seed, [2]string{c.Component, c.State})
		}
	}
	return id{maphash.Bytes(h.seeds[0], key) ^ h.names[0], maphash.Bytes(h.seeds[1], key) ^ h.names[1]}
}

// openContents opens the files of a folder.
func openContents(f folder) (*contents, error) {
	last, err := openCommitted(f) // first, because a process that uses the folder makes further commits meanwhile
	if err != nil {
		return nil, err
	}
	c := &contents{folder: f, hash: newHasher(), committed: last}
	names, err := f.names()
	if err == nil {
		err = c.readEnd(names)
	}
	if err != nil {
		return nil, errors.Join(err, c.close())
	}
	files := layoutOf(names)
	c.number, c.obsolete = files.number, files.obsolete
	for _, name := range files.needed() {
		if err := c.open(name); err != nil {
			return nil, errors.Join(err, c.close())
		}
	}
	c.dropEmpty()
	return c, nil
}

// parts returns all files, in the order of their commits.
func (c *contents) parts() (all []*part) {
	if c.base != nil {
		all = append(all, c.base)
	}
	for _, t := range c.tables {
		all = append(all, t.part)
	}
	return append(all, c.logs...)
}

// format returns the format that a copy of the values needs.
func (c *contents) format() int {
	format := 1
	for _, p := range c.parts() {
		format = max(format, p.format)
	}
	return min(format, state.NewestFormat)
}

// olderNumber returns the last commit of the base or the tables; 0: there are none.
func (c *contents) olderNumber() uint64 {
	if c.base != nil {
		return c.base.number
	}
	if len(c.tables) > 0 {
		return c.tables[len(c.tables)-1].number
	}
	return 0
}

// olderBytes returns the size of the base or the tables.
func (c *contents) olderBytes() (size int64) {
	if c.base != nil {
		size = c.base.size
	}
	for _, t := range c.tables {
		size += t.size
	}
	return size
}

// logBytes returns the size of the records in the logs.
func (c *contents) logBytes() (size int64) {
	for _, log := range c.logs {
		size += log.size - log.begin
	}
	return size
}

// dropEmpty leaves out logs without a record, except for the first. The one before may have got the commits that belong behind them: if
// the next log can't be made for sure, the last one goes on.
func (c *contents) dropEmpty() {
	c.logs = slices.DeleteFunc(c.logs, func(log *part) bool {
		if log == c.logs[0] || log.size > log.begin {
			return false
		}
		c.obsolete = append(c.obsolete, log.name)
		_ = log.Close()
		return true
	})
}

func (c *contents) open(name string) error {
	p, topology, err := openPart(c.folder, name)
	if err != nil {
		return err
	}
	if from, _, isTable := splitTable(name); isTable {
		t, err := openTable(p, c.folder.path(name), from, nil)
		if err != nil {
			return errors.Join(err, p.Close())
		}
		c.tables = append(c.tables, t)
	} else if strings.HasSuffix(name, baseSuffix) {
		c.base = p
	} else {
		c.logs = append(c.logs, p)
	}
	if c.end == 0 && c.topology != "" && topology != "" && topology != c.topology {
		return &DamagedError{c.folder.path(name), nowhere, fmt.Errorf("it has the state of topology %q, and another file that of %q", topology, c.topology)}
	}
	c.topology = cmp.Or(c.topology, topology)
	return nil
}

// remove removes the files. If that fails, Open does it the next time.
func (c *contents) remove() {
	_ = c.close()
	for _, p := range slices.Backward(c.parts()) {
		_ = c.folder.remove(p.name)
	}
}

func (c *contents) close() error {
	var all error
	if c.base != nil {
		all = c.base.Close()
	}
	for _, t := range c.tables {
		all = errors.Join(all, t.Close())
	}
	for _, log := range c.logs {
		all = errors.Join(all, log.Close())
	}
	if c.committed != nil {
		all = errors.Join(all, c.committed.Close())
	}
	return all
}

// missingError says that there is no record of the commit that a log or table follows.
type missingError struct{ number uint64 }

func (e *missingError) Error() string {
	return fmt.Sprintf("it continues after checkpoint %d, but the file with that is missing or truncated", e.number)
}

// checkFirstTable returns an error if the tables do not begin with the first commit.
func (c *contents) checkFirstTable() error {
	if len(c.tables) > 0 && c.tables[0].from > 0 {
		return c.tables[0].damaged(&missingError{c.tables[0].from})
	}
	return nil
}

// index reads the logs. It finds the last commit. A commit that a crash has cut is not counted.
func (c *contents) index() error {
	if err := c.checkFirstTable(); err != nil {
		return err
	}
	c.number = c.olderNumber()
	c.before = c.number
	for i, log := range c.logs {
		if log.number != c.number {
			return &DamagedError{c.folder.path(log.name), nowhere, &missingError{log.number}}
		}
		r := newReader(log, cmp.Or(c.buffer, new(buffer)))
		for {
			at := r.at
			content, err := c.next(r)
			if errors.Is(err, io.EOF) {
				if c.end > 0 { // other logs end with their file, and their store reads the size while it compacts them
					log.size = at
				}
				break
			}
			if errors.As(err, new(*fs.PathError)) { // a read that fails is no torn write
				return &DamagedError{c.folder.path(log.name), at, err}
			}
			if err == nil && r.number <= c.number {
				err = errOrder
			}
			if err != nil && i == len(c.logs)-1 && c.number >= c.stored() {
				more, failed := follows(log, at, log.size, c.number)
				if failed != nil {
					return failed
				}
				if !more {
					log.size = at
					break
				}
			}
			if err == nil {
				err = state.Unpack(content, func(*state.Change, []byte) error { return nil })
			}
			if err != nil {
				return &DamagedError{c.folder.path(log.name), at, err}
			}
			c.before, c.number = c.number, r.number
		}
	}
	c.indexed, c.superseded = true, nil
	return cmp.Or(c.checkEnd(), c.checkCommitted())
}

// each calls f with every value. The change is valid during the call, its texts for ever.
func (c *contents) each(f func(*state.Change) error) error {
	if !c.indexed {
		if err := c.index(); err != nil {
			return err
		}
	}
	if c.superseded == nil {
		var err error
		if c.superseded, err = c.findSuperseded(); err != nil {
			return err
		}
	}
	var n uint64 // counts the changes as findSuperseded does
	current := func(change *state.Change, key []byte) error {
		if n++; change.Value == nil || c.superseded.has(n-1) {
			return nil
		}
		change.Key = string(key)
		return f(change)
	}
	n = c.superseded.inLogs
	if err := c.scanOlder(current); err != nil {
		return err
	}
	n = 0
	for _, log := range c.logs {
		if err := c.scan(log, c.buffer, current, func([]byte) {}); err != nil {
			return err
		}
	}
	return nil
}

// scanOlder calls f for each value in the base or the tables.
func (c *contents) scanOlder(f func(*state.Change, []byte) error) error {
	if c.base != nil {
		return c.scanBase(f)
	}
	return scanTables(c.tables, &decoder{keepsValues: c.buffer == nil}, f, nil)
}

// scanBase calls f for each change in the base.
func (c *contents) scanBase(f func(*state.Change, []byte) error) error {
	complete := false
	if err := c.scan(c.base, c.buffer, f, func(content []byte) { complete = len(content) == 0 }); err != nil {
		return err
	}
	if !complete {
		return &DamagedError{c.folder.path(c.base.name), c.base.size, errShort}
	}
	return nil
}

// scan calls f for each change in a file, and record with the content of each record before.
func (c *contents) scan(p *part, b *buffer, f func(*state.Change, []byte) error, record func(content []byte)) error {
	r := newReader(p, b)
	for {
		at := r.at
		content, err := r.next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			record(content)
			err = state.Unpack(content, f)
			if err != nil && !errors.Is(err, state.ErrPacked) {
				return err // of f
			}
		}
		if err != nil {
			return &DamagedError{c.folder.path(p.name), at, err}
		}
	}
}

// baseRecord is how large the records of a base are at least, except for the last ones.
const baseRecord = 1 << 20

// writeBase makes a base of all values that each gives to add.
func writeBase(f folder, number uint64, topology string, each func(add func(*state.Change) error) error) (*part, error) {
	return createPart(f, number, baseSuffix, topology, func(p *part) error { return writeValues(p, number, each) })
}

// writeValues appends the records of a base.
func writeValues(p *part, number uint64, each func(add func(*state.Change) error) error) error {
	var e encoder
	e.begin()
	flush := func() error {
		defer e.begin()
		return p.append(e.end(number))
	}
	err := each(func(c *state.Change) error {
		if err := p.raise(state.Format(c.State)); err != nil {
			return err
		}
		if e.Add(c); len(e.Text) < baseRecord {
			return nil
		}
		return flush()
	})
	if err == nil && len(e.Text) > headSize {
		err = flush()
	}
	if err != nil {
		return err
	}
	return flush() // an empty record: the base is complete
}
