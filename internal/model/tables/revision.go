package tables

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/late"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// revision is when a bolt with windows may emit a result again, as far as its consumers were visited.
type revision struct {
	*graph
	bolt     *gstorm.Component
	rows     rowkind.Outline
	level    rowkind.Revision
	obstacle string                         // why late rows correct nothing
	steps    map[*gstorm.Component][]string // after the bolt, with the fields of their input that identify a result
	days     []string                       // the fields of steps that have the day of a window
	filters  bool                           // one of the steps does
	problems gstorm.Problems

	deduplications []*gstorm.Component // before the bolt
}

func (g *graph) revisionOf(c *gstorm.Component) *revision {
	rows := g.outlines[c.ID]
	r := &revision{graph: g, bolt: c, rows: rows, level: rows.Window.Most, obstacle: rows.Window.Obstacle, steps: map[*gstorm.Component][]string{}}
	if r.level == rowkind.Always && c.Implementation.Name == "sql" { // its result updates, which queries and sinks have checked
		return r
	}
	if rows.Window.Appends {
		return r
	}
	r.visit(c, rows.Window.Fixed)
	if !g.hasEventTime(c, map[string]bool{}) {
		r.limit(rowkind.AfterEnd, "it goes by processing time")
	}
	if slices.ContainsFunc(g.consumers[c.ID], func(s subscription) bool { return s.StreamID() == late.Stream }) {
		r.limit(rowkind.AfterEnd, "the job reads them")
	}
	allowed, _, _ := g.configOf(c).Seconds(gstorm.TimeLateness)
	if allowed == 0 {
		r.limit(rowkind.AfterEnd, "its allowed lateness is 0")
	}
	r.deduplications = g.deduplicationsBefore(c, map[string]bool{})
	if i := slices.IndexFunc(r.deduplications, func(step *gstorm.Component) bool { return r.forgetsEarly(step, allowed) }); i >= 0 {
		step := r.deduplications[i]
		r.limit(rowkind.AfterEnd, "%s would pass a late duplicate: give it a within of at least %s, or lower %s", step.ID, describeDuration(allowed), gstorm.TimeLateness)
		r.object(gstorm.Warning, step, "forgets a key while a duplicate would still be counted", "give it a within of at least "+describeDuration(allowed))
	}
	return r
}

// forgetsEarly reports whether a deduplication would pass duplicates within a lateness. A bolt once extends its memory instead, but not by
// default from a short time, because that would multiply the state of a job that has not asked for it.
func (r *revision) forgetsEarly(step *gstorm.Component, allowed time.Duration) bool {
	if step.Implementation.Name != "once" {
		return withinOf(step) < allowed
	}
	usual, _, _ := gstorm.DefaultConfig().WithDefaults().Seconds(gstorm.TimeLateness)
	return r.level != rowkind.Always && withinOf(step) < min(allowed, usual)
}

// deduplicationsBefore returns the bolts dedupe and once upstream of a component.
func (g *graph) deduplicationsBefore(c *gstorm.Component, seen map[string]bool) (steps []*gstorm.Component) {
	for _, in := range c.Inputs {
		from := g.Component(in.From)
		if from == nil || seen[from.ID] {
			continue
		}
		seen[from.ID] = true
		if name := from.Implementation.Name; from.Implementation.Type == gstorm.BuiltinImplementation && (name == "dedupe" || name == "once") {
			steps = append(steps, from)
		}
		steps = append(steps, g.deduplicationsBefore(from, seen)...)
	}
	return steps
}

// withinOf returns for how long a deduplication keeps its keys.
func withinOf(step *gstorm.Component) time.Duration {
	within, _, _ := gstorm.Config(step.Implementation.Options).Seconds("within") // validation reports an error
	return cmp.Or(within, defaultWithin)
}

// defaultWithin is that of the built-in bolt dedupe.
const defaultWithin = time.Hour

func (g *graph) configOf(c *gstorm.Component) gstorm.Config {
	return g.Config.Merge(c.Config).WithDefaults()
}

func (g *graph) hasEventTime(c *gstorm.Component, seen map[string]bool) bool {
	if c == nil || seen[c.ID] {
		return false
	}
	seen[c.ID] = true
	planned := plan.Component{Component: *c, Config: g.Config.Merge(c.Config)}
	return planned.HasEventTime() || slices.ContainsFunc(c.Inputs, func(in gstorm.Input) bool { return g.hasEventTime(g.Component(in.From), seen) })
}

