// Package duckdb gives tests DuckDB's answers. It runs in a process of its own, and is installed at its first use.
package duckdb

import (
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

//go:embed testdata/oracle.py
var program string

// Database runs statements, and returns the rows of the last one. Whole numbers are json.Number, other numbers {"number": text}, and
// times {"time": text}. Any goroutine may call it.
type Database func(statements ...string) ([][]any, error)

var installed = sync.OnceValues(func() (string, error) { return install("duckdb") })

// install returns the Python of a library of scripts/setup-libraries.
func install(library string) (string, error) {
	module, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return "", fmt.Errorf("find the repository: %w", err)
	}
	libraries, err := exec.Command(filepath.Join(filepath.Dir(string(module)), "scripts/setup-libraries"), library).Output()
	return filepath.Join(strings.TrimSpace(string(libraries)), library, "bin/python"), err
}

// Start returns an empty database, which ends with the test.
func Start(t testing.TB) Database { return start(t, installed) }

// StartWithTPCH is Start for a DuckDB with the extension for TPC-H.
func StartWithTPCH(t testing.TB) Database {
	return start(t, func() (string, error) { return install("tpch") })
}

func start(t testing.TB, install func() (string, error)) Database {
	python, err := install()
	if err != nil {
		t.Fatalf("install DuckDB: %v", err)
	}
	cmd := exec.Command(python, "-c", program)
	cmd.Stderr = os.Stderr
	in, _ := cmd.StdinPipe() // Start fails too
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = in.Close(), cmd.Wait() })
	answers := json.NewDecoder(out)
	answers.UseNumber()
	var mu sync.Mutex
	return func(statements ...string) ([][]any, error) {
		mu.Lock()
		defer mu.Unlock()
		var answer struct {
			Rows  [][]any
			Error string
		}
		err := json.NewEncoder(in).Encode(statements)
		if err == nil {
			err = answers.Decode(&answer)
		}
		if err != nil { // callers may expect errors of statements, but not this one
			t.Errorf("DuckDB has ended: %v", err)
		} else if answer.Error != "" {
			err = errors.New(answer.Error)
		}
		return answer.Rows, err
	}
}
