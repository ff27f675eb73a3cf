package job

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/model/late"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/query/captured"
	"github.com/gstorm/gstorm/internal/query/changeform"
	"github.com/gstorm/gstorm/internal/query/flowtarget"
	"github.com/gstorm/gstorm/internal/query/reloaded"
	"github.com/gstorm/gstorm/internal/sql/callrow"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/pipeline"
	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/badtuple"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/internal/value/rowkind"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// Builtin is the name of the built-in bolt that runs a query.
const Builtin = "sql"

// ViewsOption is the option of a bolt sql that has the argument of planner.Plan.ReadViews. ViewOption returns an element of it.
const ViewsOption = "views"

// ViewOption returns an element of ViewsOption.
func ViewOption(name string, columns []string) string { return strings.Join(columns, ",") + " " + name }

// ParseViews returns the columns of each view in a value of ViewsOption.
func ParseViews(option []string) map[string][]string {
	views := map[string][]string{}
	for _, element := range option {
		columns, name, _ := strings.Cut(element, " ")
		views[name] = strings.Split(columns, ",")
	}
	return views
}

// viewFields are those of the tuples of an operator.ViewWriter.
var viewFields = []string{"changes", "row"}

// Definitions returns the built-in components that scripts are made of.
func Definitions() []catalog.Definition {
	return []catalog.Definition{viewDefinition(), noRowsDefinition(), {
		Name: Builtin, Kind: gstorm.BoltKind, Doc: "runs a query of standard SQL",
		Traits:  trait.Set{trait.Scales, trait.Pure},
		Details: "gstorm makes one of each query in [a script](docs/guides/sql.md). Its inputs are the tables of the query, in the order in which it names them.",
		Options: []catalog.Option{
			{Name: "sql", Type: catalog.Texts, Required: true, Doc: "the declarations of the tables and views, then the query"},
			{Name: retypedOption, Type: catalog.Texts, Doc: "the statements of `sql` with other types for the columns of undeclared files, or with reordered joins. They are run instead, unless there is state of those in `sql`"},
			{Name: reloaded.OutlineOption, Type: catalog.Texts, Doc: "for state that has a reloaded table as events: the statements that give its result the form which its consumers expect"},
			{Name: ViewsOption, Type: catalog.Texts, Doc: "the views that it reads from other bolts, each as the ids of its columns, a space and its name"},
			{Name: plan.InlineInputsOption, Type: catalog.Texts, Doc: "with `views`: the component and the stream of each input that it has if it computes these views itself"},
			{Name: CheckedOption, Type: catalog.Texts, Doc: "columns whose types it checks even if it does not read them, each after the name of its table"},
			{Name: changeform.Option, Type: catalog.Text, Choices: changeform.Names(), Doc: "for the steps `changes` and `count` of flows: the form in which it emits a result that updates"},
			{Name: numbersOption, Type: catalog.Texts, Doc: "the columns of undeclared files in which it warns of a text, because their first rows have numbers"},
			{Name: "stage", Type: catalog.Integer, Doc: "run only the part before this call of a user's function, counted from 1; without it, the part after the last"},
		},
		Streams: []catalog.Stream{
			{Name: "default", Fields: "the columns of the query, then `operation` if its result updates", Doc: "each new row, or each `insert`, `update` and `delete`"},
			{Name: late.Stream, Fields: "`table`, and `tuple` with the fields by name", Doc: "late tuples"},
		},
		Promise: "A tuple that can't be computed changes nothing, and becomes a dead letter. A query with state acks tuples when it has them, and retries its results until they are acked. " +
			"If a worker crashes, that state is lost, unless [checkpoints](docs/concepts/checkpoints.md) are on: then it resumes from the last one.",
		Example: `{sql: ["CREATE TABLE words (word STRING)", "SELECT upper(word) AS word FROM words"]}`,
		Make:    makeQuery,
	}}
}

