package file

import (
	"cmp"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/connectors/internal/logname"
	"github.com/gstorm/gstorm/connectors/internal/merge"
	"github.com/gstorm/gstorm/internal/sys/fileglob"
)

// This file finds the files of a source without follow under the names that they have now.

// tracksRotation reports whether the offsets follow their files through rotations. A table that is replaced is loaded again instead.
func (f *files) tracksRotation() bool { return f.task.Commits && !f.isTable }

// noteStart has the first checkpoint of a first run store which files and rotated files there are. Later calls do nothing.
func (f *files) noteStart() error {
	if isDue := f.isFirstRun && f.missing == nil; !isDue || !f.tracksRotation() {
		return nil
	}
	f.isFirstRun = false
	for _, name := range f.names {
		f.read[name], _ = json.Marshal(place{}) // numbers have no errors
	}
	listed, err := listing{}.list(f.patterns, nil)
	if err != nil {
		return err
	}
	warnOfOldRotations(f.task, listed)
	for _, e := range listed.entries {
		if isOfLog := !e.matched || logname.IsLog(e.name); !isOfLog || !f.stores(e.name) {
			continue
		}
		if mayBeWritten := e.generation > 0; mayBeWritten {
			warnOfUnread(f.task, e)
		}
		e.since = time.Time{}                                  // its last line needs no line break
		if e.probe(f.uncounted) == nil && e.start.Length > 0 { // reading it reports an error
			f.read[e.name], _ = json.Marshal(beforeReading(e, !e.matched)) // numbers have no errors
		}
	}
	if f.task.Index == 0 {
		f.read[rotationsPosition] = rotationState{Links: listed.links, Paths: f.patterns, Empty: listed.emptyLogs()}.encoded()
	}
	return nil
}

// beforeReading returns the position of a file of which nothing was read. A skipped file is from before the spout's time.
func beforeReading(e *entry, skipped bool) followedPlace {
	at := followedPlace{Inode: idOf(e.info).inode, Key: e.key, Fingerprint: e.start, Finished: skipped}
	if skipped {
		at.Size, at.IsOrigin = e.info.Size(), true
	}
	return at
}

// newSearch returns a source with follow that identifies the files of all tasks, and reads none.
func (f *files) newSearch() *followed {
	task := *f.task
	if task.Index, task.Tasks = 0, 1; f.task.Index > 0 {
		task.Logger = slog.New(slog.DiscardHandler)
	}
	return &followed{
		patterns: f.patterns, limits: f.uncounted, task: &task, onlyFinds: true,
		series: map[string]bool{}, doubted: map[string]bool{}, positions: map[string]json.RawMessage{},
	}
}

// followRotations returns the positions under the names that the files of rotated logs have now, and adds the rotated files with unread
// lines to those of the run. The files are identified as with follow. A position stays as it is if its file was not rotated, or was replaced
// without a copy: reading the file reports that.
//
// A rotated file's position has its fingerprint, except while the file is read. So the next run can tell a file that was skipped or is still
// unread from a new one, whatever names they have then.
func (f *files) followRotations(positions map[string]json.RawMessage) (map[string]json.RawMessage, error) {
	if !f.tracksRotation() {
		return positions, nil
	}
	state, err := readRotationState(positions)
	if err != nil {
		return nil, err
	}
	r := newRenaming(f.newSearch(), positions, state)
	if err := r.resolve(); err != nil {
		return nil, err
	}
	if f.found = r.found; len(r.found) > 0 {
		f.all = slices.Compact(slices.Sorted(slices.Values(append(f.all, r.unread...))))
		f.divide(r.inOrder(f.all))
	}
	listed := r.search.listing
	listed.warnOfUnseenRotations(f.task, state)
	state = rotationState{Links: listed.links, Series: r.search.series, Paths: f.patterns, Rotated: r.state.Rotated, Empty: listed.emptyLogs()}
	r.changes[rotationsPosition] = state.encoded()
	positions = maps.Clone(positions)
	for name, position := range r.changes {
		if positions[name] = position; position == nil {
			delete(positions, name)
		}
		if f.stores(name) {
			f.read[name] = position
		}
	}
	return positions, nil
}

