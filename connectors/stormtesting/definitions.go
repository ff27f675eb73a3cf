package stormtesting

import (
	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
)

// Definitions returns the components of the package.
func Definitions() []catalog.Definition {
	return []catalog.Definition{
		{
			Name: "TestWordSpout", Kind: gstorm.SpoutKind, Doc: "emits a random name ten times a second, forever, like Storm's TestWordSpout",
			Streams: []catalog.Stream{{Name: "default", Fields: "`word`", Doc: "nathan, mike, jackson, golda or bertels"}},
			Promise: "Emits without message ids, so nothing is replayed.",
			Make: func(catalog.Values, []gstorm.Fields) (catalog.Made, error) {
				return catalog.Made{Outline: catalog.OnDefault("word"), NewSpout: func() gstorm.Spout { return NewTestWordSpout(nil) }}, nil
			},
		},
		{
			Name: "LogInfoBolt", Kind: gstorm.BoltKind, Doc: "logs each tuple at level info, like the LogInfoBolt of Storm's Flux; `log` has more options",
			Promise: "Acks each tuple when it is logged.",
			Make: func(catalog.Values, []gstorm.Fields) (catalog.Made, error) {
				return catalog.Made{NewBolt: func() gstorm.Bolt { return &LogInfoBolt{} }}, nil
			},
		},
		{
			Name: "TestWordCounter", Kind: gstorm.BoltKind, Doc: "counts tuples by their first value, a string, like Storm's TestWordCounter; `count` has more options",
			Streams: []catalog.Stream{{Name: "default", Fields: "`word`, `count`", Doc: "each value with its count so far"}},
			Promise: "Counts are kept in memory; each emitted count is anchored to its tuple. A replayed tuple is counted again.",
			Make: func(catalog.Values, []gstorm.Fields) (catalog.Made, error) {
				return catalog.Made{Outline: catalog.OnDefault("word", "count"), NewBolt: func() gstorm.Bolt { return NewTestWordCounter() }}, nil
			},
		},
		{
			Name: "TestGlobalCount", Kind: gstorm.BoltKind, Doc: "counts all tuples, like Storm's TestGlobalCount; `count` has more options",
			Streams: []catalog.Stream{{Name: "default", Fields: "`global-count`", Doc: "the count so far"}},
			Promise: "The count is kept in memory; each emitted count is anchored to its tuple. A replayed tuple is counted again.",
			Make: func(catalog.Values, []gstorm.Fields) (catalog.Made, error) {
				return catalog.Made{Outline: catalog.OnDefault("global-count"), NewBolt: func() gstorm.Bolt { return &TestGlobalCount{} }}, nil
			},
		},
	}
}
