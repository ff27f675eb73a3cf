package reload

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/internal/openfile"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// readAtOnce is how many records one call of Next reads without emitting them. Checkpoints wait for that call.
const readAtOnce = 2048

// maxKeyParts is the number of bits in load.keyParts.
const maxKeyParts = 64

// load is how far a reader has come.
type load struct {
	begun        time.Time
	records      int
	keyParts     uint64 // has a bit for each field of the key that a valid record has a value in
	acks         []any
	lastBadIn    string // the file of the last record, if that is invalid
	damage       error
	last         lastRows // while it is compared
	hasFormerEnd bool     // it has one of the last rows of the former load
	// updateAs is the operation of the rows that replace others.
	updateAs string
}

// start chooses the first phase by what is stored.
func (s *spout) start() error {
	offsets := s.currentOffsets()
	if s.replay != nil {
		return s.startReplay(offsets)
	}
	s.watch.look(s.table)
	wasReset := slices.ContainsFunc(slices.Collect(maps.Values(offsets)), func(offset json.RawMessage) bool { return string(offset) == history.Reset })
	if hasNoFile := s.Files != nil && s.Follow == nil && s.watch.current.paths == nil; hasNoFile { // the reader reports that, or reads a pipe
		s.tracks = false
		return s.open(s.Once(), passing, offsets)
	}
	hasDigests := s.stored.Format != 0 && s.stored.Key == s.header.Key
	if !hasDigests {
		s.digests.empty()
	}
	hasOnlyOtherColumns := s.stored.Columns != s.header.Columns && !s.stored.Stale && s.digests.bad.Len() == 0 // an invalid record may be valid now
	switch isFirst := len(offsets) == 0 && s.stored.Format == 0; {
	case wasReset:
		s.emitRow(make([]any, s.width), rowkind.ReloadRestart)
		s.dropOffsets()
		return s.resume()
	case isFirst && s.cannotFollow() && s.watch.current.age() >= s.quiet:
		s.stored = s.header
		return s.awaitLoad()
	case isFirst:
		return s.resume()
	case s.Files != nil && (!hasDigests || hasOnlyOtherColumns):
		return s.startSeeding(hasDigests)
	case !hasDigests:
		s.isBlind = true
	}
	return s.chooseLoad()
}

// chooseLoad resumes at the offsets if that is enough, and otherwise waits to load the whole table.
func (s *spout) chooseLoad() error {
	if isCurrent := s.Files != nil && !s.isBlind && s.stored == s.currentHeader(); isCurrent || s.isLog() {
		return s.resume()
	}
	return s.awaitLoad()
}

// currentHeader returns the header of digests that agree with the offsets.
func (s *spout) currentHeader() header {
	h := s.header
	h.EndsWithBreak, h.HasHeader, h.Last = s.stored.EndsWithBreak, s.stored.HasHeader, s.stored.Last
	if s.Follow == nil { // a follower notices a file that is gone
		h.Files = s.watch.current.names()
	}
	return h
}

// resume emits what follows the offsets.
func (s *spout) resume() error {
	s.stored = s.currentHeader()
	s.stored.Initial = s.Files == nil
	s.stored.EndsWithBreak = s.stored.EndsWithBreak || s.watch.current.endsWithBreak()
	s.noteHeader(s.watch.current)
	s.watch.tried = s.watch.current
	return s.interrupted(s.open(s.usualReader(), passing, s.currentOffsets()))
}

// step has the reader read one record, or none. finished says that it has none left.
func (s *spout) step(ctx context.Context) (finished bool, err error) {
	before := s.load.records
	err = s.reader.Next(ctx, s.collector)
	for _, id := range s.load.acks {
		s.reader.(gstorm.Acknowledger).Ack(id)
	}
	s.load.acks, s.busy = s.load.acks[:0], s.load.records > before
	if finished = errors.Is(err, gstorm.ErrFinished); finished {
		err, s.busy = nil, true
	}
	return finished, cmp.Or(s.err, err)
}

