package basic

import (
	"context"
	"fmt"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/expression"
	"github.com/gstorm/gstorm/internal/observe/probe"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// rejectedStream is the stream for tuples that a filter rejects, with the option rejected.
const rejectedStream = "rejected"

// language describes the language of expressions.
const language = "[Expressions](docs/reference/expressions.md) are in the language of expr-lang: names are the fields of the input; a field whose name is not an identifier is written as `$env[\"global-count\"]`. Expressions are checked before the topology starts."

func filterDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "filter", Kind: gstorm.BoltKind, Doc: "emits the tuples for which an expression is true", Details: language,
		Traits: trait.Set{trait.Scales, trait.Pure},
		Options: []catalog.Option{
			{Name: "when", Type: catalog.Text, Required: true, Doc: "the expression, such as `count > 3 and word startsWith \"a\"`"},
			{Name: "rejected", Type: catalog.Truth, Default: false, Doc: "emit the other tuples on the stream `rejected`"},
			expression.SQLOption(),
		},
		Streams: []catalog.Stream{
			{Name: "default", Fields: "those of the input", Doc: "tuples for which the expression is true"},
			{Name: "rejected", Fields: "those of the input", Doc: "the other tuples, with the option `rejected`"},
		},
		Promise: atOnce + " Tuples that are not emitted are acked. A tuple for which the expression can't be computed becomes a [dead letter](docs/guides/dead-letters.md#bad-tuples).",
		Example: "when: count > 3",
		Make: func(v catalog.Values, inputs []gstorm.Fields) (catalog.Made, error) {
			when, err := expression.SQLOf(v).Condition("when", v.Text("when"), inputs)
			if err != nil {
				return catalog.Made{}, fmt.Errorf("option when: %w", err)
			}
			streams := []string{gstorm.DefaultStream}
			if v.Bool("rejected") {
				streams = append(streams, rejectedStream)
			}
			outline, err := passing(inputs, streams...)
			outline.Rows.Filters = true
			return catalog.Made{Outline: outline, NewBolt: func() gstorm.Bolt {
				return &filterBolt{when: when.ForTask(), text: v.Text("when"), rejected: v.Bool("rejected")}
			}}, err
		},
	}
}

type filterBolt struct {
	catalog.NoTicks
	when     *expression.Expression
	rejected bool

	probe    probe.Probe
	text     string   // of the condition
	watched  []string // the fields that it reads
	reported uint64   // probe.Out at the last report
}

// Open implements gstorm.Opener.
func (b *filterBolt) Open(_ context.Context, task *gstorm.TaskContext) error {
	b.when.LogTo(task.Logger)
	return nil
}

// Execute implements gstorm.Bolt.
func (b *filterBolt) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	b.countInput(t)
	pass, err := b.when.True(t)
	if err != nil {
		return err
	}
	if pass {
		b.probe.Result(t.Values)
		out.Emit(t.Values...)
	} else if b.rejected {
		out.EmitTo(rejectedStream, t.Values...)
	}
	return nil
}

func (b *filterBolt) countInput(t *gstorm.Tuple) {
	if b.probe.In == 0 {
		b.watched = b.when.Reads(t.Source.Fields)
		b.watched = b.watched[:min(len(b.watched), probe.MostWatched)]
		b.probe.Watch(b.watched...)
		b.probe.SetFields(t.Source.Fields)
	}
	b.probe.In++
	if !b.probe.Watching(0) {
		return
	}
	for i, name := range b.watched {
		if value, err := t.Value(name); err == nil {
			b.probe.See(i, value)
		}
	}
}

// Operators implements probe.Inspected.
func (b *filterBolt) Operators() []stats.Operator {
	o := b.probe.Report(stats.FilterOperator, "filter "+strings.ReplaceAll(strings.TrimSpace(b.text), "\n", " "))
	if b.rejected { // no row ends here
		o.Kind = ""
	}
	if o.Out > b.reported {
		b.reported = o.Out
		b.probe.Forget()
	}
	return []stats.Operator{o}
}
