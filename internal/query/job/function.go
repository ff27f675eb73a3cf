package job

import (
	"fmt"
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/errorclass"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// functionConfig returns the settings for the options of CREATE FUNCTION; nil: there are none.
func functionConfig(f *syntax.Function) (config gstorm.Config) {
	for _, o := range f.Options {
		switch name, text := o.Name, fmt.Sprint(o.Value); name.Text {
		case planner.KeyArguments:
		case "vectorized":
			on, err := strconv.ParseBool(text)
			if err != nil {
				syntax.Fail(name.At, "vectorized is 'true' or 'false', not '%s'", text)
			}
			config = config.Merge(gstorm.Config{gstorm.Vectorized: on})
		case "concurrency":
			n, err := strconv.Atoi(text)
			if err != nil || n < 1 {
				syntax.Fail(name.At, "concurrency is a number of calls from 1 on, not '%s'", text)
			}
			if n > 1 {
				config = config.Merge(gstorm.Config{gstorm.Concurrency: n, gstorm.ConcurrencyOrdered: true})
			}
		case "retry_on", "dead_letter_on":
			classes := strings.Fields(strings.ReplaceAll(text, ",", " "))
			if len(classes) == 0 {
				syntax.Fail(name.At, "%s needs classes of errors, separated by commas", name.Text)
			}
			rules, err := errorclass.With(config[gstorm.ErrorRules], errorclass.Action(strings.TrimSuffix(name.Text, "_on")), classes...)
			if err != nil {
				syntax.Fail(name.At, "%v", err)
			}
			config = config.Merge(gstorm.Config{gstorm.ErrorRules: rules, gstorm.ErrorNames: slices.Sorted(maps.Keys(rules))})
		default:
			syntax.Fail(name.At, "a function has the options vectorized, concurrency, retry_on and dead_letter_on, not %s", name.Text)
		}
		if config[gstorm.Vectorized] == true && config[gstorm.Concurrency] != nil {
			syntax.Fail(o.Name.At, "a vectorized function gets one call at a time: remove concurrency, and handle the rows of a call concurrently")
		}
	}
	return config
}

// callTuple makes the values of the tuples for a function's bolt.
type callTuple struct {
	arguments any // a []any, which is boxed only once if it can be reused
	values    [2]any

	peersReadFormat2 func() bool // nil: the worker has no peers
}

// AskPeers gives the query the function that reports whether all other workers read format 2 of package callrow.
func (q *query) AskPeers(readCallRows func() bool) { q.call.peersReadFormat2 = readCallRows }

func (t *callTuple) needsFormat1() bool { return t.peersReadFormat2 != nil && !t.peersReadFormat2() }

// of returns the values for an exported row of a stage with a call. They are valid until the next call, and so are the arguments with reuse.
func (t *callTuple) of(row []any, reuse bool) []any {
	if t.arguments == nil || !reuse {
		t.arguments = make([]any, len(row)-planner.CallArguments)
	}
	copy(t.arguments.([]any), row[planner.CallArguments:])
	t.values = [2]any{t.arguments, row[planner.CallRow]}
	if row[planner.CallNeeded] == false {
		t.values[0] = nil
	}
	return t.values[:]
}

// StepSuffix ends the name of a function that runs steps of a flow, but for its number.
const StepSuffix = "_step"

// RunsSteps reports whether a name is that of such a function.
func RunsSteps(function string) bool {
	return strings.HasSuffix(strings.TrimRight(function, "_0123456789"), StepSuffix)
}

// localTime matches the end of a converted time that is not in UTC.
var localTime = regexp.MustCompile(`[-+]\d\d:\d\d$`)

// offsetWatch warns of the first time that loses its offset before it reaches steps of a flow. Steps over events get that offset.
type offsetWatch struct {
	places [][]int // for each input, of the timestamps in a row; nil: it watches none
	log    *slog.Logger
}

// open has it watch the inputs of a query that has such steps, or emits its changes as events.
func (w *offsetWatch) open(q *query, log *slog.Logger) {
	callsSteps := slices.ContainsFunc(q.plan.Stages, func(s *planner.Stage) bool { return s.Call != nil && RunsSteps(s.Call.Name.Text) })
	if w.log = log; log == nil || !callsSteps && !q.form.IsEvents() {
		return
	}
	w.places = make([][]int, len(q.stage.Inputs))
	for i, in := range q.stage.Inputs {
		for place, name := range inputFields(in) {
			if in.Table != nil && typed.Of(q.sources[i].Types, name).Kind == value.TimestampKind {
				w.places[i] = append(w.places[i], place)
			}
		}
	}
}

func (w *offsetWatch) note(input int, in *planner.Input, row value.Row) {
	for _, place := range w.places[input] {
		if text, _ := packed.Portable(row[place]).(string); !strings.HasSuffix(text, "00:00") && localTime.MatchString(text) {
			w.log.Warn("a table has its times in UTC, so a function or a step after changes does not get this offset: convert the time to your zone before you take its day or hour",
				"table", in.Table.Name.Text, "field", inputFields(*in)[place], "time", text)
			w.places = nil
			return
		}
	}
}