// steps is step for many records.
func (s *spout) steps(ctx context.Context) (finished bool, err error) {
	before := s.load.records
	for n := 0; n < readAtOnce && s.busy && !finished && err == nil; n++ {
		finished, err = s.step(ctx)
	}
	s.busy = s.busy || s.load.records > before
	return finished, err
}

func (s *spout) pass(ctx context.Context) error {
	finished, err := s.step(ctx)
	if err != nil || !finished {
		return s.interrupted(err)
	}
	if s.tracks || s.task.Commits {
		err = s.takeOffsets()
	}
	s.stored.Initial = false
	s.finishLoad()
	return errors.Join(err, s.closeReader())
}

// finishLoad records that the consumers have the table, or will not get it for now.
func (s *spout) finishLoad() {
	s.loaded = true
	s.watch.noteLoad(s.load.begun)
}

// interrupted handles the error of a reader, which may be nil. After the first load it only ends a run whose files are followed.
func (s *spout) interrupted(err error) error {
	if err == nil {
		return nil
	}
	isChange := s.tracks && errors.As(err, new(*history.ChangedError))
	isFollowing := s.Follow != nil && s.phase != comparing
	if endsRun := !s.loaded || isFollowing || s.ctx.Err() != nil; endsRun && !isChange {
		return err
	}
	_ = s.closeReader() // its first error counts
	if isChange && s.lacksDigests && !s.loaded {
		s.digests.empty()
		s.isBlind, s.stored = true, header{}
	}
	if isChange {
		return s.awaitLoad()
	}
	return s.abandon(err)
}

// awaitLoad has the spout load the whole table as soon as it can.
func (s *spout) awaitLoad() error {
	s.markStale()
	s.phase = resting
	s.watch.hurry()
	return nil
}

func (s *spout) markStale() {
	if s.stored.Format != 0 {
		s.stored.Stale = true
	}
}

// abandon reports a load that has failed. The next one waits until the files change, or for its interval. A replay has no former rows, so it fails.
func (s *spout) abandon(why error) error {
	if s.replay != nil {
		return fmt.Errorf("the rebuild continues when the table can be loaded: %w", why)
	}
	s.markStale()
	s.difference.reset()
	s.finishLoad()
	s.out.Lost(fmt.Errorf("the table is not loaded again, and keeps its former rows: %s", why.Error())) // no dead letter is made of the cause
	return nil
}

// startSeeding computes the digests of the rows before the offsets. That is only possible if the files still have these rows.
func (s *spout) startSeeding(hasDigests bool) error {
	reader := s.usualReader()
	source, err := history.Replay(reader, history.Range{Cut: s.currentOffsets()})
	if err != nil {
		return err
	}
	extent, err := source.Survey(s.ctx, s.task)
	if err != nil {
		return err
	}
	if !hasDigests {
		s.stored = header{}
	}
	if extent.Missing != nil && s.Follow == nil {
		s.isBlind = !hasDigests
		return s.awaitLoad()
	}
	s.lacksDigests = extent.Missing != nil && !hasDigests
	return s.open(reader, seeding, nil)
}

func (s *spout) seed(ctx context.Context) error {
	finished, err := s.steps(ctx)
	if err != nil || !finished {
		return err
	}
	if s.stored.Format == 0 {
		s.stored = s.currentHeader()
	}
	s.stored.Columns = s.header.Columns
	return errors.Join(s.closeReader(), s.chooseLoad())
}

// rest begins a load if one is due. Otherwise the spout has finished, unless it still waits for its first load.
func (s *spout) rest() error {
	needsAll := s.Files == nil || s.isBlind || s.stored.Stale || s.replay != nil
	isDue, obstacle := false, error(nil)
	if isReplayed := s.replay != nil && s.loaded; s.tracks && !isReplayed {
		isDue, obstacle = s.watch.isDue(s.table, needsAll, s.task.Logger)
	}
	switch {
	case obstacle != nil:
		if err := s.abandon(obstacle); err != nil {
			return err
		}
	case isDue && needsAll:
		s.watch.tried = s.watch.current
		return s.interrupted(s.open(s.Once(), comparing, nil))
	case isDue:
		return s.chooseLoad()
	}
	if s.busy = false; s.loaded && !s.isEndless() {
		return gstorm.ErrFinished
	}
	return nil
}

