package reload

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/badrecord"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// phase is what a spout does at the next call of Next.
type phase int

const (
	starting  phase = iota
	passing         // it emits what its reader emits, which has resumed at the offsets
	seeding         // it computes the digests of what was read up to the offsets
	resting         // it waits for a reason to read
	comparing       // it reads the whole table, and emits nothing
	deleting        // it emits the deletes of a complete load
	changing        // and then the new and changed rows
)

// headerKey is the key of the stored header.
const headerKey = history.RowKeyPrefix + `"header"]`

// spout implements history.Reloader and history.Source. This file has what the host calls, and loads.go the phases.
type spout struct {
	*table
	run    history.Reloading
	ctx    context.Context // of Open, for the readers
	task   *gstorm.TaskContext
	tracks bool // the table may be loaded again, so the digests are kept
	phase  phase

	reader    gstorm.Spout // nil: there is none in this phase
	collector *gstorm.SpoutCollector
	out       *gstorm.SpoutCollector
	replay    *replay // nil: it is no reader of a rebuild

	offsets    map[string]json.RawMessage // of the last reader that has emitted; nil for those to delete
	stored     header                     // zero: the digests are incomplete
	saved      header                     // as the last checkpoint has it
	digests    *digests
	difference *difference
	encoder    encoder

	load         load
	watch        watch
	isBlind      bool // it is unknown which rows the consumers have
	lacksDigests bool // files were gone when the digests were computed, which only a log may be
	loaded       bool // see Loaded
	busy         bool
	err          error // of a call by the reader

	values []any
	failed []*message
	file   string // of the tuple that is being emitted
	line   int64
}

// message is the ID of a tuple in a run without checkpoints.
type message struct {
	stream, file string
	line         int64
	values       []any
}

func newSpout(t *table) *spout {
	s := &spout{table: t, digests: newDigests(), offsets: map[string]json.RawMessage{}}
	s.difference, s.collector = newDifference(s.digests), gstorm.NewSpoutCollector(receiver{s})
	return s
}

// Prepare implements history.Reloader.
func (s *spout) Prepare(run history.Reloading) { s.run = run }

// Open implements gstorm.Opener. The first call of Next opens a reader, because the stored state says which.
func (s *spout) Open(ctx context.Context, task *gstorm.TaskContext) error {
	s.ctx, s.task = ctx, task
	s.tracks = s.replay == nil && (task.Commits || s.run.Watches || s.isEndless())
	return nil
}

// isEndless reports whether the user has asked for a spout that never finishes.
func (s *spout) isEndless() bool { return s.replay == nil && (s.Follow != nil || s.every > 0) }

// Next implements gstorm.Spout.
func (s *spout) Next(ctx context.Context, out *gstorm.SpoutCollector) (err error) {
	defer spill.Recover(&err)
	if s.task.Index > 0 { // one task has to see all rows
		s.loaded = true
		return gstorm.ErrFinished
	}
	s.out, s.busy = out, true
	if len(s.failed) > 0 {
		m := s.failed[0]
		s.failed, s.file, s.line = s.failed[1:], m.file, m.line
		out.EmitID(m, m.stream, m.values...)
		return nil
	}
	switch s.phase {
	case starting:
		return s.start()
	case passing:
		return s.pass(ctx)
	case seeding:
		return s.seed(ctx)
	case comparing:
		return s.compare(ctx)
	case deleting:
		return s.emitDeletes()
	case changing:
		return s.emitChange()
	}
	return s.rest()
}

// Busy implements history.Reloader.
func (s *spout) Busy() bool { return s.busy }

// Loaded reports whether the spout has emitted the table as it was when the run began, or has failed to.
func (s *spout) Loaded() bool {
	if follower, tells := s.reader.(interface{ Loaded() bool }); tells && s.Follow != nil && s.phase == passing {
		s.loaded = s.loaded || follower.Loaded()
	}
	return s.loaded
}

// Reachable implements gstorm.Remote. An outage after the first load holds back no watermark.
func (s *spout) Reachable() bool {
	remote, isRemote := s.reader.(gstorm.Remote)
	return !isRemote || s.loaded || remote.Reachable()
}

// StartsOver tells the host that no server stores the offsets.
func (*spout) StartsOver() bool { return true }

// Prompt implements rowsource.Prompter. Only reading a pipe can wait long.
func (s *spout) Prompt() bool {
	return s.Files == nil || len(versionOf(s.Files()).paths) == len(s.Files())
}

// Line returns the file and the line of the tuple that is being emitted, for dead letters.
func (s *spout) Line() (file string, number int64) { return s.file, s.line }

// emit emits a tuple. Without checkpoints it has a message ID.
func (s *spout) emit(stream string, values []any) {
	if s.task.Commits {
		s.out.EmitTo(stream, values...)
		return
	}
	m := &message{stream, s.file, s.line, append([]any(nil), values...)}
	s.out.EmitID(m, stream, m.values...)
}

// emitRow emits the values of a row with a value of rowkind.ReloadOperation.
func (s *spout) emitRow(values []any, operation any) {
	s.values = append(append(s.values[:0], values...), operation)
	s.emit(gstorm.DefaultStream, s.values)
}