func makeQuery(v catalog.Values, inputs []gstorm.Fields) (catalog.Made, error) {
	statements := v.Texts("sql")
	p, err := replan(statements)
	if err != nil {
		return catalog.Made{}, fmt.Errorf("option sql: %w", err)
	}
	var former []string
	format := ""
	if v.Has(retypedOption) {
		former, statements = statements, v.Texts(retypedOption)
		format = retypedFormat(statements)
		if p, err = replan(statements); err != nil {
			return catalog.Made{}, fmt.Errorf("option %s: %w", retypedOption, err)
		}
	}
	var atArrival []string
	if len(v.Texts(ViewsOption)) == 0 && planAtArrival(statements, p) != nil {
		atArrival = statements
	}
	if v.Has(reloaded.OutlineOption) {
		if p, err = replan(v.Texts(reloaded.OutlineOption)); err != nil {
			return catalog.Made{}, fmt.Errorf("option %s: %w", reloaded.OutlineOption, err)
		}
	}
	if v.Int("stage") >= len(p.Stages) {
		return catalog.Made{}, fmt.Errorf("option stage: the query has %d calls of functions", len(p.Stages)-1)
	}
	views := ParseViews(v.Texts(ViewsOption))
	if err := readViews(p, views); err != nil {
		return catalog.Made{}, fmt.Errorf("option %s: %w", ViewsOption, err)
	}
	number := (v.Int("stage") + len(p.Stages) - 1) % len(p.Stages)
	stage, fields := p.Stages[number], []string{"arguments", "row"}
	if p.Shared != "" {
		fields = viewFields
	} else if stage.Call == nil {
		fields = nil
		for _, c := range p.Columns {
			fields = append(fields, c.Name)
		}
		if p.Updating {
			fields = append(fields, Operation)
		}
	}
	form := changeform.Form(v.Text(changeform.Option))
	if stage.Call == nil && form != "" {
		fields = form.Fields(p.Columns)
	}
	made := catalog.Made{Outline: catalog.OnDefault(fields...), NewBolt: func() gstorm.Bolt {
		own, _ := replan(statements) // it has worked above
		_ = readViews(own, views)
		checkColumns(own, v.Texts(CheckedOption))
		q := &query{plan: own, stage: own.Stages[number], form: form, numbers: numberWatch{columns: v.Texts(numbersOption)}}
		q.isOfFlow = slices.ContainsFunc(statements, flowtarget.IsInsert)
		q.flow = operator.NewFlow(q.stage.Root, own.Store, own.Context)
		q.flow.Observe()
		if stage.Stateful() {
			return &keeper{query: q, former: former, atArrival: atArrival, retyped: format, late: lateTuples(statements), hasOperation: p.Updating}
		}
		return &stateless{query: q}
	}}
	declareResult(&made.Outline, form.Columns(p.Columns), stage)
	made.Outputs[late.Stream] = gstorm.Stream{Fields: gstorm.Fields{"table", "tuple"}}
	if made.Keeps = (gstorm.Fields{}); !stage.Stateful() {
		made.Keeps = nil
	} else if made.Config = (gstorm.Config{gstorm.ToldTime: true}); p.NeedsTicks() {
		made.Config[gstorm.TopologyTickFreq] = 1
	} else if stage.ReportsErrors() || stage.Defers {
		made.Config[gstorm.TopologyTickFreq] = 1
	}
	if declareRows(&made.Outline, p, stage); form.IsEvents() {
		made.Rows.Table, made.Rows.Key = false, nil
	}
	roles := stage.LookupRoles()
	if roles == nil && form.IsEvents() {
		roles = stage.ClockRoles()
	}
	if roles != nil {
		made.Config[gstorm.Lookups] = roles
	}
	var errs []error
	for i, in := range stage.Inputs[:min(len(inputs), len(stage.Inputs))] {
		needed := inputFields(in)
		if in.Table != nil && in.Table.Changes { // without an operation, each tuple replaces a row
			needed = needed[:len(needed)-1]
		}
		errs = append(errs, catalog.CheckFields("sql", needed, inputs[i:i+1]))
	}
	return made, errors.Join(errs...)
}

func readViews(p *planner.Plan, views map[string][]string) error {
	switch {
	case len(views) == 0:
		return nil
	case len(p.Stages) > 1:
		return errors.New("a query that calls functions computes its views itself")
	}
	return p.ReadViews(views)
}

