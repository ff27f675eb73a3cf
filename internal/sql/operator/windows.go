package operator

import "github.com/gstorm/gstorm/internal/sql/value"

// windowOf returns the values that windows append to a row: window_start, window_end and window_time.
func windowOf(start, end int64) value.Row {
	return value.Row{value.At(start), value.At(end), value.At(end - value.Millisecond)}
}

// Hop returns the operator that puts each row into its windows of a size, of which one begins every slide.
func Hop(column int, size, slide, offset int64) *Expand {
	var windows []value.Row
	var from, to int64 // the times that are in just these windows; most rows are, if the last one was
	return &Expand{More: func(row value.Row) []value.Row {
		at := timeAt(row, column)
		if from <= at && at < to {
			return windows
		}
		first := value.Floor(at-size-offset, slide) + slide + offset
		start := first
		for windows, to = windows[:0], from; start <= at; start += slide {
			windows = append(windows, windowOf(start, start+size))
		}
		from, to = max(start-slide, first-slide+size), min(start, first+size)
		return windows
	}}
}

// Cumulate is Hop for windows that begin together and grow by a step, up to a size.
func Cumulate(column int, size, step, offset int64) *Expand {
	return &Expand{More: func(row value.Row) (windows []value.Row) {
		at := timeAt(row, column)
		start := value.Floor(at-offset, size) + offset
		for end := start + value.Floor(at-start, step) + step; end <= start+size; end += step {
			windows = append(windows, windowOf(start, end))
		}
		return windows
	}}
}
