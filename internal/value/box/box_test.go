package box

import (
	"encoding/json"
	"reflect"
	"runtime"
	"strings"
	"testing"
)

// The values are ordinary ones in every way, also after the garbage collector has run.
func TestValuesAreOrdinary(t *testing.T) {
	var got, want []any
	texts, numbers := make([]string, 100), make([]int64, 100)
	for i := range texts {
		texts[i], numbers[i] = strings.Repeat("1", i), int64(i)<<40
		got = append(got, Text(&texts[i]), Number(&texts[i]), Int(&numbers[i]), OwnText(texts[i]+"2"))
		want = append(want, strings.Repeat("1", i), json.Number(strings.Repeat("1", i)), int64(i)<<40, strings.Repeat("1", i)+"2")
	}
	runtime.GC()
	seen := map[any]int{}
	for i, value := range got {
		seen[value] = i
	}
	for i := range want {
		if got[i] != want[i] || !reflect.DeepEqual(got[i], want[i]) || seen[want[i]] != i {
			t.Errorf("value %d is %#v, not %#v", i, got[i], want[i])
		}
	}
}

func TestATrailerOfAnySizeLeavesItsNeighboursAlone(t *testing.T) {
	for size := range 2 * ShortRow {
		var heads [8]*int
		var trailers [8][]byte
		for i := range heads {
			heads[i], trailers[i] = WithTrailer[int](size)
		}
		for i := range heads {
			copy(trailers[i], strings.Repeat("x", size))
		}
		for i, head := range heads {
			if *head != 0 || string(trailers[i]) != strings.Repeat("x", size) {
				t.Fatalf("with %d bytes, the head is %d and the trailer %q", size, *head, trailers[i])
			}
		}
	}
}
