// Package basic has the built-in bolts that log, count, filter, deduplicate, limit and transform tuples.
package basic

import "github.com/gstorm/gstorm/connectors/catalog"

// Definitions returns the components of the package.
func Definitions() []catalog.Definition {
	return []catalog.Definition{logDefinition(), countDefinition(), dedupeDefinition(), teeDefinition(), sampleDefinition(), rateLimitDefinition(), filterDefinition(), mapDefinition(), stateQueryDefinition(), gateDefinition(), deadLettersDefinition()}
}

// atOnce is the delivery text of bolts without state.
const atOnce = "Keeps no state. What it emits is anchored to the tuple, which is acked right after the emit."
