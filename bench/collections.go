package main

import (
	"fmt"
	"strconv"

	"github.com/gstorm/gstorm/bench/measure"
)

// The sizes of the collections that are compared.
const smallCollection, largeCollection = 10, 100_000

// eachCollection calls f with the name of each collection that is measured, and a function that returns its side for a size.
func eachCollection(f func(name string, sized func(size int) side)) {
	for _, bolt := range [][2]string{{"native", "native"}, {"go", "Go plugin"}, {"rb", "Ruby"}, {"py", "Python"}, {"js", "JavaScript"}} {
		for _, kind := range []string{"list", "map"} {
			name := bolt[1] + ", a " + kind + " as state"
			f(name, func(size int) side {
				return keeping(fmt.Sprintf("%s, %d", name, size), needed[bolt[0]], "-shape", kind, "-count", bolt[0], "-keys", strconv.Itoa(size))
			})
		}
	}
}

// collectionSides returns the sides of collectionRows.
func collectionSides() (all []side) {
	eachCollection(func(_ string, sized func(int) side) {
		all = append(all, sized(smallCollection), sized(largeCollection))
	})
	return all
}

// collectionRows returns the comparisons of updates of a large collection with those of a small one. Both include the checkpoints.
func collectionRows() (all []row) {
	updates := figure{name: "updates/s", of: func(r *measure.Result) float64 { return r.Sentences }}
	eachCollection(func(name string, sized func(int) side) {
		all = append(all, row{name + ", 100,000 entries", "10 entries", updates, sized(largeCollection).name, []string{sized(smallCollection).name}, 0.5, 0})
	})
	return all
}
