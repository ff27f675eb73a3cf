package output

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/monitor/internal/cause"
)

// Finding is a place at which rows end, or a column without values.
type Finding struct {
	Component, Message, Detail, Advice string
	// Suspect is set if there is a sign of a mistake.
	Suspect bool
	// Blocks is set if it explains missing results, and is not only worth knowing.
	Blocks bool

	null []string // the columns that it names as null
}

// The limits of a drought. docs/operate/alerts.md explains them.
const (
	firstNoted   = 2 * time.Second  // of an operator that no row has passed
	laterNoted   = 15 * time.Second // of one that rows have passed
	leastMissing = 50               // rows that would have passed at its former share
	leastSuspect = 20               // rows without a result

	// A flow that was steady, and so no rare event, is suspect when it has stopped.
	steadyFor, steadyShare = 10 * time.Minute, 0.1
	stoppedFor, manyRows   = 5 * time.Minute, 1000
)

// Exam is the question at one moment.
type Exam struct {
	Course   *Course
	Snapshot *stats.Snapshot // the last one of the Course
	Plan     *plan.Plan
	Now      time.Time
	// Values says that the reader may see the values of tuples.
	Values bool
	// Ended says that no more rows will come.
	Ended bool
	// Restarted says that the topology is older than some of its workers, and so than its counts.
	Restarted bool
}

// Findings returns the findings in the order of the data flow, those about null columns last.
func (e *Exam) Findings() (all []Finding) {
	if e.Plan == nil {
		return nil
	}
	var nulls, oddities []Finding
	named := map[string]bool{}
	for i := range e.Snapshot.Components {
		c := e.Plan.Component(e.Snapshot.Components[i].ID)
		if c == nil || c.Kind != gstorm.BoltKind || e.Ended && e.Snapshot.Components[i].Failed > 0 { // its errors are the explanation
			continue
		}
		list := e.Course.latest(c.ID)
		for place := range list {
			s := site{e, c, list, &list[place]}
			if f, found := e.examine(s); found {
				all = append(all, f)
				for _, name := range f.null {
					named[name] = true
				}
			} else if f, found := s.rareMatches(); found {
				oddities = append(oddities, f)
			}
		}
		nulls = append(nulls, nullColumns(c.ID, list, named)...)
	}
	if all == nil {
		all = e.noInput()
	}
	return slices.Concat(e.stoppedSources(), all, oddities, e.timesIn1970(), nulls)
}

// site is an operator that is examined.
type site struct {
	*Exam
	component *plan.Component
	list      []Operator
	*Operator
}

// rows returns how many rows the operator has got since one last passed.
func (s site) rows() uint64 { return s.In - s.dry.in }

func (s site) never() bool { return passed(&s.Operator.Operator) == 0 }

func (s site) lasted() time.Duration { return s.Now.Sub(s.dry.since) }

func (e *Exam) examine(s site) (f Finding, found bool) {
	if s.rows() == 0 && !s.isLoading() || !s.shouldEmit() {
		return f, false
	}
	timeout, isSet, _ := s.component.Config.Seconds(gstorm.OutputTimeout) // Validate has checked it
	overdue := timeout > 0 && s.lasted() >= timeout
	if !overdue && !s.isNoted() {
		return f, false
	}
	switch {
	case s.isLoading():
		f = s.loading()
	case s.Join != nil && !s.Join.Anti:
		f = s.join()
		if s.mostlyWaits() && !f.Suspect {
			f = s.windows()
		}
	case s.Windows != nil:
		f = s.windows()
	case s.Kind == stats.FilterOperator:
		f = s.filter()
	default:
		f = s.other()
	}
	f.Component, f.Blocks = s.component.ID, s.never() || s.Kind != stats.WindowOperator
	f.Suspect = f.Suspect && s.rows() >= leastSuspect || s.hasStopped()
	if isSet {
		f.Suspect = overdue
	}
	if e.Restarted && s.never() && !s.isRestored() {
		f.Detail += "; counted since the last restart of a worker"
	}
	if overdue {
		f.Detail += fmt.Sprintf("; %s is %g", gstorm.OutputTimeout, timeout.Seconds())
	}
	return f, f.Message != ""
}