// inputFields returns the fields of a tuple that make a row of an input, and last the operation of a change.
func inputFields(in planner.Input) (fields []string) {
	if in.View != "" {
		return viewFields
	}
	if in.Table == nil {
		return []string{"result", "row"}
	}
	for _, c := range in.Table.Columns {
		if c.Metadata != "" {
			fields = append(fields, c.Metadata)
		} else if c.Computed == nil {
			fields = append(fields, c.Name.Text)
		}
	}
	if in.Table.Changes {
		fields = append(fields, Operation)
	}
	return fields
}

// query is the bolt of a stage without state. What it emits is anchored to its tuple.
type query struct {
	catalog.NoTicks
	plan      *planner.Plan
	stage     *planner.Stage
	flow      *operator.Flow
	sources   []gstorm.Source
	typed     []*typed.Converter  // for each input, of the values of a row; nil: it has no declared types
	places    [][]int             // for each input, where a tuple has the values of a row
	keyPlaces []int               // for each input, see requiredKeyPlace
	captured  []captured.Fields   // for each input
	rounding  []captured.Rounding // for each input
	replayEnd int64               // see noteOrigin
	plain     []bool              // for each input, see isPlain
	change    [1]operator.Change  // of the current tuple
	whole     [1]operator.Change  // the same for a plain input; its row belongs to the tuple
	values    []any               // of the last result
	exporter  value.Exporter
	call      callTuple
	source    *gstorm.Source // of the last tuple
	input     int            // its number; -1: it is none of the query's

	context          *gstorm.TaskContext
	numbers          numberWatch
	offsets          offsetWatch
	form             changeform.Form
	isOfFlow         bool     // its statements are those of a flow over tables
	lacked, replaced []string // see changeform.Writer
	doubts           changeform.Doubts
	isReloadedRow    bool // the last tuple of a captured table is rowkind.Reloaded
	keepsDeleted     bool // the log says that the result keeps rows which a reloaded table has deleted
	inSnapshot       bool // the last tuple of a captured table is in a snapshot
	fromSnapshot     bool // the last tuple is in a snapshot, or derives from such a tuple; only kept for a form with events

	emitRow func(at int64, values []any) // see EmitBy; nil: the collector gets the results
	viewers []*packed.Viewer             // by input, after borrow
	answers packed.AnswerViewer
}

// AnswersAtOnce tells the host that the bolt neither holds tuples nor waits, and copies the values that it keeps. Its tuples can therefore share trees and memory.
func (*query) AnswersAtOnce() {}

// Operators implements probe.Inspected.
func (q *query) Operators() []stats.Operator { return q.flow.Operators() }

// Open implements gstorm.Opener.
func (q *query) Open(_ context.Context, task *gstorm.TaskContext) error {
	if len(task.Sources) != max(len(q.stage.Inputs), 1) {
		return fmt.Errorf("it has %d inputs, and its query reads %d tables", len(task.Sources), len(q.stage.Inputs))
	}
	q.sources, q.context = task.Sources[:len(q.stage.Inputs)], task
	q.numbers.open(q.stage.Inputs, task.Logger)
	q.offsets.open(q, task.Logger)
	for i, in := range q.stage.Inputs {
		var places []int
		for _, field := range inputFields(in) {
			places = append(places, q.sources[i].Fields.Index(field))
		}
		q.captured = append(q.captured, captured.FieldsOf(q.sources[i].Fields))
		q.rounding = append(q.rounding, captured.Rounding{})
		if in.Table != nil && q.captured[i].MarksSnapshots() {
			q.rounding[i] = captured.NewRounding(in.Table, task.Logger)
		}
		q.places, q.keyPlaces = append(q.places, places), append(q.keyPlaces, requiredKeyPlace(in, q.captured[i].IsReloaded()))
		q.typed = append(q.typed, typed.NewConverter(inputFields(in), q.checkedTypes(in, q.sources[i].Types), nil, true))
		q.plain = append(q.plain, q.isPlain(i))
	}
	return nil
}

// isPlain reports whether the flow can take the values of an input's tuples directly, without a copy, a conversion or a check.
func (q *query) isPlain(input int) bool {
	in := q.stage.Inputs[input]
	isWatched := q.numbers.columns != nil || q.offsets.places != nil
	hasOrigin := q.form.IsEvents() || q.captured[input].MarksSnapshots()
	hasChanges := in.Table != nil && in.Table.Changes
	hasLayoutOfRow := slices.Equal(q.sources[input].Fields, inputFields(in))
	needsConversion := q.typed[input] != nil || hasChanges
	needsInspection := isWatched || hasOrigin
	return hasLayoutOfRow && !needsConversion && !needsInspection
}