// insertion returns the operation of a new row.
func (s *spout) insertion() string {
	isFirstLoad := s.stored.Initial || s.replay != nil || !s.tracks
	if isFirstLoad && s.isInDatabase() {
		return rowkind.ReloadSnapshot
	}
	return rowkind.ReloadInsert
}

// Ack implements gstorm.Acknowledger.
func (*spout) Ack(any) {}

// Fail implements gstorm.Acknowledger.
func (s *spout) Fail(id any) { s.failed = append(s.failed, id.(*message)) }

// DecodeAgain implements badrecord.Decoder. Only the record of a log is replayed, because a load may have brought a newer row since.
func (s *spout) DecodeAgain(ctx context.Context, r badrecord.Record) ([][]any, error) {
	if !s.isLog() {
		return nil, errors.New("the table is loaded again from its source: correct the record there, and drop its dead letter")
	}
	rows, err := s.Once().(badrecord.Decoder).DecodeAgain(ctx, r)
	for i, row := range rows {
		rows[i] = append(slices.Clip(row), rowkind.ReloadInsert)
	}
	return rows, err
}

// Positions implements gstorm.Positioned.
func (s *spout) Positions() (map[string]json.RawMessage, error) {
	if s.task.Index > 0 {
		return nil, nil
	}
	if s.phase == passing {
		if err := s.takeOffsets(); err != nil {
			return nil, err
		}
	}
	return s.offsets, nil
}

func (s *spout) takeOffsets() error {
	offsets, err := s.reader.(gstorm.Positioned).Positions()
	maps.Copy(s.offsets, offsets)
	return err
}

// currentOffsets returns the offsets without those to delete.
func (s *spout) currentOffsets() map[string]json.RawMessage {
	offsets := maps.Clone(s.offsets)
	maps.DeleteFunc(offsets, func(_ string, offset json.RawMessage) bool { return offset == nil })
	return offsets
}

// dropOffsets has the next checkpoint delete all offsets.
func (s *spout) dropOffsets() {
	for name := range s.offsets {
		s.offsets[name] = nil
	}
}

// Seek implements gstorm.Positioned.
func (s *spout) Seek(positions map[string]json.RawMessage) error {
	s.offsets = maps.Clone(positions)
	return nil
}

// SaveState implements history.Reloader.
func (s *spout) SaveState(put func(key string, value json.RawMessage)) (err error) {
	defer spill.Recover(&err)
	if s.replay != nil {
		return nil
	}
	if s.stored != s.saved {
		var text json.RawMessage
		if s.stored != (header{}) {
			text, _ = json.Marshal(s.stored) // numbers have no errors
		}
		put(headerKey, text)
		s.saved = s.stored
	}
	s.digests.save(put)
	return nil
}

// RestoreState implements history.Reloader.
func (s *spout) RestoreState(key string, value json.RawMessage) (err error) {
	defer spill.Recover(&err)
	if key != headerKey {
		return s.digests.restore(key, value)
	}
	if json.Unmarshal(value, &s.stored) != nil || s.stored.Format != headerFormat {
		return fmt.Errorf("it is not of the format %d: has a later gstorm written it?", headerFormat)
	}
	s.saved = s.stored
	return nil
}

// SpillTo implements spill.Keeper.
func (s *spout) SpillTo(d *spill.Disk, checkpointed bool) {
	s.digests.store.SpillTo(d, checkpointed && s.replay == nil)
	s.difference.store.SpillTo(d, false)
}

// Resident implements spill.Holder.
func (s *spout) Resident() (all, pending int64) {
	if all, pending = s.digests.store.Resident(); s.replay != nil {
		pending = 0
	}
	scratch, _ := s.difference.store.Resident()
	return all + scratch, pending
}

// Evict implements spill.Holder.
func (s *spout) Evict(share float64) error {
	return errors.Join(s.digests.store.Evict(share), s.difference.store.Evict(share))
}

// Close implements gstorm.Closer.
func (s *spout) Close(context.Context, *gstorm.Collector) error { return s.closeReader() }

// open makes a spout the reader, and enters its phase. Offsets tell the reader whether a file has changed, so it keeps them also without checkpoints.
func (s *spout) open(reader gstorm.Spout, p phase, offsets map[string]json.RawMessage) error {
	task := *s.task
	task.Index, task.Tasks, task.Commits = 0, 1, s.tracks || s.task.Commits
	switch {
	case p == seeding: // of a log, it reads the files that are left
		task.Config, task.Logger = task.Config.Merge(gstorm.Config{gstorm.AcceptLoss: true}), slog.New(slog.DiscardHandler)
	case s.tracks && s.Follow == nil: // it has to report each changed file, because a load by difference loses nothing
		task.Config = task.Config.Merge(gstorm.Config{gstorm.AcceptLoss: false})
	}
	if err := reader.(gstorm.Opener).Open(s.ctx, &task); err != nil {
		return err
	}
	s.reader, s.phase, s.load = reader, p, load{begun: time.Now()}
	if len(offsets) == 0 {
		return nil
	}
	return reader.(gstorm.Positioned).Seek(offsets)
}

// closeReader closes the reader, if there is one, and has the spout rest.
func (s *spout) closeReader() error {
	reader := s.reader
	s.reader, s.phase = nil, resting
	if reader == nil {
		return nil
	}
	return reader.(gstorm.Closer).Close(s.ctx, nil)
}