// keepIdentity adds its fingerprint to the position of a rotated file that was read to its end.
func (f *files) keepIdentity(name string) error {
	e := f.found[name]
	if e == nil || e.start.Length == 0 || e.logName() == filepath.Clean(name) {
		return nil
	}
	at := followedPlace{Inode: idOf(e.info).inode, Key: e.key, Modified: e.info.ModTime().UnixNano()}
	if err := json.Unmarshal(f.read[name], &at.place); err != nil {
		return err
	}
	at.Fingerprint = fingerprint{Length: at.Offset, First: at.Begin, Last: at.End}
	if isOfOtherBytes := e.compressed || at.Offset != at.Size; isOfOtherBytes {
		at.Fingerprint, _ = e.fingerprint() // without one, the next run goes by the checksums
	}
	f.read[name], _ = json.Marshal(at) // numbers and strings have no errors
	return nil
}

// renaming is one call of followRotations.
type renaming struct {
	search *followed
	stored map[string]json.RawMessage
	state  rotationState

	known     map[string]bool        // the cleaned names in stored
	logs      map[string]bool        // the names of the logs that have rotated files
	rotated   map[string]bool        // those that may have been rotated since the spout's start
	banners   map[string]uint32      // the first record of each log of which too little was read to tell it from its next file
	displaced map[string]logname.Age // the file that a log has had at the last run, if it has another one now

	changes map[string]json.RawMessage // to stored; nil deletes
	found   map[string]*entry          // the files of these logs
	begun   map[string]bool            // those of which a part was read
	unread  []string                   // those that may have unread lines
}

func newRenaming(search *followed, stored map[string]json.RawMessage, state rotationState) *renaming {
	known := map[string]bool{}
	for name := range stored {
		known[filepath.Clean(name)] = true
	}
	return &renaming{
		search: search, stored: stored, state: state, known: known, logs: map[string]bool{}, rotated: map[string]bool{}, displaced: map[string]logname.Age{},
		banners: map[string]uint32{}, changes: map[string]json.RawMessage{}, found: map[string]*entry{}, begun: map[string]bool{},
	}
}

// resolve identifies the files, unless no log has a rotated one.
func (r *renaming) resolve() (err error) {
	search := r.search
	if search.listing, err = (listing{links: r.state.Links}).list(search.patterns, nil); err != nil {
		return err
	}
	for _, e := range search.listing.entries {
		wasCompressed := slices.ContainsFunc(fileglob.CompressedEndings, func(ending string) bool { return r.stored[e.name+ending] != nil })
		if !e.matched || e.logName() != filepath.Clean(e.name) || wasCompressed {
			r.logs[e.logName()], e.since = true, time.Time{} // its last line needs no line break
		}
	}
	if len(r.logs) == 0 && !r.state.Rotated {
		return nil
	}
	known, first, err := search.restore(r.identifiable())
	if err != nil {
		return err
	}
	before := map[*followedFile]followedPlace{}
	for _, s := range known {
		before[s] = s.followedPlace
	}
	search.setFiles(known)
	if err := search.find(first); err != nil {
		return err
	}
	search.listing.warnOfOutrunRotations(search.task, r.state, slices.Collect(maps.Keys(before)))
	for _, e := range search.listing.entries {
		if r.logs[e.logName()] {
			r.found[e.name] = e
		}
	}
	for _, s := range search.files { // the new ones come last
		was, isKnown := before[s]
		switch isReturnedUpload := was.isTombstone() && s.entry != nil && r.found[s.Name] == nil; {
		case isKnown && !isReturnedUpload:
			err = r.move(s, was)
		case s.Offset > 0 && !r.has(s.Name): // it has returned, or was sent again
			err = s.checksum(s.entry)
			r.put(s.Name, s.followedPlace)
		default:
			r.add(s, first)
		}
		if err != nil {
			return err
		}
	}
	r.keepNames()
	maps.Copy(r.changes, search.positions) // of tombstones
	if search.forgotten.Files > 0 {
		r.changes[search.forgottenName()], _ = json.Marshal(search.forgotten) // numbers and strings have no errors
	}
	return nil
}