// checkedTypes returns those of an input's types whose columns the query reads. Other columns are not decoded from blocks, so they must
// not fail a single tuple either.
func (q *query) checkedTypes(in planner.Input, types gstorm.Types) gstorm.Types {
	checked := maps.Clone(types)
	for column, name := range inputFields(in) {
		if in.Table != nil && !q.decodes(in, column) {
			delete(checked, name)
		}
	}
	return checked
}

// decodes reports whether the query needs the value at a place of inputFields. in has a Table.
func (q *query) decodes(in planner.Input, column int) bool {
	isOperation := in.Table.Changes && column == len(inputFields(in))-1
	return isOperation || q.plan.Reads(in.Table, column)
}

// EmitBy has the query pass its results to a function that keeps nothing of them. They can then share memory with the tuples, and with each other.
func (q *query) EmitBy(emit func(at int64, values []any)) {
	q.emitRow = emit
	q.borrow()
}

// borrow lets results share memory with the tuples.
func (q *query) borrow() {
	q.exporter.Reuse, q.viewers = true, make([]*packed.Viewer, len(q.sources))
	q.flow.Borrow()
	for i, in := range q.stage.Inputs {
		if in.Table == nil {
			q.viewers[i] = packed.NewViewer([]bool{true, true})
			continue
		}
		wanted := make([]bool, len(q.sources[i].Fields))
		for column, place := range q.places[i] {
			if place >= 0 && q.decodes(in, column) {
				wanted[place] = true
			}
		}
		q.captured[i].Want(wanted)
		q.viewers[i] = packed.NewViewer(wanted)
	}
}

// decode returns the values of a tuple of an input, which are valid until the next call.
func (q *query) decode(input int, t *gstorm.Tuple) ([]any, error) {
	if t.Values == nil && t.Packed != nil && q.viewers != nil && q.viewers[input] != nil {
		if q.stage.Inputs[input].Table == nil {
			if values := q.answers.Values(t.Packed); values != nil {
				return values, nil
			}
		}
		if values, ok := q.viewers[input].Values(t.Packed); ok {
			return values, nil
		}
	}
	return t.Decode()
}

// inputOf returns the number of a tuple's input; -1: it is none of the query's.
func (q *query) inputOf(t *gstorm.Tuple) int {
	if t.Source != q.source {
		q.source = t.Source
		q.input = slices.IndexFunc(q.sources, func(s gstorm.Source) bool { return s.Component == t.Source.Component && s.Stream == t.Source.Stream })
	}
	return q.input
}

