package verify

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm/internal/model/rowdiff"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// longestValue is how many characters of a value an example shows.
const longestValue = 60

// sinkID matches the default IDs of a flow's sinks, which do not tell their tables.
var sinkID = regexp.MustCompile(`^(postgres|mysql|sqlite)(_\d+)?$`)

// Report is the result of Run.
type Report struct {
	Checkpoint uint64    `json:"checkpoint"`
	Outputs    []*Output `json:"outputs"`
	// Unread lists files whose lines the job has not read up to that checkpoint; "": none is known.
	Unread string `json:"unread,omitempty"`
	// Repair has the arguments of gstorm run that correct the differences; nil: there are none.
	Repair []string `json:"-"`
	// IsRunning says that the job is known to run, so that it has to be stopped for the repair.
	IsRunning bool `json:"-"`
	// IsRefused says that the repair does not start without what a note names.
	IsRefused bool `json:"-"`
}

// Output is the result for a sink or view.
type Output struct {
	Name string `json:"name"`
	// IsTable says that it keeps a table, so that the job is only verified if it is compared.
	IsTable bool            `json:"is_table"`
	Tables  []rowdiff.Table `json:"tables,omitempty"`
	// From has the field and the first value of the rows that were compared; "": all were.
	From string `json:"from,omitempty"`
	// Skipped says which rows of the range that was asked for are not in Tables, and why; "": none.
	Skipped string `json:"skipped,omitempty"`
	// NotCompared is why it has no Tables.
	NotCompared string   `json:"not_compared,omitempty"`
	Notes       []string `json:"notes,omitempty"`

	id           string
	table        string   // see plan.Component.TableName; "" if Name tells it
	storingSink  string   // evolve.Plan.StoringSink, if history is gone
	caveats      []string // the notes if it differs
	snapshots    []string // see evolve.Plan.Snapshots
	isRunning    bool
	earlierSince string // see includeMovedRows; "": no row has moved
	afterFirst   string // the first time after the earliest result; "": its rows have no time
	reliableFrom string // the first time after the earliest result, if the table has older rows

	isRestored        bool // its target lacks batches that the checkpoint knows as written
	hasEarlierLookups bool // see evolve.EarlierLookups
	hasOpenWindows    bool // a bolt before it has results that wait for the watermark
	isAfterBeginning  bool // its range lacks the earliest rows of the history
	hasOlderRows      bool // its table has extra rows from before the history
	lacksTable        bool // its target is gone
	hasGaps           bool // a part of the history is gone, if only before the range
	lacksInput        bool // a part of the history that it needs is gone
	mayLoseRows       bool // its extra rows may be right ones, whose input is gone
	hasStaleWindows   bool // its open windows are known to differ from what the history gives
	isExcused         bool // it only differs in rows that the repair leaves alone
	skipsAllRows      bool // its only rows are the earliest ones, which may lack input and still get more
	isComparableLater bool // it is not compared, but would be with a later --since
	hasNewFailures    bool // code before it has failed on more tuples than the job has dead letters of
}

// Differs reports whether one of its tables has a missing, extra or different row.
func (o *Output) Differs() bool {
	return slices.ContainsFunc(o.Tables, func(t rowdiff.Table) bool { return t.Differs() })
}

// IsEqual reports whether the job has a table, and all were compared and found equal. A restored target needs its repair even with equal rows.
func (r *Report) IsEqual() bool {
	isDoubtful := func(o *Output) bool {
		isUncompared := o.Skipped != "" || o.IsTable && o.NotCompared != ""
		return o.Differs() || o.isRestored || isUncompared
	}
	return slices.ContainsFunc(r.Outputs, func(o *Output) bool { return o.IsTable }) && !slices.ContainsFunc(r.Outputs, isDoubtful)
}

// Lines returns the report for people, without the repair.
func (r *Report) Lines() (lines []string) {
	var equal, differing, skipped int
	for _, o := range r.Outputs {
		if o.NotCompared != "" {
			lines = append(lines, fmt.Sprintf("%s: not compared: %s", o.label(), o.NotCompared))
		}
		if o.NotCompared != "" && o.IsTable {
			skipped++
		}
		for _, t := range o.Tables {
			switch lines = append(lines, o.describe(t)...); {
			case t.Differs():
				differing++
			case o.Skipped != "":
				skipped++
			default:
				equal++
			}
		}
		if o.Skipped != "" {
			lines = append(lines, "  not compared: "+o.Skipped)
		}
		for _, note := range o.Notes {
			lines = append(lines, "  note: "+note)
		}
	}
	if r.Unread != "" {
		lines = append(lines, "note: the job has not read this input yet, so the tables were compared without it: "+r.Unread)
	}
	if equal+differing+skipped == 0 {
		return append(lines, "the job has no table that verify can compare")
	}
	return append(lines, fmt.Sprintf("tables at checkpoint %d: %d equal, %d different, %d not compared", r.Checkpoint, equal, differing, skipped))
}

// label returns the name of an output, and its table if that name is only the connector's.
func (o *Output) label() string {
	if sinkID.MatchString(o.Name) && o.table != "" {
		return o.Name + ", table " + o.table
	}
	return o.Name
}

func (o *Output) describe(t rowdiff.Table) (lines []string) {
	head := o.Name
	if isNamedAfterConnector := sinkID.MatchString(o.Name); len(o.Tables) > 1 || isNamedAfterConnector {
		head += ", table " + t.Name
	}
	rows := stats.Quantity(int(t.Rows), "row")
	if o.From != "" {
		rows += " from " + o.From + " on"
	}
	if t.Differs() {
		head += fmt.Sprintf(": %d missing, %d extra and %d different, of %s", t.Missing, t.Extra, t.Different, rows)
	} else if o.Skipped != "" {
		head += ": no differences in " + rows
	} else if t.Rows == 0 && o.hasOpenWindows {
		head += ": " + rows + " to compare, because its windows are still open"
	} else {
		head += ": equal, " + rows
	}
	if t.Changed > 0 {
		head += fmt.Sprintf("; not counting %d that the job has written meanwhile, which could not be compared", t.Changed)
	}
	lines = []string{head}
	for _, e := range t.Examples {
		line := fmt.Sprintf("  %-9s  %s", e.Kind, describeValues(e.Key))
		switch {
		case e.Kind == rowdiff.Different:
			line += fmt.Sprintf(": has %s, and should have %s", describeValues(e.Has), describeValues(e.Want))
		case len(e.Has)+len(e.Want) > 0:
			line += ": " + describeValues(e.Has) + describeValues(e.Want)
		}
		lines = append(lines, line)
	}
	return lines
}

func describeValues(values map[string]*string) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		text := "NULL"
		if value := values[name]; value != nil {
			text = fmt.Sprintf("%.*s", longestValue, *value)
			if text != *value {
				text += "…"
			}
			if text == "" || text == "NULL" || strings.ContainsAny(text, " \t\r\n\"") {
				text = strconv.Quote(text)
			}
		}
		parts = append(parts, name+"="+text)
	}
	return strings.Join(parts, " ")
}
