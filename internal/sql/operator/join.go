package operator

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/dynamicfilter"
	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/box"
)

// Pairing says which rows of two inputs belong together.
type Pairing struct {
	// Keys are equal for them, and not null.
	Keys [2][]eval.Func
	// Loose is set for keys of which a string may equal a value of another type. Condition then has to decide.
	Loose []bool
	// Condition is true for the left row followed by the right one; nil: always.
	Condition eval.Func
	// Widths are the numbers of columns.
	Widths [2]int

	matched uint64 // pairs for which Condition was true
	met     bool   // it was not for a pair with equal keys
}

// key returns the key of a row; ok is false if it can have no partner.
func (p *Pairing) key(side int, row value.Row) (_ string, ok bool) {
	key, ok := p.appendKey(make([]byte, 0, 64), side, row)
	return string(key), ok
}

// appendKey is key without a copy. Nothing is appended for a row without one.
func (p *Pairing) appendKey(dst []byte, side int, row value.Row) (key []byte, ok bool) {
	key = dst
	for i := range p.Keys[side] {
		v := p.keyValue(side, i, row)
		if v == nil {
			return dst, false
		}
		key = value.AppendKey(key, v)
	}
	return key, true
}

// keyValue returns the i-th value of the key of a row.
func (p *Pairing) keyValue(side, i int, row value.Row) any {
	v := p.Keys[side][i](row)
	if text, is := v.(string); is && p.Loose[i] {
		if number, is := value.ParseNumber(strings.TrimSpace(text)); is {
			return number
		}
	}
	return v
}

// pair returns a row with one of the other side; nil stands for nulls.
func (p *Pairing) pair(side int, row, other value.Row) value.Row {
	return p.fill(make(value.Row, p.Widths[0]+p.Widths[1]), side, row, other)
}

func (p *Pairing) fill(both value.Row, side int, row, other value.Row) value.Row {
	if side == 1 {
		row, other = other, row
	}
	copy(both, row)
	copy(both[p.Widths[0]:], other)
	return both
}

func (p *Pairing) holds(pair value.Row) bool {
	if p.Condition != nil && !isTrue(p.Condition(pair)) {
		p.met = p.met || p.sameKey(pair)
		return false
	}
	p.matched++
	return true
}

// emptyKey is the key of a row whose only key is an empty text.
var emptyKey = string(value.AppendKey(nil, ""))

// notePairedKey is called with the key of a row that has got a partner.
func (c *Context) notePairedKey(key string) {
	if report := c.OnFirstEmptyKey; key == emptyKey && report != nil {
		c.OnFirstEmptyKey = nil
		report()
	}
}

// Join pairs the rows of two inputs. Without Bounds it keeps all rows, and updates its result at each change of either.
type Join struct {
	Pairing
	// Outer is set for a side whose rows are also emitted while they have no partner, with nulls.
	Outer [2]bool
	// Semi has left rows emitted without their partners: while they have one, or with Outer while they have none.
	Semi bool
	// Bounds is set if the times of partners are close. It excludes Semi. Rows are then only added, and are kept as long as a partner can come. Those
	// without one are emitted after that.
	Bounds *Bounds
	// Retracts is set for a side whose rows can be retracted.
	Retracts [2]bool
	// Rows has those of each side by key, with how often they are there and how many partners each has.
	Rows [2]*Table
	TTL  *TTL
	// Dynamic is set if a replacement on one side only concerns some rows of the other. It excludes Bounds and TTL.
	Dynamic *dynamicfilter.Filter

	shared, own, packed, record []byte // of the current row: the key of its partners, its key in Rows, its values, and its entry
	replaces                    bool   // see isReplacement
}

// Bounds says that the right time minus the left time is from Low to High.
type Bounds struct {
	Times     [2]int
	Low, High int64
	Clock     Clock
	// Windows is set if the times are ends of windows, so that a row is late when the watermark has reached its own.
	Windows bool
	// Ends has the side and key of each row by the last time of a partner.
	Ends *Table
	// Revises is set if rows are kept for the allowed lateness. A late partner then retracts a row that was emitted with nulls.
	Revises bool
}

