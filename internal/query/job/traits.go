package job

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/consent"
	"github.com/gstorm/gstorm/internal/model/timerange"
	"github.com/gstorm/gstorm/internal/query/changeform"
	"github.com/gstorm/gstorm/internal/sql/logical"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/syntax"
)

// Traits is what a rebuild has to know of a bolt sql.
type Traits struct {
	Stateful bool
	Updating bool
	Key      []string // the fields that identify a row of an updating result; nil: none are known
	Windows  bool     // its results are those of windows
	Delays   bool     // rows wait for the watermark, or for later rows
	Matches  bool     // it has MATCH_RECOGNIZE
	// TimedByInput says that other rows decide at which watermark a result is emitted.
	TimedByInput bool
	// OnlyLooksUp says that the whole state of its query is the current rows of tables that it looks up, or what it computes from these.
	OnlyLooksUp bool
	// Views has the names of the views that it reads, in lower case. It computes their rows itself.
	Views []string
	// Inputs has an element for each table that it reads.
	Inputs []InputTraits
	// Aggregates says that a result depends on rows of any age, unless its key has a time. With Accumulates it does so even then.
	Aggregates, Accumulates bool
	// AllTimeStep describes a step whose result for a key depends on rows of any age, although a later key may have a time, as that of a customer's
	// first order does; "": there is none.
	AllTimeStep string
	// RowKeeper describes a step that keeps rows of any age for later ones to meet or replace: a join without bounds, or the latest row of each key; "": there is none.
	RowKeeper string
	// KeepsHighest says that a step keeps the row of each key with the highest value that is no time. That may be a version, or an all-time record.
	KeepsHighest bool
	// Reach is how far the times of the rows that its joins with bounds combine can lie apart.
	Reach time.Duration
	// Window is the period of its last windows, also if that is a day or less.
	Window timerange.Period
	// Period is the longest time that a row of its windows or groups is known to cover.
	Period timerange.Period
	// Short is the same among those of a day or less.
	Short timerange.Period
	// UTCTimes is planner.Plan.UTCTimes.
	UTCTimes []string
	// Volatile has a clause for each reason why the same input can give another result at another time.
	Volatile []consent.Doubt
}

// InputTraits describes a table of a query.
type InputTraits struct {
	Changes bool // each row replaces or deletes the one with its key
	Whole   bool // the result is wrong without all of its rows
	// Accumulates says that its rows reach a step for which Traits.Accumulates holds.
	Accumulates bool
}

// TraitsOf returns the traits of a component; the zero value if it is no valid bolt sql.
func TraitsOf(c *gstorm.Component) (t Traits) {
	if c.Implementation.Type != gstorm.BuiltinImplementation || c.Implementation.Name != Builtin {
		return t
	}
	options := gstorm.Config(c.Implementation.Options)
	statements, _, _ := options.Strings("sql") // validation reports wrong options
	number, _, _ := options.Int("stage")
	t = traitsOf(statements, number)
	if options[changeform.Option] != nil { // its tuples are no changes by a key
		t.Updating, t.Key = false, nil
	}
	return t
}

// Traits returns those of a stored version.
func (v *Version) Traits() Traits { return traitsOf(v.Statements, v.Plan.Root.Stage+1) }

// Timing returns facts that are equal for two versions if they emit a result at the same watermark; nil: no result waits for it.
func (v *Version) Timing() (facts []string) {
	t := v.Traits()
	if !t.Delays && !t.Windows {
		return nil
	}
	for _, n := range v.Plan.Root.Nodes(func(logical.Kind) bool { return true }) {
		for _, clause := range n.Clauses {
			if clause.Name != logical.WindowClause && clause.Name != logical.JoinTimeClause {
				continue
			}
			for _, item := range clause.Items {
				facts = append(facts, item.ID)
			}
		}
	}
	return append(facts, fmt.Sprint(t.Delays, t.Windows, t.TimedByInput))
}

// truncation matches the calls that give the beginning of a period. One that is no key only makes a range begin earlier.
var truncation = regexp.MustCompile(`date_trunc\s*\(\s*'(\w+)'|\bto\s+(\w+)\s*\)`)

