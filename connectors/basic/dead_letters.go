package basic

import (
	"context"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/value/trait"
)

func deadLettersDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "dead_letters", Kind: gstorm.SpoutKind, Doc: "emits each new dead letter of its own topology",
		Traits:  trait.Set{trait.OwnFields, trait.DeadLetters},
		Details: "[The guide](docs/guides/dead-letters.md#dead-letters-as-a-stream) explains the fields. The spout does not keep a finite job from ending.",
		Streams: []catalog.Stream{{Name: "default", Fields: "`id`, `component`, `stream`, `position`, `error`, `failures`, `failed_at`, `data`", Doc: "each dead letter, when it is made"}},
		Promise: "With checkpoints, a tuple is emitted in the same checkpoint as its dead letter. Without them, a crash can lose the tuple.",
		Example: "{}",
		Make: func(catalog.Values, []gstorm.Fields) (catalog.Made, error) {
			outline := catalog.OnDefault(deadletters.StreamFields()...)
			outline.Config = gstorm.Config{gstorm.Positions: true} // a restart neither loses nor repeats a tuple
			return catalog.Made{Outline: outline, NewSpout: func() gstorm.Spout { return deadLetters{} }}, nil
		},
	}
}

// deadLetters only stands for its stream. The tasks that make dead letters emit on it, also after all spouts have ended.
type deadLetters struct{}

// Next implements gstorm.Spout.
func (deadLetters) Next(context.Context, *gstorm.SpoutCollector) error { return gstorm.ErrFinished }
