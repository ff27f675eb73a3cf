package multilang

// A record is a put in the form [shape, key, value, ...] (FeatureRecords). Interpreters write such flat lists several times faster than objects.

// maxRecordValues limits the values in the records and shapes of one frame, as maxBatchParts limits the puts.
const maxRecordValues = 1 << 20

// The keys and values of records are written to memory of spareBytes, until less than usualRecord is left.
const spareBytes, usualRecord = 16 << 10, 256

// span is a range of batch.values.
type span struct{ from, to int }

// flat scans an array into batch.values.
func (b *batch) flat(s *scanner) (values span, ok bool) {
	values.from = len(b.values)
	if b.plainFlat(s) {
		return span{values.from, len(b.values)}, true
	}
	ok = b.list(s, func() bool {
		p, ok := s.part()
		if len(b.values) == maxRecordValues {
			b.fault = errBatchSize
		} else {
			b.values = append(b.values, p)
		}
		return ok
	})
	values.to = len(b.values)
	return values, ok
}

// plainFlat is flat for an array of plain values: see plainValues. For any other it returns false, and has changed nothing.
func (b *batch) plainFlat(s *scanner) bool {
	buf, values := s.buf, b.values
	if s.pos == len(buf) || buf[s.pos] != '[' {
		return false
	}
	for from := s.pos + 1; len(values) < maxRecordValues; {
		to := plainValueEnd(buf, from)
		if to == 0 || to == len(buf) || buf[to] != ',' && buf[to] != ']' {
			break
		}
		values = append(values, part{text: buf[from:to:to]})
		if from = to + 1; buf[to] == ']' {
			b.values, s.pos = values, from
			return true
		}
	}
	clear(values[len(b.values):])
	return false
}

// scanShapes scans the list of shapes: [state, member, ...].
func (b *batch) scanShapes(s *scanner) bool {
	return b.list(s, func() bool {
		shape, ok := b.flat(s)
		isValid := shape.to > shape.from
		for _, name := range b.values[shape.from:shape.to] {
			isValid = isValid && name.begins('"') && name.bad == nil
		}
		if isValid {
			b.shapes = append(b.shapes, shape)
		} else if b.fault == nil {
			b.fault = errBatchShape
		}
		return ok
	})
}

// isRecord reports whether the next put is a record.
func isRecord(s *scanner) bool {
	look := scanner{buf: s.buf, pos: s.pos}
	if c, ok := look.peek(); !ok || c != '[' {
		return false
	}
	look.pos++
	c, ok := look.peek()
	return ok && isDigit(c)
}

// record scans a record. The shapes must have come before it.
func (b *batch) record(s *scanner) bool {
	values, ok := b.flat(s)
	if !ok || b.fault != nil {
		return ok
	}
	number, isNumber := tupleNumber(b.values[values.from].text)
	if !isNumber || number >= uint64(len(b.shapes)) {
		b.fault = errBatchShape
		return true
	}
	const shapeAndKey = 2
	members := b.shapes[number].to - b.shapes[number].from - 1
	switch {
	case values.to-values.from != shapeAndKey+max(members, 1):
		b.fault = errBatchShape
	case len(b.puts) == maxBatchParts:
		b.fault = errBatchSize
	default:
		b.puts = append(b.puts, placedPut{from: values.from + 1, key: int(number), to: recordPut})
	}
	return true
}

// record sets m to the put that a record stands for. values begin with its key.
func (d *decoder) record(m *Message, shape span, values []part) {
	name, members := d.batch.values[shape.from], d.batch.values[shape.from+1:shape.to]
	if cap(d.spare) < usualRecord {
		d.spare = make([]byte, 0, spareBytes)
	}
	text := d.spare
	if key := values[0]; key.begins('[') {
		text = appendPart(text, m, key, "key")
	} else {
		text = append(appendPart(append(text, '['), m, key, "key"), ']')
	}
	keyEnd, separator := len(text), byte('{')
	for i, member := range members {
		text = append(append(append(text, separator), canonicalText(member.text, member.dirty)...), ':')
		text, separator = appendPart(text, m, values[1+i], "value"), ','
	}
	if len(members) == 0 {
		m.Tuple = rawPart(m, values[1], "value")
	} else {
		text = append(text, '}')
		m.Tuple = text[keyEnd:len(text):len(text)]
	}
	m.Name, m.ID, d.spare = d.name(name), text[:keyEnd:keyEnd], text[len(text):]
}

// appendPart appends what rawPart returns, or null.
func appendPart(dst []byte, m *Message, p part, name string) []byte {
	if text := rawPart(m, p, name); text != nil {
		return append(dst, text...)
	}
	return append(dst, "null"...)
}
