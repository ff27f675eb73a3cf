package run

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// tellOfOpenWindows says what a run that has caught up leaves to later ones.
func (e *Execution) tellOfOpenWindows(end *stats.Snapshot) {
	if !strings.HasPrefix(end.Reason, host.CaughtUp) {
		return
	}
	all := end.Operators()
	for _, id := range slices.Sorted(maps.Keys(all)) {
		for _, o := range all[id] {
			if j := o.Join; j != nil && j.Bounded && j.Stored != [2]uint64{} {
				rows := cmp.Or(j.Waiting, j.Stored[0]+j.Stored[1]) // a temporal join stores its versions
				e.options.say(e.placeOf(id) + " keeps " + stats.Quantity(int(rows), "row") + " of a join; its last results wait until each source has later rows")
			} else if o.Windows != nil {
				e.options.say(e.placeOf(id) + " keeps " + describeOpen(o.Windows) + e.describeSources(id))
			}
		}
	}
}

// placeOf returns the id of a component after the line that declares it.
func (e *Execution) placeOf(id string) string {
	if c := e.plan.Component(id); c != nil {
		return strings.TrimSpace(c.At.String() + " " + id)
	}
	return id
}

// describeSources returns the end of the line about a bolt's windows: nothing, unless several spouts decide its watermark.
func (e *Execution) describeSources(id string) string {
	var timed []string
	for _, task := range e.plan.SpoutsBefore(id) {
		if c := e.plan.Component(e.plan.Tasks[task-1].Component); c.HasEventTime() && !slices.Contains(timed, c.ID) {
			timed = append(timed, c.ID)
		}
	}
	if len(timed) < 2 {
		return ""
	}
	return " in each of " + strings.Join(timed, ", ") + ". If one of them rarely has rows, run without --catch-up"
}

func describeOpen(w *stats.OpenWindows) string {
	text := stats.Quantity(int(w.Count), "open window")
	if w.Count == 0 && w.Rows == 0 { // their number is not known
		text = "open windows"
	} else if w.Count == 0 {
		text = stats.Quantity(int(w.Rows), "waiting row")
	}
	if w.Closes.IsZero() {
		return text
	}
	return text + "; the first is due when the watermark reaches " + w.Closes.UTC().Format(time.RFC3339Nano)
}
