// Package queries has the built-in bolt queries, which runs queries that users add and drop while a topology runs (package standing).
//
// A query becomes the same built-in components as one in a topology, but they call each other instead of having tasks: the bolt sql for standard
// SQL (package job), and several others for the first dialect (package stream/sql). The bolt finds the queries that need a tuple in tables of the
// constants in their conditions, so a thousand alerts for a thousand users cost little more than one. A query that fails again and again, or takes
// too much, is suspended alone. docs/guides/standing-queries.md describes it for users.
package queries
