package jsontext

import (
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/value/box"
)

// In a text that is longer than box.ShortRow, values of up to shortValue bytes share copies of shortValues bytes.
const shortValue, shortValues = 48, 128

// Pick is Picker.Pick for a single text.
func Pick(text string, keys []string, deepest int) (values []any, ok bool) {
	return (&Picker{Keys: keys}).Pick(text, deepest)
}

// Picker takes the values of some keys from objects. One goroutine at a time uses it.
type Picker struct {
	// Keys must not change after the first call.
	Keys []string
	// Reuse has each call overwrite the slice of the last one. The values in it stay valid.
	Reuse bool

	used     bool          // it has scanned a text
	expected []expectedKey // by index in Keys
	spans    []Span
	decoded  []any // see Decoded
	values   []any
}

// Span is the place of a value in a text.
type Span struct {
	Kind     Kind
	From, To int // of String and Number
}

// Kind says where the value of a Span is.
type Kind byte

// The kinds of spans.
const (
	Null   Kind = iota // the object has null, or lacks the key
	String             // the part of the text is its content
	Number             // the part of the text is a number
	Other              // Picker.Decoded has it
)

// expectedKey is a key with its quotes and colon, as two words and their masks. Without masks it is too long, or needs an escape.
type expectedKey struct {
	words, masks [2]uint64
	size         int
}

func expect(key string) (e expectedKey) {
	var text, mask [16]byte
	if e.size = len(key) + len(`"":`); e.size > len(text) || Plain(key) < len(key) {
		return expectedKey{words: [2]uint64{1}} // no masked text equals that
	}
	copy(text[:], `"`+key+`":`)
	copy(mask[:], strings.Repeat("\xff", e.size))
	e.words, e.masks = [2]uint64{word(text[:]), word(text[8:])}, [2]uint64{word(mask[:]), word(mask[8:])}
	return e
}

// Pick is Decode for an object of which only the values of the keys are wanted; those of missing keys are nil. If a key is there twice, the
// last one counts. deepest applies to each wanted value.
func (p *Picker) Pick(text string, deepest int) (values []any, ok bool) {
	var memory [16]Span
	spans := append(memory[:0], make([]Span, len(p.Keys))...)
	if !p.scan(spans, text, deepest) {
		return nil, false
	}
	if !p.Reuse || p.values == nil {
		p.values = make([]any, len(p.Keys))
	}
	row := boxer{places: make([]string, len(p.Keys)), long: len(text) > box.ShortRow}
	for i, s := range spans {
		switch s.Kind {
		case String:
			p.values[i] = box.Text(row.place(i, text[s.From:s.To]))
		case Number:
			p.values[i] = box.Number(row.place(i, text[s.From:s.To]))
		case Other:
			p.values[i] = p.decoded[i]
		default:
			p.values[i] = nil
		}
	}
	return p.values, true
}

// Decoded returns a value of the kind Other of the last Scan. It may share memory with a short text.
func (p *Picker) Decoded(i int) any { return p.decoded[i] }

// Scan is Pick without an allocation for numbers and for strings without escapes. The result is valid until the next call.
func (p *Picker) Scan(text string, deepest int) (spans []Span, ok bool) {
	if len(p.spans) != len(p.Keys) {
		p.spans = make([]Span, len(p.Keys))
	}
	for i := range p.spans { // few, so clear would take longer
		p.spans[i].Kind = Null
	}
	return p.spans, p.scan(p.spans, text, deepest)
}

// scan is Scan for spans that are all Null.
func (p *Picker) scan(spans []Span, text string, deepest int) (ok bool) {
	if p.used && p.expected == nil { // it does not pay for a single text
		for _, key := range p.Keys {
			p.expected = append(p.expected, expect(key))
		}
	}
	p.used = true
	d := decoder{text: text, copies: len(text) > box.ShortRow}
	at := d.space(0)
	if d.byte(at) != '{' {
		return false
	}
	at = d.space(at + 1)
	for i, more := -1, d.byte(at) != '}'; more; {
		if i++; uint(i) < uint(len(p.expected)) && at+16 <= len(text) && p.expected[i].begins(text[at:at+16]) { // as most keys come in order
			at = d.space(at + p.expected[i].size)
		} else if i, at = p.member(d, at, i); at == 0 {
			return false
		}
		switch c, from := d.byte(at), at; {
		case i < 0:
			at = d.skip(at, deepestSkipped-1)
		case c == '"':
			if at += 1 + plainPrefix(text[at+1:]); d.byte(at) == '"' {
				spans[i] = Span{String, from + 1, at}
				at++
			} else {
				spans[i], at = p.string(d, i, from, at)
			}
		case c == '-' || c-'0' <= 9:
			at = d.number(at)
			spans[i] = Span{Number, from, at}
		default:
			var v any
			if v, at = d.value(at, deepest); v == nil {
				spans[i] = Span{}
			} else {
				spans[i] = p.keep(i, v)
			}
		}
		if at > 0 && d.byte(at) == ',' && d.byte(at+1) == '"' { // as nearly always
			at++
		} else if at, more = d.separator(at, '}'); at == 0 {
			return false
		}
	}
	return d.space(at+1) == len(text)
}

// begins reports whether 16 bytes begin with the key.
func (e *expectedKey) begins(text string) bool {
	return word(text)&e.masks[0] == e.words[0] && word(text[8:])&e.masks[1] == e.words[1]
}

// member reads a key and its colon, and returns its index in Keys, or -1.
func (p *Picker) member(d decoder, at, likely int) (index, next int) {
	key, at := d.key(at)
	if likely < len(p.Keys) && p.Keys[likely] == key {
		return likely, at
	}
	return slices.Index(p.Keys, key), at
}

// string reads the i-th value, a string that begins at from and is plain up to at.
func (p *Picker) string(d decoder, i, from, at int) (_ Span, end int) {
	end, escapes := d.restOfString(at)
	if escapes {
		return p.keep(i, unescape(d.text[from+1:end-1])), end
	}
	return Span{String, from + 1, end - 1}, end
}

func (p *Picker) keep(i int, value any) Span {
	if p.decoded == nil {
		p.decoded = make([]any, len(p.Keys))
	}
	p.decoded[i] = value
	return Span{Kind: Other}
}

// boxer has the memory for the strings and numbers of one object.
type boxer struct {
	places []string
	long   bool   // the text is longer than box.ShortRow, so values are copied
	copies []byte // free memory for short values of a long text
}

// place returns a place with the i-th value, which is a part of the text.
func (b *boxer) place(i int, part string) *string {
	if b.long {
		return b.copied(i, part)
	}
	b.places[i] = part
	return &b.places[i]
}

func (b *boxer) copied(i int, part string) *string {
	if len(part) > shortValue {
		return new(strings.Clone(part))
	}
	if len(part) > len(b.copies) {
		b.copies = make([]byte, shortValues)
	}
	b.places[i], b.copies = box.String(b.copies[:len(part)], []byte(part)), b.copies[len(part):]
	return &b.places[i]
}

// Members calls yield with the key of each member of a valid object, in order, and with where its value begins and ends.
func Members(text string, yield func(key string, from, to int)) {
	d := decoder{text: text}
	at := d.space(d.space(0) + 1)
	for more := d.byte(at) != '}'; more; {
		key, from := d.key(at)
		to := d.skip(from, deepestSkipped)
		yield(key, from, to)
		at, more = d.separator(to, '}')
	}
}
