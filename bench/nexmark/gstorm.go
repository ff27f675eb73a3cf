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

// writeScripts writes gstorm's script for each query into the directory of the events.
func writeScripts(data string) error {
	for _, q := range queries {
		statements := q.script(func(table string) string {
			if table == "answer" {
				return jsonFiles(answerFile(&q), "json")
			}
			return jsonFiles(table+".json", "json")
		})
		text := fmt.Sprintf("-- %s: %s\n%s;\n", q.name, q.about, strings.Join(statements, ";\n\n"))
		if err := os.WriteFile(filepath.Join(data, q.name+".sql"), []byte(text), 0o666); err != nil {
			return err
		}
	}
	return nil
}

// gstormEngine measures whole runs of a program, including their start. By default they take a checkpoint each second.
func gstormEngine(ctx context.Context, program, data string) engine {
	return engine{name: gstorm, run: func(q *query, directory string) (cost, []string, error) {
		cmd := exec.CommandContext(ctx, program, "run", filepath.Join(data, q.name+".sql"), "--state", "state")
		cmd.Dir = directory
		start := time.Now()
		out, err := cmd.CombinedOutput()
		if err != nil {
			return cost{}, nil, fmt.Errorf("%w: %s", err, bytes.TrimSpace(out))
		}
		c := cost{CPU: (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds(), Wall: time.Since(start).Seconds()}
		if c.Peak = float64(cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss) / 1024; runtime.GOOS == "darwin" {
			c.Peak /= 1024 // it counts bytes
		}
		files, err := filepath.Glob(filepath.Join(directory, answerFile(q)))
		return c, files, err
	}}
}