// reach returns the times that the partners of a row can have.
func (b *Bounds) reach(side int, at int64) (from, to int64) {
	if side == 0 {
		return at + b.Low, at + b.High
	}
	return at - b.High, at - b.Low
}

// The parts of an entry of Join.Rows.
const (
	joinCount = iota
	joinRow
	joinPartners
)

// Apply implements Operator.
func (j *Join) Apply(c *Context, side int, changes []Change) []Change {
	result := c.room(1)
	j.replaces = j.isReplacement(side, changes)
	var replaced []dynamicfilter.Range // by the change before, together with the current one
	for i, change := range changes {
		var ok bool
		if j.shared, ok = j.appendKey(j.shared[:0], side, change.Row); !ok {
			result = j.alone(result, side, change.Row, false, int64(change.Sign))
			continue
		}
		key := box.View(j.shared)
		if j.Bounds != nil {
			result = j.addBounded(c, result, side, key, change.Row)
			continue
		}
		meets := replaced
		if replaced = j.replacedRows(side, changes[i:]); replaced != nil {
			meets = replaced
		} else if meets == nil {
			meets = dynamicfilter.AllRows
		}
		result = j.change(c, result, side, key, change, meets)
	}
	return result
}

// isReplacement reports whether some changes update a row that all rows of the other side meet, so that these keep their numbers of partners.
func (j *Join) isReplacement(side int, changes []Change) bool {
	meetsAll := len(j.Keys[side]) == 0 && j.Condition == nil && j.TTL == nil
	return meetsAll && len(changes) == 2 && changes[0].Sign < 0 && changes[1].Sign > 0
}

func (j *Join) check(side int, row value.Row) {
	for _, key := range j.Keys[side] {
		if key(row) == nil {
			return
		}
	}
}

func (j *Join) tune() {
	for side, rows := range j.Rows {
		rows.Packs = true
		rows.Partition(len(j.Keys[side]))
	}
}

// change applies a change to a join without Bounds. It meets the other side's rows in some ranges.
func (j *Join) change(c *Context, result []Change, side int, key string, change Change, meets []dynamicfilter.Range) []Change {
	rows, count := j.Rows[side], int64(1)
	j.packed = value.AppendRow(j.packed[:0], change.Row)
	j.own = j.Dynamic.AppendOrder(append(j.own[:0], key...), side, change.Row)
	prefix := len(j.own)
	j.place(prefix, change.Row, j.Retracts[side])
	if change.Sign < 0 {
		old := rows.Find(j.own)
		if old == nil && prefix > len(key) { // it may have been stored without an order
			j.place(len(key), change.Row, true)
			old = rows.Find(j.own)
		}
		if old == nil {
			return result // it has expired
		}
		count = countOf(old) - 1
	}
	var partners int64
	for _, r := range meets {
		var more int64
		result, more = j.meet(c, result, side, change, key, r.From, r.To)
		partners += more
	}
	result = j.alone(result, side, change.Row, partners > 0, int64(change.Sign))
	if j.TTL.touch(c, key); count == 0 {
		rows.Put(string(j.own), nil)
		return result
	}
	if change.Sign > 0 && j.Dynamic != nil && j.Dynamic.Floor != nil {
		if side != j.Dynamic.Side {
			j.dropExpired(key, change.Row)
		} else if partners == 0 && j.hasExpired(key) {
			return result
		}
	}
	own, old := j.store(rows, count, partners)
	if old != nil && !sameIn(old[joinRow].([]any), change.Row, nil) { // another row has that checksum
		rows.Put(own, old)
		j.place(prefix, change.Row, true)
		_, old = j.store(rows, count, partners)
	}
	if old != nil && change.Sign > 0 { // few rows are there twice
		j.store(rows, old[joinCount].(int64)+1, partners)
	}
	return result
}