// identifiable returns the stored positions without those of files of which nothing is known. Such a file may have been rotated unnoticed.
func (r *renaming) identifiable() map[string]json.RawMessage {
	positions := maps.Clone(r.stored)
	for name, position := range r.stored {
		var at followedPlace
		if name == rotationsPosition || isOfFollow(name, position) || json.Unmarshal(position, &at) != nil {
			continue
		}
		if at.Offset == 0 && at.Fingerprint.Length == 0 {
			r.rotated[filepath.Clean(name)] = true
			delete(positions, name)
		}
	}
	return positions
}

// move gives the position of a known file its present name. was is the stored one.
func (r *renaming) move(s *followedFile, was followedPlace) error {
	e, wasFollowed := s.entry, s.adopted == ""
	if e == nil {
		return r.lose(s, was)
	}
	r.begun[e.name] = was.Offset > 0
	isOfSameLog := logname.Uncompressed(e.name) == logname.Uncompressed(was.Name) || e.isCopyOf(was.Name) || e.logName() == was.logName()
	keepsName := e.matched && e.name == was.Name
	if keepsName && logname.IsLog(e.name) && was.Offset < longestBeginning {
		r.banners[e.logName()] = e.key
	}
	switch {
	case r.found[e.name] == nil, !wasFollowed && (keepsName || !isOfSameLog):
		return nil
	case !wasFollowed && r.isWrittenAgain(was):
		r.put(e.name, beforeReading(e, true))
		return nil
	}
	if id := cmp.Or(s.adopted, s.id); r.changes[id] == nil {
		r.changes[id] = nil
	}
	wasRotated := !keepsName || wasFollowed && e.logName() != filepath.Clean(e.name)
	if wasRotated && !s.isSkipped() {
		r.rotated[e.logName()], r.state.Rotated = true, true
	}
	if !keepsName && filepath.Clean(was.Name) == e.logName() {
		r.displaced[e.logName()] = e.age(false)
	}
	at := s.followedPlace
	if isShortCopy := at.Fingerprint.Length < was.Fingerprint.Length; isShortCopy { // all its lines were read in the original
		at.Finished, at.Size = true, e.info.Size()
	}
	if !at.Finished && at.Size != e.info.Size() {
		r.unread = append(r.unread, e.name)
	}
	err := at.checksum(e)
	r.put(e.name, at)
	return err
}

// isWrittenAgain reports whether a file's name has another file with the same beginning. That is an export or an edit, whose former version
// was kept, and not the next file of a log: it continues at the offset, or reading it reports the change.
func (r *renaming) isWrittenAgain(was followedPlace) bool {
	e := r.found[was.Name]
	if beginsAlike := e != nil && e.matched && e.key == was.Key; !beginsAlike || was.Offset == 0 {
		return false
	}
	same, _ := hasBytesOf(was.Name, place{Offset: was.Offset, Begin: was.Begin}) // reading it reports an error
	return same
}

// lose replaces the position of a rotated file that is gone with a tombstone. The error says that it had unread lines.
func (r *renaming) lose(s *followedFile, was followedPlace) error {
	if s.adopted == "" { // see adoptFollowed
		return nil
	}
	if r.isReplacedUpload(was) { // files.open reports it
		return nil
	}
	r.rotated[filepath.Clean(was.Name)] = true
	var stored followedPlace
	_ = json.Unmarshal(r.stored[was.Name], &stored) // restore has checked it
	if stored.Fingerprint.Length == 0 {
		e := r.found[was.Name]
		if e == nil || e.logName() == filepath.Clean(e.name) { // files.Seek or files.open reports it
			return nil
		}
		if same, _ := hasBytesOf(was.Name, was.place); same { // it has no complete record by which to identify it
			return nil
		}
	}
	if !was.Finished && was.Size == 0 {
		if err := was.gap(r.search.task, was.Name, was.fate(true)); err != nil {
			return err
		}
	}
	if r.changes[was.Name] == nil {
		r.changes[was.Name] = nil
	}
	r.search.bury(was)
	return nil
}

