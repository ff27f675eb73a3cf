// Package box makes interface values without an allocation for each. Go allocates a copy of every string and of most numbers that
// become an any, which is most of the cost of decoding a row. Here the caller has the memory, usually one slice for a whole row.
//
// A value keeps all of that slice alive, and what it points to. Nobody may change a place afterwards.
package box

import (
	"encoding/json"
	"unsafe"
)

// ShortRow is the size in bytes up to which the values of a row share memory with each other and with its text. Whoever keeps one value of
// a longer row would keep too much else.
const ShortRow = 320

// eface is how Go keeps an any: runtime.eface. For a string or a number, data points to a copy of it.
type eface struct{ kind, data unsafe.Pointer }

func at[T ~string | ~int64](place unsafe.Pointer) any {
	var zero T
	value := any(zero)
	(*eface)(unsafe.Pointer(&value)).data = place
	return value
}

// Text returns any(*place).
func Text(place *string) any { return at[string](unsafe.Pointer(place)) }

// Number returns any(json.Number(*place)).
func Number(place *string) any { return at[json.Number](unsafe.Pointer(place)) }

// Int returns any(*place).
func Int(place *int64) any { return at[int64](unsafe.Pointer(place)) }