// countOf returns how often the row of an entry of Join.Rows is there, without decoding the row.
func countOf(e *keyed.Entry) int64 {
	if e.Row != nil {
		return e.Row[joinCount].(int64)
	}
	view := value.ViewOf(e.Packed)
	view.Row()
	return view.Int()
}

// store writes the entry of the current row, and returns its key and the entry that it replaces.
func (j *Join) store(rows *Table, count, partners int64) (key string, old value.Row) {
	j.record = value.AppendInteger(value.BeginRow(j.record[:0], joinPartners+1), count)
	j.record = value.AppendInteger(append(j.record, j.packed...), partners)
	key, replaced := rows.ReplacePacked(j.own, j.record)
	return key, replaced.Value()
}

var checksums = crc32.MakeTable(crc32.Castagnoli)

// place sets the key of the current row in Rows, after so many of its bytes. A row that no retraction has to find has a checksum there in place of its values, which halves the
// state. Equal rows may then be in several entries.
func (j *Join) place(prefix int, row value.Row, whole bool) {
	if j.own = j.own[:prefix]; whole {
		j.own = value.AppendRowKey(j.own, row)
	} else {
		j.own = binary.BigEndian.AppendUint32(append(j.own, 0), crc32.Checksum(j.packed, checksums))
	}
}

func (j *Join) addBounded(c *Context, result []Change, side int, key string, row value.Row) []Change {
	b := j.Bounds
	at, early := timeAt(row, b.Times[side]), int64(0)
	if b.Windows {
		early = 1
	}
	if j.isLate(c, at-early) {
		return result
	}
	from, to := b.reach(side, at)
	if c.lateness != nil && j.Outer != [2]bool{} && c.lateness.Splits(from) {
		c.lateness.WarnOfSplitJoin()
	}
	j.own = value.AppendInt(value.AppendInt(j.own[:0], from), to+1)
	result, partners := j.meet(c, result, side, Change{row, 1}, key, box.View(j.own[:8]), box.View(j.own[8:]))
	j.own, j.packed = value.AppendInt(value.AppendInt(append(j.own[:0], key...), at), c.Next()), value.AppendRow(j.packed[:0], row)
	j.store(j.Rows[side], 1, partners)
	j.record = append(append(value.AppendInt(j.record[:0], max(to, at)-early), byte('0'+side)), j.own...)
	b.Ends.Put(string(j.record), value.Row{})
	return result
}

// meet appends the pairs of a change with the other side's rows whose keys continue with from, up to but without to. It returns their number.
func (j *Join) meet(c *Context, result []Change, side int, change Change, key, from, to string) (_ []Change, partners int64) {
	others := j.Rows[1-side]
	var changed []keyed.Entry
	var unused value.Row // a pair that is not in the result
	others.Entries(key, from, func(e *keyed.Entry) bool {
		if e.Key[len(key):] >= to {
			return false
		}
		if c.pacer.work++; change.Sign < 0 {
			c.revisited++
		}
		count, row, before := c.counted(e)
		if unused == nil {
			unused = c.row(j.Widths[0] + j.Widths[1])
		}
		c.Budget.SpendRows(int(count), len(unused))
		if !c.pairs(&j.Pairing, j.fill(unused, side, change.Row, row), count*int64(change.Sign)) {
			return true
		}
		if partners += count; !j.Semi {
			result, unused = appendTimes(result, unused, count*int64(change.Sign)), nil
		}
		if j.replaces || !j.Outer[1-side] && (!j.Semi || side == 0) {
			return true // nothing depends on the number of its partners
		}
		if before == padded {
			if before = 0; j.Bounds.Revises {
				result = slices.Insert(result, len(result)-int(count), j.alone(nil, 1-side, row, false, -count)...) // first, because the pair may have its key in the sink
			}
		}
		after := before + int64(change.Sign)
		changed = append(changed, keyed.Entry{Key: e.Key, Row: value.Row{count, row, after}})
		if (before > 0) != (after > 0) && j.Bounds == nil {
			result = j.alone(j.alone(result, 1-side, row, before > 0, -count), 1-side, row, after > 0, count)
		}
		return true
	})
	for _, e := range changed {
		others.Put(e.Key, e.Row)
	}
	if partners > 0 {
		c.notePairedKey(key)
	}
	return result, partners
}

