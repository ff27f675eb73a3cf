package main

import (
	"bytes"
	"context"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/gstorm/gstorm/bench/measure"
)

//go:embed jobs/*.py jobs/*.rb
var jobs embed.FS

//go:embed jobs/totals.sql
var script string

// side is one way to run the job.
type side struct {
	file, about string
	interpreter string // "": gstorm runs the file
	versus      string // the file of the side with which it is compared; "": none
}

var sides = []side{
	{"loop.py", "plain loop in Python", "python3", ""},
	{"flow.py", "flow in Python", "", "loop.py"},
	{"loop.rb", "plain loop in Ruby", "ruby", ""},
	{"flow.rb", "flow in Ruby", "", "loop.rb"},
	{"plain.sql", "SQL without a function", "", ""},
	{"py.sql", "SQL with a function in Python", "", "plain.sql"},
	{"rb.sql", "SQL with a function in Ruby", "", "plain.sql"},
	{"csv.sql", "SQL from CSV", "", "plain.sql"},
}

// prepare writes the files of all sides and their input into a directory that has none of them.
func prepare(directory string, events int) (totals, error) {
	files, err := fs.Sub(jobs, "jobs")
	if err != nil {
		return nil, err
	}
	if err := os.CopyFS(directory, files); err != nil {
		return nil, err
	}
	write := func(name, input, functionFile string) error {
		function, due := "", "cents + 1"
		if functionFile != "" {
			function, due = "CREATE FUNCTION with_fee RETURNS BIGINT AS '"+functionFile+":with_fee';", "with_fee(cents)"
		}
		text := strings.NewReplacer("{function}", function, "{input}", input, "{due}", due).Replace(script)
		return os.WriteFile(filepath.Join(directory, name), []byte(text), 0o666)
	}
	err = errors.Join(write("plain.sql", "orders.json", ""), write("csv.sql", "orders.csv", ""),
		write("py.sql", "orders.json", "fee.py"), write("rb.sql", "orders.json", "fee.rb"))
	if err != nil {
		return nil, err
	}
	return generate(directory, events)
}

// cost is what all processes of a run took: seconds, and MiB of resident memory.
type cost struct{ cpu, wall, peak float64 }

// run runs the side in a prepared directory, and checks its output.
func (s side) run(ctx context.Context, program, directory string, expected totals) (cost, error) {
	for _, name := range []string{"out.json", "state", ".gstorm"} {
		if err := os.RemoveAll(filepath.Join(directory, name)); err != nil {
			return cost{}, err
		}
	}
	cmd := exec.CommandContext(ctx, program, "run", s.file, "--state", "state")
	if s.interpreter != "" {
		cmd = exec.CommandContext(ctx, s.interpreter, s.file)
	}
	var log bytes.Buffer
	cmd.Dir, cmd.Stdout, cmd.Stderr = directory, &log, &log
	start := time.Now()
	if err := cmd.Start(); err != nil {
		return cost{}, err
	}
	peak := measure.WatchMemory(cmd.Process.Pid)
	err := cmd.Wait()
	c := cost{wall: time.Since(start).Seconds(), peak: peak()}
	if err != nil {
		return cost{}, fmt.Errorf("%w: %s", err, bytes.TrimSpace(log.Bytes()))
	}
	c.cpu = (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
	output, err := os.ReadFile(filepath.Join(directory, "out.json"))
	if err != nil {
		return cost{}, err
	}
	return c, expected.check(string(output))
}