func (r *revision) corrects() bool { return r.level == rowkind.WhenLate || r.level == rowkind.Always }

// limit lowers the level to Never or AfterEnd, unless the user has declared it.
func (r *revision) limit(to rowkind.Revision, format string, args ...any) {
	if r.level == rowkind.WhenLate || r.level == rowkind.AfterEnd && to == rowkind.Never {
		r.level, r.obstacle = to, fmt.Sprintf(format, args...)
	}
}

// object reports a consumer that can't take the results of a declared lateness.
func (r *revision) object(severity gstorm.Severity, c *gstorm.Component, message, hint string) {
	if r.level == rowkind.Always {
		message = fmt.Sprintf("bolt %q %s, because %q has the option lateness", c.ID, message, r.bolt.ID)
		r.problems = append(r.problems, gstorm.Problem{Severity: severity, At: c.At, Message: message, Hint: hint})
	}
}

// visit looks at the consumers of a component, whose results have some of rowkind.Window.Fixed.
func (r *revision) visit(from *gstorm.Component, fixed []string) {
	subscriptions := r.resultsOf(from)
	if len(subscriptions) == 0 {
		r.limit(rowkind.Never, "the results of %s go to no sink with a key", from.ID)
	}
	for _, s := range subscriptions {
		if r.rows.Window.Deletes {
			r.checkDeletes(from, s.to, fixed)
		}
		key, isKeyed := r.keyOf(s)
		switch _, seen := r.steps[s.to]; {
		case isKeyed:
			r.visitSink(s.to, key, fixed)
		case !isStep(s.to):
			r.limit(rowkind.Never, "%s does not replace rows by a key", s.to.ID)
			if aggregates(s.to) {
				r.object(gstorm.Error, s.to, "would count a corrected result twice", "compute both in one query of SQL, or remove the option")
			}
		case !seen:
			movesBounds := func(name string) bool { return r.rows.Window.Deletes && slices.Contains(r.rows.Window.Bounds, name) }
			r.steps[s.to] = slices.DeleteFunc(append([]string{}, fixed...), movesBounds)
			r.visitStep(s.to, fixed)
		}
	}
}

// checkDeletes reports a consumer that would keep the sessions which a late row has merged or extended.
func (r *revision) checkDeletes(from, c *gstorm.Component, fixed []string) {
	const keeps = "would keep sessions that late rows replace"
	fields := from.Outputs[gstorm.DefaultStream].Fields
	key, isKeyed := SinkKey(c)
	switch {
	case isStep(c) || aggregates(c):
	case !fields.Contains(rowkind.Operation):
		r.object(gstorm.Error, c, keeps, "aggregate by expressions, and keep the field operation in all steps")
	case !isKeyed:
	case c.Implementation.Options["changes"] != true:
		r.object(gstorm.Error, c, keeps, "give it the option changes: true")
	case c.Implementation.Name == "materialize" && fields[len(fields)-1] != rowkind.Operation:
		r.object(gstorm.Error, c, keeps, "make operation the last field")
	case !slices.ContainsFunc(key, func(name string) bool {
		return !slices.Contains(fixed, name) || slices.Contains(r.rows.Window.Bounds, name)
	}):
		r.object(gstorm.Error, c, "would delete one session for another", "add window_start to its key")
	}
}

func aggregates(c *gstorm.Component) bool {
	isOperator := slices.Contains([]string{"window", "count", "match", "sql"}, c.Implementation.Name)
	return isOperator || len(c.Fused) > 0 && c.KeepsState()
}

func (r *revision) visitStep(c *gstorm.Component, fixed []string) {
	if r.graph.filters(c) && !r.rows.Window.Deletes { // a delete has the whole row, and so passes if its insert has
		r.filters = true
		r.limit(rowkind.AfterEnd, "%s filters its results", c.ID)
		r.object(gstorm.Warning, c, "can drop a corrected result, whose earlier one then stays", "that is harmless if more rows can only make a result pass; otherwise write it in SQL, which deletes such rows")
	}
	for i := range c.Fused {
		days := r.daysOf(&c.Fused[i], fixed)
		r.days, fixed = append(r.days, days...), slices.Concat(fixed, days)
	}
	r.visit(c, kept(c, fixed))
}

