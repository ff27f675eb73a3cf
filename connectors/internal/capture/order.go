package capture

import "slices"

// ParentsFirst returns tables, each once, with every table after those that it references. parents has the tables that each one references
// by foreign keys, and may include tables that are not captured. The tables of a cycle follow all their other parents.
// The order depends only on that of tables. Reverse it for truncates.
func ParentsFirst[T comparable](tables []T, parents map[T][]T) []T {
	var ordered []T
	depth := map[T]int{}
	for _, table := range tables {
		if depth[table] == 0 {
			depth[table] = len(ancestors(table, parents)) // a child has those of its parents, and itself
			ordered = append(ordered, table)
		}
	}
	slices.SortStableFunc(ordered, func(a, b T) int { return depth[a] - depth[b] })
	return ordered
}

// WithReferencing returns those of tables that are chosen, or reference a chosen one directly or through others, in the order of ParentsFirst.
func WithReferencing[T comparable](chosen, tables []T, parents map[T][]T) []T {
	return slices.DeleteFunc(ParentsFirst(tables, parents), func(table T) bool {
		reached := ancestors(table, parents)
		return !slices.ContainsFunc(chosen, func(c T) bool { return reached[c] })
	})
}

// ancestors returns a table and all that it references, transitively.
func ancestors[T comparable](table T, parents map[T][]T) map[T]bool {
	reached := map[T]bool{table: true}
	for queue := []T{table}; len(queue) > 0; queue = queue[1:] {
		for _, parent := range parents[queue[0]] {
			if !reached[parent] {
				reached[parent] = true
				queue = append(queue, parent)
			}
		}
	}
	return reached
}
