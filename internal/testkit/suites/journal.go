package main

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"sync"
)

// journalFile has the journal of the last run with a slow suite.
const journalFile = "bin/suites.json"

// wholeStage stands for all packages of a stage, or for its targets.
const wholeStage = "..."

// journal records what has passed, so that a run can resume.
type journal struct {
	Words  []string // that chose the suites
	Seed   string
	Passed map[string][]string // by stage: packages, or wholeStage

	mu   sync.Mutex
	file string // "": it is not saved
}

func readJournal(file string) (*journal, error) {
	j := &journal{file: file}
	content, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(content, j)
	}
	if err != nil {
		return nil, fmt.Errorf("there is no run to resume, so start one with make test-all: %w", err)
	}
	return j, nil
}

// pass records that a package of a stage has passed. It does nothing for a nil journal.
func (j *journal) pass(stage, pkg string) error {
	if j == nil {
		return nil
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.Passed[stage] = append(j.Passed[stage], pkg)
	return j.save()
}

func (j *journal) save() error {
	if j.file == "" {
		return nil
	}
	content, _ := json.Marshal(j) // it has only strings
	if err := os.WriteFile(j.file+".new", content, 0o666); err != nil {
		return err
	}
	return os.Rename(j.file+".new", j.file)
}

// remaining returns the jobs without what has passed.
func (j *journal) remaining(jobs []job) (rest []job) {
	for _, next := range jobs {
		passed := j.Passed[next.String()]
		if slices.Contains(passed, wholeStage) {
			continue
		}
		dirs := slices.DeleteFunc(slices.Clone(next.dirs), func(dir string) bool { return slices.Contains(passed, dir) })
		if len(dirs) > 0 { // otherwise the stage has failed as a whole, as by leaving a process behind
			next.dirs = dirs
		}
		rest = append(rest, next)
	}
	return rest
}
