package basic

import (
	"context"
	"fmt"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/expression"
)

// rejectedStream is the stream for tuples that a filter rejects, with the option rejected.
const rejectedStream = "rejected"

// language describes the language of expressions.
const language = "Expressions are in the language of [expr-lang](https://expr-lang.org/docs/language-definition): names are the fields of the input; a field whose name is not an identifier is written as `$env[\"global-count\"]`. Expressions are checked before the topology starts."

func filterDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "filter", Kind: gstorm.BoltKind, Doc: "emits the tuples for which an expression is true", Details: language,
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
			return catalog.Made{Outline: outline, NewBolt: func() gstorm.Bolt { return &filterBolt{when: when, rejected: v.Bool("rejected")} }}, err
		},
	}
}

type filterBolt struct {
	catalog.NoTicks
	when     *expression.Expression
	rejected bool
}

// Open implements gstorm.Opener.
func (b *filterBolt) Open(_ context.Context, task *gstorm.TaskContext) error {
	b.when.LogTo(task.Logger)
	return nil
}

// Execute implements gstorm.Bolt.
func (b *filterBolt) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	pass, err := b.when.True(t)
	if err != nil {
		return err
	}
	if pass {
		out.Emit(t.Values...)
	} else if b.rejected {
		out.EmitTo(rejectedStream, t.Values...)
	}
	return nil
}
