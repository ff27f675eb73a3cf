package stats

import "strconv"

// Quantity returns a number with its noun: "1 task", "2 tasks". The noun must have a regular plural.
func Quantity(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return strconv.Itoa(n) + " " + noun + "s"
}
