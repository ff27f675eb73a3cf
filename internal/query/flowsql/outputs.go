package flowsql

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/tables"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/query/changeform"
	"github.com/gstorm/gstorm/internal/query/flowtarget"
	"github.com/gstorm/gstorm/internal/query/job"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/rowkind"
	"github.com/gstorm/gstorm/internal/value/trait"
)

const target = flowtarget.Name

const viewBuiltin = "materialize"

// output compiles the script of an output.
func (c *script) output(s *gstorm.TableStep) *job.Job {
	c.generate(s, "SET 'types' = 'true'")
	if tasks := c.tasks(); tasks > 0 && s.Op != "changes" { // several tasks would not know which changes a snapshot has caused
		c.generate(s, "SET 'parallelism.default' = '%d'", tasks)
	}
	if s.Op == "script" {
		c.alias(s)
		c.add(job.Origin{At: s.At}, fmt.Sprint(s.Options["text"]))
		return c.compile()
	}
	in := c.relation(s.From[0])
	if in.updating && s.Op != "changes" && in.fields().Contains(rowkind.Operation) {
		fail(s, "the changes of a table get the field operation, so its own field of that name needs another one: rename it with map")
	}
	switch s.Op {
	case "to":
		return c.toSink(s, in)
	case "view":
		return c.toView(s, in)
	case "count":
		return inForm(c.emit(s, s.ID, in), changeform.Counts)
	case "changes":
		if !in.updating {
			fail(s, "changes needs a table, and this flow has events: leave the step out, or begin with table")
		}
		if in.key == nil {
			c.warn(s, "this table has no known key, so changes has a delete and an insert for each update: group by the fields that identify a row first")
		}
		if s.Options["initial"] == true {
			return inForm(c.emit(s, s.ID, in), changeform.AllChanges)
		}
		return inForm(c.emit(s, s.ID, in), changeform.Changes)
	}
	if in.updating {
		fail(s, "%s takes events, and this flow is a table, whose rows can change: aggregate it without a window, or put the step changes first", s.Options["step"])
	}
	return c.emit(s, s.ID, in)
}

// tasks returns the highest parallelism that a step asks for; 0: none does.
func (c *script) tasks() (most int) {
	for _, index := range c.used {
		most = max(most, c.steps[index].Tasks)
	}
	return most
}

// emit compiles the script with a bolt of an ID that emits a relation.
func (c *script) emit(s *gstorm.TableStep, id string, in *relation) *job.Job {
	key := in.key
	if !in.updating {
		key = nil
	}
	return c.insert(s, id, in, key, map[string]any{"connector": "blackhole"})
}

// insert is emit with the sink of a table that has a primary key and options.
func (c *script) insert(s *gstorm.TableStep, id string, in *relation, key []string, options map[string]any) *job.Job {
	declaration := "CREATE TABLE " + syntax.Quote(target)
	if len(key) > 0 {
		declaration += " (" + columnsOfTarget(in, options) + "PRIMARY KEY (" + syntax.QuoteAll(key) + "))"
	}
	c.add(job.Origin{At: s.At, Step: s.Op, Options: options, HasOneRow: key != nil && len(key) == 0 && isFile(options)}, declaration+" WITH ()")
	last := &c.steps[s.From[0]]
	origin := job.Origin{At: cmp.Or(last.At, s.At), Step: last.Op, ID: id, KeepsVersions: s.Op == "changes"}
	c.add(origin, "INSERT INTO "+syntax.Quote(target)+" SELECT * FROM "+in.name+" "+in.order)
	return c.compile()
}

// columnsOfTarget returns the declarations of the columns of a database's table, each with a comma; "" for another target. They convert nothing.
// With them the query keeps a row with a null key from the sink, which would refuse its insert and again its delete.
func columnsOfTarget(in *relation, options map[string]any) (declarations string) {
	if !isDatabase(options) {
		return ""
	}
	for _, name := range in.fields() {
		declarations += syntax.Quote(name) + " ANY, "
	}
	return declarations
}

func inForm(compiled *job.Job, form changeform.Form) *job.Job {
	for _, c := range compiled.Components {
		if c.Implementation.Name == job.Builtin {
			c.Implementation.Options[changeform.Option] = string(form)
		}
	}
	return compiled
}

// toView compiles a table that no step follows. It is a view, if its rows have a key.
func (c *script) toView(s *gstorm.TableStep, in *relation) *job.Job {
	if in.key == nil || !in.updating {
		return c.emit(s, s.ID, in)
	}
	compiled := c.emit(s, s.ID+".sql", in)
	view := gstorm.Component{ID: s.ID, Kind: gstorm.BoltKind, Parallelism: 1, At: s.At, Inputs: []gstorm.Input{inOrder(s.ID+".sql", in.key)}}
	view.Implementation = gstorm.Implementation{Type: gstorm.BuiltinImplementation, Name: viewBuiltin, Options: viewOptions(in.key, true)}
	compiled.Components = append(compiled.Components, view)
	return compiled
}

func viewOptions(key []string, updating bool) map[string]any {
	if len(key) == 0 {
		return map[string]any{"changes": updating}
	}
	return map[string]any{"key": key, "changes": updating}
}

// inOrder returns a subscription under which the changes of each key stay in order.
func inOrder(from string, key []string) gstorm.Input {
	if len(key) == 0 {
		return gstorm.Input{From: from, Grouping: gstorm.Global}
	}
	return gstorm.Input{From: from, Grouping: gstorm.FieldsGrouping, Fields: key}
}