// read returns the change of a tuple, which is valid until the next call; nil without an error: the query skips the tuple.
func (q *query) read(input int, t *gstorm.Tuple) ([]operator.Change, error) {
	values, err := q.decode(input, t)
	if err != nil {
		return nil, err
	}
	if q.plain[input] && len(values) == len(q.places[input]) {
		q.fromSnapshot, q.whole[0] = false, operator.Change{Row: values, Sign: 1}
		return q.whole[:], nil
	}
	change := &q.change[0]
	change.Row, change.Sign = change.Row[:0], 1
	for _, place := range q.places[input] {
		var v any
		if place >= 0 && place < len(values) {
			v = values[place]
		}
		change.Row = append(change.Row, v)
	}
	reload := q.captured[input].ReloadOperation(values)
	if q.skipsReloaded(input, reload) {
		return nil, nil
	}
	if q.numbers.columns != nil {
		q.numbers.note(input, &q.stage.Inputs[input], change.Row)
	}
	q.rounding[input].Note(change.Row)
	isOutdated := q.noteOrigin(input, values, change.Row)
	if converter := q.typed[input]; converter != nil { // it refuses more than the cast to a column does
		if err := converter.Values(change.Row); err != nil {
			return nil, badtuple.Mark(err)
		}
	}
	if q.offsets.places != nil {
		q.offsets.note(input, &q.stage.Inputs[input], change.Row)
	}
	q.applyReload(input, reload, change)
	if table := q.stage.Inputs[input].Table; table != nil && table.Changes {
		var reloadStep []any
		operation := packed.Portable(change.Row[len(change.Row)-1])
		switch q.isReloadedRow = operation == rowkind.Reloaded; operation {
		case nil, "", "insert", "update", "upsert":
			q.noteUnknownValues(input, change.Row)
		case rowkind.Schema:
			return nil, nil
		case rowkind.Reloaded:
			reloadStep, q.inSnapshot = []any{operator.Reloaded}, true
		case rowkind.MarkRows:
			change.Sign, reloadStep = 0, []any{operator.Mark}
			q.warnOfNetChanges(input, values)
		case rowkind.SweepRows:
			change.Sign, reloadStep = 0, []any{operator.Sweep}
		case "delete":
			change.Sign = -1
		case "truncate":
			if partition, _ := t.Value(rowkind.TruncatedPartition); partition != nil { // other sources lack the field
				return nil, badtuple.Mark(fmt.Errorf("only the partition %v of %s was truncated, and it is unknown which rows it had, "+
					"so the query still has them: start with --resnapshot for its table, and use DELETE in future", partition, table.Name.Text))
			}
			change.Sign = 0
		default:
			return nil, badtuple.Mark(fmt.Errorf("its operation is %.20q, and not insert, update or delete: convert it with map before table", fmt.Sprint(operation)))
		}
		if place := q.keyPlaces[input]; place >= 0 && change.Sign != 0 && change.Row[place] == nil {
			return nil, badtuple.Mark(fmt.Errorf("its key %s is null or missing, so it would replace all other such rows", table.Key[0].Text))
		}
		columns := func() []string { return inputFields(q.stage.Inputs[input]) }
		change.Row[len(change.Row)-1] = q.captured[input].Unchanged(values, columns, isOutdated)
		if reloadStep != nil {
			change.Row[len(change.Row)-1] = reloadStep
		}
	}
	return q.change[:], nil
}

// requiredKeyPlace returns where the rows of a table have its primary key, if that is one column and can't be null; otherwise -1.
func requiredKeyPlace(in planner.Input, isReloaded bool) int {
	if in.Table == nil || len(in.Table.Key) != 1 {
		return -1
	}
	key := in.Table.Key[0].Text
	if !isReloaded && !slices.ContainsFunc(in.Table.Columns, func(c syntax.Column) bool { return c.NotNull && c.Name.Text == key }) {
		return -1
	}
	return slices.Index(inputFields(in), key)
}

// clock returns the processing time, or 0 if rows do not depend on it.
func (q *query) clock() int64 {
	if q.plan.Ticks || q.plan.ReadsClock {
		return q.now()
	}
	return 0
}

// push passes a tuple to the flow.
func (q *query) push(t *gstorm.Tuple, mark int64) (result []operator.Change, isLate bool, err error) {
	input := q.inputOf(t)
	if input < 0 {
		return nil, false, nil
	}
	changes, err := q.read(input, t)
	if changes == nil {
		return nil, false, q.unlessReloadedDelete(t, err)
	}
	q.plan.Context.Budget.Renew()
	result, isLate, err = q.flow.Push(input, changes, q.clock(), mark)
	return result, isLate, q.badTuple(t, err)
}

// badTuple marks the error of a tuple, which may be nil. If it begins with a value of the tuple, the columns with that value are named.
// Expressions do not track where their values come from, because that would slow down every row.
func (q *query) badTuple(t *gstorm.Tuple, err error) error {
	if err = q.unlessReloadedDelete(t, err); err == nil {
		return nil
	}
	input := q.inputOf(t)
	if input < 0 || q.stage.Inputs[input].Table == nil {
		return badtuple.Mark(err)
	}
	values, _ := t.Decode() // a damaged tuple has none
	var columns []string
	for _, place := range q.places[input] {
		if place >= 0 && place < len(values) && isAbout(err, values[place]) {
			columns = append(columns, t.Source.Fields[place])
		}
	}
	if columns != nil {
		err = fmt.Errorf("column %s: %w", strings.Join(columns, " or "), err)
	}
	return badtuple.Mark(err)
}

