package plan

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/snapshotflag"
	"github.com/gstorm/gstorm/internal/value/rowkind"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// chooseNewSnapshots gives each change spout the rowkind.NewSnapshotOption that fits its consumers, unless the user has set it.
func (p *Plan) chooseNewSnapshots() {
	for i := range p.Components {
		spout := &p.Components[i].Implementation
		if isOpen := captures(spout) && spout.Options != nil && spout.Options[rowkind.NewSnapshotOption] == nil; !isOpen {
			continue
		}
		if mode := p.newSnapshotOf(&p.Components[i]); mode != rowkind.AfterTruncate {
			spout.Options = maps.Clone(spout.Options)
			spout.Options[rowkind.NewSnapshotOption] = mode
		}
		if p.mayRepeatCascades(&p.Components[i]) {
			spout.Options[rowkind.CascadesOption] = rowkind.RepeatCascades
		}
	}
}

// mayRepeatCascades reports whether the option rowkind.CascadesOption of a spout is open, and each consumer is a sink with all its tables and columns.
func (p *Plan) mayRepeatCascades(spout *Component) bool {
	options := spout.Implementation.Options
	isOpen := trait.OfSpout(spout.Implementation.Name).Has(trait.LacksCascades) && options[rowkind.CascadesOption] == nil
	allCopyEverything := options[rowkind.NewSnapshotOption] == rowkind.ByDifference
	p.eachSubscription(spout, func(to *Component, input int) {
		copiesEverything := to.Has(trait.Columns) && to.Implementation.Options["fields"] == nil
		allCopyEverything = allCopyEverything && (copiesEverything || to.Inputs[input].StreamID() != gstorm.DefaultStream)
	})
	return isOpen && allCopyEverything
}

func (p *Plan) newSnapshotOf(spout *Component) string {
	consumers, reloaded := 0, 0
	p.eachSubscription(spout, func(to *Component, input int) {
		if to.Inputs[input].StreamID() != gstorm.DefaultStream {
			return
		}
		if consumers++; p.takesReloads(to, &spout.Implementation) {
			reloaded++
		}
	})
	switch {
	case consumers > 0 && reloaded == consumers:
		return rowkind.ByDifference
	case p.leavesSnapshotsToOthers(spout):
		return rowkind.NoSnapshot
	}
	return rowkind.AfterTruncate
}

// takesReloads reports whether a bolt keeps the rows of a change spout by their keys, and apart from those of other tables, or passes them
// to sinks that do.
func (p *Plan) takesReloads(bolt *Component, spout *gstorm.Implementation) bool {
	if bolt.isOneOf("sql") { // only a table has this field
		return slices.Contains(Names(spout.Options["metadata"]), rowkind.UnchangedColumns) && spout.Options["primary_key"] != nil
	}
	if !bolt.selectsTable() {
		return copiesByKey(bolt, spout, len(Names(spout.Options["tables"])) == 1)
	}
	onlyCopies := true
	p.eachSubscription(bolt, func(to *Component, input int) {
		onlyCopies = onlyCopies && to.Inputs[input].StreamID() == gstorm.DefaultStream && copiesByKey(to, spout, true)
	})
	return onlyCopies
}

// copiesByKey is takesReloads for a sink. getsOneTable says that its input has the changes of a single table.
func copiesByKey(sink *Component, spout *gstorm.Implementation, getsOneTable bool) bool {
	target, _ := sink.Implementation.Options["table"].(string)
	keepsTablesApart := len(sink.Inputs) == 1 && (getsOneTable || strings.Contains(target, "{table}"))
	return copiesColumns(&sink.Implementation, spout) && keepsTablesApart && slices.Contains(Names(spout.Options["metadata"]), rowkind.Old)
}

var namesTable = regexp.MustCompile(`^\s*table\s*==\s*("[^"]*"|'[^']*')\s*$`)

// selectsTable reports whether a component is a filter that passes all tuples of one table of its only input, in their order.
func (c *Component) selectsTable() bool {
	when, _ := c.Implementation.Options["when"].(string)
	return c.isOneOf("filter") && len(c.Inputs) == 1 && len(c.TaskIDs) == 1 && namesTable.MatchString(when)
}