func (s *spout) compare(ctx context.Context) error {
	finished, err := s.steps(ctx)
	if err == nil && !finished {
		return nil
	}
	if s.watch.hasChanged(s.table) { // the reader may have got parts of two versions
		s.difference.reset()
		_ = s.closeReader() // what it has read does not count
		return s.awaitLoad()
	}
	if err != nil {
		return s.interrupted(err)
	}
	if why := s.incompleteness(); why != nil {
		return errors.Join(s.closeReader(), s.abandon(why))
	}
	return s.beginEmitting()
}

// incompleteness returns why a load that has read its files to their ends counts as failed; nil: it does not.
func (s *spout) incompleteness() error {
	files, empty := s.watch.tried.paths, -1
	if mayLoseRows := s.difference.deletes() > 0 || s.replay != nil; mayLoseRows && s.IsEmpty != nil {
		empty = slices.IndexFunc(files, s.IsEmpty)
	}
	switch {
	case s.load.damage != nil:
		return s.load.damage
	case empty >= 0:
		return EmptyError(files[empty])
	case s.load.records > 0 && s.load.keyParts == 0:
		return fmt.Errorf("all of its %d records are invalid or lack their key", s.load.records)
	case s.load.records > 0 && s.lostKeyPart() >= 0:
		return fmt.Errorf("all of its %d records lack the field %s of their key", s.load.records, s.keyNames[s.lostKeyPart()])
	case s.stored.HasHeader && s.hasHeader(files, false) && !s.acceptsLoss():
		return errors.New("its first line does not name the declared columns, as that of the last export did. --accept-loss reads them by position")
	case s.load.lastBadIn != "" && openfile.EndsWithinLine(s.load.lastBadIn):
		return fmt.Errorf("%s ends within an invalid record, as after an interrupted export", s.load.lastBadIn)
	case s.difference.deletes() > 0 && s.mayBeCutInLastCell():
		return fmt.Errorf("%s lacks rows, and ends within a changed one, as after an interrupted export; if it is complete, add a line break at its end", s.file)
	}
	return nil
}

func (s *spout) acceptsLoss() bool {
	accepted, _ := s.task.Config[gstorm.AcceptLoss].(bool)
	return accepted
}

// noteHeader records whether the files whose rows the consumers get have a header.
func (s *spout) noteHeader(files version) {
	s.stored.HasHeader = (s.stored.HasHeader || s.hasHeader(files.paths, true)) && !s.hasHeader(files.paths, false)
}

// lostLookups is what the next load does not repair.
const lostLookups = "Events that a lookup misses meanwhile only come back by a rebuild"

// warnOfShrinking names a load that leaves far fewer rows, or lacks the last ones, because an export that breaks off after a whole row looks like that.
func (s *spout) warnOfShrinking(inserts, deletes int) {
	const share = 4
	const consequence = "If its export broke off, the next one brings them back. " + lostLookups + ". To prevent that, export to another name, and rename the file when it is complete"
	before, lost := s.digests.rows.Len(), deletes-inserts
	lacksEnd := s.stored.Last.isFull() && !s.load.hasFormerEnd && lost >= len(s.stored.Last) && before >= fewestRows
	counts := []any{slog.Int("rows", before-lost), slog.Int("before", before)}
	switch {
	case deletes > 0 && s.load.keyParts == 0:
		s.task.Logger.Warn("the table has no rows any more, so all that it had are deleted: if its export has failed, the next one brings them back. " + lostLookups)
	case s.isInDatabase():
	case s.MayBeLog != nil && s.hasOnlyNewKeys():
		s.task.Logger.Warn("the file has none of its former keys, so all former rows are deleted: if each version has only new rows, set the option reload to false; otherwise set it to true")
	case lost >= fewestRows && lost*share >= before:
		s.task.Logger.Warn("the file has far fewer rows than before, and the others are deleted. "+consequence, counts...)
	case lacksEnd:
		s.task.Logger.Warn("the file lacks the rows that were at its end, so they are deleted. "+consequence, counts...)
	}
}

