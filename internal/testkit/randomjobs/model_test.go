package randomjobs

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"
)

// The model is what a job means, for all its rows at once. It shares no code with the operators.

// result is a tuple that a job emits, with its event time.
type result struct {
	at     int64
	values []any
}

// outcome is what becomes of the rows of a job.
type outcome struct {
	results []result
	late    []int // ids
}

func (o *outcome) emit(at int64, values ...any) { o.results = append(o.results, result{at, values}) }

func text(v any) string {
	encoded, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return string(encoded)
}

// byKey returns the rows of each key, in their order.
func byKey(rows []row) map[string][]row {
	groups := map[string][]row{}
	for _, r := range rows {
		groups[text(r.k)] = append(groups[text(r.k)], r)
	}
	return groups
}

// inTime returns the rows that are not older than their watermarks, by event time.
func (o *outcome) inTime(rows []row) (left []row) {
	for _, r := range rows {
		if r.at < r.mark {
			o.late = append(o.late, r.id)
		} else {
			left = append(left, r)
		}
	}
	slices.SortStableFunc(left, func(a, b row) int { return cmp.Compare(a.at, b.at) })
	return left
}

// span is a window: its first moment, and the first one after it.
type span struct{ start, end int64 }

func sliding(length, slide, offset int64) func(at int64) []span {
	return func(at int64) (spans []span) {
		for start := at - (at-offset)%slide; start+length > at; start -= slide {
			spans = append(spans, span{start, start + length})
		}
		return spans
	}
}

func days(zone *time.Location) func(at int64) []span {
	return func(at int64) []span {
		year, month, day := time.UnixMilli(at).In(zone).Date()
		return []span{{time.Date(year, month, day, 0, 0, 0, 0, zone).UnixMilli(), time.Date(year, month, day+1, 0, 0, 0, 0, zone).UnixMilli()}}
	}
}

func (o *outcome) emitWindow(w span, zone *time.Location, rows []row) {
	sum := 0
	for _, r := range rows {
		sum += r.id
	}
	format := func(at int64) string { return time.UnixMilli(at).In(zone).Format(time.RFC3339) }
	o.emit(w.end-1, rows[0].k, format(w.start), format(w.end), len(rows), sum)
}

// windows counts each row in those of its windows that end after its watermark.
func windows(rows []row, of func(at int64) []span, zone *time.Location) (o outcome) {
	for _, group := range byKey(rows) {
		in := map[span][]row{}
		for _, r := range group {
			open := slices.DeleteFunc(of(r.at), func(w span) bool { return w.end <= r.mark })
			for _, w := range open {
				in[w] = append(in[w], r)
			}
			if len(open) == 0 {
				o.late = append(o.late, r.id)
			}
		}
		for w, rows := range in {
			o.emitWindow(w, zone, rows)
		}
	}
	return o
}

func sessions(rows []row, gap int64) (o outcome) {
	for _, group := range byKey(rows) {
		open := map[span][]row{}
		for _, r := range group {
			joined, members := span{r.at, r.at + gap}, []row{r}
			for w, rows := range open {
				switch {
				case w.end <= r.mark:
					o.emitWindow(w, time.UTC, rows)
				case w.start < r.at+gap && r.at < w.end:
					joined, members = span{min(joined.start, w.start), max(joined.end, w.end)}, append(members, rows...)
				default:
					continue
				}
				delete(open, w)
			}
			if joined.end <= r.mark {
				o.late = append(o.late, r.id)
			} else {
				open[joined] = members
			}
		}
		for w, rows := range open {
			o.emitWindow(w, time.UTC, rows)
		}
	}
	return o
}

func withKeys(rows []row) []row {
	return slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return r.k == nil })
}

