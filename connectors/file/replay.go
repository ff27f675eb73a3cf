package file

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/internal/logname"
	"github.com/gstorm/gstorm/connectors/internal/merge"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/sys/textfile"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// replayed is the source of the lines that a spout had read at a checkpoint, whether it follows its files or not. It knows the files by their labels.
type replayed struct {
	files
	rotates  bool // a log may have several files
	follows  bool // the live spout does
	links    logname.Links
	cut      map[string]json.RawMessage
	past     map[string]*pastFile
	missing  []forgotten
	emitted  map[string]int64 // offsets, by label
	sum      int64            // of emitted
	total    int64            // bytes of the range
	short    map[string]int64 // the offsets at which files have ended too early
	finished bool

	hasReportedGone bool
}

// Replay implements history.Source.
func (s *spout) Replay(of history.Range) (err error) {
	r := &replayed{files: files{keyed: s.keyed}, cut: of.Cut, emitted: map[string]int64{}, short: map[string]int64{}}
	switch live := s.source.(type) {
	case *files:
		r.patterns, r.limits, r.hasChanges = live.patterns, live.limits, live.hasChanges
	case *followed:
		r.patterns, r.limits, r.hasChanges, r.rotates = live.patterns, live.limits, live.hasChanges, true
		r.follows = true
	}
	if r.past, r.missing, err = readPast(of.Cut); err != nil {
		return err
	}
	state, err := readRotationState(of.Cut)
	if err != nil {
		return err
	}
	r.rotates, r.links = r.rotates || state.Rotated, state.Links
	for _, p := range r.past {
		r.total += p.Offset
	}
	s.Spout, s.source, s.replayed = line.NewSpout(r, s.checked), r, r
	s.SetFiles(s.host)
	return nil
}

// Postpone implements history.Postponer.
func (s *spout) Postpone(names []string) {
	if live, is := s.source.(*files); is {
		live.postponed = slices.Sorted(slices.Values(names))
	}
}

// Survey implements history.Source.
func (s *spout) Survey(ctx context.Context, _ *gstorm.TaskContext) (history.Extent, error) {
	r := s.replayed
	search := finder{patterns: r.patterns, links: r.links}
	current, err := listing{links: r.links}.list(r.patterns, nil)
	if err != nil {
		return history.Extent{}, err
	}
	removed, counted := r.clauses(), slices.Clone(r.missing) // dropGone adds files that are listed below
	lost := r.dropGone(&search)
	extent := history.Extent{Missing: r.clauses(), Removed: removed, KnowsUnread: !r.follows}
	intact := map[fileID]bool{}
	var left, renamed []*pastFile
	for _, label := range slices.Sorted(maps.Keys(r.past)) {
		p := r.past[label]
		e, err := search.find(p)
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return history.Extent{}, err
		}
		if e == nil || r.isSetAside(p, e, current) {
			extent.Missing, lost = append(extent.Missing, p.loss()), append(lost, p)
			continue
		}
		if intact[idOf(e.info)] = true; current.byID[idOf(e.info)] == nil {
			extent.Removed = append(extent.Removed, fmt.Sprintf("%s is now %s, which the option path does not match", p.Name, e.name))
			renamed = append(renamed, p)
		}
		if hasGrown := p.Size > 0 && e.name == p.Name && e.info.Size() > p.Size; hasGrown && !r.follows {
			extent.Unread = append(extent.Unread, e.name)
		}
		left, extent.Latest = append(left, p), max(extent.Latest, p.Latest)
		extent.LastWritten = max(extent.LastWritten, e.info.ModTime().UnixMilli())
		extent.Records += p.Line
		extent.Bytes += p.Offset
	}
	others := slices.DeleteFunc(slices.Clone(current.entries), func(e *entry) bool { return intact[idOf(e.info)] })
	wentAt := func(p *pastFile) int64 { return cmp.Or(p.GoneAt, math.MaxInt64) }
	slices.SortStableFunc(lost, func(a, b *pastFile) int { return cmp.Compare(wentAt(b), wentAt(a)) }) // a file replaces the last one of its name
	var gone []*pastFile
	for _, p := range lost {
		if i := slices.IndexFunc(others, func(e *entry) bool { return p.mayBeEditedTo(e, r.limits) }); i >= 0 {
			others, extent.AnyEdited, extent.Latest = slices.Delete(others, i, i+1), p.Name, max(extent.Latest, p.Latest)
			p.noteEditIn(&extent, len(r.past) > 1)
		} else {
			extent.Removed, gone = append(extent.Removed, p.loss()), append(gone, p)
		}
	}
	for _, e := range others {
		if isNew := e.matched && r.cut[e.name] == nil && e.info.Size() > 0; isNew && !r.follows {
			extent.Unread, extent.New = append(extent.Unread, e.name), append(extent.New, e.name)
		}
	}
	extent.IsInSource = len(extent.Removed) == 0
	holes := holesAmong(gone, left)
	expired := slices.DeleteFunc(slices.Clone(gone), func(p *pastFile) bool { return holes[p] })
	extent.GoneUntil, extent.GoneWritten = endOfGaps(counted, gone, left, len(holes) > 0)
	if extent.HasExpired = len(expired) > 0 || len(removed) > 0; len(holes) > 0 {
		hole := slices.MaxFunc(slices.Collect(maps.Keys(holes)), func(a, b *pastFile) int {
			return cmp.Or(cmp.Compare(a.written(), b.written()), cmp.Compare(b.label, a.label))
		})
		extent.Hole, extent.HoleWritten = hole.loss(), time.Unix(0, hole.written()).UnixMilli()
	}
	describe := func(gone []*pastFile, hasHoles bool) *history.LostFiles {
		if len(counted)+len(gone)+len(renamed) == 0 {
			return nil
		}
		lost := &history.LostFiles{}
		lost.Until, lost.Written = endOfGaps(counted, gone, left, hasHoles)
		if lost.IsDated = lost.Until > 0 && renamed == nil; len(counted) == 0 {
			lost.Sample = r.sampleOf(slices.Concat(gone, renamed))
		}
		return lost
	}
	extent.Lost, extent.Expired = describe(gone, len(holes) > 0), describe(expired, false)
	return extent, nil
}

