package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/gstorm/gstorm/bench/measure"
)

// The names of engines begin with these.
const (
	gstorm = "gstorm"
	flink  = "Flink"
	duckdb = "DuckDB"
)

// engine is a streaming engine with its settings and input.
type engine struct {
	name string
	// run runs a query, which writes into an empty directory. It returns the files of the result, in the order of their changes.
	run func(q *query, directory string) (cost, []string, error)
}

// measure runs a query, checks its output and removes it.
func (e engine) measure(q *query, scratch string, check func(q *query, files []string) error) (cost, error) {
	directory, err := os.MkdirTemp(scratch, q.name)
	if err != nil {
		return cost{}, err
	}
	c, files, err := e.run(q, directory)
	if err == nil {
		err = check(q, files)
	}
	if err = errors.Join(err, os.RemoveAll(directory)); err != nil {
		return cost{}, fmt.Errorf("%s on %s: %w", q.name, e.name, err)
	}
	return c, nil
}

// measureRound lets the engines run each query one after the other. A run that fails has no result, and the others continue. The round is nil if
// it is incomplete, because DuckDB has failed or ctx has ended.
func measureRound(ctx context.Context, chosen []query, reference *duckDB, engines []engine, scratch string, progress io.Writer) (*round, error) {
	var failures error
	this := &round{Costs: map[string]map[string]cost{}}
	start := time.Now()
	_, stolen := measure.Busy()
	for _, q := range chosen {
		c, err := reference.run(&q)
		if err != nil {
			return nil, errors.Join(failures, fmt.Errorf("%s on %s: %w", q.name, duckdb, err))
		}
		this.Costs[q.name] = map[string]cost{duckdb: c}
		line := fmt.Sprintf("%-3s CPU/wall s: %s %.2f/%.2f", q.name, duckdb, c.CPU, c.Wall)
		for _, e := range engines {
			switch c, err = e.measure(&q, scratch, reference.compare); {
			case ctx.Err() != nil:
				return nil, errors.Join(failures, ctx.Err())
			case err != nil:
				failures = errors.Join(failures, err)
				line += fmt.Sprintf(", %s FAILED", e.name)
			default:
				this.Costs[q.name][e.name] = c
				line += fmt.Sprintf(", %s %.2f/%.2f", e.name, c.CPU, c.Wall)
			}
		}
		_, _ = fmt.Fprintln(progress, line) // what counts is in the report
	}
	_, stolenNow := measure.Busy()
	this.Steal = (stolenNow - stolen).Seconds() / time.Since(start).Seconds()
	return this, failures
}
