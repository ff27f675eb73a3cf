package cacheline

import (
	"runtime"
	"testing"
	"unsafe"
)

func TestValuesShareNoLine(t *testing.T) {
	owners := map[uintptr]int{}
	var alive []any
	claim := func(owner int, first, last unsafe.Pointer) {
		for line := uintptr(first) / Size; line <= uintptr(last)/Size; line++ {
			if other, isTaken := owners[line]; isTaken {
				t.Fatalf("the values %d and %d share a cache line", other, owner)
			}
			owners[line] = owner
		}
	}
	for i := range 100 {
		number, list := New(int32(i)), Slice[int32](1, 3)
		if *number != int32(i) || len(list) != 1 || cap(list) != 3 {
			t.Fatalf("got %d and a slice of %d with room for %d", *number, len(list), cap(list))
		}
		alive = append(alive, number, list)
		claim(2*i, unsafe.Pointer(number), unsafe.Pointer(number))
		claim(2*i+1, unsafe.Pointer(&list[0]), unsafe.Pointer(&list[:3][2]))
	}
	runtime.KeepAlive(alive) // a collected value could leave its line to a later one
}
