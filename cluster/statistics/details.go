package statistics

import (
	"cmp"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

// sumTasks merges the parts of each task and sorts the tasks by component in the order of index, then by id. A task that has
// moved has several parts. Their counts are added up; all else, such as the task's node, is taken from the part that began last.
func sumTasks(parts []stats.Task, index map[string]int) []stats.Task {
	slices.SortStableFunc(parts, func(a, b stats.Task) int {
		return cmp.Or(cmp.Compare(index[a.Component], index[b.Component]), cmp.Compare(a.ID, b.ID), b.Since.Compare(a.Since))
	})
	return merge(parts, func(a, b *stats.Task) bool { return a.ID == b.ID }, addTask)
}

// addTask adds all counts of a task except its latency.
func addTask(sum, t *stats.Task) {
	sum.Emitted += t.Emitted
	sum.Transferred += t.Transferred
	sum.Executed += t.Executed
	sum.Acked += t.Acked
	sum.Failed += t.Failed
	sum.Restarts += t.Restarts
	sum.Errors += t.Errors
	sum.Lost += t.Lost
	sum.Queue += t.Queue
	sum.InFlight += t.InFlight
	sum.Busy += t.Busy
	sum.Held += t.Held
	sum.CPU += t.CPU
	sum.Spent.Add(&t.Spent)
}

// sumStreams merges the parts of each stream and sorts the streams by component in the order of index, then by name.
func sumStreams(parts []stats.Stream, index map[string]int) []stats.Stream {
	order := func(a, b *stats.Stream) int {
		return cmp.Or(cmp.Compare(index[a.Component], index[b.Component]), strings.Compare(a.Stream, b.Stream))
	}
	slices.SortStableFunc(parts, func(a, b stats.Stream) int { return order(&a, &b) })
	return merge(parts, func(a, b *stats.Stream) bool { return order(a, b) == 0 }, func(sum, s *stats.Stream) {
		sum.Emitted += s.Emitted
		sum.Transferred += s.Transferred
	})
}

// sumEdges merges the parts of each edge and sorts the edges by component in the order of index, then by source and stream.
func sumEdges(parts []stats.Edge, index map[string]int) []stats.Edge {
	order := func(a, b *stats.Edge) int {
		return cmp.Or(cmp.Compare(index[a.Component], index[b.Component]), strings.Compare(a.Source, b.Source), strings.Compare(a.Stream, b.Stream))
	}
	slices.SortStableFunc(parts, func(a, b stats.Edge) int { return order(&a, &b) })
	return merge(parts, func(a, b *stats.Edge) bool { return order(a, b) == 0 }, func(sum, e *stats.Edge) {
		sum.Executed += e.Executed
		sum.Acked += e.Acked
		sum.Failed += e.Failed
	})
}

// merge adds up neighbouring elements for which same returns true.
func merge[T any](sorted []T, same func(a, b *T) bool, add func(sum, t *T)) []T {
	list := []T{}
	for i := range sorted {
		if last := len(list) - 1; last >= 0 && same(&list[last], &sorted[i]) {
			add(&list[last], &sorted[i])
		} else {
			list = append(list, sorted[i])
		}
	}
	return list
}
