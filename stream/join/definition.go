package join

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/model/late"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// Definition returns the built-in bolt join.
func Definition() catalog.Definition {
	return catalog.Definition{
		Name: "join", Kind: gstorm.BoltKind, Doc: "joins the tuples of several streams by key",
		Traits: trait.Set{trait.Scales},
		Details: "Tuples are processed in order of [event time](docs/concepts/watermarks.md), whichever stream is faster; [joins](docs/guides/joins.md) has examples. " +
			"Subscribe to all streams with the fields grouping on the fields of `on`.",
		Options: []catalog.Option{
			{Name: "on", Type: catalog.Texts, Required: true, Doc: "the key: fields that all streams have. A null equals nothing"},
			{Name: "within", Type: catalog.Seconds, Doc: "join each tuple of the first stream with those of the others whose times differ by no more than this"},
			{Name: "lateness", Type: catalog.Seconds, Doc: "with `within`: the [allowed lateness](docs/concepts/late-rows.md#sessions-and-joins), for which a late tuple still finds its matches"},
			{Name: "table", Type: catalog.Texts, Doc: "instead of `within`: these sides are tables, whose tuples each replace the one before. Each tuple of the other side is joined with what the tables have at its time"},
			{Name: "changes", Type: catalog.Texts, Doc: "those of `table` in which the `operation` `delete` removes the row. Without it, the tables that get this field from change capture"},
			{Name: "kind", Type: catalog.Text, Default: "inner", Choices: []string{"inner", "left"}, Doc: "`left` also emits the tuples of the first stream, or of the one that is not a table, that have no match; the missing fields are null"},
			{Name: "sides", Type: catalog.Texts, Doc: "names of the streams, in the order of the inputs; without it the IDs of their components"},
			{Name: "side_keys", Type: catalog.Truth, Doc: "also emit the fields of `on` for each other side, last, with names such as `payments.id`. In a left join they are null where that side is missing"},
		},
		Streams: []catalog.Stream{
			{Name: "default", Fields: "those of `on`, then the others of each stream; where several streams have a field, it is named by its side, such as `orders_at`",
				Doc: "one tuple for each combination"},
			{Name: late.Stream, Fields: "`side`, and `tuple` with the fields by name", Doc: "late tuples"},
		},
		Promise: "Tuples are acked when the bolt has them, and kept as [state](docs/concepts/state.md) as long as they can still match. Results are retried until they are acked. " +
			"If a worker crashes, its tuples are lost, unless checkpoints are on (`gstorm run --state`, or any cluster): then it resumes from the last one.",
		Example: "{on: word, within: 600}",
		Make:    makeJoin,
	}
}

func makeJoin(v catalog.Values, inputs []gstorm.Fields) (catalog.Made, error) {
	b := bolt{on: v.Texts("on"), sides: v.Texts("sides"), sideKeys: v.Bool("side_keys"), late: late.Tuples{After: "its time had been joined"}}
	b.rules = Rules{Sides: len(b.sides), Within: v.Duration("within").Milliseconds(), Left: v.Text("kind") == "left"}
	errs := []error{checkSides(b.sides, inputs)}
	if tables := v.Texts("table"); len(tables) > 0 {
		b.rules.Tables = make([]bool, len(b.sides))
		for _, name := range tables {
			i := slices.Index(b.sides, name)
			if i < 0 {
				errs = append(errs, noSide(name, b.sides))
				continue
			}
			b.rules.Tables[i] = true
		}
		if errors.Join(errs...) == nil && len(tables) != len(b.sides)-1 {
			errs = append(errs, errors.New("option table: one side must be no table, and all others must be tables"))
		}
	}
	b.changes = v.Texts("changes")
	for _, name := range b.changes {
		if !slices.Contains(v.Texts("table"), name) {
			errs = append(errs, fmt.Errorf("option changes: %q is none of the sides in the option table", name))
		}
	}
	if v.Has("within") == (b.rules.Tables != nil) {
		errs = append(errs, errors.New("it needs one of the options within (such as 60 seconds) and table (the name of a side)"))
	}
	errs = append(errs, catalog.CheckFields("on", b.on, inputs))
	outline := catalog.OnDefault()
	if errors.Join(errs...) == nil && len(inputs) > 0 && !slices.ContainsFunc(inputs, func(f gstorm.Fields) bool { return f == nil }) {
		columns := columnsOf(b.on, b.sides, inputs, b.rules.main(), b.sideKeys)
		names := make([]string, len(columns))
		for i, c := range columns {
			if names[i] = c.name; slices.Contains(names[:i], c.name) {
				errs = append(errs, fmt.Errorf("the output would have two fields %q: rename one before the join, or name the sides with the option sides", c.name))
			}
		}
		outline = catalog.OnDefault(names...)
		outline.Types = func(sides []gstorm.Types) map[string]gstorm.Types {
			types := gstorm.Types{}
			for _, c := range columns {
				types[c.name] = sides[c.side][inputs[c.side][c.index]]
			}
			return map[string]gstorm.Types{gstorm.DefaultStream: types}
		}
	}
	outline.Outputs[late.Stream] = gstorm.Stream{Fields: gstorm.Fields{"side", "tuple"}}
	outline.Config = gstorm.Config{gstorm.ToldTime: true}
	outline.Keeps = b.on
	errs = append(errs, b.declareLateness(v, &outline))
	return catalog.Made{Outline: outline, NewBolt: func() gstorm.Bolt {
		task := b
		task.join = New(b.rules)
		return &task
	}}, errors.Join(errs...)
}

func checkSides(sides []string, inputs []gstorm.Fields) error {
	switch {
	case len(inputs) > 0 && len(sides) != len(inputs):
		return fmt.Errorf("option sides: it has %d names, but there are %d inputs", len(sides), len(inputs))
	case len(sides) < 2:
		return errors.New("it joins two or more streams: subscribe it to another one")
	}
	for i, name := range sides {
		if slices.Contains(sides[:i], name) {
			return fmt.Errorf("option sides: two sides have the name %q", name)
		}
	}
	return nil
}

func noSide(name string, sides []string) error {
	if near := gstorm.Nearest(name, sides); near != "" {
		return fmt.Errorf("option table: there is no side %q, did you mean %q?", name, near)
	}
	return fmt.Errorf("option table: there is no side %q (the sides: %s)", name, strings.Join(sides, ", "))
}

// column is a field of the output: where its value is.
type column struct {
	name  string
	side  int
	index int // in the values of a row
}

// notInNames matches what expressions do not allow in the name of a field.
var notInNames = regexp.MustCompile(`[^\pL\pN_]+`)

// columnsOf returns the fields of the output. fields are those of each side. All results have a row of the side main.
func columnsOf(on, sides []string, fields []gstorm.Fields, main int, sideKeys bool) []column {
	var columns []column
	for _, name := range on {
		columns = append(columns, column{name, main, fields[main].Index(name)})
	}
	for side, of := range fields {
		for i, name := range of {
			if slices.Contains(on, name) {
				continue
			}
			for other := range fields {
				if other != side && fields[other].Contains(name) {
					name = notInNames.ReplaceAllString(sides[side], "_") + "_" + name
					break
				}
			}
			columns = append(columns, column{name, side, i})
		}
	}
	for side, of := range fields {
		for _, name := range on {
			if sideKeys && side != main {
				columns = append(columns, column{sides[side] + "." + name, side, of.Index(name)})
			}
		}
	}
	return columns
}
