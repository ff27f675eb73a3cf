package jsontext

import (
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/value/box"
)

const (
	// In a text that is longer than box.ShortRow, values of up to shortValue bytes share copies of shortValues bytes.
	shortValue, shortValues = 48, 128
	// borrowedPlaces is how many values share an allocation with Picker.Borrow.
	borrowedPlaces = 255
)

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
	// Borrow has strings and numbers share memory with the input, however long it is, and with the results of other calls. A caller that keeps one
	// must copy it. Lists and objects are always copies.
	Borrow bool

	checked, plain bool // plain: no key needs an escape in JSON
	values         []any
	places         box.Slab[string]
}

// Pick is Decode for an object of which only the values of the keys are wanted; those of missing keys are nil. If a key is there twice, the
// last one counts. deepest applies to each wanted value.
func (p *Picker) Pick(text string, deepest int) (values []any, ok bool) {
	if !p.checked {
		p.checked, p.plain = true, !slices.ContainsFunc(p.Keys, func(key string) bool { return Plain(key) < len(key) })
	}
	d := decoder{text: text}
	at := d.space(0)
	if d.byte(at) != '{' {
		return nil, false
	}
	if p.Reuse && p.values != nil {
		clear(p.values)
	} else {
		p.values = make([]any, len(p.Keys))
	}
	values = p.values
	var row boxer
	if p.Borrow {
		row.places = p.places.Take(len(p.Keys), borrowedPlaces)
	} else {
		row = boxer{places: make([]string, len(p.Keys)), long: len(text) > box.ShortRow}
	}
	d.copies = p.Borrow || row.long
	at = d.space(at + 1)
	for i, more := -1, d.byte(at) != '}'; more; {
		if i, at = p.member(d, at, i+1); at == 0 {
			return nil, false
		}
		switch c, from := d.byte(at), at; {
		case i < 0:
			at = d.skip(at, deepestSkipped-1)
		case c == '"':
			var part string
			part, at = d.string(at)
			values[i] = box.Text(row.place(i, part))
		case c == '-' || c-'0' <= 9:
			at = d.number(at)
			values[i] = box.Number(row.place(i, text[from:max(from, at)]))
		default:
			values[i], at = d.value(at, deepest)
		}
		if at > 0 && d.byte(at) == ',' && d.byte(at+1) == '"' { // as nearly always
			at++
		} else if at, more = d.separator(at, '}'); at == 0 {
			return nil, false
		}
	}
	return values, d.space(at+1) == len(text)
}

// member reads a key and its colon, and returns its index in Keys, or -1. It is most often the likely one.
func (p *Picker) member(d decoder, at, likely int) (index, next int) {
	if likely < len(p.Keys) && p.plain {
		key, rest := p.Keys[likely], d.text[min(at, len(d.text)):]
		if n := len(key); n+2 < len(rest) && rest[0] == '"' && rest[n+1] == '"' && rest[n+2] == ':' && rest[1:n+1] == key {
			return likely, d.space(at + n + 3)
		}
	}
	key, at := d.key(at)
	return slices.Index(p.Keys, key), at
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
