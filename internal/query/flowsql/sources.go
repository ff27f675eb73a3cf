package flowsql

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/dbtable"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/tables"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/query/job"
	"github.com/gstorm/gstorm/internal/query/reloaded"
	"github.com/gstorm/gstorm/internal/query/sample"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/value/rowkind"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// DeclaredKey returns the key of a component that a flow has declared as a table; nil: it is none.
func DeclaredKey(t *gstorm.Topology, id string) []string {
	for _, s := range t.Tables {
		if s.Op == "table" && s.Options["declares"] == true && t.Tables[s.From[0]].Component == id {
			return s.Fields
		}
	}
	return nil
}

// PrepareSources gives each built-in spout that is read as a table the options by which it emits all rows, and all their changes.
// It is called before Compile, and returns the problems with those options.
func PrepareSources(t *gstorm.Topology, builtins gstorm.Builtins) (problems gstorm.Problems) {
	t.Tables = slices.Clone(t.Tables)
	for _, s := range t.Tables {
		if s.Op != "table" {
			continue
		}
		stream := &t.Tables[s.From[0]]
		c := t.Component(stream.Component)
		if c == nil || c.Kind != gstorm.SpoutKind || c.Implementation.Type != gstorm.BuiltinImplementation {
			continue
		}
		options := merged(c.Implementation.Options, nil)
		if c.Implementation.Options = options; c.Implementation.Name == "kafka" {
			setDefault(options, "start", "earliest")
		}
		problems = append(problems, takeCatalogTypes(c)...)
		switch {
		case options["envelope"] != nil:
			problems = append(problems, checkOperationColumn(c, "change_fields")...)
			addNames(options, "change_fields", rowkind.Operation, rowkind.SnapshotRow, rowkind.UnchangedColumns)
		case trait.OfSpout(c.Implementation.Name).Has(trait.Captures):
			problems = append(problems, checkOperationColumn(c, "metadata")...)
			setDefault(options, "start", "first") // a table has the rows that were there before, too
			addNames(options, "metadata", rowkind.Operation, rowkind.TruncatedPartition, rowkind.SnapshotRow, rowkind.UnchangedColumns, rowkind.ServerTime)
		case c.Implementation.Name == "kafka" && (len(s.Fields) == 1 || options["key_format"] == "json"):
			stream.Component = readTombstones(t, c, s.Fields, builtins)
			continue
		default:
			prepareRecords(t, c, s.Fields, builtins)
			problems = append(problems, warnOfLog(t, c, &s)...)
			continue
		}
		setDefault(options, "primary_key", []string(s.Fields))
		c.Config = gstorm.Config{gstorm.TimeOptional: true}.Merge(c.Config) // a delete has only its key
	}
	return problems
}

// takeCatalogTypes gives a spout of a database that declares no types those of the catalog, and without the option fields all columns.
func takeCatalogTypes(spout *gstorm.Component) gstorm.Problems {
	options := spout.Implementation.Options
	asksForTypes := options[gstorm.TypesOption] == nil || options[gstorm.TypesOption] == true
	if !asksForTypes || len(spout.Outputs) > 0 || !dbtable.Applies(&spout.Implementation) {
		return nil
	}
	found, err := dbtable.Find(spout.ID, &spout.Implementation)
	if err != nil {
		options[gstorm.TypesOption] = false // so that another table of this spout does not ask again
		return gstorm.Problems{{Severity: gstorm.Error, At: spout.At, Message: "table: " + err.Error(), Hint: "to do without the database, give the spout the option types"}}
	}
	if options["fields"] == nil {
		metadata := plan.Names(options["metadata"])
		options["fields"] = slices.DeleteFunc(slices.Clone([]string(found.Columns)), func(column string) bool { return slices.Contains(metadata, column) })
	}
	types := map[string]any{}
	for _, field := range plan.Names(options["fields"]) {
		column := found.Columns.Index(field)
		if column < 0 {
			column = slices.IndexFunc(found.Columns, func(name string) bool { return strings.EqualFold(name, field) })
		}
		if column < 0 && trait.OfSpout(spout.Implementation.Name).Has(trait.Captures) { // it would stop, after the plan has given up the field's state
			options[gstorm.TypesOption] = false
			return gstorm.Problems{{
				Severity: gstorm.Error, At: spout.At, Message: fmt.Sprintf("table: the option fields of %s has %s, and its table has no such column that is captured", spout.ID, field),
				Hint: "if a migration has renamed or dropped it, adapt the job; if one adds it, run that first. Generated columns are not captured",
			}}
		}
		if types[field] = "ANY"; column >= 0 { // the spout knows what a missing one means
			types[field] = found.TypeInFlows(found.Columns[column])
		}
	}
	options[gstorm.TypesOption], spout.KeepsTypes = types, true
	if trait.OfSpout(spout.Implementation.Name).Has(trait.Captures) {
		options[dbtable.Option] = true
	}
	return nil
}