// shortUnits has the lengths of the units of a truncation that are a day or less.
var shortUnits = map[string]time.Duration{"minute": time.Minute, "hour": time.Hour, "day": timerange.Day.Length}

// traitsOf takes the option stage.
func traitsOf(statements []string, number int) (t Traits) {
	p, err := replan(statements)
	if err != nil {
		return t
	}
	stage := p.Stages[(number+len(p.Stages)-1)%len(p.Stages)]
	t.Stateful, t.Updating = stage.Stateful(), p.Updating && stage.Call == nil
	if t.Updating && p.Key != nil {
		t.Key = append([]string{}, keyNames(p)...)
	}
	t.Inputs, t.UTCTimes = inputTraits(stage), p.UTCTimes()
	markAccumulated(stage.Root, t.Inputs, false)
	for used := range p.Used {
		if view, isView := used.(*syntax.View); isView {
			t.Views = append(t.Views, strings.ToLower(view.Name.Text))
		}
	}
	if t.add(stage.Root); t.AllTimeStep == "" && joinsEvents(stage.Root, t.Inputs) {
		t.AllTimeStep = "a join of two streams without a limit on their times"
	}
	for _, found := range truncation.FindAllStringSubmatch(strings.ToLower(strings.Join(statements, ";")), -1) {
		unit := found[1] + found[2]
		t.Period, t.Short = t.Period.Longer(timerange.Period{Calendar: unit}), t.Short.LongerShort(timerange.Period{Length: shortUnits[unit]})
	}
	last := p.Stages[len(p.Stages)-1]
	t.OnlyLooksUp = !p.Updating && onlyLooksUp(p, last, last.Root, false)
	var whole Traits
	for _, s := range p.Stages {
		whole.add(s.Root)
	}
	if isExplained := whole.Volatile != nil; !isExplained && (p.Ticks || p.UsesClock) {
		t.doubt(consent.Clock, "reads the processing time, which is that of the rebuild for all history")
	}
	return t
}

func inputTraits(stage *planner.Stage) (inputs []InputTraits) {
	endless := slices.ContainsFunc(stage.Inputs, func(in planner.Input) bool { return in.Table == nil || !in.Table.Bounded })
	for _, in := range stage.Inputs {
		var input InputTraits
		if table := in.Table; table != nil {
			isStaticTable := table.Bounded && (endless || table.Key != nil)
			input = InputTraits{Changes: table.Changes, Whole: table.Changes || isStaticTable}
		}
		inputs = append(inputs, input)
	}
	return inputs
}

// joinsEvents reports whether a node, or one before it, joins two inputs without bounds, and neither is a whole table.
func joinsEvents(n *operator.Node, inputs []InputTraits) bool {
	if join, is := n.Operator.(*operator.Join); is && join.Bounds == nil && join.TTL == nil && readsEvents(n.Inputs[0], inputs) && readsEvents(n.Inputs[1], inputs) {
		return true
	}
	return slices.ContainsFunc(n.Inputs, func(input *operator.Node) bool { return joinsEvents(input, inputs) })
}

// markAccumulated sets InputTraits.Accumulates for the inputs of a node. isAccumulated says that a step after the node accumulates.
func markAccumulated(n *operator.Node, inputs []InputTraits, isAccumulated bool) {
	switch n.Operator.(type) {
	case *operator.Over, *operator.Analytic:
		isAccumulated = true
	}
	if isAccumulated && len(n.Inputs) == 0 && n.Source >= 0 {
		inputs[n.Source].Accumulates = true
	}
	for _, input := range n.Inputs {
		markAccumulated(input, inputs, isAccumulated)
	}
}

// readsEvents reports whether the rows of a node stem from an input that is no whole table.
func readsEvents(n *operator.Node, inputs []InputTraits) bool {
	if len(n.Inputs) == 0 {
		return n.Source >= 0 && !inputs[n.Source].Whole
	}
	return slices.ContainsFunc(n.Inputs, func(input *operator.Node) bool { return readsEvents(input, inputs) })
}

