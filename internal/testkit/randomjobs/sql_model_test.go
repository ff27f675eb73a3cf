package randomjobs

import (
	"cmp"
	"slices"
	"time"
)

// The models of standardQueries get all rows, none of which is late or bad. They share no code with the operators.

// valuesOf returns the values that are not null.
func valuesOf(rows []row) (values []int) {
	for _, r := range rows {
		if r.v != nil {
			values = append(values, r.v.(int))
		}
	}
	return values
}

// sumOf is SUM(v), which is null without values.
func sumOf(rows []row) (sum any) {
	total := 0
	for _, v := range valuesOf(rows) {
		total += v
		sum = total
	}
	return sum
}

func those(rows []row, keep func(row) bool) []row {
	return slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return !keep(r) })
}

func sumsByKey(o *outcome, rows []row) {
	for _, group := range byKey(rows) {
		o.emit(0, group[0].k, sumOf(group))
	}
}

func keysByCount(o *outcome, rows []row) {
	keys := map[int]int{}
	for _, group := range byKey(rows) {
		keys[len(valuesOf(group))]++
	}
	for count, n := range keys {
		o.emit(0, count, n)
	}
}

func highestThree(o *outcome, rows []row) {
	rank := func(r row) int { return slices.Max(append(valuesOf([]row{r}), -1)) } // nulls come last
	rows = slices.SortedFunc(slices.Values(rows), func(a, b row) int { return cmp.Or(rank(b)-rank(a), a.id-b.id) })
	for i, r := range rows[:min(len(rows), 3)] {
		o.emit(0, i+1, r.id)
	}
}

// referrers counts for each row those that have its id as their value.
func referrers(o *outcome, rows []row) {
	for _, x := range rows {
		o.emit(0, x.id, len(those(rows, func(y row) bool { return y.v == x.id })))
	}
}

func distinctInHops(o *outcome, rows []row) {
	in := map[span][]row{}
	for _, r := range rows {
		for _, w := range sliding(6000, 2000, 0)(r.at) {
			in[w] = append(in[w], r)
		}
	}
	for w, rows := range in {
		o.emit(0, time.UnixMilli(w.start).UTC().Format(time.RFC3339), len(slices.Compact(slices.Sorted(slices.Values(valuesOf(rows))))))
	}
}

// followers pairs each row with those of its key in the next 3 seconds, among which it is itself unless its key is null.
func followers(o *outcome, rows []row) {
	rows = slices.Clone(rows)
	for i := range rows {
		if rows[i].k == "7" { // = converts a string to compare it with a number
			rows[i].k = 7
		}
	}
	for _, group := range byKey(rows) {
		for _, x := range group {
			if x.k == nil {
				o.emit(0, x.id, nil)
				continue
			}
			for _, y := range those(group, func(y row) bool { return y.at >= x.at && y.at <= x.at+3000 }) {
				o.emit(0, x.id, y.v)
			}
		}
	}
}

func recentSums(o *outcome, rows []row) {
	for _, group := range byKey(rows) {
		for _, x := range group {
			o.emit(0, x.id, sumOf(those(group, func(y row) bool { return y.at <= x.at && y.at >= x.at-9000 })))
		}
	}
}