// checkOperationColumn refuses a column of a database that the field operation would replace. option lists the spout's fields that are no columns.
func checkOperationColumn(spout *gstorm.Component, option string) gstorm.Problems {
	options := spout.Implementation.Options
	_, isTyped := typed.InOption(options[gstorm.TypesOption])[rowkind.Operation]
	isDeclared := isTyped || slices.Contains(plan.Names(options["fields"]), rowkind.Operation)
	if !isDeclared || slices.Contains(plan.Names(options[option]), rowkind.Operation) {
		return nil
	}
	return gstorm.Problems{{
		Severity: gstorm.Error, At: spout.At,
		Message: fmt.Sprintf("table: the column operation of %s can't be a field, because that field marks the deletes of a table", spout.ID),
		Hint:    "leave it out of the option fields, or read the spout without types and give the column another name with map before table",
	}}
}

func setDefault(options map[string]any, name string, value any) {
	if options[name] == nil {
		options[name] = value
	}
}

// addNames adds names to an option that is a list, unless it has them.
func addNames(options map[string]any, option string, names ...string) {
	all := slices.Clone(plan.Names(options[option]))
	for _, name := range names {
		if !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	options[option] = all
}

// fieldsOf returns the fields of a built-in spout with its current options; nil: these are invalid.
func fieldsOf(t *gstorm.Topology, spout *gstorm.Component, builtins gstorm.Builtins) gstorm.Fields {
	alone := *t
	alone.Components = []gstorm.Component{*spout}
	alone.SettleBuiltins(builtins) // validation reports its mistakes
	spout.Implementation.Options, spout.KeepsTypes = merged(alone.Components[0].Implementation.Options, nil), alone.Components[0].KeepsTypes
	return alone.Components[0].Outputs[gstorm.DefaultStream].Fields
}

// readOperation has a spout read the operation of its records, also if its fields do not name it. Otherwise a delete would be a row of nulls.
func readOperation(t *gstorm.Topology, spout *gstorm.Component, builtins gstorm.Builtins) {
	fields, impl := fieldsOf(t, spout, builtins), &spout.Implementation
	mayHaveIt := impl.Name == "json_lines" || impl.Options["format"] == "json"
	if impl.Name == "csv" {
		found, err := sample.Look(fmt.Sprint(impl.Options["path"]), "csv")
		mayHaveIt = err == nil && slices.Contains(found.Fields, rowkind.Operation)
	}
	if mayHaveIt && impl.Options["fields"] != nil && len(spout.Outputs) == 0 && !fields.Contains(rowkind.Operation) {
		addNames(impl.Options, "fields", rowkind.Operation)
	}
}

// prepareRecords has a spout read the operations of its records, and load its table again by difference if it can.
func prepareRecords(t *gstorm.Topology, spout *gstorm.Component, key gstorm.Fields, builtins gstorm.Builtins) {
	impl := &spout.Implementation
	if len(key) > 0 && isOnlyTable(t, spout, key) && tables.PollsByDefault(impl.Name, impl.Options) {
		impl.Options["once"] = true // new rows alone would leave the table stale
	}
	reloads := len(key) > 0 && isOnlyTable(t, spout, key) && reloaded.Applies(impl.Name, impl.Options)
	own := map[string]any{}
	for _, name := range []string{history.ReloadOption, history.ReloadEveryOption} { // they are invalid until the spout has its key
		if value, has := impl.Options[name]; has {
			own[name] = value
			delete(impl.Options, name)
		}
	}
	readOperation(t, spout, builtins)
	if reloads && containsAll(fieldsOf(t, spout, builtins), key) {
		own[history.ReloadKeyOption] = []string(key)
	}
	isKeyedLog := len(key) > 0 && !reloads && reloaded.IsLog(impl.Name, impl.Options)
	if isKeyedLog && slices.Contains(history.LogReaders, impl.Name) {
		impl.Options[history.LogKeyOption] = []string(key)
	}
	maps.Copy(impl.Options, own)
}

// warnOfLog names a step table whose files may be whole exports.
func warnOfLog(t *gstorm.Topology, spout *gstorm.Component, step *gstorm.TableStep) gstorm.Problems {
	impl := &spout.Implementation
	mayBeExports := len(step.Fields) > 0 && reloaded.MayBeExports(impl.Name, impl.Options) && isOnlyTable(t, spout, step.Fields)
	if hasDeletes := spout.Outputs[gstorm.DefaultStream].Fields.Contains(rowkind.Operation); !mayBeExports || hasDeletes {
		return nil
	}
	message, hint := reloaded.LogWarning(spout.ID)
	return gstorm.Problems{{Severity: gstorm.Warning, At: step.At, Message: message, Hint: hint}}
}

// isOnlyTable reports whether all consumers of a spout read it as a table with a key. Steps that read it as events would get the changes of a reload too.
func isOnlyTable(t *gstorm.Topology, spout *gstorm.Component, key gstorm.Fields) bool {
	readsEvents := func(s gstorm.TableStep) bool {
		fromSpout := slices.ContainsFunc(s.From, func(from int) bool { return t.Tables[from].Op == "stream" && t.Tables[from].Component == spout.ID })
		return fromSpout && (s.Op != "table" || !slices.Equal(s.Fields, key))
	}
	subscribes := func(c gstorm.Component) bool {
		return slices.ContainsFunc(c.Inputs, func(in gstorm.Input) bool { return in.From == spout.ID && in.StreamID() == gstorm.DefaultStream })
	}
	return len(spout.Outputs) == 0 && !slices.ContainsFunc(t.Tables, readsEvents) && !slices.ContainsFunc(t.Components, subscribes)
}

// spoutBefore returns the spout whose tuples a bolt gets through steps of a flow; nil: there is none.
func spoutBefore(t *gstorm.Topology, bolt string) *gstorm.Component {
	c := t.Component(bolt)
	for c != nil && len(c.Steps)+len(c.Fused) > 0 && len(c.Inputs) == 1 && c.Config[gstorm.States] == nil {
		c = t.Component(c.Inputs[0].From)
	}
	if c == nil || c.ID == bolt || c.Kind != gstorm.SpoutKind {
		return nil
	}
	return c
}

// spoutWithDeletes returns the ID of spoutBefore, if that is known to have deletes; otherwise "".
func spoutWithDeletes(t *gstorm.Topology, bolt string) string {
	c := spoutBefore(t, bolt)
	if c == nil {
		return ""
	}
	impl := &c.Implementation
	hasDeletes := impl.Options["envelope"] != nil || trait.OfSpout(impl.Name).Has(trait.Captures)
	if format := map[string]string{"json_lines": "json", "csv": "csv"}[impl.Name]; format != "" && !hasDeletes {
		found, err := sample.Look(fmt.Sprint(impl.Options["path"]), format)
		hasDeletes = err == nil && slices.Contains(found.Fields, rowkind.Operation)
	}
	if !hasDeletes {
		return ""
	}
	return c.ID
}

// readTombstones adds a bolt that makes changes of the messages of a spout kafka, and returns its ID. A tombstone deletes the row with its key.
func readTombstones(t *gstorm.Topology, spout *gstorm.Component, key gstorm.Fields, builtins gstorm.Builtins) string {
	id := spout.ID + ".upserts"
	if t.Component(id) != nil {
		return id
	}
	fields := fieldsOf(t, spout, builtins)
	options := spout.Implementation.Options
	if !containsAll(fields, key) || fields.Contains(rowkind.Operation) {
		return spout.ID
	}
	addNames(options, "metadata", "key", "tombstone")
	spout.Config = gstorm.Config{gstorm.TimeOptional: true}.Merge(spout.Config)
	types := typed.InOption(options[gstorm.TypesOption])
	var columns, items []string
	for _, field := range fields {
		item, kind := syntax.Quote(field), cmp.Or(types[field], "ANY")
		if field != "key" && field != "tombstone" {
			columns = append(columns, item+" "+kind)
		}
		if ofMessage := "m.`key`"; key.Contains(field) {
			if options["key_format"] == "json" {
				ofMessage += "." + item
			}
			item = fmt.Sprintf("CASE WHEN tombstone THEN CAST(%s AS %s) ELSE %s END AS %[3]s", ofMessage, kind, item)
		}
		items = append(items, item)
	}
	statements := []string{
		"CREATE TABLE m (" + strings.Join(append(columns, "`key` ANY", "tombstone BOOLEAN"), ", ") + ")",
		"SELECT " + strings.Join(items, ", ") + ", CASE WHEN tombstone THEN 'delete' ELSE 'update' END AS operation FROM m",
	}
	t.Components = append(t.Components, gstorm.Component{
		ID: id, Kind: gstorm.BoltKind, Parallelism: 1, At: spout.At, Inputs: []gstorm.Input{inOrder(spout.ID, nil)},
		Implementation: gstorm.Implementation{Type: gstorm.BuiltinImplementation, Name: job.Builtin, Options: map[string]any{"sql": statements}},
	})
	return id
}
