package multilang

import (
	"cmp"
	"errors"

	"github.com/gstorm/gstorm/internal/value/jsontext"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// maxBatchParts limits the tuples, the changed states, and the acks and fails, of one frame. Otherwise a frame of many empty tuples could
// take many times its own size in memory.
const maxBatchParts = 1 << 16

// keptBatchParts is the number of parts up to which their memory is reused for the next frame.
const keptBatchParts = 1 << 14

// Why a frame with the command batch is not valid.
var (
	errBatchShape = errors.New("a value in the batch has the wrong type")
	errBatchSize  = errors.New("the batch has more than 65536 tuples, states, timers or answers")
)

// batch is the result of scanning a frame with the command batch. Its parts are returned one by one as the equivalent
// messages of their own: emits, puts and timers, the position, fails, acks, the sync.
type batch struct {
	groups []group
	heads  []head
	rows   []row
	others []part
	puts   []placedPut // and timers
	odd    []put       // those among them that are not plain
	shapes []span      // of records
	values []part      // of shapes and records
	fails  []answered
	acks   []answered
	fault  error
	at     part // the position
	sync   bool
	next   int // index of the next part to return
	count  int

	expanded []byte // the plain values of columns as tuples. Messages keep parts of it, so only its free capacity is used again
}

// group is the common part of successive emits.
type group struct {
	stream, task part
	name         string // name of the stream, set after the scan
}

// head is what precedes the values of tuples: their anchors or a message ID.
type head struct {
	group int
	part  part
	end   int // index of the row after its last one
}

// row is one emit. It has no pointers, because there can be thousands of rows in a frame.
type row struct {
	from, to int // position of its values in the frame, if they are plain: see plainValues
	arity    int32
	other    int32 // index of its values in batch.others, if they are not plain; or inExpanded
	head     int32 // index in batch.heads
}

// inExpanded marks a plain row whose position is in batch.expanded.
const inExpanded = -1

// answered is an element of the lists of acks and fails: an ID, or the first and last ID of a range.
type answered struct {
	text        []byte
	first, last uint64
	ok          bool
}

// reset removes the last frame and everything that its parts keep in memory.
func (b *batch) reset() {
	hasHadBatch := b.groups != nil || b.puts != nil || b.values != nil || b.fails != nil || b.acks != nil || b.fault != nil
	if !hasHadBatch {
		return
	}
	*b = batch{
		groups: emptied(b.groups), heads: emptied(b.heads), rows: emptied(b.rows), others: emptied(b.others),
		puts: emptied(b.puts), odd: emptied(b.odd), fails: emptied(b.fails), acks: emptied(b.acks),
		shapes: emptied(b.shapes), values: emptied(b.values), expanded: b.expanded[len(b.expanded):],
	}
}

func emptied[T any](parts []T) []T {
	if cap(parts) > keptBatchParts {
		return nil
	}
	clear(parts)
	return parts[:0]
}

// emits scans the list of groups. It returns false if the scan stopped.
func (b *batch) emits(s *scanner, keyOf func(name []byte) key) bool {
	return b.list(s, func() bool { return b.group(s, keyOf) })
}

func (b *batch) group(s *scanner, keyOf func(name []byte) key) bool {
	if c, ok := s.peek(); !ok || c != '{' {
		return b.misshapen(s)
	}
	b.groups = append(b.groups, group{})
	n := len(b.groups) - 1
	return s.members(func(name []byte) bool {
		if string(name) == "tuples" {
			return b.list(s, func() bool { return b.row(s, n) })
		}
		p, ok := s.part()
		switch keyOf(name) {
		case keyStream:
			b.groups[n].stream = p
		case keyTask:
			b.groups[n].task = p
		}
		return ok
	})
}

// row scans the tuples that share anchors or a message ID: [head, values, values, ...].
func (b *batch) row(s *scanner, group int) bool {
	if c, ok := s.peek(); !ok || c != '[' {
		return b.misshapen(s)
	}
	if len(b.rows) == maxBatchParts {
		b.fault = errBatchSize
		_, ok := s.part()
		return ok
	}
	b.heads = append(b.heads, head{group: group})
	if b.plainRow(s) {
		return true
	}
	first := len(b.rows)
	isHead := true
	ok := s.elements(func() bool {
		if !isHead && b.plain(s) {
			return true
		}
		if !isHead && beginsColumn(s) {
			return b.column(s)
		}
		p, ok := s.part()
		if isHead {
			b.heads[len(b.heads)-1].part, isHead = p, false
		} else {
			b.other(p)
		}
		return ok
	})
	if len(b.rows) == first {
		b.other(part{}) // an emit without tuples, which is reported
	}
	return ok
}

// plainRow scans the usual row of a bolt with state, a number and one tuple with plain values. It returns false for any other.
func (b *batch) plainRow(s *scanner) bool {
	buf, from := s.buf, s.pos+1
	comma := from
	for comma < len(buf) && isDigit(buf[comma]) {
		comma++
	}
	isTupleID := comma > from && buf[from] != '0'
	if !isTupleID || comma == len(buf) || buf[comma] != ',' {
		return false
	}
	to, arity := plainValues(buf, comma+1)
	if to == 0 || to == len(buf) || buf[to] != ']' {
		return false
	}
	b.heads[len(b.heads)-1].part.text = buf[from:comma:comma]
	b.add(row{from: comma + 1, to: to, arity: int32(arity)})
	s.pos = to + 1
	return true
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// plain scans successive tuples with plain values, because most are such. It returns false if the next tuple is not.
func (b *batch) plain(s *scanner) (found bool) {
	for from := s.pos; ; from = s.pos + 1 {
		to, arity := plainValues(s.buf, from)
		if to == 0 {
			return found
		}
		b.add(row{from: from, to: to, arity: int32(arity)})
		s.pos, found = to, true
		if to == len(s.buf) || s.buf[to] != ',' {
			return true
		}
	}
}

// plainValues returns where an array ends that begins at from, and the number of its values, if they are plain: numbers and texts
// without escapes, and no white space between them. Otherwise to is 0.
func plainValues(buf []byte, from int) (to, arity int) {
	if from == len(buf) || buf[from] != '[' {
		return 0, 0
	}
	for i := from + 1; i < len(buf); i++ {
		if i = plainValueEnd(buf, i); i == 0 {
			return 0, 0
		}
		arity++
		switch {
		case i == len(buf):
			return 0, 0
		case buf[i] == ']':
			return i + 1, arity
		case buf[i] != ',':
			return 0, 0
		}
	}
	return 0, 0
}

// plainValueEnd returns where a number or a string without escapes ends that begins at from, or 0 if there is neither.
func plainValueEnd(buf []byte, from int) int {
	if from < len(buf) && buf[from] == '"' {
		return plainTextEnd(buf, from)
	}
	end := from
	for end < len(buf) && isDigit(buf[end]) {
		end++
	}
	digits := end
	for end < len(buf) && isWord(buf[end]) {
		end++
	}
	isInteger := end == digits && end > from && (buf[from] != '0' || end == from+1)
	if !isInteger && !isNumber(buf[from:end]) {
		return 0
	}
	return end
}

// plainTextEnd returns where a string ends that begins at from, or 0 if there is none without escapes.
func plainTextEnd(buf []byte, from int) int {
	if from == len(buf) || buf[from] != '"' {
		return 0
	}
	quote := from + 1 + jsontext.Plain(buf[from+1:])
	if quote == len(buf) || buf[quote] != '"' {
		return 0
	}
	return quote + 1
}

// other adds a tuple of any form.
func (b *batch) other(p part) {
	b.add(row{other: int32(len(b.others))})
	if b.fault == nil { // else no tuple of the frame is returned
		b.others = append(b.others, p)
	}
}

// add adds a tuple to those of the last head.
func (b *batch) add(r row) {
	if len(b.rows) == maxBatchParts {
		b.fault = errBatchSize
		return
	}
	r.head = int32(len(b.heads) - 1)
	b.rows = append(b.rows, r)
	b.heads[r.head].end = len(b.rows)
}

// answers scans a list of IDs and ranges of IDs.
func (b *batch) answers(s *scanner, to *[]answered) bool {
	return b.list(s, func() bool {
		a, ok := answer(s)
		if len(*to) == maxBatchParts {
			b.fault = errBatchSize
		} else {
			*to = append(*to, a)
		}
		return ok
	})
}

func answer(s *scanner) (a answered, ok bool) {
	if c, there := s.peek(); !there || c != '[' {
		p, ok := s.part()
		a.text = p.text
		a.first, a.ok = tupleNumber(p.text)
		a.last = a.first
		return a, ok
	}
	start, n := s.pos, 0
	a.ok = true
	ok = s.elements(func() bool {
		p, ok := s.part()
		id, isID := tupleNumber(p.text)
		if n == 0 {
			a.first = id
		}
		a.last = id
		a.ok = a.ok && isID
		n++
		return ok
	})
	a.text = trimSpace(s.buf[start:s.pos])
	a.ok = a.ok && n == 2 && a.first <= a.last
	return a, ok
}

// list scans an array. Any other value makes the batch invalid.
func (b *batch) list(s *scanner, element func() bool) bool {
	if c, ok := s.peek(); !ok || c != '[' {
		return b.misshapen(s)
	}
	return s.elements(element)
}

// misshapen skips a value of the wrong type and marks the batch as invalid.
func (b *batch) misshapen(s *scanner) bool {
	b.fault = errBatchShape
	_, ok := s.part()
	return ok
}

// begin prepares to return the parts of the last split.
func (d *decoder) begin() error {
	b := &d.batch
	b.sync = string(d.parts[keySync].text) == "true"
	for i := range b.groups {
		g := &b.groups[i]
		if g.name = defaultStream; g.stream.text != nil {
			g.name = cmp.Or(d.name(g.stream), defaultStream)
		}
	}
	b.at = d.parts[keyPosition]
	b.next, b.count = 0, len(b.rows)+len(b.puts)+len(b.fails)+len(b.acks)
	if b.at.text != nil {
		b.count++
	}
	if b.sync {
		b.count++
	}
	if b.fault != nil {
		b.count = 0
	}
	return b.fault
}

// isBatch reports whether the last split found a batch.
func (d *decoder) isBatch() bool { return string(d.parts[keyCommand].text) == `"batch"` }

// more reports whether the batch has parts that were not returned yet.
func (d *decoder) more() bool { return d.batch.next < d.batch.count }

// take sets m to the next part of the batch.
func (d *decoder) take(m *Message) {
	b := &d.batch
	n := b.next
	b.next++
	if n < len(b.rows) {
		d.row(m, n)
		return
	}
	*m = Message{Anchors: m.Anchors[:0]}
	if n -= len(b.rows); n < len(b.puts) {
		d.put(m, b.puts[n])
		return
	}
	n -= len(b.puts)
	if b.at.text != nil {
		if n == 0 {
			m.Command, m.Params = Position, rawPart(m, b.at, "position")
			return
		}
		n--
	}
	if n < len(b.fails) {
		m.Command = Fail
		b.fails[n].fill(m)
		return
	}
	if n -= len(b.fails); n < len(b.acks) {
		m.Command = Ack
		b.acks[n].fill(m)
		return
	}
	m.Command = Sync
}

// row sets m to the n-th emit. The head before the values is the anchors of a bolt's tuple or the message ID of a spout's. The
// frame does not say which, so both fields are set.
func (d *decoder) row(m *Message, n int) {
	r := &d.batch.rows[n]
	if n == 0 || r.head != d.batch.rows[n-1].head || m.Invalid != nil { // else the other fields have not changed
		h := &d.batch.heads[r.head]
		g := &d.batch.groups[h.group]
		*m = Message{Command: Emit, Stream: g.name, Anchors: m.Anchors[:0]}
		m.ID = rawPart(m, h.part, "id")
		m.rowAnchors(h.part)
		if g.task.text != nil {
			d.task(m, g.task)
		}
	}
	m.Tuple, m.Arity = nil, 0
	if r.to > 0 {
		m.Tuple, m.Arity = d.textOf(r)[r.from:r.to:r.to], int(r.arity)
	} else if p := d.batch.others[r.other]; len(p.text) > 0 && p.text[0] == '[' {
		m.Tuple, m.Arity = rawPart(m, p, ""), p.arity
	}
	if m.Invalid != nil {
		m.Tuple, m.Arity = nil, 0
	}
	m.Tuples, m.Rows = 1, packed.Rows{}
	if d.runs && r.to > 0 && len(m.Anchors) == 1 && m.BadAnchors == 0 && m.Task == 0 && m.Invalid == nil {
		d.run(m, n)
	}
	m.Alike = d.batch.heads[r.head].end - n - m.Tuples
}

// run adds the emits to m that follow the n-th, have the same head and as many values, and are plain as well.
func (d *decoder) run(m *Message, n int) {
	b := &d.batch
	first, last := b.rows[n], b.rows[n]
	for m.Tuples < largestRun && n+m.Tuples < b.heads[first.head].end {
		next := b.rows[n+m.Tuples]
		if next.from != last.to+1 || next.arity != first.arity || next.other != first.other {
			break
		}
		last = next
		m.Tuples++
	}
	b.next += m.Tuples - 1
	m.Rows = packed.Rows{Bytes: d.textOf(&first)[first.from:last.to], JSON: true}
}

// rowAnchors reads an ID or a flat list of IDs.
func (m *Message) rowAnchors(head part) {
	if len(head.text) == 0 {
		return
	}
	if head.text[0] != '[' {
		m.rowAnchor(head.text)
		return
	}
	s := scanner{buf: head.text}
	s.elements(func() bool {
		p, ok := s.part()
		if p.text != nil {
			m.rowAnchor(p.text)
		}
		return ok
	})
}

func (m *Message) rowAnchor(text []byte) {
	if id, ok := tupleNumber(text); ok {
		m.Anchors = append(m.Anchors, id)
	} else {
		m.BadAnchors++
	}
}

func (a *answered) fill(m *Message) {
	m.TupleID, m.LastID, m.TupleIDOK = a.first, a.last, a.ok
	m.ID = a.text
}

// tupleNumber parses a tuple ID: a number, or digits in quotes. Unlike parseID it allocates no memory for other
// values, which message IDs of spouts may be.
func tupleNumber(text []byte) (id uint64, ok bool) {
	if n := len(text); n > 2 && text[0] == '"' && text[n-1] == '"' {
		text = text[1 : n-1]
	}
	if len(text) == 0 || len(text) > 19 { // 19 digits always fit
		return 0, false
	}
	for _, c := range text {
		if c < '0' || c > '9' {
			return 0, false
		}
		id = id*10 + uint64(c-'0')
	}
	return id, true
}
