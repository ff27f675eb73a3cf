package monitor

import (
	"fmt"
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

const (
	// noticeable is how long something has to hold time back before a Reason names it.
	noticeable = time.Second
	// stuckAfter is how long time has to stand still at a component before it counts as stuck.
	stuckAfter = 30 * time.Second
)

// TimeView says how far event time is at a component that is told it, such as a window, and what it waits for. If the component has
// several tasks, it describes the one that is the furthest behind.
type TimeView struct {
	// Reached is the time before which no tuple is still to come. It is missing if it is not known yet, or if Ended is set.
	Reached   time.Time `json:"reached,omitzero"`
	Ended     bool      `json:"ended"`          // no tuple is to come: all windows have closed
	Behind    float64   `json:"behind_seconds"` // how far Reached is behind the clock
	Still     float64   `json:"still_seconds"`  // how long ago Reached last changed
	Component string    `json:"component"`      // the component that time waits for; "": none
	Task      int       `json:"task"`           // its task; 0: none
	Reason    string    `json:"reason"`         // continues a sentence that begins with "the watermark"
	Stuck     bool      `json:"stuck"`          // time has not gone on for half a minute, though not all spouts are idle

	severity, advice string // of the advice that is given if Stuck is set
}

// viewTime returns how far time is at a component, or nil if it is not told the time.
func viewTime(r *record, id string) *TimeView {
	var last *stats.Task
	for _, t := range r.tasksOf[id] {
		if t.Time == nil || t.Time.Moved.IsZero() {
			continue
		}
		if last == nil || last.Time.Ended || !t.Time.Ended && t.Time.Reached.Before(last.Time.Reached) {
			last = t
		}
	}
	if last == nil {
		return nil
	}
	now := r.now().at
	v := &TimeView{Reached: last.Time.Reached, Ended: last.Time.Ended, Still: max(now.Sub(last.Time.Moved).Seconds(), 0)}
	if !v.Reached.IsZero() {
		v.Behind = max(now.Sub(v.Reached).Seconds(), 0)
	}
	switch {
	case v.Ended:
		v.Reason = "is over, because the spouts have finished"
	case last.Time.WaitsFor != 0:
		v.Stuck = v.Still >= stuckAfter.Seconds()
		v.explain(r, last, now)
	case v.Reached.IsZero():
		v.Reason = "begins with the first tuple"
	default:
		v.Reason = "advances with the clock, because the spouts are idle"
	}
	return v
}

// explain sets what the time of a task waits for, and why.
func (v *TimeView) explain(r *record, told *stats.Task, now time.Time) {
	number, t := told.Time.WaitsFor, taskOf(r, told.Time.WaitsFor)
	for range r.snapshot.Tasks { // a bolt that has reached no later time itself waits for another task
		if t == nil || t.Time == nil || t.Time.WaitsFor == 0 || t.Time.Open+t.Time.Failed > 0 || t.Time.Reached.Sub(v.Reached) >= noticeable {
			break
		}
		number, t = t.Time.WaitsFor, taskOf(r, t.Time.WaitsFor)
	}
	ago := func(at time.Time) string { return now.Sub(at).Round(time.Second).String() }
	long := func(since time.Time) bool { return !since.IsZero() && now.Sub(since) >= noticeable }
	v.Task, v.severity = number, Warn
	if p := r.topology.Plan; p != nil && number <= len(p.Tasks) {
		v.Component = p.Tasks[number-1].Component
	}
	if t == nil || t.Time == nil {
		v.Reason = fmt.Sprintf("waits for %s, of which nothing is known now", nameTask(v.Component, number))
		v.advice = "its worker does not run or does not answer"
		return
	}
	v.Component = t.Component
	name, of := nameTask(t.Component, number), t.Time
	switch {
	case long(of.Since) && of.Failed > 0:
		v.Reason = fmt.Sprintf("waits for %s to emit %s again, the first from %s ago", name, stats.Quantity(of.Failed, "failed tuple"), ago(of.Since))
		v.advice = "a spout has to emit a tuple again after a fail; see why they fail"
	case long(of.Since):
		v.Reason = fmt.Sprintf("waits for %s of %s, the first from %s ago", stats.Quantity(of.Open, "tuple"), name, ago(of.Since))
		v.advice = "see which component after it is slow, does not ack, or fails"
		if b := unanswered(r, t.Component); b != nil && long(b.Time.Unanswered) {
			v.Component, v.Task = b.Component, b.ID
			v.Reason += fmt.Sprintf("; %s has had one for %s without an answer", nameTask(b.Component, b.ID), ago(b.Time.Unanswered))
			v.advice = "see whether it hangs, or does not ack every tuple"
		}
	case t.State == stats.Starting || t.State == stats.Failed:
		v.Reason = fmt.Sprintf("waits for %s, whose state is %s", name, t.State)
		v.advice = "see its errors and logs"
	case t.Kind == bolt:
		v.Reason = fmt.Sprintf("waits for %s, which is closing windows", name)
		v.advice = "see whether it is busy"
	case long(of.Asked):
		v.Reason = fmt.Sprintf("waits for %s, which has not returned from next_tuple for %s", name, ago(of.Asked))
		v.advice = "a spout that has no tuple has to return"
	case long(of.Empty):
		v.Reason = fmt.Sprintf("waits for %s, which has had no tuple for %s", name, ago(of.Empty))
		v.severity, v.advice = Info, "after gstorm.time.idle.secs without a tuple it is no longer waited for"
	case v.Still < noticeable.Seconds():
		v.Reason = "advances with the tuples of " + name
	case of.Reached.IsZero():
		v.Reason = fmt.Sprintf("waits for %s, which has emitted nothing with a time yet", name)
		v.advice = "see whether its tuples have a time in the field gstorm.time.field"
	default:
		v.Reason = fmt.Sprintf("waits for %s, whose newest tuple, less gstorm.time.lag.secs, is from then", name)
		v.advice = "its source has nothing newer, or times more than five minutes ahead of the clock, which do not count"
	}
}

// taskOf returns a task as the last snapshot has it, or nil if it is missing there.
func taskOf(r *record, id int) *stats.Task {
	for i := range r.snapshot.Tasks {
		if t := &r.snapshot.Tasks[i]; t.ID == id {
			return t
		}
	}
	return nil
}

func nameTask(component string, id int) string {
	if component == "" {
		return fmt.Sprintf("task %d", id)
	}
	return fmt.Sprintf("%s (task %d)", component, id)
}

// unanswered returns the bolt's task that has held a tuple for the longest time without acking or failing it, among the bolts that get
// the tuples of a component. It returns nil if no task holds one.
func unanswered(r *record, id string) (found *stats.Task) {
	if r.topology.Plan == nil {
		return nil
	}
	seen := map[string]bool{id: true}
	for next := []string{id}; len(next) > 0; next = next[1:] {
		c := r.topology.Plan.Component(next[0])
		if c == nil || c.ID != id && c.ToldTime() { // what it emits has trees of its own
			continue
		}
		for _, consumers := range c.Consumers {
			for _, to := range consumers {
				if !seen[to.Component] {
					seen[to.Component], next = true, append(next, to.Component)
				}
			}
		}
		for _, t := range r.tasksOf[c.ID] {
			if t.Time != nil && !t.Time.Unanswered.IsZero() && c.ID != id && (found == nil || t.Time.Unanswered.Before(found.Time.Unanswered)) {
				found = t
			}
		}
	}
	return found
}

// adviseTime adds advice if the time of a component is stuck.
func adviseTime(c *ComponentView, add func(severity, component, advice, format string, args ...any)) {
	if t := c.Time; t != nil && t.Stuck {
		still := time.Duration(t.Still * float64(time.Second)).Round(time.Second)
		add(t.severity, t.Component, t.advice, "the watermark at %s has not advanced for %s: it %s", c.ID, still, t.Reason)
	}
}