// warnOfFormerExports names a load in which earlier files keep the rows that the last export lacks.
func (s *spout) warnOfFormerExports() {
	exports := &s.difference.exports
	if kept := exports.keptRows(); kept > 0 && s.replay == nil {
		s.task.Logger.Warn("a file has most keys of the table, but the rows that it lacks are not deleted, because earlier files have them: "+
			"if each file is a whole export, remove the former ones", slog.String("file", exports.file), slog.Int("kept", kept))
	}
}

// mayBeCutInLastCell reports whether a load ends with a new or changed record that is valid, but may only be the beginning of its line.
func (s *spout) mayBeCutInLastCell() bool {
	return s.stored.EndsWithBreak && s.difference.lastDiffers && openfile.EndsWithinCell(s.file)
}

// warnOfCutEnd names such a load. One that also lacks rows has failed.
func (s *spout) warnOfCutEnd() {
	if s.mayBeCutInLastCell() {
		s.task.Logger.Warn("the file lacks its usual last line break, so its last row may be cut short: if its export broke off, the next one corrects that", slog.String("file", s.file))
	}
}

// lostKeyPart returns a field of the key that is null in the whole load, but not in the emitted rows, as after it was renamed; -1: there is none.
func (s *spout) lostKeyPart() int {
	for i := range min(len(s.key), maxKeyParts) {
		if isInLoad := s.load.keyParts&(1<<i) != 0; !isInLoad && s.digests.hasKeyPart(i) {
			return i
		}
	}
	return -1
}

// beginEmitting is called when a load is complete.
func (s *spout) beginEmitting() error {
	d := s.difference
	d.keepDoubtful()
	if reason := s.signOfLog(); reason != "" {
		return fmt.Errorf("the file lacks rows that it had before, and %s, so they are not deleted: set the option reload to false if it is a log or has only new rows, "+
			"and to true if it is an export of the whole table", reason)
	}
	s.load.updateAs = rowkind.ReloadUpdate
	if err := s.unapplied(); err != nil {
		if stops := !s.isInDatabase() && !s.loaded && !s.acceptsLoss(); stops { // a run that is live, or that only finds a database changed, has to go on
			return &history.ChangedError{Cause: fmt.Errorf("%w. --accept-loss continues without these changes", err), Repair: s.repair()}
		}
		s.out.Lost(fmt.Errorf("%w. To compute the results again, add %s", err, s.repair()))
		s.load.updateAs = rowkind.ReloadRepeat
	}
	if s.isBlind {
		s.restartBlindly()
	} else if inserts := d.differing.Len() - d.updates; s.replay == nil && inserts+d.updates+d.deletes() > 0 {
		s.task.Logger.Info("the table was loaded again", slog.Int("new", inserts), slog.Int("changed", d.updates), slog.Int("deleted", d.deletes()))
		s.warnOfShrinking(inserts, d.deletes())
	}
	s.warnOfFormerExports()
	s.warnOfCutEnd()
	d.forgetBad()
	s.markStale()
	s.phase = deleting
	return nil
}

// fewestRows is from which size on the share of rows that a table loses says something about its file.
const fewestRows = 10

// hasOnlyNewKeys reports whether a load has rows, and none of the former ones.
func (s *spout) hasOnlyNewKeys() bool {
	d := s.difference
	return d.matched == 0 && d.deletes() > 1 && d.differing.Len() > 0
}

// signOfLog returns why a load must not delete rows before the user has said what its file is; "": nothing suggests a log.
func (s *spout) signOfLog() string {
	if s.MayBeLog == nil || s.difference.deletes() == 0 || s.replay != nil {
		return ""
	}
	reason := s.MayBeLog()
	if reason == "" && s.hasOnlyNewKeys() && s.difference.deletes() >= fewestRows {
		return "has none of its former keys"
	}
	return reason
}