func join(first, second []row, within int64, left bool) (o outcome) {
	if !left {
		first = withKeys(first)
	}
	others := byKey(o.inTime(withKeys(second)))
	for _, a := range o.inTime(first) {
		alone := true
		for _, b := range others[text(a.k)] {
			if max(a.at-b.at, b.at-a.at) <= within {
				alone = false
				o.emit(max(a.at, b.at), a.k, a.id, b.id)
			}
		}
		if alone && left {
			o.emit(a.at+within, a.k, a.id, nil)
		}
	}
	return o
}

// lookup joins each row with the newest one of a table. A late row of the table holds from its watermark on.
func lookup(rows, table []row, left bool) (o outcome) {
	if !left {
		rows = withKeys(rows)
	}
	o.inTime(withKeys(table))
	versions := byKey(withKeys(table))
	for _, a := range o.inTime(rows) {
		var newest *row
		for _, b := range versions[text(a.k)] {
			if max(b.at, b.mark) <= a.at && (newest == nil || b.at >= newest.at) {
				newest = &b
			}
		}
		if newest != nil {
			o.emit(a.at, a.k, a.id, newest.id)
		} else if left {
			o.emit(a.at, a.k, a.id, nil)
		}
	}
	return o
}

// highThenLow matches a value above 5 with the next one below 3.
func highThenLow(rows []row, within int64) (o outcome) {
	fitting := slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return r.v == nil || r.v.(int) <= 5 && r.v.(int) >= 3 })
	for _, group := range byKey(o.inTime(fitting)) {
		var high []row
		for _, r := range group {
			if r.v.(int) > 5 {
				high = append(high, r)
				continue
			}
			if i := slices.IndexFunc(high, func(h row) bool { return r.at-h.at <= within }); i >= 0 {
				o.emit(r.at, r.k, high[i].id, r.id)
			}
			high = nil
		}
	}
	return o
}

func counts(rows []row) (o outcome) {
	for _, group := range byKey(rows) {
		for i, r := range group {
			o.emit(r.at, r.k, i+1)
		}
	}
	return o
}

func distinct(rows []row) (o outcome) {
	seen := map[string]bool{}
	for _, r := range rows {
		if both := text([]any{r.k, r.v}); !seen[both] {
			seen[both] = true
			o.emit(r.at, r.k, r.v)
		}
	}
	return o
}

func once(rows []row, within int64) (o outcome) {
	for _, group := range byKey(rows) {
		last := int64(0)
		for _, r := range group {
			if last+within <= r.mark {
				last = 0
			}
			if max(r.at-last, last-r.at) >= within {
				o.emit(r.at, r.values()...)
				last = max(last, r.at)
			}
		}
	}
	return o
}

// carts is the bolt cart of jobs_test.go. A timer fires before a row whose watermark is past it.
func carts(rows []row, after int64) (o outcome) {
	for _, group := range byKey(rows) {
		timers, sum := map[string]int64{}, 0
		fire := func(until int64) {
			for {
				name := "reminder"
				if at, set := timers["abandoned"]; set && (timers[name] == 0 || at < timers[name]) {
					name = "abandoned"
				}
				at, set := timers[name]
				if !set || at >= until {
					return
				}
				o.emit(at, group[0].k, name, sum)
				if delete(timers, name); name == "abandoned" {
					timers["reminder"], sum = at+after+1, 0
				}
			}
		}
		for _, r := range group {
			fire(r.mark)
			sum += r.id
			if clear(timers); r.v != 0 {
				timers["abandoned"] = r.at + after
			}
		}
		fire(1 << 62)
	}
	return o
}

// perPeriod counts results in tumbling windows.
func perPeriod(results []result, length int64) (totals []result) {
	n := map[int64]int{}
	for _, r := range results {
		n[r.at-r.at%length]++
	}
	for start, count := range n {
		totals = append(totals, result{values: []any{time.UnixMilli(start).UTC().Format(time.RFC3339), count}})
	}
	return totals
}

func balances(rows []row) (o outcome) {
	for _, group := range byKey(rows) {
		sum := 0
		for _, r := range group {
			sum = (3*sum + r.id) % 1_000_003
			o.emit(r.at, r.id, sum)
		}
	}
	return o
}