// shouldEmit reports whether anything waits for the results of the operator.
func (s site) shouldEmit() bool {
	if s.Kind != "" || s.component.IsStatefulQuery() || s.Operator != &s.list[len(s.list)-1] {
		return true
	}
	return len(s.component.Consumers[gstorm.DefaultStream]) > 0 && !s.component.RunsQueries() && !strings.HasSuffix(s.component.ID, gstorm.WriterSuffix)
}

// isNoted reports whether a drought is long enough to mention.
func (s site) isNoted() bool {
	switch {
	case s.isRestored() && s.rows() < leastSuspect && !s.isLoading():
		return false
	case s.never():
		return s.Ended || s.lasted() >= firstNoted
	case s.Ended:
		return false
	case s.Kind == stats.WindowOperator:
		return s.lasted() >= longPause
	}
	return s.selects() && s.lasted() >= laterNoted && s.formerShare()*float64(s.rows()) >= leastMissing
}

// selects reports whether the operator passes rows at once, by a condition.
func (s site) selects() bool { return s.Kind == stats.FilterOperator || s.Join != nil }

func (s site) formerShare() float64 {
	return min(float64(passed(&s.Operator.Operator))/float64(max(s.dry.in, 1)), 1)
}

func (s site) hasStopped() bool {
	wasSteady := s.formerShare() >= steadyShare && s.dry.since.Sub(s.dry.flowing) >= steadyFor
	return s.selects() && wasSteady && s.lasted() >= stoppedFor && s.rows() >= manyRows
}

// counted returns the rows of the drought for a sentence.
func (s site) counted() string {
	if s.never() {
		return cause.Grouped(s.rows())
	}
	return "the last " + cause.Grouped(s.rows())
}

// detail returns the parts of a Finding's Detail after the name of the operator.
func (s site) detail(parts ...string) string {
	if !s.never() && s.Kind != stats.WindowOperator {
		parts = append(parts, fmt.Sprintf("%s did until %s ago", cause.Grouped(passed(&s.Operator.Operator)), cause.Age(s.lasted())))
	}
	text := strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), "; ")
	if s.About == "" {
		return text
	}
	return s.About + ": " + text
}

func (s site) other() Finding {
	return Finding{
		Message: "rows end in " + s.component.ID,
		Detail:  s.detail(fmt.Sprintf("nothing was emitted for %s %s", s.counted(), plural(s.rows(), "row"))),
		Advice:  "if it should have results by now, compare what it expects with a tap of its input",
	}
}

// nullColumns returns a finding for each operator at which columns without values begin. named has those of earlier findings.
func nullColumns(id string, list []Operator, named map[string]bool) (all []Finding) {
	derived := make([]bool, len(list)) // its nulls may follow from something else that is reported
	for i := range list {
		o := &list[i]
		derived[i] = o.Join != nil || slices.ContainsFunc(o.Inputs, func(input int) bool { return derived[input] || len(list[input].Null) > 0 })
		names := slices.DeleteFunc(slices.Clone(o.Null), func(name string) bool { return named[name] })
		if len(names) == 0 || derived[i] || o.Out < leastSuspect {
			continue
		}
		for _, name := range names {
			named[name] = true
		}
		all = append(all, Finding{
			Component: id, Message: fmt.Sprintf("%s in every row of %s", areNull(names), id), Detail: o.About + ": " + rowCount(o.Out),
			Advice: nullAdvice,
		})
	}
	return all
}

const nullAdvice = "if it should have values, compare its name with the fields of the source, also in case and nesting"

func areNull(names []string) string {
	if len(names) == 1 {
		return names[0] + " is null"
	}
	return listed(names, "and") + " are null"
}

// mostListed is how many names or values a sentence has.
const mostListed = 4

func listed(words []string, conjunction string) string {
	if len(words) > mostListed {
		words = append(slices.Clip(words[:mostListed]), "others")
	}
	if len(words) < 2 {
		return strings.Join(words, "")
	}
	return strings.Join(words[:len(words)-1], ", ") + " " + conjunction + " " + words[len(words)-1]
}

func plural(n uint64, noun string) string {
	if n == 1 {
		return noun
	}
	return noun + "s"
}

func rowCount(n uint64) string { return cause.Grouped(n) + " " + plural(n, "row") }