// toSink compiles the query before a bolt. A built-in sink gets the options that it would have as a table of SQL with the relation's key.
func (c *script) toSink(s *gstorm.TableStep, in *relation) *job.Job {
	sink := c.topology.Component(fmt.Sprint(s.Options["sink"]))
	impl := &sink.Implementation
	key, options := in.key, tableOptions(impl)
	if !in.updating && options["replace"] == nil {
		return c.emit(s, s.ID, in)
	}
	if own := declaredKey(sink, in.fields()); own != nil {
		need(s, in, own...)
		key = own
	}
	checkKey(s, sink, key, in.lostKey, options)
	checkDecimals(s, in, options)
	if i := slices.IndexFunc(key, func(name string) bool { return slices.Contains(in.optional, name) }); i >= 0 && isDatabase(options) {
		c.warn(s, "%s is in the key of %q, and is null for a row without a partner in the join, which would be a dead letter: give it a default with map first", key[i], sink.ID)
	}
	compiled := c.insert(s, s.ID, in, key, options)
	input := inOrder(s.ID, key)
	isSink := func(made gstorm.Component) bool { return made.ID == target || made.ID == target+".sink" }
	if i := slices.IndexFunc(compiled.Components, isSink); i >= 0 {
		made := &compiled.Components[i]
		if made.Implementation.Name != impl.Name || sink.TaskCount() == 1 || made.Inputs[0].From != s.ID {
			input = made.Inputs[0]
		}
		impl.Name, impl.Options = made.Implementation.Name, made.Implementation.Options
		compiled.Components = slices.Delete(compiled.Components, i, i+1)
	} else if impl.Name == viewBuiltin {
		impl.Options = merged(impl.Options, viewOptions(key, true))
	}
	sink.Inputs = slices.Clone(sink.Inputs)
	for i, own := range sink.Inputs {
		if own.From == s.ID && (own.Grouping == gstorm.Shuffle || input.From != s.ID) {
			sink.Inputs[i], sink.Inputs[i].At = input, own.At
		}
	}
	return compiled
}

// tableOptions returns the options of a table of SQL for a bolt. The connector is blackhole if the bolt needs no more than the changes.
func tableOptions(impl *gstorm.Implementation) map[string]any {
	options := merged(impl.Options, map[string]any{"connector": impl.Name})
	switch {
	case impl.Type != gstorm.BuiltinImplementation:
	case trait.OfBolt(impl.Name).Has(trait.Upserts), impl.Name == "redis", impl.Name == "parquet":
		return options
	case impl.Name == "file" && options["replace"] != nil:
		return merged(options, map[string]any{"connector": "filesystem"})
	case impl.Name == "kafka" && options["tombstone"] == nil:
		if options["connector"] = "upsert-kafka"; options["key"] != nil {
			options["key.format"] = "raw"
		}
		return options
	}
	return map[string]any{"connector": "blackhole"}
}

func isDatabase(options map[string]any) bool {
	return trait.OfBolt(fmt.Sprint(options["connector"])).Has(trait.Upserts)
}

func isFile(options map[string]any) bool {
	return options["connector"] == "filesystem" || options["connector"] == "parquet"
}

// declaredKey returns the fields by which the user has a sink replace rows; nil: there are none.
func declaredKey(sink *gstorm.Component, fields []string) []string {
	if key, isKeyed := tables.SinkKey(sink); isKeyed {
		return key
	}
	switch impl := &sink.Implementation; impl.Name {
	case "kafka":
		return plan.Names(impl.Options["key"])
	case "redis":
		return job.RedisKey(impl.Options, fields)
	}
	return nil
}

// checkDecimals fails if a sink writes Parquet, and a decimal has no scale, as a sum has none.
func checkDecimals(s *gstorm.TableStep, in *relation, options map[string]any) {
	if options["connector"] != "parquet" || options["columns"] != nil {
		return
	}
	var columns, unscaled []string
	for _, c := range in.columns {
		kind := typed.Text(c.Type)
		if c.Type.Kind == value.Exact && c.Type.Precision == 0 {
			kind, unscaled = "DECIMAL(38, 2)", append(unscaled, c.Name)
		}
		columns = append(columns, c.Name+" "+kind)
	}
	if unscaled != nil {
		fail(s, "Parquet needs the scale of %s: give the sink the option columns, such as %q", strings.Join(unscaled, " and "), strings.Join(columns, ", "))
	}
}

// checkKey fails if a sink replaces rows, and the table has no fields that identify them.
func checkKey(s *gstorm.TableStep, sink *gstorm.Component, key, lostKey []string, options map[string]any) {
	isView := sink.Implementation.Name == viewBuiltin
	appends := options["connector"] == "blackhole" && !isView || options["replace"] == false
	if len(key) > 0 || appends || key != nil && (isView || isFile(options) || options["connector"] == "redis") {
		return
	}
	advice := "keep the fields of the key in all steps, or group by the fields that identify a row"
	if key != nil {
		advice = "it has one row, so add a constant field with each before the aggregate, and group by that"
	} else if trait.OfBolt(sink.Implementation.Name).Has(trait.Upserts) {
		advice = "name the fields that identify a row in the sink's option upsert, or keep the fields of the key in all steps"
	}
	if key == nil && lostKey != nil {
		advice += fmt.Sprintf(". Its key was %s before a step renamed or left out some of that: add a field with each to keep both names. "+
			"For the rows without a partner in a join, use sql with NOT EXISTS", strings.Join(lostKey, ", "))
	} else if key == nil {
		advice += ". There is no key after merge, flat_map, a join in sql, or an outer join on other fields than both keys"
	}
	fail(s, "%q replaces and deletes rows by a key, and this table has none: %s", sink.ID, advice)
}