// noteEditIn makes a file that was edited the extent's earliest one, if it is.
func (p *pastFile) noteEditIn(extent *history.Extent, isOneOfUploads bool) {
	until := cmp.Or(p.Latest, time.Unix(0, p.written()).UnixMilli())
	if !isOneOfUploads { // a single file, such as one of prices, also concerns later rows
		until = history.AnyTime
	}
	if until > 0 && (extent.Edited == "" || until < extent.EditedUntil) {
		extent.Edited, extent.EditedUntil = p.Name, until
	}
}

// isSetAside reports whether an upload was found as a copy such as NAME.bak, while its name has a version that the spout has not read.
func (r *replayed) isSetAside(p *pastFile, found *entry, current listing) bool {
	if isMatchedOrRotated := current.byID[idOf(found.info)] != nil; isMatchedOrRotated || logname.IsLog(p.Name) {
		return false
	}
	info, err := os.Stat(p.Name)
	if err != nil || info.Size() == 0 {
		return false
	}
	for _, other := range r.past { // a followed file that has got the name after a rotation
		if other != p && other.Name == p.Name && other.Inode == idOf(info).inode {
			return false
		}
	}
	return true
}

// endOfGaps returns history.Extent.GoneUntil and GoneWritten for the files that are missing.
func endOfGaps(counted []forgotten, gone, left []*pastFile, hasHoles bool) (until, written int64) {
	var latestLeft int64
	for _, p := range left {
		latestLeft = max(latestLeft, p.Latest)
	}
	until = latestOf(counted, gone)
	if hasWildTime := !hasHoles && 0 < latestLeft && latestLeft < until; hasWildTime { // old files are not later than all others
		until = 0
	}
	if until == 0 && !hasHoles {
		written = lastWritten(gone, left)
	}
	return until, written
}

// mostSampled limits history.LostFiles.Sample, which each description of the state has.
const mostSampled = 400

// sampleOf returns history.LostFiles.Sample for one or more files.
func (r *replayed) sampleOf(files []*pastFile) map[string]json.RawMessage {
	slices.SortFunc(files, func(a, b *pastFile) int { return cmp.Compare(a.label, b.label) })
	sample := map[string]json.RawMessage{}
	for i := range mostSampled {
		id := files[i*(len(files)-1)/(mostSampled-1)].id
		sample[id] = r.cut[id]
	}
	return sample
}

// copyTime is how long after another a file may be written by the same copy of a directory.
const copyTime = 10 * time.Minute

// lastWritten returns history.Extent.GoneWritten.
func lastWritten(gone, left []*pastFile) int64 {
	if len(gone) == 0 {
		return 0
	}
	first, last := int64(math.MaxInt64), int64(0)
	for _, p := range gone {
		first, last = min(first, p.written()), max(last, p.written())
	}
	isOfSameCopy := func(p *pastFile) bool { return p.written() < first+copyTime.Nanoseconds() }
	if slices.ContainsFunc(left, isOfSameCopy) && last < first+copyTime.Nanoseconds() {
		return 0
	}
	return time.Unix(0, last).UnixMilli()
}