// alone appends what the result has of a row besides its pairs, n times.
func (j *Join) alone(result []Change, side int, row value.Row, partnered bool, n int64) []Change {
	switch {
	case j.Semi && side == 0 && partnered != j.Outer[0]:
		return appendTimes(result, row, n)
	case !j.Semi && j.Outer[side] && !partnered:
		return appendTimes(result, j.pair(side, row, nil), n)
	}
	return result
}

// appendTimes adds a row n times, or retracts it if n is negative.
func appendTimes(changes []Change, row value.Row, n int64) []Change {
	for range max(n, -n) {
		changes = append(changes, Change{row, int(n / max(n, -n))})
	}
	return changes
}

// Advance implements Timed.
func (j *Join) Advance(c *Context, emit Emit) {
	if j.Bounds == nil {
		j.TTL.expire(c, j.Rows[:]...)
		return
	}
	if c.Watermark >= End && j.Outer == [2]bool{} && !j.corrects(c) {
		return // a later run may have partners
	}
	j.Bounds.Ends.Due(j.Bounds.Clock.Reached(c)-1, func(end int64, rest string, _ value.Row) {
		if j.corrects(c) {
			j.keep(end, rest, emit)
			return
		}
		side, key := int(rest[0]-'0'), rest[1:]
		e := j.Rows[side].PutEntry(key, nil)
		if j.Outer[side] && e.Value()[joinPartners] == int64(0) {
			emit(func() []Change { return j.alone(nil, side, e.Value()[joinRow].([]any), false, 1) })
		}
	})
}

// replacedRows returns the rows that the first two of some changes have to meet, if these replace a row with thresholds; otherwise nil.
// j.shared is the join key of the first.
func (j *Join) replacedRows(side int, changes []Change) []dynamicfilter.Range {
	isReplacement := len(changes) > 1 && changes[0].Sign < 0 && changes[1].Sign > 0
	if j.Dynamic == nil || side == j.Dynamic.Side || !isReplacement {
		return nil
	}
	if key, ok := j.key(side, changes[1].Row); !ok || key != string(j.shared) {
		return nil
	}
	if fixed := j.Dynamic.Fixed; len(fixed) > 0 && !sameIn(changes[0].Row, changes[1].Row, fixed) {
		return dynamicfilter.AllRows
	}
	return j.Dynamic.Affected(changes[0].Row, changes[1].Row)
}

// hasExpired reports whether the current row, which has no partner, never gets one. j.own is its key.
func (j *Join) hasExpired(key string) bool {
	order := string(j.own[len(key):])
	if dynamicfilter.IsNull(order) {
		return true
	}
	_, other := j.Rows[1-j.Dynamic.Side].First(key)
	if other == nil {
		return false
	}
	below := j.Dynamic.BelowFloor(other[joinRow].([]any))
	return order >= below.From && order < below.To
}

// dropExpired deletes the rows below the floor of the other side's new row.
func (j *Join) dropExpired(key string, row value.Row) {
	var expired []string
	rows, below := j.Rows[j.Dynamic.Side], j.Dynamic.BelowFloor(row)
	rows.Entries(key, below.From, func(e *keyed.Entry) bool {
		if e.Key[len(key):] >= below.To {
			return false
		}
		expired = append(expired, e.Key)
		return true
	})
	for _, key := range expired {
		rows.Put(key, nil)
	}
}
