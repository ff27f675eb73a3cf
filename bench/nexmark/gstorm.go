package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"time"
)

// answerFile is where gstorm writes the result of a query, relative to its working directory.
func answerFile(q *query) string { return q.name + ".out.json" }

// writeScripts writes gstorm's script for each query into the directory of the events. nets turns net changes on.
func writeScripts(data string, nets bool) error {
	for _, q := range queries {
		statements := q.script(func(table string) string {
			if table == "answer" {
				return jsonFiles(answerFile(&q), "json")
			}
			return jsonFiles(table+".json", "json")
		})
		if nets {
			statements = append([]string{"SET 'table.exec.mini-batch.enabled' = 'true'"}, statements...)
		}
		if err := writeScript(data, &q, statements); err != nil {
			return err
		}
	}
	return nil
}

// writeScript writes the statements of a query into a directory.
func writeScript(directory string, q *query, statements []string) error {
	text := fmt.Sprintf("-- %s: %s\n%s;\n", q.name, q.about, strings.Join(statements, ";\n\n"))
	return os.WriteFile(filepath.Join(directory, q.name+".sql"), []byte(text), 0o666)
}

// gstormEngine measures whole runs of a program, including their start. By default they take a checkpoint each second.
func gstormEngine(ctx context.Context, program, data string) engine {
	return engine{name: gstorm, run: func(q *query, directory string) (cost, []string, error) {
		c, err := runGstorm(ctx, program, filepath.Join(data, q.name+".sql"), directory)
		if err != nil {
			return c, nil, err
		}
		files, err := filepath.Glob(filepath.Join(directory, q.name+".out*.json"))
		return c, files, err
	}}
}

// runGstorm runs a script in a directory until it has finished.
func runGstorm(ctx context.Context, program, script, directory string) (cost, error) {
	cmd := exec.CommandContext(ctx, program, "run", script, "--state", "state")
	cmd.Dir = directory
	start := time.Now()
	out, err := cmd.CombinedOutput()
	if err != nil {
		return cost{}, fmt.Errorf("%w: %s", err, bytes.TrimSpace(out))
	}
	c := cost{CPU: (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds(), Wall: time.Since(start).Seconds()}
	c.Peak = float64(cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss) / 1024
	if runtime.GOOS == "darwin" {
		c.Peak /= 1024 // it counts bytes
	}
	return c, nil
}
