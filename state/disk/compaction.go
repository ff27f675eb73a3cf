package disk

import (
	"errors"
	"math"
	"slices"
)

// The logs are replaced in the background, by a base or a table. A base is cheaper to make, so a store only makes tables for a run that reads
// its state in place (LoadSections, SortFor), and only once the state is large.

// limits say when the logs are replaced. Tests lower them.
type limits struct {
	small        int64  // logs up to this size are not made into a base, however small the base is
	few          uint64 // neither are logs with fewer commits, up to the size busyLog
	large        int64  // a state with fewer bytes gets no tables
	sortedLog    int64  // logs of this size are made into a table, unless there is memory to sort larger ones at once
	smallSection int64  // see the constant
	leastMemory  int64  // for sorting
}

const (
	smallLog = 1 << 20
	// Each commit replaces the outbox of a busy sink, which would be copied each time without these two.
	fewCommits, busyLog = 64, 256 << 20

	// fewestMerged is the number of tables that are worth a merge. A store that closes waits for it, so it lets more of them gather.
	fewestMerged, fewestMergedAtClose = 6, 8
	// neverMerged stands for these if there is no time for a merge.
	neverMerged = math.MaxInt
	// verifiedPerCommit is how many bytes of tables are verified for each commit, on average. No start reads them all, so damage could go unnoticed.
	verifiedPerCommit, fewestUnverified = 1 << 20, 1024
)

var usualLimits = limits{small: smallLog, few: fewCommits, large: 4 << 20, sortedLog: 64 << 20, smallSection: smallSection, leastMemory: 16 << 20}

// compacted is the result of work in the background. A verification has neither a base nor a table.
type compacted struct {
	base  *part
	table *table
	err   error
}

// compact begins the work in the background that is due before a commit.
func (s *Store) compact(next uint64) {
	if s.finish(false); s.making != nil {
		return
	}
	f := s.files
	size := f.logBytes()
	needsBase := size > max(s.small, f.olderBytes()) && (f.number-f.logs[0].number >= s.few || size > busyLog)
	isLarge := s.memory > 0 && f.olderBytes() >= s.large
	fillsTable := s.memory > 0 && size >= max(s.sortedLog, int64(s.memory))
	outgrowsBase := isLarge && f.base != nil && needsBase
	isAskedForTable := s.isTableDue.Swap(false) && s.memory > 0 && len(f.tables) > 0
	switch {
	case size <= s.least: // the logs are empty, or the last attempt has failed
	case fillsTable, outgrowsBase, isAskedForTable:
		s.replaceByTable(s.start, fewestMerged)
	case !isLarge && needsBase:
		s.replaceLogs(s.start, 1, makeBase)
	}
	every := uint64(max(fewestUnverified, f.olderBytes()/verifiedPerCommit))
	if isDue := len(f.tables) > 0 && f.number/every != next/every; isDue && s.making == nil {
		older := &contents{tables: f.tables}
		s.begin(s.start, func() compacted { return compacted{err: older.checkOlder()} })
	}
}

// sorts reports whether the logs become a table when the store is closed.
func (s *Store) sorts() bool {
	f := s.files
	isLarge := len(f.tables) > 0 || f.olderBytes()+f.logBytes() >= s.large
	return s.memory > 0 && isLarge && !s.keepsLog
}

// SortFor says whether a large state gets tables from now on, because another run or a Snapshot will read it in place. It includes KeepLog.
func (s *Store) SortFor(snapshots bool) {
	if s.memory, s.keepsLog = 0, true; snapshots {
		s.memory = int(s.leastMemory) * 2
	}
}

// KeepLog has SortLast leave the last commits in the log, until the next call of LoadSections. Last then still knows the commit before.
func (s *Store) KeepLog() { s.keepsLog = true }

// SortSoon has the next commit begin a table of the logs, if the store makes tables and has some. Any goroutine may call it.
func (s *Store) SortSoon() { s.isTableDue.Store(true) }

// SortLast waits until the next base or table is complete. A store that makes tables then sorts its last commits, so that the next start reads no log.
func (s *Store) SortLast() {
	if s.finish(true); s.hasCommitted && s.sorts() && s.fault == nil {
		s.sortLogs()
	}
}

// HasTables reports whether the state is sorted, except for its last commits.
func (s *Store) HasTables() bool {
	s.finish(false)
	return len(s.files.tables) > 0
}

// sortLogs makes a table of the logs, if they have commits, and waits for that. An error becomes the fault.
func (s *Store) sortLogs() {
	if s.files.logBytes() == 0 {
		return
	}
	err := s.checkPlace()
	if err == nil {
		err = s.undoFailed()
	}
	if err != nil {
		s.fail(err)
		return
	}
	s.replaceByTable(func(job func()) { job() }, fewestMergedAtClose)
	s.finish(true)
}

// replaceByTable is replaceLogs with makeTable. The next log has its format, because earlier versions ignore tables, and would call the state damaged.
func (s *Store) replaceByTable(start func(func()), fewest int) {
	memory := s.memory
	s.replaceLogs(start, tableFormat, func(old *contents, number uint64) compacted { return makeTable(old, number, memory, fewest) })
}

