package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
)

// workerQueries are those of -workers.
const workerQueries = "q4,q5,q17,q20"

const (
	workerCores = 0.25 // the limit of each worker
	inputFiles  = 4    // of each table
)

// layout is how many worker processes a run has, and how many tasks each component.
type layout struct{ workers, tasks int }

func (l layout) String() string { return fmt.Sprintf("%d:%d", l.workers, l.tasks) }

// readLayouts reads the flag -workers.
func readLayouts(text string) (layouts []layout, err error) {
	for _, item := range list(text) {
		var l layout
		if _, err := fmt.Sscanf(item, "%d:%d", &l.workers, &l.tasks); err != nil || min(l.workers, l.tasks) < 1 {
			return nil, fmt.Errorf("-workers: %s is not WORKERS:TASKS, such as 4:4", item)
		}
		layouts = append(layouts, l)
	}
	return layouts, nil
}

// workerEngines returns an engine for each layout. All read the same files, into which it divides the events in the directory data.
func workerEngines(ctx context.Context, program, data string, layouts []layout) (engines []engine, err error) {
	for _, t := range tables {
		if err := deal(filepath.Join(data, t.name+".json"), filepath.Join(data, t.name), inputFiles); err != nil {
			return nil, err
		}
	}
	for _, l := range layouts {
		engines = append(engines, engine{name: l.String(), run: func(q *query, directory string) (cost, []string, error) {
			statements := q.script(func(table string) string {
				if table == "answer" {
					return jsonFiles(filepath.Join(directory, "answer.json"), "json") + fmt.Sprintf(", 'sink.parallelism' = '%d'", l.tasks)
				}
				return jsonFiles(filepath.Join(data, table, "*.json"), "json") + fmt.Sprintf(", 'scan.parallelism' = '%d'", l.tasks)
			})
			statements = slices.Insert(statements, 0, fmt.Sprintf("SET 'parallelism.default' = '%d'", l.tasks))
			bundle := filepath.Join(directory, "job")
			if err := errors.Join(os.Mkdir(bundle, 0o777), writeScript(bundle, q, statements)); err != nil {
				return cost{}, nil, err
			}
			results := filepath.Join(directory, "answer*.json")
			c, err := runOnWorkers(ctx, program, filepath.Join(bundle, q.name+".sql"), results, l.workers)
			if err != nil {
				return c, nil, err
			}
			files, err := filepath.Glob(results)
			return c, files, err
		}})
	}
	return engines, nil
}

// workerColumns returns the figures of each layout, and how many times as fast as each other one the last is.
func workerColumns(layouts []layout) (columns []column) {
	of := func(l layout, f figure) func(*round, string) float64 {
		return func(r *round, query string) float64 {
			c, ok := r.Costs[query][l.String()]
			if !ok {
				return math.NaN()
			}
			return f.of(c)
		}
	}
	last := layouts[len(layouts)-1]
	for _, l := range layouts {
		columns = append(columns, column{title: fmt.Sprintf("%s, %s, %s", l, wallTime.name, wallTime.unit), of: of(l, wallTime)})
	}
	for _, l := range layouts[:len(layouts)-1] {
		for _, f := range []figure{wallTime, cpuTime, peakMemory} {
			ratio := func(r *round, query string) float64 { return of(l, f)(r, query) / of(last, f)(r, query) }
			columns = append(columns, column{fmt.Sprintf("%s / %s, %s", l, last, f.name), ratio, f.name == wallTime.name})
		}
	}
	return columns
}