// unapplied returns why some consumers will be wrong after the current load; nil: none is known to be.
func (s *spout) unapplied() error {
	if s.isBlind && s.Files != nil && !s.run.OnlyLookedUp {
		return errors.New("the file was replaced, and it is unknown which rows an earlier version has read of it")
	}
	if s.isBlind && s.InBucket && !s.run.OnlyLookedUp {
		return errors.New("it is unknown which rows were read of the objects before the option reload was set")
	}
	readers, updates, deletes := slices.Concat(s.appending, s.outdated), s.difference.updates, s.difference.deletes()
	if readers == nil || updates+deletes == 0 {
		return nil
	}
	return fmt.Errorf("the state of %s can't retract the rows that the table has changed (%d) or deleted (%d)", strings.Join(readers, " and "), updates, deletes)
}

// restartBlindly tells lookups that all rows follow.
func (s *spout) restartBlindly() {
	if s.isInDatabase() && !s.run.OnlyLookedUp {
		s.task.Logger.Warn("this table was not loaded again before this run, so results may lack its earlier updates and deletes. " +
			"To compute them again, add " + s.run.Repair)
	}
	s.file, s.line = "", 0
	s.emitRow(make([]any, s.width), rowkind.ReloadRestart)
}

// repair returns the flags after which all readers are right.
func (s *spout) repair() string {
	if s.appending != nil || s.isBlind {
		return s.run.Repair
	}
	return "--rebuild " + strings.Join(s.outdated, " --rebuild ")
}

// emitDeletes comes before the other rows, because a consumer may convert two spellings of a key to one.
func (s *spout) emitDeletes() error {
	keys, more := s.difference.nextDeletes()
	s.file, s.line = "", 0
	for _, packedKey := range keys {
		key, err := unpack(packedKey)
		if err != nil || len(key) != len(s.key) {
			return fmt.Errorf("the stored key %q of a row is damaged", packedKey)
		}
		values := make([]any, s.width)
		for i, place := range s.key {
			values[place] = key[i]
		}
		s.emitRow(values, rowkind.ReloadDelete)
	}
	if !more {
		s.phase = changing
	}
	return nil
}

func (s *spout) emitChange() error {
	next, ok := s.difference.nextChange()
	if !ok {
		return s.endEmitting()
	}
	values, err := unpack(next.row)
	if err != nil {
		return fmt.Errorf("%s, line %d: %w", next.file, next.line, err)
	}
	operation := s.insertion()
	if s.isBlind {
		operation = rowkind.ReloadRepeat
	} else if next.isUpdate {
		operation = s.load.updateAs
	}
	s.file, s.line = next.file, next.line
	s.emitRow(values, operation)
	return nil
}

// endEmitting takes the offsets of the reader, now that the digests agree with them.
func (s *spout) endEmitting() error {
	s.difference.reset()
	s.dropOffsets()
	if err := errors.Join(s.takeOffsets(), s.closeReader()); err != nil {
		return err
	}
	s.isBlind, s.stored = false, s.currentHeader()
	s.stored.EndsWithBreak, s.stored.Last = s.watch.tried.endsWithBreak(), s.load.last
	s.noteHeader(s.watch.tried)
	s.finishLoad()
	switch {
	case s.replay != nil:
	case s.cannotFollow():
		s.markStale()
	case s.Follow != nil:
		return s.resume()
	}
	return nil
}

// cannotFollow reports whether a followed file that nobody writes lacks its last line break. A follower would wait for that line, or take what is
// added to it for another one. So such a file is loaded whole whenever it changes.
func (s *spout) cannotFollow() bool {
	files := s.watch.current
	isFollowedExport := s.Follow != nil && !s.isLog()
	return isFollowedExport && slices.ContainsFunc(files.paths, openfile.EndsWithinLine) && files.openForWriting() == ""
}