// isAbout reports whether an error has the form "VALUE is ..." or "VALUE can't ...".
func isAbout(err error, v any) (is bool) {
	_ = value.Catch(func() { // a value that can't be read is in no message
		rest, begins := strings.CutPrefix(err.Error(), value.Show(value.Import(v)))
		is = begins && (strings.HasPrefix(rest, " is ") || strings.HasPrefix(rest, " can't "))
	})
	return is
}

// Execute implements gstorm.Bolt.
func (q *query) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	result, _, err := q.push(t, operator.Beginning)
	for _, change := range result {
		if q.emitRow != nil {
			q.emitRow(0, q.exported(change.Row))
		} else {
			out.Emit(q.exported(change.Row)...)
		}
	}
	return err
}

// stateless is the bolt of a stage without state, which can also take the rows of blocks without a call for each.
type stateless struct {
	*query
	pipeline *pipeline.Pipeline // nil: the stage can't run as a pipeline
	tuple    gstorm.Tuple       // for Read
}

// EmitBy calls query.EmitBy, and creates the pipeline.
func (s *stateless) EmitBy(emit func(at int64, values []any)) {
	s.query.EmitBy(emit)
	if !s.plan.Ticks && !s.plan.ReadsClock {
		s.pipeline = pipeline.New(s.stage.Root, s.plan.Context, s)
	}
}

// MapRows runs rows through the pipeline, as pipeline.Pipeline.Run describes. Without a pipeline it takes no row.
func (s *stateless) MapRows(source *gstorm.Source, rows *packed.Rows, most int, results *packed.Block) (n int, filtered []int) {
	s.tuple.Source = source
	if s.pipeline == nil || s.inputOf(&s.tuple) != 0 {
		return 0, nil
	}
	return s.pipeline.Run(rows, most, results)
}

// Read implements pipeline.Codec.
func (s *stateless) Read(row []byte) value.Row {
	if s.plain[0] {
		if values, ok := s.viewers[0].Values(row); ok {
			return values
		}
		return nil
	}
	s.tuple = gstorm.Tuple{Source: s.tuple.Source, Packed: row}
	changes, err := s.read(0, &s.tuple)
	if err != nil || changes == nil || changes[0].Sign != 1 {
		return nil
	}
	return changes[0].Row
}

// Write implements pipeline.Codec.
func (s *stateless) Write(result value.Row, to *packed.Block) bool {
	if s.stage.Call == nil || s.fromSnapshot || s.call.needsFormat1() {
		return to.Add(s.exported(result)) == nil
	}
	arguments := result[planner.CallArguments:]
	if slices.ContainsFunc(arguments, needsExport) {
		s.values = s.exporter.Append(s.values[:0], arguments)
		arguments = s.values
	}
	return to.AddCall(arguments, result[planner.CallRow].(string)) == nil
}

func needsExport(v any) bool {
	switch v.(type) {
	case int64, string:
		return false
	}
	return true
}

// exported returns the values of a result, which are valid until the next call.
func (q *query) exported(row value.Row, more ...any) []any {
	if q.stage.Call != nil {
		q.values = q.exporter.Append(q.values[:0], row[:planner.CallArguments+len(q.stage.Arguments)])
		if q.call.needsFormat1() {
			q.values[planner.CallRow] = q.stage.InFormat1(q.values[planner.CallRow].(string))
		}
		if q.fromSnapshot {
			q.values[planner.CallRow] = fmt.Sprint(callrow.SnapshotMark, q.values[planner.CallRow])
		}
		return q.call.of(q.values, q.exporter.Reuse)
	}
	q.values = append(q.exporter.Append(q.values[:0], row), more...)
	return q.values
}

// now returns the processing time in microseconds. Windows go by milliseconds.
// A harness starts at the next midnight by default. While its clock stands there, now returns the system's time, on which released tests of SQL rely.
func (q *query) now() int64 {
	const day = 24 * time.Hour
	now := q.context.Now()
	if isMidnight := now.UnixMilli()%day.Milliseconds() == 0; isMidnight && !q.isOfFlow && now.Equal(time.Now().Truncate(day).Add(day)) {
		now = time.Now()
	}
	return now.UnixMilli() * value.Millisecond
}
