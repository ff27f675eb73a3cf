package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const module = "github.com/gstorm/gstorm"

// tested is a package with tests.
type tested struct {
	dir        string
	goroutines bool     // its code or its tests start some
	heavy      []string // the functions that cases.Heavy skips
	// processes is set if its tests link code of this module that can start one. Go's test cache does not see which files a process reads.
	processes bool
}

// listed is what go list says about a package.
type listed struct {
	ImportPath                         string
	GoFiles, TestGoFiles, XTestGoFiles []string
	Imports, TestImports, XTestImports []string
}

var startsGoroutine = regexp.MustCompile(`(?m)^\s*go \w|\.Go\(|\.AfterFunc\(`)

// testedPackages returns the packages that have tests. The current directory is the module's root.
func testedPackages() ([]tested, error) {
	all, err := listPackages()
	if err != nil {
		return nil, err
	}
	startsProcesses := processStarters(all)
	var packages []tested
	for _, p := range all {
		tests := slices.Concat(p.TestGoFiles, p.XTestGoFiles)
		if len(tests) == 0 {
			continue
		}
		t := tested{dir: dirOf(p.ImportPath), processes: slices.ContainsFunc(slices.Concat(p.Imports, p.TestImports, p.XTestImports), startsProcesses)}
		for _, file := range slices.Concat(p.GoFiles, tests) {
			source, err := os.ReadFile(filepath.Join(t.dir, file))
			if err != nil {
				return nil, err
			}
			t.goroutines = t.goroutines || startsGoroutine.Match(source)
			t.heavy = append(t.heavy, heavyFunctions(string(source))...)
		}
		packages = append(packages, t)
	}
	if len(packages) == 0 {
		return nil, errors.New("go list names no package with tests")
	}
	return packages, nil
}

// heavyFunctions returns the names of the functions that call cases.Heavy.
func heavyFunctions(source string) (names []string) {
	for function := range strings.SplitSeq(source, "\nfunc ") {
		if name, body, _ := strings.Cut(function, "("); strings.Contains(body, "\tcases.Heavy(") {
			names = append(names, name)
		}
	}
	return names
}

func dirOf(importPath string) string { return path.Join(".", strings.TrimPrefix(importPath, module)) }

func listPackages() (all []listed, err error) {
	list, err := output("scripts/go", "list", "-e", "-json=ImportPath,GoFiles,TestGoFiles,XTestGoFiles,Imports,TestImports,XTestImports", "./...")
	if err != nil {
		return nil, err
	}
	for decoder := json.NewDecoder(strings.NewReader(list)); decoder.More(); {
		var p listed
		if err := decoder.Decode(&p); err != nil {
			return nil, fmt.Errorf("read the output of go list: %w", err)
		}
		all = append(all, p)
	}
	return all, nil
}

// processStarters returns a function that reports whether a package starts processes, or imports one of this module that does.
func processStarters(all []listed) (starts func(importPath string) bool) {
	imports := map[string][]string{}
	for _, p := range all {
		imports[p.ImportPath] = p.Imports
	}
	known := map[string]bool{"os/exec": true, "github.com/rogpeppe/go-internal/testscript": true}
	return func(importPath string) bool {
		if _, has := known[importPath]; !has {
			known[importPath] = false // ends an import cycle, which the compiler reports
			known[importPath] = slices.ContainsFunc(imports[importPath], starts)
		}
		return known[importPath]
	}
}

func output(program string, args ...string) (string, error) {
	cmd := exec.Command(program, args...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w: %s", program, args[0], err, strings.TrimSpace(stderr.String()))
	}
	return string(out), nil
}
