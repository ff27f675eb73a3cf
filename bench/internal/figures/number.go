// Package figures formats the figures of benchmarks.
package figures

import (
	"math"
	"strconv"
	"strings"
)

// Number formats a figure with three significant digits, and commas between thousands.
func Number(x float64) string {
	if x == 0 {
		return "0"
	}
	digits := 2 - int(math.Floor(math.Log10(math.Abs(x))))
	scale := math.Pow(10, float64(digits))
	text := strconv.FormatFloat(math.Round(x*scale)/scale, 'f', max(digits, 0), 64)
	whole, fraction, fractional := strings.Cut(text, ".")
	for i := len(whole) - 3; i > 0; i -= 3 {
		whole = whole[:i] + "," + whole[i:]
	}
	if !fractional {
		return whole
	}
	return strings.TrimRight(strings.TrimRight(whole+"."+fraction, "0"), ".")
}
