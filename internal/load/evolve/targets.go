package evolve

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/tables"
	"github.com/gstorm/gstorm/internal/model/timerange"
	"github.com/gstorm/gstorm/internal/sql/logical"
)

// targetOption matches the beginning of an option in part.Target.
var targetOption = regexp.MustCompile(`(?:^| )(` + strings.Join(targetOptions, "|") + `)=`)

// mayShareTarget reports whether two parts can write to one place, because only addresses, directories or schemas tell their targets apart.
func mayShareTarget(a, b *part) bool {
	return a.Target == b.Target || a.Class == b.Class && targetName(a.Target) == targetName(b.Target)
}

// targetName returns what has only one spelling of a part.Target.
func targetName(target string) string {
	values := targetOption.Split(target, -1)
	var words []string
	for i, option := range targetOption.FindAllStringSubmatch(target, -1) {
		switch value := values[i+1]; option[1] {
		case "url", "brokers":
		case "path":
			words = append(words, path.Base(value))
		case "table":
			words = append(words, strings.ToLower(strings.Trim(value[strings.LastIndex(value, ".")+1:], "\"`")))
		default:
			words = append(words, value)
		}
	}
	return strings.Join(words, " ")
}

// keepSource notes what a spout that keeps its offsets has read before, and warns of fields that it has read from other columns.
func (d *deciding) keepSource(o, n *part) {
	n.Earlier, n.Lost = o.Earlier, o.Lost
	if o.Target != n.Target {
		n.Earlier = o.Target
	}
	for i, name := range n.Columns {
		if was := slices.Index(o.Columns, name); was >= 0 && was != i {
			d.Warnings = append(d.Warnings, fmt.Sprintf("spout %s has read %s from column %d, and reads it from column %d now, so state that is kept mixes both: --rebuild NAME computes a query or bolt again",
				n.ID, name, was+1, i+1))
		}
	}
}

// warnOfRenamedColumns names the values of a query that go to another column of the same table. No correction writes them, because they are unchanged.
func (d *deciding) warnOfRenamedColumns(o, n *part) {
	if o.Query == nil || !n.Query.Plan.Updating || n.Query.Target == "" || n.Query.Target != o.Query.Target {
		return
	}
	for _, was := range o.Query.Plan.Columns {
		columns := n.Query.Plan.Columns
		i := slices.IndexFunc(columns, func(is logical.Expr) bool { return is.ID == was.ID })
		if i >= 0 && !slices.ContainsFunc(columns, func(is logical.Expr) bool { return is.Name == was.Name }) {
			d.Warnings = append(d.Warnings, fmt.Sprintf("%s writes the column %s in place of %s, and the rows that it has written lack it: rename the column in the target, or add %s",
				n.ID, columns[i].Name, was.Name, rebuildChoice(d.version.RebuildName(n.ID))))
		}
	}
}

// warnOfFormerRows names an edited query that writes rows by their key, and can't correct those that it has written, because its result only appends.
func (d *deciding) warnOfFormerRows(o *part) {
	n := d.next[o]
	if n == nil || o.Query == nil || n.Query == nil {
		return
	}
	if hasSameSink := n.Query.Target != "" && n.Query.Target == o.Query.Target; !hasSameSink || d.rebuilds(o) {
		return
	}
	sink := sinkOf(d.version, n.ID)
	if _, isKeyed := tables.SinkKey(&sink.Component); !isKeyed || n.Query.Plan.Updating || n.ID != lastStage(n.ID) {
		return
	}
	u := d.upgrade(o, n)
	if changes := slices.Concat(u.Output, u.Result.Changes); changes != nil {
		d.Warnings = append(d.Warnings, fmt.Sprintf("%s: %s. The rows that it has written stay as they are, because its result only appends: %s --write computes them again",
			n.ID, strings.Join(changes, "; "), rebuildChoice(d.version.RebuildName(n.ID))))
	}
}

// storesResult reports whether a part is the last stage of a query whose state has the rows that it has written.
func storesResult(n *part) bool {
	if n == nil || n.Query == nil || n.ID != lastStage(n.ID) || !n.Query.Plan.Updating {
		return false
	}
	hasRows, _ := logical.Lists(n.Query.Plan.Root)
	return hasRows
}

// isResetTable reports whether a stored part is a sink with a key that the user resets.
func (d *deciding) isResetTable(o *part) bool {
	n, clears := d.next[o], d.clearing(ref{component: o.ID})
	if n == nil || n.Kind != sinkKind || clears == nil || clears.verb != Reset {
		return false
	}
	_, isKeyed := tables.SinkKey(&n.of.Component)
	return isKeyed
}

// rewritesSink reports whether a query writes its stored result again, because its sink is reset.
func (d *deciding) rewritesSink(query *part) bool { return d.rewrittenSink(query) != nil }

// rewrittenSink returns the stored part of the sink for which rewritesSink holds; otherwise nil.
func (d *deciding) rewrittenSink(query *part) *part {
	if !storesResult(query) {
		return nil
	}
	sink := sinkOf(d.version, query.ID)
	if sink == nil {
		return nil
	}
	if stored := d.former[find(d.fresh, sink.ID)]; stored != nil && d.isResetTable(stored) {
		return stored
	}
	return nil
}

// decideResetTable lets a sink that gets its rows again start on a restored target, and warns if a reset gives it none.
func (d *deciding) decideResetTable(o *part) {
	if !d.isResetTable(o) {
		return
	}
	n := d.next[o]
	isRewritten := slices.ContainsFunc(d.fresh, func(query *part) bool {
		return d.rewritesSink(query) && d.former[query] != nil && sinkOf(d.version, query.ID).ID == n.ID
	})
	if d.routes[o.ID].forgetsRecord = isRewritten; !isRewritten {
		d.Warnings = append(d.Warnings, fmt.Sprintf("%s writes no row again, because no query stores the result of that sink: %s --write computes it from the history",
			flag(Reset, o.ID), rebuildChoice(plan.ShortName(n.ID))))
	} else if o.Floor != nil && o.Floor.From != timerange.Beginning {
		d.Warnings = append(d.Warnings, fmt.Sprintf("%s only writes %s, because earlier input was gone at the last rebuild", flag(Reset, o.ID), o.Floor.Rows(o.Floor.From)))
	}
}

// mayKeepObsoleteRows reports whether a changed result is written in full, without deletes, to what may be another spelling of its former target.
func (d *deciding) mayKeepObsoleteRows(o, n *part) bool {
	u := d.upgrade(o, n)
	changed := len(u.Output)+len(u.Result.Changes) > 0 || u.Result.OtherKey != ""
	return u.Fills && changed && o.Query != nil && o.Query.Target != "" && targetName(o.Query.Target) == targetName(n.Query.Target)
}

// returnsToTarget reports whether a query whose result updates writes to a target again that it had before its current one.
func returnsToTarget(o, n *part) bool {
	return slices.Contains(o.Former, n.Query.Target) && n.Query.Plan.Updating
}

// formerTargets returns part.Former for the successor of a query.
func formerTargets(o, n *part) []string {
	targets := slices.Clone(o.Former)
	if o.Query != nil && o.Query.Target != "" {
		targets = append(targets, o.Query.Target)
	}
	return slices.DeleteFunc(targets, func(target string) bool { return target == n.Query.Target })
}