// isReplacedUpload reports whether a file that was read to its end, and that has arrived compressed, has other content now.
func (r *renaming) isReplacedUpload(was followedPlace) bool {
	e := r.found[was.Name]
	if e == nil || !e.matched || was.Size == 0 {
		return false
	}
	plain := e.logName()
	isOnlyCompressed := plain != filepath.Clean(e.name) && plain == filepath.Clean(logname.Uncompressed(e.name))
	return isOnlyCompressed && !logname.IsLog(plain) && !r.known[plain]
}

// add gives a new file of a log a position. A name alone does not make it a rotated file: it may be a backup, or another export.
func (r *renaming) add(s *followedFile, first start) {
	e := s.entry
	if r.found[e.name] == nil || e.matched && r.has(e.name) {
		return
	}
	if s.isExtract {
		r.put(e.name, beforeReading(e, true))
		return
	}
	isOfNewLog := !r.known[e.logName()] && (logname.IsLog(e.logName()) || r.state.Rotated) // after a reset, each log is new
	if banner, has := r.banners[e.logName()]; has && banner == e.key && e.series == "" {   // the offset has passed to the next file, which begins alike
		r.rotated[e.logName()] = true
	}
	isRead := e.matched || r.rotated[e.logName()] || e.generation > 0 || isOfNewLog
	if first.skipRotated || first.mayHaveForgotten(e) { // the last run has not stored the rotated files that it found
		last, isDisplaced := r.displaced[e.logName()]
		isSure := e.series == "" || r.search.isRotatedTo(e.series)
		isRead = e.matched || isDisplaced && isSure && logname.Compare(last, e.age(false)) < 0
	} else if !isRead {
		warnOfUnread(r.search.task, e)
	}
	if r.put(e.name, beforeReading(e, !isRead)); isRead {
		r.unread, r.state.Rotated = append(r.unread, e.name), r.state.Rotated || !e.matched
	}
}

// keepNames gives a position to the files that match and have no record yet, so that the next run expects their rotation.
func (r *renaming) keepNames() {
	for name, e := range r.found {
		if e.matched && !r.has(name) {
			r.changes[name], _ = json.Marshal(place{}) // numbers have no errors
		}
	}
}

// has reports whether a name has a position after the changes so far.
func (r *renaming) has(name string) bool {
	position, isChanged := r.changes[name]
	return position != nil || !isChanged && r.stored[name] != nil
}

func (r *renaming) put(name string, at followedPlace) {
	at.IsOrigin = at.isSkipped()
	at.Name = ""                          // see isOfFollow
	r.changes[name], _ = json.Marshal(at) // numbers and strings have no errors
}

// inOrder returns sorted names with the files of each log in the order in which they were written, once a log is known to be rotated.
func (r *renaming) inOrder(names []string) []string {
	if !r.state.Rotated {
		return names
	}
	logOf := func(name string) string {
		if e := r.found[name]; e != nil {
			return e.logName()
		}
		return filepath.Clean(name)
	}
	return slices.SortedStableFunc(slices.Values(names), func(a, b string) int {
		if order := cmp.Compare(logOf(a), logOf(b)); order != 0 || r.found[a] == nil || r.found[b] == nil {
			return order
		}
		return logname.Compare(r.found[a].age(r.begun[a]), r.found[b].age(r.begun[b]))
	})
}

// checksum gives a place what recognizes its file without follow.
func (p *place) checksum(e *entry) error {
	file, err := merge.Open(e.name)
	if err != nil {
		return err
	}
	if p.Begin, err = (&tail{file: file}).beginning(p.Offset); err == nil {
		p.End, err = ending(file, p.Offset)
	}
	p.File = idOf(e.info).inode
	return errors.Join(err, file.Close())
}

