// Package trait says what a built-in component is like, for code that has only its name: the validator, the planner, SQL, the harness,
// the autoscaler, and agents that read a stored topology.
//
// A component declares its traits in its catalog.Definition. make docs copies them to table.go, so they are known in programs that do
// not link the component, and a test fails while the copy differs.
package trait

import (
	"maps"
	"slices"
)

// Trait is a property of a built-in component. Its value is the name of its constant.
type Trait string

// Scales is a trait of spouts and bolts whose results do not depend on their number of tasks. Such a spout divides its partitions and
// offsets among its tasks; a bolt needs a grouping by its keys.
const Scales Trait = "Scales"

// The traits of spouts.
const (
	Files       Trait = "Files"       // it reads the files of its option path, divides them among tasks, and ends unless it has follow
	OwnFields   Trait = "OwnFields"   // it names its fields itself, so the columns of a table do not become its option fields
	Loads       Trait = "Loads"       // it knows when it has emitted what its source had at the start, so lookups can wait for that
	LoadsStream Trait = "LoadsStream" // like Loads, but only with the option stream
	Scans       Trait = "Scans"       // it reads the current rows of a table, and ends
	ScansIfOnce Trait = "ScansIfOnce" // like Scans, but only with the option once
	Objects     Trait = "Objects"     // it reads the objects of a bucket; with the option reload, it is like Scans
	Captures    Trait = "Captures"    // it emits the changes of the option tables, and has start, primary_key and tag_json
	Grouped     Trait = "Grouped"     // its server stores offsets under the option group, whose default is TOPOLOGY-COMPONENT
	NeedsGroup  Trait = "NeedsGroup"  // the offsets of a checkpoint are not enough to resume under another group
	DeadLetters Trait = "DeadLetters" // the host emits the topology's new dead letters in its name

	LacksCascades Trait = "LacksCascades" // it Captures from a log without the changes by foreign keys, and has the option cascades
	Rewinds       Trait = "Rewinds"       // it understands history.Reset, without which it would resume at its group's offsets
)

// The traits of bolts.
const (
	Pure         Trait = "Pure"         // it has no effects, and has state only if it gets watermarks
	Sink         Trait = "Sink"         // it writes to something outside of the topology, so the test harness replaces it
	ParallelSink Trait = "ParallelSink" // several tasks can write one table of SQL
	Upserts      Trait = "Upserts"      // it replaces and deletes rows by the options upsert and changes
	Columns      Trait = "Columns"      // it writes each field to a typed column, and understands tagged JSON
	CollatesKeys Trait = "CollatesKeys" // its target can take different texts for one key, and it has the option exact_keys
)

// Set has the traits of one component.
type Set []Trait

// Has reports whether the set has a trait.
func (s Set) Has(t Trait) bool { return slices.Contains(s, t) }

// Of returns the traits of a built-in component of the kind "spout" or "bolt".
func Of(kind, name string) Set {
	if kind == "spout" {
		return OfSpout(name)
	}
	return OfBolt(name)
}

// OfSpout returns the traits of a built-in spout. An unknown one has none.
func OfSpout(name string) Set { return spouts[name] }

// OfBolt returns the traits of a built-in bolt. An unknown one has none.
func OfBolt(name string) Set { return bolts[name] }

// Spouts returns the sorted names of the spouts with a trait.
func Spouts(t Trait) []string { return namesWith(spouts, t) }

// Bolts returns the sorted names of the bolts with a trait.
func Bolts(t Trait) []string { return namesWith(bolts, t) }

func namesWith(table map[string]Set, t Trait) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(table)), func(name string) bool { return !table[name].Has(t) })
}