// leavesSnapshotsToOthers reports whether a spout emits only new changes, and each of its tables that --resnapshot names has another spout
// that begins with a snapshot.
func (p *Plan) leavesSnapshotsToOthers(spout *Component) bool {
	options := spout.Implementation.Options
	named := slices.DeleteFunc(slices.Clone(Names(spout.Config[gstorm.Resnapshot])), func(table string) bool { return !slices.Contains(Names(options["tables"]), table) })
	lacksOther := func(table string) bool {
		return !slices.ContainsFunc(p.Components, func(other Component) bool {
			of := &other.Implementation
			return captures(of) && of.Options["start"] == "first" && slices.Contains(Names(of.Options["tables"]), table)
		})
	}
	return options["start"] != "first" && len(named) > 0 && !slices.ContainsFunc(named, lacksOther)
}

// ResnapshotFlags returns the flags by which a change spout takes a new snapshot of all its tables, and the bolts with state after it are
// computed from that; "": it has no such bolt, or they take the snapshot by difference.
func (p *Plan) ResnapshotFlags(spout *Component) string {
	options := spout.Implementation.Options
	countsRows := func(c Component) bool {
		hasState := !c.Has(trait.Sink) && c.Kind == gstorm.BoltKind && (c.KeepsState() || c.isBuiltinWithState())
		return hasState && !p.takesReloads(&c, &spout.Implementation) && slices.ContainsFunc(p.feeders(c.ID), func(from *Component) bool { return from.ID == spout.ID })
	}
	if options["start"] != "first" || options[rowkind.NewSnapshotOption] != nil || !slices.ContainsFunc(p.Components, countsRows) {
		return ""
	}
	flags := []string{snapshotflag.Flags(Names(options["tables"])...)}
	for _, c := range p.Components {
		if countsRows(c) {
			flags = append(flags, "--rebuild "+p.RebuildName(c.ID))
		}
	}
	return strings.Join(slices.Compact(flags), " ")
}

// ResnapshotFlagsOfServer returns the flags for the tables of all change spouts that have the url of one; "": they have no others than that one.
func (p *Plan) ResnapshotFlagsOfServer(spout *Component) string {
	var tables []string
	for _, c := range p.Components {
		if c.Has(trait.Captures) && c.Implementation.Options["url"] == spout.Implementation.Options["url"] {
			tables = append(tables, c.CapturedTables()...)
		}
	}
	if containsAll(spout.CapturedTables(), tables) {
		return ""
	}
	return snapshotflag.Flags(slices.Compact(slices.Sorted(slices.Values(tables)))...)
}

// CopiedSpout returns the change spout whose tuples a sink applies as they are, after at most some filters; nil: the sink is no such copy.
func (p *Plan) CopiedSpout(sink *Component) *Component {
	if sink.Implementation.Options["changes"] != true || len(sink.Inputs) != 1 {
		return nil
	}
	from := p.Component(sink.Inputs[0].From)
	for from.isOneOf("filter") && len(from.Inputs) == 1 {
		from = p.Component(from.Inputs[0].From)
	}
	if !captures(&from.Implementation) {
		return nil
	}
	return from
}

// SnapshotsFor returns what identifies the request of --resnapshot, if a sink is a copy and gets a new snapshot of all its tables; otherwise "".
func (p *Plan) SnapshotsFor(sink *Component) string {
	spout := p.CopiedSpout(sink)
	if spout == nil || spout.Implementation.Options[rowkind.NewSnapshotOption] == rowkind.NoSnapshot {
		return ""
	}
	named, id := snapshotflag.Requested(spout.Config)
	if !containsAll(named, spout.CapturedTables()) {
		return ""
	}
	return id
}

func (c *Component) isBuiltinWithState() bool {
	return c.Implementation.Type == gstorm.BuiltinImplementation && !c.Has(trait.Pure)
}

// RestartsWithSnapshot reports whether --resnapshot has a change spout emit all rows of all its tables again, after truncates.
func (c *Component) RestartsWithSnapshot() bool {
	options := c.Implementation.Options
	mode := options[rowkind.NewSnapshotOption]
	emitsAllRows := captures(&c.Implementation) && (mode == nil || mode == rowkind.AfterTruncate)
	return emitsAllRows && containsAll(Names(c.Config[gstorm.Resnapshot]), Names(options["tables"]))
}
