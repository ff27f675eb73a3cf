package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/google/pprof/profile"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// costs are the measures of one job, by name.
type costs map[string]float64

// The names of measures.
const (
	allocations     = "allocations per row"
	allocatedBytes  = "allocated bytes per row"
	messages        = "messages to processes per row"
	messageBytes    = "bytes to processes per row"
	rubyObjects     = "objects per row in Ruby " // the minor version follows
	checkpointBytes = "bytes of checkpoints"
)

// measuredRows is the size of the input. The costs of a run with one line are subtracted, so that the start does not count.
const measuredRows = 40_000

// measure returns the costs of a job.
func (j job) measure(ctx context.Context, program string) (costs, error) {
	start, err := inTempDir(func(dir string) (costs, error) { return j.totals(ctx, program, dir, wordsPerLine) })
	if err != nil {
		return nil, err
	}
	all, err := inTempDir(func(dir string) (costs, error) { return j.totals(ctx, program, dir, measuredRows) })
	for name, total := range all {
		if name != checkpointBytes {
			all[name] = (total - start[name]) / (measuredRows - wordsPerLine)
		}
	}
	return all, err
}

// interpreters are the commands of the languages, by the variables through which gstorm takes other ones.
var interpreters = map[string]string{"GSTORM_RUBY": `ruby -r "$GUARD_DIR/objects.rb"`, "GSTORM_PYTHON": "python3", "GSTORM_NODE": "node"}

// recorder is the script for an interpreter whose input is copied to a file.
const recorder = `#!/usr/bin/env bash
exec %s "$@" < <(exec tee "$GUARD_DIR/$$.input" 2>/dev/null)
`

// totals runs a job once, and returns its costs for all rows together.
func (j job) totals(ctx context.Context, program, dir string, rows int) (costs, error) {
	// The numbers of tasks and of periodic checkpoints must not depend on the machine.
	// A garbage collection would empty pools at random moments.
	env := []string{"GOMAXPROCS=2", "GOGC=off", "GOMEMLIMIT=", "GODEBUG=memprofilerate=1024", "GUARD_DIR=" + dir}
	flags := []string{"--set", gstorm.CommitEvery + "=3600", "--memprofile", "memory.pprof", "--summary-file", "run.summary"}
	for variable, command := range interpreters {
		script := filepath.Join(dir, variable)
		if err := os.WriteFile(script, fmt.Appendf(nil, recorder, command), 0o777); err != nil {
			return nil, err
		}
		env = append(env, variable+"="+script)
	}
	if _, err := j.run(ctx, program, dir, newInput(rows), flags, env); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	c := costs{}
	readers := map[string]func([]byte) error{".pprof": c.addProfile, ".input": c.addInput, ".objects": c.addObjects, ".summary": c.addSummary}
	for _, entry := range entries {
		add := readers[filepath.Ext(entry.Name())]
		if add == nil {
			continue
		}
		content, err := os.ReadFile(filepath.Join(dir, entry.Name()))
		if err = errors.Join(err, add(content)); err != nil {
			return nil, fmt.Errorf("%s: read %s: %w", j.file, entry.Name(), err)
		}
	}
	return c, nil
}

func (c costs) addProfile(content []byte) error {
	heap, err := profile.ParseData(content)
	if err != nil {
		return err
	}
	names := map[string]string{"alloc_objects": allocations, "alloc_space": allocatedBytes}
	for _, sample := range heap.Sample {
		for i, kind := range heap.SampleType {
			if name := names[kind.Type]; name != "" {
				c[name] += float64(sample.Value[i])
			}
		}
	}
	return nil
}

func (c costs) addInput(content []byte) error {
	c[messages] += float64(bytes.Count(content, []byte("\nend\n")))
	c[messageBytes] += float64(len(content))
	return nil
}

func (c costs) addObjects(content []byte) error {
	version, count, _ := strings.Cut(string(content), " ")
	objects, err := strconv.ParseFloat(count, 64)
	c[rubyObjects+version] += objects
	return err
}

// addSummary adds up the checkpoints, which have the state and the sink's rows. A spout's slow start asks for an early one, and the speed of the
// machine decides how many of the rows that one has.
func (c costs) addSummary(content []byte) error {
	var summary stats.Snapshot
	err := json.Unmarshal(content, &summary)
	for _, checkpoint := range summary.Checkpoints {
		c[checkpointBytes] += float64(checkpoint.Written)
	}
	return err
}