// onlyLooksUp reports whether a node of a stage, and those before it, store nothing but inputs that are whole tables. isLookedUp says that
// a lookup stores its rows.
func onlyLooksUp(p *planner.Plan, stage *planner.Stage, n *operator.Node, isLookedUp bool) bool {
	if lookup, is := n.Operator.(*operator.Lookup); is {
		isPlain := !lookup.Versioned && !isLookedUp
		return isPlain && onlyLooksUp(p, stage, n.Inputs[0], false) && onlyLooksUp(p, stage, n.Inputs[1], true)
	}
	followsCurrentRows := isLookedUp && !n.GoesByTime() && n.TTL() == nil
	if n.Kind().Stateful() && !followsCurrentRows {
		return false
	}
	if len(n.Inputs) == 0 && n.Source >= 0 {
		if in := stage.Inputs[n.Source]; in.Table == nil && in.View == "" {
			return onlyLooksUp(p, p.Stages[in.Stage], p.Stages[in.Stage].Root, isLookedUp)
		}
		return !isLookedUp || inputTraits(stage)[n.Source].Whole
	}
	return !slices.ContainsFunc(n.Inputs, func(input *operator.Node) bool { return !onlyLooksUp(p, stage, input, isLookedUp) })
}

func micros(n int64) time.Duration { return time.Duration(n) * time.Microsecond }

func (t *Traits) doubt(reason consent.Reason, clause string) {
	if d := (consent.Doubt{Reason: reason, Text: clause}); !slices.Contains(t.Volatile, d) {
		t.Volatile = append(t.Volatile, d)
	}
}

// addTop adds the traits of a step that ranks rows. One that chooses a single row for each key, as deduplication does, gives no aggregates.
func (t *Traits) addTop(step *operator.Top, about string) {
	isAllTime := !step.Windowed && !step.KeyHasTime
	choosesOneRow := isAllTime && step.Limit == 1
	t.Windows, t.Aggregates = t.Windows || step.Windowed, t.Aggregates || !step.Windowed && !choosesOneRow
	switch keepsHighest := choosesOneRow && len(step.Order) > 0 && step.Order[0].Descending; {
	case keepsHighest:
		t.RowKeeper, t.KeepsHighest = "the latest row of each key", t.KeepsHighest || !step.OrdersByTime
	case isAllTime:
		t.AllTimeStep = about
	}
}

// add adds the traits of a node and its inputs.
func (t *Traits) add(n *operator.Node) {
	var ttl *operator.TTL
	switch step := n.Operator.(type) {
	case *operator.Group:
		t.Windows, t.Aggregates, ttl = t.Windows || step.Windowed, t.Aggregates || !step.Windowed, step.TTL
		if !step.Windowed && !step.KeyHasTime {
			t.AllTimeStep = n.About
		}
	case *operator.Top:
		t.addTop(step, n.About)
		ttl = step.TTL
	case *operator.Over:
		t.Accumulates = true
	case *operator.Join:
		t.Delays, ttl = t.Delays || step.Bounds != nil && step.Outer != [2]bool{}, step.TTL
		if step.Bounds == nil && step.TTL == nil {
			t.RowKeeper = "a join"
		} else if step.Bounds != nil {
			t.Reach += micros(max(step.Bounds.High, -step.Bounds.Low, 0))
		}
	case *operator.Analytic:
		t.Accumulates, ttl = true, step.TTL
	case *operator.Sorter:
		t.Delays = true
	case *operator.Lead:
		t.Delays, t.TimedByInput = true, true
	case *operator.Match:
		t.Delays, t.TimedByInput, t.Matches = true, true, true
	case *operator.Sessions:
		t.Windows, t.TimedByInput = true, true
	case *operator.Lookup:
		t.Delays = t.Delays || step.Versioned
		if !step.Versioned {
			t.doubt(consent.Lookups, "looks up the rows that its table has now, and not those that it had then")
		} else if step.Latest != nil {
			t.doubt(consent.Lookups, "needs old versions of a table, which a snapshot or a compacted topic lacks")
		}
	}
	if w := operator.WindowsBefore(n); w != nil {
		own := timerange.Period{Length: micros(w.Size), Step: micros(w.Step), Offset: micros(w.Offset)}
		t.Window, t.Period, t.Short = cmp.Or(t.Window, own), t.Period.Longer(own), t.Short.LongerShort(own)
	}
	if ttl != nil {
		t.doubt(consent.Clock, "has a time to live, so expired keys come back")
	}
	for _, input := range n.Inputs {
		t.add(input)
	}
}
