package state

import "hash/maphash"

// Object is a Go value in a table, which can be read and replaced without another lookup. It is valid as long as its Place is, and until
// the key is written in another way. The zero value is no object.
type Object struct {
	entry *entry
	value *any
}

// FindObject is FindText, and also returns the Go value at the place. It returns none if the state has a ttl or counts the sizes of its values.
func (v *Values) FindObject(text string) (Place, Object) {
	hash := uint32(maphash.String(v.seed, text))
	for i := v.heads[hash&uint32(len(v.heads)-1)]; i != none; {
		c, index := v.place(i)
		e := &c.entries[index]
		hasText := e.hash == hash && e.plain && string(e.text[2:e.length-2]) == text
		switch {
		case !hasText:
			i = e.next
		case e.kind != object || v.ttl > 0 || v.varies:
			return Place(i), Object{}
		default:
			return Place(i), Object{e, &c.objects[index]}
		}
	}
	return none, Object{}
}

// Exists reports whether o is an object.
func (o Object) Exists() bool { return o.entry != nil }

// Value returns the value of an object that exists.
func (o Object) Value() any { return *o.value }

// IsChanged reports whether o exists, and was written since the last call of Table.Changes.
func (o Object) IsChanged() bool { return o.entry != nil && o.entry.changed && o.entry.kind == object }

// Swap is Values.Swap for an object that IsChanged. The value must be neither nil nor JSON text.
func (o Object) Swap(value any, now int64) (before any) {
	before, *o.value, o.entry.written = *o.value, value, now
	return before
}
