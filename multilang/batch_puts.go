package multilang

import (
	"strconv"

	"github.com/gstorm/gstorm/internal/value/jsontext"
)

// put is an element of the list of changed states, or of that of timers.
type put struct {
	name, key part
	value     part   // of a state
	isTimer   bool   // the fields below are about a timer
	tuple     uint64 // from whose time on after counts; 0: the timer is deleted
	after     int64  // in milliseconds
}

// placedPut is where the frame has a plain put: the name of its state begins at from, and its value ends at to. Like row, it has no pointers.
type placedPut struct{ from, key, value, to int }

// The values of placedPut.to for other puts.
const (
	oddPut    = 0  // from is its index in batch.odd
	recordPut = -1 // from is the index of its key in batch.values, and key is the number of its shape
)

// changes scans the list of changed states: [state, key, value], or [state, key] for one that is deleted. Timers are
// [name, key, tuple, milliseconds], or [name, key].
func (b *batch) changes(s *scanner, timers bool) bool {
	return b.list(s, func() bool {
		if !timers && b.plainPut(s) {
			return true
		}
		if !timers && isRecord(s) {
			return b.record(s)
		}
		var parts [4]part
		n := 0
		ok := b.list(s, func() bool {
			p, ok := s.part()
			if n < len(parts) {
				parts[n] = p
			}
			n++
			return ok
		})
		p := put{name: parts[0], key: parts[1], isTimer: timers}
		valid := n == 2 || n == 3
		if timers {
			valid = n == 2 || n == 4 && p.due(parts[2], parts[3])
		} else {
			p.value = parts[2]
		}
		switch {
		case !valid || !p.name.begins('"') || !p.key.begins('['):
			b.fault = errBatchShape
		case len(b.puts) == maxBatchParts:
			b.fault = errBatchSize
		default:
			b.puts, b.odd = append(b.puts, placedPut{from: len(b.odd), to: oddPut}), append(b.odd, p)
		}
		return ok
	})
}

// due sets when a timer is due. It returns false if the parts do not say that.
func (p *put) due(tuple, after part) bool {
	id, isID := tupleNumber(tuple.text)
	ms, err := strconv.ParseInt(string(after.text), 10, 64)
	p.tuple, p.after = id, ms
	return isID && id > 0 && err == nil
}

// plainPut scans a put whose name has no escapes, whose key has plain values, and whose value can be stored as it is. It returns false,
// and has not moved the scanner, for any other.
func (b *batch) plainPut(s *scanner) bool {
	buf, start := s.buf, s.pos
	p := placedPut{from: start + len(`["`)}
	if len(b.puts) == maxBatchParts || !hasAt(buf, start, '[', '"') {
		return false
	}
	nameEnd := p.from + jsontext.Plain(buf[p.from:])
	if !hasAt(buf, nameEnd, '"', ',') {
		return false
	}
	p.key = nameEnd + len(`",`)
	keyEnd, _ := plainValues(buf, p.key)
	if keyEnd == 0 || keyEnd+1 >= len(buf) || buf[keyEnd] != ',' {
		return false
	}
	p.value = keyEnd + 1
	s.reset(p.value)
	beginsValue := buf[p.value] > ' ' && buf[p.value] != 'n' // no white space, and no null, which deletes
	isValid := beginsValue && s.value() && !s.dirty && s.bad == nil
	p.to = s.pos
	endsAtBracket := p.to < len(buf) && buf[p.to] == ']' && buf[p.to-1] > ' '
	if !isValid || !endsAtBracket {
		s.reset(start)
		return false
	}
	b.puts, s.pos = append(b.puts, p), p.to+1
	return true
}

func hasAt(buf []byte, at int, first, second byte) bool {
	return at+1 < len(buf) && buf[at] == first && buf[at+1] == second
}

// put sets the empty message m to a put or timer.
func (d *decoder) put(m *Message, placed placedPut) {
	m.Command = Put
	if placed.to == recordPut {
		d.record(m, d.batch.shapes[placed.key], d.batch.values[placed.from:])
		return
	}
	if placed.to != oddPut {
		buf := d.scan.buf
		if name := buf[placed.from : placed.key-len(`",`)]; string(name) != d.lastState {
			d.lastState = d.names.of(name)
		}
		m.Name, m.ID, m.Tuple = d.lastState, buf[placed.key:placed.value-1:placed.value-1], buf[placed.value:placed.to:placed.to]
		return
	}
	p := &d.batch.odd[placed.from]
	m.Name, m.ID = d.name(p.name), rawPart(m, p.key, "key")
	if p.isTimer {
		m.Command, m.TupleID, m.TupleIDOK, m.After = Timer, p.tuple, p.tuple > 0, p.after
	} else {
		m.Tuple = rawPart(m, p.value, "value")
	}
}