// daysOf returns the dates that the function of a step makes of a window of whole days. Few functions say which fields they read.
func (r *revision) daysOf(step *gstorm.Step, fixed []string) (days []string) {
	namesItsFields := step.Takes != nil && len(step.Takes.Fields) > 0
	readsOtherValues := step.ReadsClock || namesItsFields && !slices.ContainsFunc(step.Takes.Fields, r.isBound)
	if !r.rows.Window.DiffersByDay || readsOtherValues || !slices.ContainsFunc(fixed, r.isBound) {
		return nil
	}
	for _, name := range step.Fields {
		if step.Types[name] == "DATE" && !slices.Contains(fixed, name) {
			days = append(days, name)
		}
	}
	return days
}

func (r *revision) isBound(field string) bool {
	return slices.Contains(r.rows.Window.Bounds, field) || slices.Contains(r.days, field)
}

// identifies reports whether some fields tell the windows apart, and no late row changes one of them.
func (r *revision) identifies(fields, fixed []string) bool {
	changes := func(name string) bool { return !slices.Contains(fixed, name) }
	return slices.ContainsFunc(fields, r.isBound) && !slices.ContainsFunc(fields, changes)
}

func (r *revision) visitSink(c *gstorm.Component, key, fixed []string) {
	if slices.Equal(key, []string{rowkind.MessageKey}) {
		key = r.rows.Key
	}
	if !r.identifies(key, fixed) {
		r.limit(rowkind.AfterEnd, "the key of %s is not known to identify a window", c.ID)
	}
}

// apply sets the configuration of the bolt and its steps.
func (r *revision) apply() {
	if r.level == rowkind.AfterEnd && (r.filters || r.rows.Window.Filters) {
		set(r.bolt, gstorm.TimeRevises, string(rowkind.Filtered))
	} else if r.level != rowkind.Never {
		set(r.bolt, gstorm.TimeRevises, string(r.level))
	} else if r.rows.Window.Replaces && r.overwrites(r.bolt, map[string]bool{}) {
		set(r.bolt, gstorm.TimeRevises, string(rowkind.Guarded))
	}
	for _, step := range r.deduplications {
		if step.Implementation.Name == "once" {
			r.extendMemory(step)
		}
	}
	if !r.corrects() {
		return
	}
	if r.bolt.Implementation.Name == "sql" { // it emits corrections at ticks, too
		set(r.bolt, gstorm.TopologyTickFreq, cmp.Or(r.bolt.Config[gstorm.TopologyTickFreq], 1))
	}
	for step, key := range r.steps {
		if planned := (plan.Component{Component: *step}); !planned.IsSQLFunction() {
			set(step, gstorm.OrderKey, r.inAllInputs(step, key))
		}
	}
}

// floorSlack is by how much the floor of a window may lag behind the time that a step before it has reached.
const floorSlack = 24 * time.Hour

// extendMemory has a bolt once keep its keys for as long as the bolt's windows take a row.
func (r *revision) extendMemory(once *gstorm.Component) {
	kept := r.rows.Window.Longest
	if r.corrects() {
		allowed, _, _ := r.configOf(r.bolt).Seconds(gstorm.TimeLateness)
		kept = allowed + cmp.Or(kept, allowed) + min(allowed, floorSlack)
	} else if kept <= withinOf(once) || !r.hasEventTime(r.bolt, map[string]bool{}) {
		return
	}
	if once.Config[gstorm.TimeRevises] != nil { // for another window
		other, _, _ := once.Config.Seconds(gstorm.TimeLateness)
		kept = max(kept, other)
	}
	set(once, gstorm.TimeRevises, string(rowkind.Upstream))
	set(once, gstorm.TimeLateness, kept.Seconds())
}

// overwrites reports whether the results of a component reach a sink with a key, and no aggregate on the way adds them up.
func (g *graph) overwrites(from *gstorm.Component, seen map[string]bool) bool {
	if seen[from.ID] {
		return false
	}
	seen[from.ID] = true
	return slices.ContainsFunc(g.resultsOf(from), func(s subscription) bool {
		rows, isBuiltin := g.outlines[s.to.ID]
		passesOn := isStep(s.to) || isBuiltin && !rows.Table && s.to.Implementation.Name != "count"
		_, isKeyed := g.keyOf(s)
		return isKeyed || passesOn && g.overwrites(s.to, seen)
	})
}

// inAllInputs returns those of some fields that each input of a bolt has.
func (r *revision) inAllInputs(c *gstorm.Component, fields []string) []string {
	for _, in := range c.Inputs {
		if from := r.Component(in.From); from != nil {
			fields = slices.DeleteFunc(fields, func(name string) bool { return !from.Outputs[in.StreamID()].Fields.Contains(name) })
		}
	}
	return fields
}
