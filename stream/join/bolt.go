package join

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/model/keys"
	"github.com/gstorm/gstorm/internal/model/late"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/eventtime"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/stream/saved"
)

// bolt passes tuples to a Join, which keeps them. It acks them at once.
type bolt struct {
	catalog.NoTicks
	join     *Join
	rules    Rules
	on       []string // in the order of the keys (gstorm.Keeper)
	sides    []string
	changes  []string        // the option
	sources  []gstorm.Source // of the sides
	columns  []column
	sideKeys bool // the option side_keys
	late     late.Tuples
	policy   *late.Policy
	first    bool // this is the component's first task
	own      bool // the task has its keys for itself
	reached  time.Time
	stored   savedTime
	portion  int   // the limit of one call of Join.advance; 0: none
	target   int64 // the watermark that the last Advance was to reach
	behind   bool  // that Advance has stopped early

	keyTypes  keyTypes
	loading   loading
	spellings keys.Stored
	obsolete  []string // stored keys to delete

	figures     figures
	sawEmptyKey bool // see warnOfEmptyKey
}

// Open implements gstorm.Opener.
func (b *bolt) Open(_ context.Context, task *gstorm.TaskContext) error {
	if len(task.Sources) != len(b.sides) {
		return fmt.Errorf("it has %d inputs, and the option sides has %d names", len(task.Sources), len(b.sides))
	}
	b.sources = task.Sources
	fields := make([]gstorm.Fields, len(b.sources))
	for i := range b.sources {
		fields[i] = b.sources[i].Fields
	}
	b.columns = columnsOf(b.on, b.sides, fields, b.rules.main(), b.sideKeys)
	b.join.operations = b.placesOfOperation()
	b.on, b.own = task.KeyFields(b.on)
	if !b.own {
		b.join.saving = false // SaveState saves nothing, so no row must wait for it
	}
	if s := b.join.spilled; s != nil && (task.Tasks == 1 || !b.join.saving) { // a checkpoint has one watermark for all tasks
		b.portion = s.disk.Portion()
	}
	endIsFinal := b.rules.Left && !b.policy.Corrects() // its results with nulls stand
	b.join.continues = task.Commits && b.own && !endIsFinal && b.rules.Tables == nil
	b.late.Open(task)
	b.openFigures()
	b.keyTypes = keyTypes{log: task.Logger, first: make([][]any, len(b.sides)), unseen: len(b.sides)}
	if task.Logger != nil {
		b.join.onBackdated, b.join.onMiss = b.warnOfBackdated, b.warnOfMiss
	}
	b.first = task.Index == 0
	return nil
}

// Execute implements gstorm.Bolt.
func (b *bolt) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) (err error) {
	defer spill.Recover(&err)
	side := slices.IndexFunc(b.sources, func(s gstorm.Source) bool {
		return s.Component == t.Source.Component && s.Stream == t.Source.Stream
	})
	if side < 0 {
		return fmt.Errorf("it is not subscribed to the stream %q of %q", t.Source.Stream, t.Source.Component)
	}
	values, err := t.Decode()
	if err != nil {
		return err
	}
	b.countInput(side, values)
	key, err := saved.KeyOf(t, b.on)
	if err != nil || b.joinsNothing(side, values) {
		return err
	}
	if b.keyTypes.unseen > 0 {
		b.watchKeyTypes(side, values)
	}
	at := out.EventTime()
	if b.isInitial(side) {
		at = time.UnixMilli(eventtime.Beginning)
	}
	if b.rules.Tables != nil && b.rules.Tables[side] && at.UnixMilli() == eventtime.Beginning && at.Before(b.reached) && !b.loading.reloads(side) {
		at = b.reached // a static table has grown since the last run: the row replaces the stored one from now on
	}
	if b.add(side, b.spellings.Resolve(key), at.UnixMilli(), slices.Clone(values), out) {
		b.warnOfSplit(at.UnixMilli())
		return nil
	}
	return b.late.Add(out, late.By(out, b.reached), func() ([]any, error) {
		fields := make(map[string]any, len(values))
		for i, name := range b.sources[side].Fields {
			fields[name] = values[i]
		}
		return []any{b.sides[side], fields}, nil
	})
}