// replaceLogs begins a new log with at least some format, and has replace make a file of the commits before it, up to a number.
func (s *Store) replaceLogs(start func(func()), format int, replace func(old *contents, number uint64) compacted) {
	f := s.files
	var err error
	if last := f.logs[len(f.logs)-1]; last.size > last.begin { // otherwise the commit for which it was made has failed
		err = s.newLog()
	}
	before := len(f.logs) - 1
	if err == nil {
		err = f.logs[before].raise(format)
	}
	if err != nil {
		s.fail(err)
		return
	}
	old, number := f.upToLog(before), f.number
	s.begin(start, func() compacted { return replace(old, number) })
}

// upToLog returns the files before a log, for another goroutine. Those logs must end with complete commits; reading them checks their records.
func (c *contents) upToLog(log int) *contents {
	return &contents{folder: c.folder, topology: c.topology, hash: newHasher(), base: c.base, tables: c.tables, logs: c.logs[:log:log], buffer: new(buffer), indexed: true}
}

func (s *Store) begin(start func(func()), job func() compacted) {
	making := make(chan compacted, 1)
	s.making = making
	start(func() { making <- job() })
}

// makeBase replaces some files by a base.
func makeBase(old *contents, number uint64) compacted {
	base, err := writeBase(old.folder, number, old.topology, old.each)
	if err == nil {
		old.remove()
	}
	return compacted{base: base, err: err}
}

// makeTable replaces the base and the logs among some files by a table. If at least so many tables are worth a merge with it, it replaces these too.
func makeTable(old *contents, number uint64, memory, fewest int) compacted {
	changes := newSorter(old.folder, memory)
	defer changes.close()
	var err error
	if old.base != nil {
		err = old.scanBase(changes.add)
	}
	for i := 0; i < len(old.logs) && err == nil; i++ {
		err = old.scan(old.logs[i], old.buffer, changes.add, func([]byte) {})
	}
	if err == nil {
		err = changes.addHeld()
	}
	if err != nil {
		return compacted{err: err}
	}
	kept := keptTables(old.tables, changes.size(), fewest)
	if mayMerge := fewest != neverMerged; mayMerge && hasManyDeletes(old.tables, changes) {
		kept = 0
	}
	from := uint64(0)
	if kept > 0 {
		from = old.tables[kept-1].number
	}
	old.tables = old.tables[kept:]
	t, err := createTable(old, from, number, changes.after(old.tables))
	if err == nil {
		old.remove()
	}
	return compacted{table: t, err: err}
}

// keptTables returns how many of the oldest tables stay as they are when one with some bytes is added. A table is merged once the newer ones have
// its size together. So each merge doubles the table of an entry, and their number grows with the logarithm of the state.
func keptTables(tables []*table, added int64, fewest int) int {
	kept, newer := len(tables), added
	for i, t := range slices.Backward(tables) {
		if isEnough := len(tables)-i+1 >= fewest; isEnough && t.size <= newer {
			kept = i
		}
		newer += t.size
	}
	return kept
}

// hasManyDeletes reports whether so much of some tables may be deleted that they are worth a merge, as after the rebuild of a query. Each start
// would pass over these entries until then. The deletes pay for the merge, because they are a fixed share of it.
func hasManyDeletes(tables []*table, added *sorter) bool {
	const fewest, share = 10_000, 4
	entries, deletes := added.entries, added.deletes
	for _, t := range tables {
		for _, section := range t.summary.Sections {
			entries, deletes = entries+section.Entries, deletes+section.Entries-section.Values
		}
	}
	return deletes >= max(fewest, entries/share)
}

// createTable makes the table of the commits after from, up to to. The first table needs no deletes.
func createTable(of *contents, from, to uint64, entries *merged) (*table, error) {
	p := &part{name: tableName(from, to), number: to}
	var t *table
	_, err := createFile(of.folder, p.name, func(created file) (err error) {
		p.file = created
		if err := errors.Join(writeTable(p, of.topology, entries, from > 0), entries.close()); err != nil {
			return err
		}
		t, err = openTable(p, of.folder.path(p.name), from, nil)
		return err
	})
	if err != nil {
		return nil, err
	}
	return t, nil
}

// finish takes over the result of the work in the background if that is complete. It can wait for that.
func (s *Store) finish(wait bool) {
	if s.making == nil {
		return
	}
	var next compacted
	if wait {
		next = <-s.making
	} else {
		select {
		case next = <-s.making:
		default:
			return
		}
	}
	s.making = nil
	f := s.files
	switch {
	case next.err != nil:
		s.fail(next.err)
		return
	case next.base != nil:
		f.base, f.tables = next.base, nil
	case next.table != nil:
		kept := slices.DeleteFunc(slices.Clone(f.tables), func(t *table) bool { return t.number > next.table.from })
		f.base, f.tables = nil, append(kept, next.table)
	default:
		return
	}
	f.indexed, s.fault, s.least = false, nil, 0
	for f.logs[0].number < f.olderNumber() {
		f.logs = f.logs[1:]
	}
}

// fail notes that the work in the background has failed. The next attempt follows when the logs have twice the size.
func (s *Store) fail(err error) { s.fault, s.least = err, 2*s.files.logBytes() }
