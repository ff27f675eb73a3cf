// Package box makes interface values without an allocation for each. Go allocates a copy of every string and of most numbers that
// become an any, which is most of the cost of decoding a row. Here the caller has the memory, usually one slice for a whole row.
//
// A value keeps all of that slice alive, and what it points to. Nobody may change a place while its value is in use.
package box

import (
	"encoding/json"
	"strings"
	"unsafe"
)

// ShortRow is the size in bytes up to which the values of a row share memory with each other and with its text. Whoever keeps one value of
// a longer row would keep too much else.
const ShortRow = 320

// eface is how Go keeps an any: runtime.eface. For a string or a number, data points to a copy of it.
type eface struct{ kind, data unsafe.Pointer }

// at returns a value of the type of like.
func at(like any, place unsafe.Pointer) any {
	(*eface)(unsafe.Pointer(&like)).data = place
	return like
}

// Text returns any(*place).
func Text(place *string) any { return at("", unsafe.Pointer(place)) }

// Number returns any(json.Number(*place)).
func Number(place *string) any { return at(json.Number(""), unsafe.Pointer(place)) }

// Int returns any(*place).
func Int[T ~int64](place *T) any { return at(T(0), unsafe.Pointer(place)) }

// OwnText returns a copy of a text that keeps nothing else alive. A short one takes a single allocation.
func OwnText(text string) any {
	switch n := len(text); {
	case n <= 16:
		return ownText[[16]byte](text)
	case n <= 48:
		return ownText[[48]byte](text)
	case n <= 80:
		return ownText[[80]byte](text)
	}
	return strings.Clone(text)
}

func ownText[Memory [16]byte | [48]byte | [80]byte](text string) any {
	own := new(struct {
		text   string
		memory Memory
	})
	bytes := (*byte)(unsafe.Pointer(&own.memory))
	own.text = unsafe.String(bytes, copy(unsafe.Slice(bytes, unsafe.Sizeof(own.memory)), text))
	return Text(&own.text)
}