func (b *bolt) add(side int, key string, at int64, values []any, out *gstorm.Collector) (inTime bool) {
	if b.policy.Corrects() {
		return b.join.addAllowed(side, key, at, late.Watermark(out), values, b.emitter(out))
	}
	if b.loading.isLive && !b.join.isTable(side) && b.loading.loaded() {
		b.join.takeTables(b.emitter(out))
		b.join.lookUp(side, key, at, values, b.emitter(out))
		return true
	}
	if b.join.isLateLookup(side, at) && b.loading.loaded() {
		b.join.lookUp(side, key, at, values, b.emitter(out))
		return true
	}
	if needsVersions := b.rules.Tables != nil && !b.join.isTable(side) && !b.join.looksUp; needsVersions && !b.late.IsRead() {
		return b.join.addAtAnyTime(side, key, at, values, b.emitter(out))
	}
	return b.join.AddMarked(side, key, at, late.Watermark(out), values)
}

// joinsNothing reports whether a row is part of no result because its key has a null, which equals nothing. The main side of a
// left join keeps such rows: they find no others, and are emitted with nulls.
func (b *bolt) joinsNothing(side int, values []any) bool {
	if b.rules.Left && side == b.rules.main() {
		return false
	}
	return slices.ContainsFunc(b.on, func(name string) bool {
		i := b.sources[side].Fields.Index(name)
		return i >= 0 && packed.Portable(values[i]) == nil
	})
}

// Advance implements gstorm.TimeBolt.
func (b *bolt) Advance(_ context.Context, to time.Time, out *gstorm.Collector) (err error) {
	defer spill.Recover(&err)
	if to.After(b.reached) && !to.Equal(gstorm.EndOfTime) {
		b.reached = to
	}
	if !b.behind || to.UnixMilli() > b.target {
		b.target = to.UnixMilli()
	}
	b.behind = !b.join.advance(b.target, b.portion, b.emitter(out))
	return nil
}

// emitter returns the function that emits a result.
func (b *bolt) emitter(out *gstorm.Collector) func(at int64, rows []*Row) {
	values := make([]any, len(b.columns))
	return func(at int64, rows []*Row) {
		for i, c := range b.columns {
			r := rows[c.side]
			if values[i] = nil; r != nil {
				values[i] = r.Values[c.index]
			}
		}
		b.countResult(rows, values)
		out.EmitAt(time.UnixMilli(at), "", values...)
	}
}

// Behind implements spill.Advancer.
func (b *bolt) Behind() bool { return b.behind }

// savedTime is what belongs to no key. The first task saves it under the key [], since time is the same for all tasks.
type savedTime struct {
	Time  int64      `json:"time"`  // how far time was, in milliseconds
	Sides [][]string `json:"sides"` // the name of each side, and its fields in the order of the saved values
	On    []string   `json:"on"`
	// Ending is how far an unfinished Advance to the end of time has come; nil: there is none. It is no watermark, because the input may grow.
	Ending *int64 `json:"ending,omitempty"`
	// Joined is runs.joined; 0: no end of the input has left rows, as in all state of 0.4.
	Joined uint64 `json:"joined,omitempty"`
}

func (s *savedTime) layout() string { return fmt.Sprintf("sides %q on %q", s.Sides, s.On) }

func (b *bolt) now() savedTime {
	s := savedTime{Time: b.reached.UnixMilli(), On: b.on, Joined: b.join.joinedBelow()}
	if progress := b.join.reached; progress > s.Time && progress != math.MaxInt64 {
		s.Ending = &progress
	} else if b.behind {
		s.Time = progress
	}
	for i := range b.sources {
		s.Sides = append(s.Sides, append([]string{b.sides[i]}, b.sources[i].Fields...))
	}
	return s
}

// SaveState saves each row under its key, followed by its side, time, number and any delay. It implements gstorm.Keeper.
func (b *bolt) SaveState(put func(key string, value json.RawMessage)) (err error) {
	defer spill.Recover(&err)
	if !b.own {
		return nil
	}
	put = b.spellings.Put(put)
	for _, key := range b.obsolete {
		put(key, nil)
	}
	b.obsolete = nil
	switch now := b.now(); {
	case !b.first:
	case b.reached.IsZero() && now.Ending == nil && now.Joined == 0:
		if b.stored.Sides != nil { // the end of the input was the first watermark
			put("[]", nil)
			b.stored = savedTime{}
		}
	case now.Time != b.stored.Time || now.Joined != b.stored.Joined || b.stored.Sides == nil || now.Ending != nil || b.stored.Ending != nil:
		value, err := json.Marshal(now)
		if err != nil {
			return err
		}
		put("[]", value)
		b.stored = now
	}
	return b.join.Save(func(name Name, values []any) error {
		key := fmt.Sprintf("%s,%d,%d,%d]", strings.TrimSuffix(name.Key, "]"), name.Side, name.At, name.Number)
		if name.Delay > 0 {
			key = fmt.Sprintf("%s,%d]", strings.TrimSuffix(key, "]"), name.Delay)
		}
		if values == nil {
			put(key, nil)
			return nil
		}
		value, err := saved.AppendValue(nil, values)
		if err != nil {
			return fmt.Errorf("a tuple of %q can't be stored: %w", b.sides[name.Side], err)
		}
		put(key, value)
		return nil
	})
}

