package job

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/dbtable"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/query/mentions"
	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// columnType returns the type of the column for a field of a stream. SQL passes a row on as it is, because it may
// be a list, and may have more members than its type names.
func columnType(field value.Type) value.Type {
	if field.Kind == value.Array || field.Kind == value.Map {
		field.Element = new(columnType(field.Inner()))
	}
	if field.Kind == value.Struct {
		return value.Type{}
	}
	return field
}

// declareResult adds the types of a stage's output to its outline. They count as declared if the stage reads a field with a declared type.
func declareResult(outline *gstorm.Outline, columns []value.Field, stage *planner.Stage) {
	if stage.Call != nil {
		columns = argumentsOf(stage)
	}
	types := gstorm.Types{}
	for _, c := range columns {
		if !typed.IsAny(c.Type) {
			types[c.Name] = typed.Text(c.Type)
		}
	}
	if len(types) == 0 {
		return
	}
	result := outline.Outputs[gstorm.DefaultStream]
	result.Inferred = types
	outline.Outputs[gstorm.DefaultStream] = result
	outline.Types = func(inputs []gstorm.Types) map[string]gstorm.Types {
		if !slices.ContainsFunc(inputs, func(declared gstorm.Types) bool { return len(declared) > 0 }) {
			return nil
		}
		return map[string]gstorm.Types{gstorm.DefaultStream: types}
	}
}

// argumentsOf returns the columns of a stage that calls a function. The row, which comes back with the result, has a type so that the next
// stage sees whether this one has read declared types.
func argumentsOf(stage *planner.Stage) []value.Field {
	arguments := value.Type{Kind: value.Struct}
	for i, t := range stage.Arguments {
		arguments.Fields = append(arguments.Fields, value.Field{Name: "_" + strconv.Itoa(i+1), Type: t})
	}
	if len(arguments.Fields) == 0 {
		arguments = value.Type{}
	}
	return []value.Field{{Name: "arguments", Type: arguments}, {Name: "row", Type: value.Text.Type()}}
}

// A query only converts the columns that it reads. A mistyped row would then count for one query and be a dead letter of another, and its
// corrected copy would count twice. So each query of a script checks the declared columns that any of them reads.

// CheckedOption is the option of a bolt sql with the columns that it checks, each after the name of its table.
const CheckedOption = "checked"

// tableRead has the columns of a table that a bolt converts.
type tableRead struct {
	bolt    string
	columns []string
}

func (c *compiler) noteReads(bolt string, stage *planner.Stage, p *planner.Plan) {
	for _, in := range stage.Inputs {
		isChangeFeed := in.Table != nil && in.Table.Changes && !c.isReloaded(in.Table)
		if in.Table == nil || in.Table.Inferred || isChangeFeed {
			continue
		}
		read := tableRead{bolt: bolt}
		for i, column := range in.Table.StoredColumns() {
			if takesAnything := column.Type.Kind == value.Text || column.Type.Kind == value.Any; !takesAnything && p.Reads(in.Table, i) {
				read.columns = append(read.columns, column.Name.Text)
			}
		}
		c.reads[in.Table] = append(c.reads[in.Table], read)
	}
}

// checkCommonColumns sets CheckedOption for the tables whose queries differ in the columns that they read.
func (c *compiler) checkCommonColumns() {
	byName := func(a, b *planner.Table) int { return strings.Compare(a.Name.Text, b.Name.Text) }
	for _, t := range slices.SortedFunc(maps.Keys(c.reads), byName) {
		var all []string
		for _, read := range c.reads[t] {
			all = append(all, read.columns...)
		}
		slices.Sort(all)
		all = slices.Compact(all)
		if !slices.ContainsFunc(c.reads[t], func(read tableRead) bool { return len(read.columns) < len(all) }) {
			continue
		}
		for _, read := range c.reads[t] {
			options := c.component(read.bolt).Implementation.Options
			checked, _ := options[CheckedOption].([]string)
			for _, column := range all {
				checked = append(checked, t.Name.Text, column)
			}
			options[CheckedOption] = checked
		}
	}
}

// checkColumns has a plan check the columns in a value of CheckedOption.
func checkColumns(p *planner.Plan, option []string) {
	for ; len(option) >= 2; option = option[2:] {
		p.Check(option[0], option[1])
	}
}

// A table of a database that declares no columns gets those of the catalog. It gets only the columns that the script names, so a
// migration of another one neither stops the spout nor changes a query whose state is stored.