// holesAmong returns the files that are gone although an older one is left, by its name and time or by its event times. left is sorted by name.
func holesAmong(gone, left []*pastFile) map[*pastFile]bool {
	holes := map[*pastFile]bool{}
	const day = 24 * 60 * 60 * 1000
	earliest, latest := int64(math.MaxInt64-day), int64(0) // of the latest event times
	oldest := make([]int64, len(left))                     // of the files up to each one
	for i, p := range left {
		earliest, latest = min(earliest, cmp.Or(p.Latest, earliest)), max(latest, p.Latest)
		if oldest[i] = cmp.Or(p.written(), math.MaxInt64); i > 0 {
			oldest[i] = min(oldest[i], oldest[i-1])
		}
	}
	for _, p := range gone {
		before, _ := slices.BinarySearchFunc(left, p.label, func(other *pastFile, label string) int { return cmp.Compare(other.label, label) })
		followsOlder := before > 0 && oldest[before-1] <= p.written()
		hasLaterRows := earliest+day < p.Latest && p.Latest <= latest
		isFirstByName := before == 0 // its rows may only be ahead of their time, as bookings are
		if isFirstByName || !followsOlder && !hasLaterRows {
			continue
		}
		if hasExpiredByAge := p.written() > 0 && p.written()+copyTime.Nanoseconds() < oldest[len(left)-1]; hasExpiredByAge { // a late upload has outlived it
			continue
		}
		holes[p] = true
	}
	return holes
}

// written returns the modification time that a file had when it was read, in nanoseconds since 1970; 0: it is not known.
func (p *pastFile) written() int64 {
	if p.Sum == nil {
		return p.Modified
	}
	return max(p.Modified, p.Sum.Stamp.Modified)
}

// clauses describes r.missing.
func (r *replayed) clauses() (clauses []string) {
	for _, gone := range r.missing {
		clauses = append(clauses, gone.String())
	}
	return clauses
}

// latestOf returns history.Extent.GoneUntil for the files that are missing.
func latestOf(counted []forgotten, lost []*pastFile) int64 {
	var all forgotten
	for _, gone := range counted {
		all.add(gone.Last, gone.Lines, gone.Latest)
	}
	for _, p := range lost {
		all.add(p.Name, p.Line, p.Latest)
	}
	return all.Latest
}

// dropGone replaces the tombstones of files that have not returned with one clause, and returns them.
func (r *replayed) dropGone(search *finder) (dropped []*pastFile) {
	var gone forgotten
	for _, label := range slices.Sorted(maps.Keys(r.past)) {
		p := r.past[label]
		if !p.isTombstone() {
			continue
		}
		if e, err := search.find(p); e == nil && err == nil { // reading the file reports an error
			gone.add(p.Name, p.Line, p.Latest)
			r.total, dropped = r.total-p.Offset, append(dropped, p)
			delete(r.past, label)
		}
	}
	if gone.Files > 0 {
		r.missing = append(r.missing, gone)
	}
	return dropped
}

// Replayed implements history.Source.
func (s *spout) Replayed() float64 {
	r := s.replayed
	switch {
	case r == nil:
		return -1
	case r.finished || r.total == 0:
		return 1
	case r.now != nil:
		r.count(r.now.name, r.now.behind.End)
	}
	return float64(r.sum) / float64(r.total)
}

// count records up to which offset a file was emitted.
func (r *replayed) count(label string, offset int64) {
	r.sum += offset - r.emitted[label]
	r.emitted[label] = offset
}

// Open implements line.Source.
func (r *replayed) Open(_ context.Context, task *gstorm.TaskContext) error {
	search := finder{patterns: r.patterns, links: r.links}
	r.dropGone(&search)
	if gone := r.clauses(); len(gone) > 0 {
		what := gone[0]
		if len(gone) > 1 {
			what += fmt.Sprintf("; and %d more", len(gone)-1)
		}
		if err := task.Missing(what); err != nil {
			return err
		}
	}
	r.names = slices.Sorted(maps.Keys(r.past))
	if r.rotates {
		r.sortRotated(&search)
	}
	ranks := r.ranksByArrival(r.names, func(label string) (string, merge.Span) { return r.past[label].Name, r.past[label].Span })
	r.planKeyed(&search, ranks)
	first := func(label string) int64 {
		t, err := r.past[label].open(&search, r.limits.Small())
		if t == nil || err != nil { // reading it reports that
			return eventtime.Unknown
		}
		return r.probe(t)
	}
	r.order = merge.NewOrder(r.names, ranks, r.host, mostBegun, first)
	r.paused, r.begun, r.read = map[string]*tail{}, map[string]place{}, map[string]json.RawMessage{}
	r.task, r.limits, r.opener = task, r.limits.Counted(task), r.resume
	r.isChecked = true
	return nil
}

