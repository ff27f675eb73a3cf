package main

import (
	"cmp"
	"context"
	"path/filepath"

	"github.com/gstorm/gstorm/bench/internal/process"
)

// duckDB is both a peer and the reference for the outputs of the other engines.
type duckDB struct {
	*server
	data string // the directory of the events
}

// startDuckDB installs DuckDB if it is missing. root is that of the repository.
func startDuckDB(ctx context.Context, root, data string) (*duckDB, error) {
	libraries, err := process.Output(ctx, root, "scripts/setup-libraries", "duckdb")
	if err != nil {
		return nil, err
	}
	s, err := startServer(ctx, filepath.Join(libraries, "duckdb/bin/python"), filepath.Join(root, "bench/peers/duckdb/nexmark.py"))
	return &duckDB{s, data}, err
}

func (d *duckDB) expected() string { return filepath.Join(d.data, "expected.json") }

// run writes the final result of a query, which compare uses until the next run.
func (d *duckDB) run(q *query) (cost, error) {
	inputs := map[string]any{}
	for _, t := range tables {
		inputs[t.name] = map[string]string{"file": filepath.Join(d.data, t.name+".json"), "columns": t.columns}
	}
	return d.ask(map[string]any{"tables": inputs, "sql": cmp.Or(q.duckdb, q.sql), "columns": q.columns, "expected": d.expected()})
}

// compare returns an error unless the files have the rows of the last run, in any order. Of a result that updates, the last change
// of each key counts.
func (d *duckDB) compare(q *query, files []string) error {
	_, err := d.ask(map[string]any{"files": files, "key": q.key, "columns": q.columns, "expected": d.expected()})
	return err
}
