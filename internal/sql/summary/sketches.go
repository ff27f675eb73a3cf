package summary

import (
	"hash/crc32"
	"math"
	"strconv"

	"github.com/DataDog/sketches-go/ddsketch/mapping"
	"github.com/axiomhq/hyperloglog"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// buckets are those of a DDSketch. The accuracy is a little better than 1 %, which leaves room for rounding. It must not change,
// because a retraction has to find the bucket of its value.
var buckets, _ = mapping.NewLogarithmicMapping(0.009) // the constant is valid

// bucketOf returns a number of four digits that stands for those near x. It is within 1 % of x, and a factor of ten has 128 of them.
func bucketOf(x float64) float64 {
	size := math.Abs(x)
	if size < buckets.MinIndexableValue() {
		return 0
	}
	middle := buckets.Value(buckets.Index(min(size, buckets.MaxIndexableValue())))
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(middle, 'e', 3, 64), 64) // it was just formatted
	return math.Copysign(rounded, x)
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