// sortRotated puts the files of a log in the order in which they were written.
func (r *replayed) sortRotated(search *finder) {
	logs, ages := map[string]string{}, map[string]logname.Age{}
	_ = search.list("") // reading the files reports the error
	for label, p := range r.past {
		logs[label] = logname.Unrotated(filepath.Clean(p.Name))
		e, _ := search.find(p) // reading it reports the error
		if e == nil {
			continue
		}
		e = cmp.Or(search.listing.byID[idOf(e.info)], e) // the listing knows its log
		_ = e.probe(r.limits.Small())                    // reading it reports the error
		logs[label], ages[label] = e.logName(), e.age(false)
	}
	slices.SortStableFunc(r.names, func(a, b string) int {
		return cmp.Or(cmp.Compare(logs[a], logs[b]), logname.Compare(ages[a], ages[b]))
	})
}

// open returns a tail that ends at the checkpoint's offset; nil: the file was not found.
func (p *pastFile) open(search *finder, l line.Limits) (*tail, error) {
	e, err := search.find(p)
	if e == nil || err != nil {
		return nil, err
	}
	opened, err := e.open()
	if errors.Is(err, fs.ErrNotExist) { // it was rotated just now
		return p.open(&finder{patterns: search.patterns, links: search.links}, l)
	}
	if err != nil {
		return nil, err
	}
	t := &tail{name: p.label}
	if t.file, err = merge.Adopt(e.name, opened); err != nil {
		return nil, err
	}
	end, err := p.recoded(t.file, l)
	if err != nil {
		return nil, errors.Join(err, t.close())
	}
	if t.until = end.Offset; p.Fingerprint.Length > 0 {
		t.content = &content{file: t.file, known: p.Fingerprint}
	}
	return t.begin(l)
}

// resume opens a file after its emitted lines. It returns nil if there are no more, or the user accepts their loss.
func (r *replayed) resume(label string) (*tail, error) {
	p, at := r.past[label], r.begun[label]
	isComparable := p.Encoding == "" || p.Encoding == at.Encoding
	if at.Size > 0 || isComparable && at.Offset >= p.Offset {
		return nil, nil
	}
	t, err := p.open(&finder{patterns: r.patterns, links: r.links}, r.limits)
	if err != nil {
		return nil, err
	}
	if t == nil {
		return nil, r.reportGone(p)
	}
	err = t.resume(at, r.limits)
	if err == nil {
		return t, nil
	}
	if errors.Is(err, io.EOF) || errors.Is(err, textfile.ErrShort) {
		err = r.task.Missing(p.loss())
	}
	return nil, errors.Join(err, t.close())
}

// reportGone reports the first file that is not found. The plan has named all of them, and thousands may have expired.
func (r *replayed) reportGone(p *pastFile) (err error) {
	if !r.hasReportedGone {
		err = r.task.Missing(p.loss())
		r.hasReportedGone = err == nil
	}
	return err
}

// Next implements line.Source.
func (r *replayed) Next(ctx context.Context) (line.Line, error) {
	for {
		before := r.now
		l, err := r.files.Next(ctx)
		if before != nil && before != r.now {
			r.count(before.name, before.behind.End)
		}
		if err == nil {
			return l, nil
		}
		r.finished = errors.Is(err, io.EOF)
		if r.now == nil || !errors.Is(err, textfile.ErrShort) && !errors.Is(err, merge.ErrGone) {
			return l, err
		}
		if err := r.lose(); err != nil {
			return line.Line{}, err
		}
	}
}

// lose closes the current file, which was truncated or removed while it was read. A copy of it is searched for once at each offset.
func (r *replayed) lose() (err error) {
	label, at := r.now.name, r.now.reached()
	_ = r.now.close() // it was only read
	r.now, r.begun[label] = nil, at
	if r.read[label], err = json.Marshal(at); err != nil {
		return err
	}
	offset, again := r.short[label]
	r.short[label] = at.Offset
	if !again || offset != at.Offset {
		return nil
	}
	r.order.End()
	return r.task.Missing(r.past[label].loss())
}

// Seek resumes a replay.
func (r *replayed) Seek(positions map[string]json.RawMessage) (err error) {
	r.begun, err = readPlaces(positions)
	for label, at := range r.begun {
		r.count(label, at.Offset)
	}
	return err
}
