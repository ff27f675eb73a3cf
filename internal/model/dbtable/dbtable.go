// Package dbtable reads the columns of a database's table from its catalog while a topology is loaded, for tables that declare none.
//
// Types have no limits: each integer is a BIGINT, and a DECIMAL has no scale. So a migration that widens a column changes no plan, and a
// running job neither refuses nor rounds the wider values.
package dbtable

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// askWithin limits the wait for a database.
const askWithin = 15 * time.Second

// Option is set on a spout of captured changes whose option types is from Find.
const Option = "from_catalog"

// The options by which a spout of PostgreSQL's changes gets the fields that queries compare, because the server does that in other ways for some types.
const (
	OrderedOption = "ordered_fields"
	EquatedOption = "equated_fields"
)

// Table is what a spout can emit of a table.
type Table struct {
	Columns gstorm.Fields // in the order of the catalog
	Types   gstorm.Types  // of each column; ANY if SQL has none for it
	Key     []string      // the primary key; nil: there is none
	Flags   []string      // the integer columns that stand for booleans, as MySQL's tinyint(1) does
}

// TypeInFlows returns the type of a column for the user's code. A flag is a BOOLEAN there, because 0 is true in Ruby. In SQL it stays an
// integer, as in its database.
func (t *Table) TypeInFlows(column string) string {
	if slices.Contains(t.Flags, column) {
		return "BOOLEAN"
	}
	return t.Types[column]
}

// Reader asks the database in the options of a spout for a table. The options have no references to secrets.
type Reader func(ctx context.Context, options map[string]any, table string) (Table, error)

// process has what applies to all topologies that this process loads. Adapters and planners get no context through which it could be passed.
var process = struct {
	sync.Mutex
	readers   map[string]Reader
	secrets   secrets.Source
	submitted *gstorm.Topology
}{readers: map[string]Reader{}, secrets: secrets.Given(os.Getenv, "")}

// Register sets the Reader of a built-in spout. Connectors call it, so that planners do not depend on their drivers.
func Register(spout string, read Reader) {
	process.Lock()
	defer process.Unlock()
	process.readers[spout] = read
}

// UseSecrets sets where Find gets secrets. The default is the environment.
func UseSecrets(source secrets.Source) {
	process.Lock()
	defer process.Unlock()
	process.secrets = source
}

// UseSubmitted has Find answer from the description of a submitted topology. So all its workers have the same columns, whenever they start
// and whether or not the database answers.
func UseSubmitted(t *gstorm.Topology) {
	process.Lock()
	defer process.Unlock()
	process.submitted = t
}

// Applies reports whether a built-in spout reads one table of a database whose catalog Find can ask.
func Applies(spout *gstorm.Implementation) bool {
	process.Lock()
	defer process.Unlock()
	return process.readers[spout.Name] != nil && len(tablesOf(spout)) == 1
}

func tablesOf(spout *gstorm.Implementation) []string {
	return slices.Concat(plan.Names(spout.Options["table"]), plan.Names(spout.Options["tables"]))
}

// Find returns the table of a spout for which Applies holds. The caller gives the spout with this ID the options fields and types for the
// columns that it uses, which UseSubmitted relies on. The error has no secrets.
func Find(id string, spout *gstorm.Implementation) (Table, error) {
	process.Lock()
	read, source, submitted := process.readers[spout.Name], process.secrets, process.submitted
	process.Unlock()
	if table, known := described(submitted, id, spout); known {
		return table, nil
	}
	name := tablesOf(spout)[0]
	table, err := ask(read, source, spout.Options, name)
	if err != nil {
		return table, fmt.Errorf("the columns of table %s can't be read from its database: %w", name, err)
	}
	return table, nil
}

// described returns the table of a spout as a description has it. t may be nil.
func described(t *gstorm.Topology, id string, spout *gstorm.Implementation) (_ Table, known bool) {
	if t == nil || t.Component(id) == nil {
		return Table{}, false
	}
	impl := &t.Component(id).Implementation
	table := Table{Columns: plan.Names(impl.Options["fields"]), Types: typed.InOption(impl.Options[gstorm.TypesOption]), Key: plan.Names(impl.Options["primary_key"])}
	return table, table.Types != nil && slices.Equal(tablesOf(impl), tablesOf(spout))
}

func ask(read Reader, source secrets.Source, options map[string]any, name string) (_ Table, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), askWithin)
	defer cancel()
	alone := &plan.Plan{Components: []plan.Component{{Component: gstorm.Component{Implementation: gstorm.Implementation{Options: options}}}}}
	store, err := secrets.Open(ctx, secrets.Options{Plan: alone, Source: source, Logger: slog.New(slog.DiscardHandler), Missing: secrets.HowToGive})
	if err != nil {
		return Table{}, err
	}
	defer func() { err = errors.Join(store.Error(err), store.Close()) }()
	filled, err := store.Options(options)
	if err != nil {
		return Table{}, err
	}
	return read(ctx, filled, name)
}

// Add appends a column. An empty type is ANY.
func (t *Table) Add(column, sqlType string) {
	if t.Types == nil {
		t.Types = gstorm.Types{}
	}
	if sqlType == "" {
		sqlType = value.Any.String()
	}
	t.Columns, t.Types[column] = append(t.Columns, column), sqlType
}