// followRenames gives each file without an offset the one that it had under another name: it was moved, or its path is written in another way.
// Otherwise its lines would be counted again. A copy is a new file, unless it was taken along with the topology (relocated).
func (f *files) followRenames() error {
	former := map[uint64]string{} // the names that have lost their files, by inode
	byBase := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(f.begun)) {
		if f.begun[name].Offset == 0 {
			continue
		}
		if _, listed := slices.BinarySearch(f.all, name); listed {
			if f.hasNextFileOfLog(name) {
				former[f.begun[name].File] = name
			}
			continue
		}
		byBase[filepath.Base(name)] = append(byBase[filepath.Base(name)], name)
		if at := f.begun[name]; at.File != 0 {
			former[at.File] = name
		} else if info, err := os.Stat(name); err == nil { // earlier versions stored no inode
			former[idOf(info).inode] = name
		}
	}
	if len(byBase)+len(former) == 0 {
		return nil
	}
	for _, name := range f.all {
		if f.begun[name].Offset > 0 {
			continue
		}
		info, err := os.Stat(name)
		if err != nil {
			continue // reading it reports that
		}
		candidates := slices.Clone(byBase[filepath.Base(name)])
		renamed, found := former[idOf(info).inode]
		isBackupOfEdit := found && logname.IsBackup(name) && slices.Contains(f.all, renamed)
		if found && !isBackupOfEdit {
			candidates = slices.Insert(candidates, 0, renamed)
		}
		candidates = slices.DeleteFunc(candidates, func(was string) bool {
			at, unclaimed := f.begun[was]
			same, err := hasBytesOf(name, at) // an inode can be used again
			return !unclaimed || !same || err != nil
		})
		_, own := slices.BinarySearch(f.names, name)
		i := slices.IndexFunc(candidates, func(was string) bool { return was == renamed || relocated(was, name) })
		if i < 0 {
			if len(candidates) > 0 && own {
				f.task.Logger.Warn("a file is a copy of one that was read before, and is read from its beginning, so its lines count again; to resume, give it its former path",
					slog.String("file", name), slog.String("was", candidates[0]))
			}
			continue
		}
		was := candidates[i]
		at := f.begun[was]
		delete(former, idOf(info).inode)
		delete(f.begun, was)
		_, isReused := slices.BinarySearch(f.all, was)
		if isReused && f.stores(was) {
			f.read[was], _ = json.Marshal(place{}) // numbers have no errors
		} else if !isReused && own {
			f.read[was] = nil
		}
		if !own {
			continue
		}
		f.task.Logger.Info("a file has another name, and is read from its offset", slog.String("file", name), slog.String("was", was), slog.Int64("line", at.Line))
		f.begun[name] = at
		if f.read[name], err = json.Marshal(at); err != nil {
			return err
		}
	}
	return nil
}

// hasNextFileOfLog reports whether the name of a log has another file than at the last run, with another beginning.
func (f *files) hasNextFileOfLog(name string) bool {
	at := f.begun[name]
	if !logname.IsLog(name) || f.isTable || at.File == 0 {
		return false
	}
	if info, err := os.Stat(name); err != nil || idOf(info).inode == at.File { // reading it reports an error
		return false
	}
	beginsAlike, _ := hasBytesOf(name, place{Offset: at.Offset, Begin: at.Begin})
	return !beginsAlike
}

// relocated reports whether one path is the end of the other, as those of a file are on a laptop and in a cluster's bundle.
func relocated(a, b string) bool {
	a, b = filepath.Clean(a), filepath.Clean(b)
	return a == b || strings.HasSuffix(a, "/"+b) || strings.HasSuffix(b, "/"+a)
}

// hasBytesOf reports whether a file has the checksums of an offset.
func hasBytesOf(name string, at place) (same bool, err error) {
	file, err := merge.Open(name)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	begin, err := (&tail{file: file}).beginning(at.Offset)
	if err != nil {
		return false, err
	}
	end, err := ending(file, at.Offset)
	return begin == at.Begin && (at.File == 0 || end == at.End), err
}

// ending returns the checksum of the last bytes before an offset.
func ending(file io.ReaderAt, offset int64) (uint32, error) {
	text := make([]byte, min(offset, longestBeginning))
	n, err := file.ReadAt(text, offset-int64(len(text)))
	if errors.Is(err, io.EOF) { // the offset is one in the text of a compressed file
		err = nil
	}
	return crc32.ChecksumIEEE(text[:n]), err
}
