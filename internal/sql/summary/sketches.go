package summary

import (
	"hash/crc32"
	"math"
	"strconv"

	"github.com/DataDog/sketches-go/ddsketch/mapping"
	"github.com/axiomhq/hyperloglog"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// buckets are those of a DDSketch. Each is less than 1 % wide, and a factor of ten has 235. They must not change, because a retraction has to
// find the bucket of its value.
var buckets, _ = mapping.NewLogarithmicMapping(0.0049) // the constant is valid

// bucketOf returns the number with the fewest digits in the bucket of x. So small integers and round numbers stay as they are.
func bucketOf(x float64) float64 {
	size := math.Abs(x)
	if size < buckets.MinIndexableValue() {
		return 0
	}
	index := buckets.Index(min(size, buckets.MaxIndexableValue()))
	middle := buckets.Value(index)
	for decimals := 1; ; decimals++ {
		rounded, _ := strconv.ParseFloat(strconv.FormatFloat(middle, 'e', decimals, 64), 64) // it was just formatted
		if rounded == middle || buckets.Index(rounded) == index {
			return math.Copysign(rounded, x)
		}
	}
}

// Values are divided among small sketches, which have 16,384 registers together. A value then rewrites, estimates and
// checkpoints one of them, and not 16 KB.
const (
	sketches        = 64
	sketchPrecision = 8
)

// Cardinality estimates the number of distinct values by HyperLogLog. A sketch can't forget, so values that can be retracted are
// counted exactly. Its accumulator has the result.
type Cardinality struct{}

// Add implements Function.
func (Cardinality) Add(accumulator value.Row, v any, sign int, at Place) value.Row {
	key := value.AppendKey(nil, v)
	var more int64
	if !at.Retracts {
		more = addToSketch(key, at)
	} else if at.Count(at.Prefix+string(key), value.Row{}, sign) == int64(max(sign, 0)) {
		more = int64(sign)
	}
	if more == 0 {
		return accumulator
	}
	return value.Row{countOf(accumulator) + more}
}

// addToSketch returns by how much a value changes the estimate. The entry of a sketch has its estimate and its encoding.
func addToSketch(key []byte, at Place) int64 {
	place := at.Prefix + string([]byte{byte(crc32.ChecksumIEEE(key) % sketches)})
	before := at.Get(place)
	sketch := new(hyperloglog.Sketch)
	if before == nil {
		sketch = must(hyperloglog.NewSketch(sketchPrecision, true))
	} else if err := sketch.UnmarshalBinary([]byte(before[1].(string))); err != nil {
		panic(err) // damaged state is no fault of the row
	}
	sketch.Insert(key)
	if before != nil && string(must(sketch.MarshalBinary())) == before[1].(string) {
		return 0
	}
	estimate := int64(sketch.Estimate()) // it also makes the encoding canonical
	encoded := string(must(sketch.MarshalBinary()))
	if before == nil || encoded != before[1].(string) {
		at.Put(place, value.Row{estimate, encoded})
	}
	return estimate - countOf(before)
}

// must is for calls that only fail with an invalid precision.
func must[T any](result T, err error) T {
	if err != nil {
		panic(err)
	}
	return result
}

// Result implements Function.
func (Cardinality) Result(accumulator value.Row, _ Place) any { return countOf(accumulator) }