// completeTable adds the columns of the catalog to a table that the script reads, and for captured changes the primary key. It returns the
// declaration with them; "": the table is as it was written.
func (c *compiler) completeTable(s *syntax.Statement) (declaration string) {
	t := s.Table
	isStored := func(column syntax.Column) bool { return column.Computed == nil && column.Metadata == "" }
	if t.Like != nil || slices.ContainsFunc(t.Columns, isStored) || c.inserts[strings.ToLower(t.Name.Text)] > 0 {
		return ""
	}
	o := optionsOf(t)
	spout := gstorm.Implementation{Name: o.connector(t), Options: o}
	captures := trait.OfSpout(spout.Name).Has(trait.Captures)
	tokens := syntax.Scan(c.text)
	isNamedLater := slices.ContainsFunc(tokens, func(token syntax.Token) bool { return token.At >= s.End && mentions.IsName(token, t.Name.Text) })
	if !isNamedLater && !captures {
		return ""
	}
	if spout.Name == "jdbc" {
		spout.Name = o.jdbc(t)
	}
	if !dbtable.Applies(&spout) {
		return ""
	}
	found, err := dbtable.Find(c.spoutID(t.Name.Text), &spout)
	if err != nil {
		syntax.Fail(t.Name.At, "%v. To do without the database, declare the columns of %s", err, t.Name.Text)
	}
	var key []string
	if captures && t.Key == nil {
		key = found.Key
	}
	needed := key
	if c.env.allColumns {
		needed = found.Columns
	}
	var elements []string
	for _, column := range mentions.Columns(t, found.Columns, needed, tokens) {
		elements = append(elements, syntax.Quote(column)+" "+found.Types[column])
	}
	if len(key) > 0 {
		elements = append(elements, "PRIMARY KEY ("+syntax.QuoteAll(key)+")")
	}
	return c.addElements(s, strings.Join(elements, ", "))
}

// addElements puts columns and a key before the other elements of a CREATE TABLE, and returns its text without the options.
func (c *compiler) addElements(s *syntax.Statement, elements string) string {
	t := s.Table
	head := "CREATE TABLE " + syntax.Quote(t.Name.Text) + " (" + elements
	parsed, err := syntax.Parse(head + ")")
	if err != nil {
		syntax.Fail(t.Name.At, "the columns of %s can't be declared: %v", t.Name.Text, err)
	}
	added := parsed[0].Table
	for i := range added.Columns {
		added.Columns[i].Name.At = t.Name.At
	}
	for i := range added.Key {
		added.Key[i].At = t.Name.At
	}
	if t.Columns = slices.Concat(added.Columns, t.Columns); t.Key == nil {
		t.Key = added.Key
	}
	rest := syntax.Scan(c.text[t.Name.At:t.OptionsAt])
	own := slices.IndexFunc(rest, func(token syntax.Token) bool { return token.Is("(") || token.Is("PARTITIONED") })
	if own < 0 || !rest[own].Is("(") {
		return head + ")"
	}
	return head + ", " + c.plain(t.Name.At+rest[own].End, t.OptionsAt)
}

// typesOf returns the option types for the spout of a table whose columns are those of the catalog.
func typesOf(t *planner.Table) map[string]any {
	types := map[string]any{}
	for _, column := range t.Columns {
		if column.Computed == nil && column.Metadata == "" {
			types[column.Name.Text] = typed.Text(column.Type)
		}
	}
	return types
}

// noteComparedTexts adds those of a plan to Job.compared.
func (c *compiler) noteComparedTexts(p *planner.Plan) {
	for _, text := range p.ComparedTexts {
		if in, isRead := c.sources[text.Table]; isRead {
			c.compared = append(c.compared, comparedField{in.From, text.Column, text.IsOrdered})
		}
	}
}

// comparedField is a planner.ComparedText of a component's tuples.
type comparedField struct {
	component, name string
	isOrdered       bool
}

// NameComparedFields sets dbtable.OrderedOption and dbtable.EquatedOption of the spouts among some components that the job reads.
func (j *Job) NameComparedFields(components []gstorm.Component) {
	for _, field := range j.compared {
		spout := (&gstorm.Topology{Components: components}).Component(field.component)
		if spout == nil || spout.Implementation.Name != "postgres_changes" {
			continue
		}
		options, option := spout.Implementation.Options, dbtable.EquatedOption
		if field.isOrdered {
			option = dbtable.OrderedOption
		}
		if names := plan.Names(options[option]); !slices.Contains(names, field.name) {
			options[option] = append(slices.Clip(names), field.name)
		}
	}
}