// RestoreState implements gstorm.Keeper.
func (b *bolt) RestoreState(key string, value json.RawMessage) error {
	key = b.spellings.Restore(key)
	if key == "[]" {
		if err := json.Unmarshal(value, &b.stored); err != nil {
			return fmt.Errorf("the stored watermark of the join can't be read: %w", err)
		}
		if now := b.now(); b.stored.Sides != nil && now.layout() != b.stored.layout() { // converted values have none
			return fmt.Errorf("the stored tuples have the %s; the join has the %s now, and can't restore them", b.stored.layout(), now.layout())
		}
		b.reached = time.UnixMilli(b.stored.Time)
		b.join.Resume(*cmp.Or(b.stored.Ending, &b.stored.Time))
		b.join.resumeAfter(b.stored.Joined)
		return nil
	}
	name, err := b.nameOf(key)
	var values []any
	if err == nil {
		values, err = b.valuesOf(value, name.Side)
	}
	if err != nil {
		return fmt.Errorf("the stored tuple of %s can't be read: %w", key, err)
	}
	if !b.loading.restores(name) || b.joinsNothing(name.Side, values) { // earlier versions stored rows that join nothing
		b.join.number = max(b.join.number, name.Number) // no new row gets the key that is deleted
		b.obsolete = append(b.obsolete, key)
		return nil
	}
	b.join.Load(name, values)
	return nil
}

// nameOf returns what SaveState has made a key of.
func (b *bolt) nameOf(key string) (Name, error) {
	list, err := elements([]byte(key))
	n := len(b.on)
	if err != nil || len(list) != n+3 && len(list) != n+4 {
		return Name{}, cmp.Or(err, saved.ErrMalformed)
	}
	var numbers [4]int64
	for i := range list[n:] {
		number, _ := list[n+i].(json.Number)
		if numbers[i], err = number.Int64(); err != nil {
			return Name{}, saved.ErrMalformed
		}
	}
	end := len(key)
	for range list[n:] {
		end = strings.LastIndexByte(key[:end], ',')
	}
	if numbers[0] < 0 || numbers[0] >= int64(len(b.sides)) || numbers[1] != numbers[1]<<4>>4 || numbers[3]>>59 != 0 { // computing with the time must not overflow
		return Name{}, saved.ErrMalformed
	}
	return Name{Key: key[:end] + "]", Side: int(numbers[0]), At: numbers[1], Number: uint64(numbers[2]), Delay: numbers[3]}, nil
}

// valuesOf returns the values of a row that SaveState has written.
func (b *bolt) valuesOf(list json.RawMessage, side int) ([]any, error) {
	decoded, err := elements(list)
	if err != nil || len(decoded) != len(b.sources[side].Fields) {
		return nil, cmp.Or(err, saved.ErrMalformed)
	}
	_, err = saved.ValueOf(decoded) // it changes the list in place
	return decoded, err
}

func elements(list []byte) (elements []any, err error) {
	d := json.NewDecoder(bytes.NewReader(list))
	d.UseNumber()
	err = d.Decode(&elements)
	return elements, err
}

// Keys returns how many keys have tuples. Each spilled tuple counts as one.
func (b *bolt) Keys() int { return len(b.join.groups) + b.join.spilled.len() }

// SpillTo implements spill.Keeper.
func (b *bolt) SpillTo(d *spill.Disk, checkpointed bool) { b.join.spillTo(d, checkpointed) }

// Resident implements spill.Holder.
func (b *bolt) Resident() (all, pending int64) {
	s := b.join.spilled
	if b.own {
		pending = s.pending + s.gone.Bytes()
	}
	return s.resident + 2*s.filterBytes, pending
}

// Evict implements spill.Holder.
func (b *bolt) Evict(share float64) (err error) {
	defer spill.Recover(&err)
	b.join.evict(share, false)
	return nil
}

// Restored implements spill.Restorer.
func (b *bolt) Restored() (err error) {
	defer spill.Recover(&err)
	b.join.settle()
	return nil
}
