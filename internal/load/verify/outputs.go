package verify

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/load/evolve"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/model/consent"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/tables"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// chooseOutputs adds the sinks and views to the report, and makes the plan for those that can be compared.
func (v *verification) chooseOutputs() (err error) {
	var known, compared []string
	for i := range v.version.Components {
		c := &v.version.Components[i]
		if !isOutput(c) {
			continue
		}
		output := &Output{Name: plan.ShortName(strings.TrimSuffix(c.ID, gstorm.WriterSuffix)), id: c.ID}
		names := []string{output.Name}
		if table := c.TableName(); table != "" && table != output.Name {
			names, output.table = append(names, table), table
		}
		isChosen := v.Names == nil || slices.ContainsFunc(names, func(name string) bool { return slices.Contains(v.Names, name) })
		if known = append(known, names...); !isChosen {
			if _, isKeyed := tables.SinkKey(&c.Component); isKeyed {
				v.leftOut = append(v.leftOut, output)
			}
			continue
		}
		if output.NotCompared = v.obstacleOf(c, output); output.NotCompared == "" {
			compared = append(compared, c.ID)
		}
		output.IsTable = output.IsTable || v.Names != nil // the user expects an answer about it
		v.report.Outputs = append(v.report.Outputs, output)
	}
	for _, name := range v.Names {
		if !slices.Contains(known, name) {
			return &launch.InvalidError{Cause: fmt.Errorf("--only %s: there is no such sink or view (there are: %s)", name, strings.Join(known, ", "))}
		}
	}
	if compared != nil {
		v.plan, err = v.planFor(compared)
	}
	return err
}

// isOutput reports whether a component takes results out of the topology.
func isOutput(c *plan.Component) bool {
	_, isKeyed := tables.SinkKey(&c.Component)
	isLastCode := len(c.Consumers) == 0 && c.Implementation.Type != gstorm.BuiltinImplementation && c.Config[gstorm.Writes] != true
	isSink := isKeyed || c.Has(trait.Sink) || c.Config[gstorm.Writes] == true
	return c.Kind == gstorm.BoltKind && (isSink || isLastCode && !c.KeepsState())
}

// obstacleOf returns why an output can't be compared; "": it can. It sets the other fields of the output that are known before.
func (v *verification) obstacleOf(c *plan.Component, output *Output) string {
	sink, _ := v.connectors.NewBolt(c.ID) // the user's code is no such bolt
	_, isView := sink.(history.View)
	_, isComparer := sink.(history.Comparer)
	_, isKeyed := tables.SinkKey(&c.Component)
	output.IsTable = isView || isComparer || isKeyed
	path, _ := c.Implementation.Options["path"].(string)
	switch _, missing := os.Stat(path); {
	case !output.IsTable:
		return "it keeps no table"
	case !isView && !isComparer:
		return "verify can't read the target of a sink " + c.Implementation.Name
	case len(v.version.EdgesInto(c.ID)) > 1 || v.sharesTable(c):
		return "several queries or steps write its table"
	case isComparer && path != "" && errors.Is(missing, fs.ErrNotExist): // opening it would create it
		return fmt.Sprintf("there is no database %s. If it is lost, run the job, which stops before it writes a row, and verify again for the repair", path)
	case isComparer && path != "" && missing != nil:
		return missing.Error()
	}
	if isView && path != "" {
		output.Notes = append(output.Notes, "these are the stored rows, from which each run writes "+path+"; the file is not read")
	}
	p, err := v.planFor([]string{c.ID})
	if err != nil {
		return err.Error()
	}
	if !p.Rebuild().Exits[0].Upserts && isKeyed && v.capturedBefore(c.ID) == nil {
		return "its key is no field of its tuples"
	}
	if p.HasGaps() && p.EditedFile() == "" {
		output.storingSink, output.isComparableLater = p.StoringSink(c.ID), p.SafeSince() != ""
	}
	return v.judge(p, output)
}

func (v *verification) sharesTable(sink *plan.Component) bool {
	target := func(c *plan.Component) string {
		o := c.Implementation.Options
		return fmt.Sprintln(c.Implementation.Name, o["url"], o["path"], o["table"])
	}
	isNamed := sink.Has(trait.Sink)
	return isNamed && slices.ContainsFunc(v.version.Components, func(c plan.Component) bool { return c.ID != sink.ID && target(&c) == target(sink) })
}

// judge returns the first doubt about an output that is not accepted.
func (v *verification) judge(p *evolve.Plan, output *Output) string {
	output.lacksInput, output.hasGaps = slices.ContainsFunc(p.Doubts(), losesInput), p.HasGaps()
	if file := p.EditedFile(); file != "" { // a replay leaves it out, so each of its rows would seem to be extra
		return file + " was edited since the job has read it. The next start of gstorm run names the repair: verify afterwards"
	}
	for _, d := range p.Doubts() {
		if onlyGrowsUsually := d.Reason == consent.Lookups; !onlyGrowsUsually && !v.accepts(d.Reason) {
			return fmt.Sprintf("%s. %s compares it all the same", d.Text, d.Reason.Flag())
		}
		output.caveats = append(output.caveats, d.Text)
	}
	if gaps := p.UndatedGaps(); gaps != "" {
		output.caveats = append(output.caveats, gaps+". The source can't tell the times of those rows. If one is in the range, the table may be right and its repair wrong: choose a later --since")
	}
	looksUp := slices.ContainsFunc(p.Doubts(), func(d consent.Doubt) bool { return d.Reason == consent.Lookups })
	output.snapshots, output.hasEarlierLookups = p.Snapshots(), looksUp && p.ReachesBeforeRange(output.id)
	return ""
}

// accepts reports whether the user has accepted a reason.
func (v *verification) accepts(reason consent.Reason) bool { return v.accepted().Has(reason) }

func (v *verification) accepted() consent.Set {
	reasons, _, _ := v.version.Config.Strings(gstorm.RebuildAccept)
	accepted, _ := consent.Parse(reasons) // the plan has checked them
	return accepted
}

// planFor returns the surveyed plan that compares some outputs.
func (v *verification) planFor(outputs []string) (*evolve.Plan, error) {
	p, err := evolve.Recompute(&v.inventory, v.version, outputs)
	if err != nil {
		return nil, err
	}
	if p.Survey(v.connectors, true); len(p.Refusals) > 0 {
		cause, _, _ := strings.Cut(p.Refusals[0], ". --") // its flags are those of a rebuild
		return nil, fmt.Errorf("%s", cause)
	}
	return p, nil
}

// capturedBefore returns the tables that the spouts before a component capture.
func (v *verification) capturedBefore(id string) (tables []string) {
	for i := range v.version.Components {
		if c := &v.version.Components[i]; c.Has(trait.Captures) && v.leadsTo(c.ID, id) {
			tables = append(tables, c.CapturedTables()...)
		}
	}
	return tables
}
