package main

import (
	"bytes"
	"context"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

//go:embed testdata
var files embed.FS

// job is a file in testdata. It prints its result, or writes it to out.txt.
type job struct {
	file string
	args []string
	want func(in *input) []string // the lines of its result, in any order
}

var withState = []string{"--state", "state"}

var jobs = []job{
	{"word_count.rb", []string{"--", "t.txt"}, wordCounts}, // as in README
	{"wc.rb", withState, wordCounts},
	{"state.rb", withState, runningTotals(`{"usr":"u%d","n":%d,"total":%d}`)},
	{"state.py", withState, runningTotals(`{"usr":"u%d","total":%[3]d}`)},
	{"window.sql", nil, dailyTotals}, // with --state, timing would decide whether a checkpoint has its windows or their results
	{"function.sql", withState, fees},
}

// input has as many words as orders. Each is a row. An order's index is its id, and its time in seconds after firstDay.
type input struct {
	words  []int
	orders []order
}

type order struct{ user, cents int }

var firstDay = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

const (
	wordsPerLine  = 8
	secondsPerDay = 24 * 60 * 60
)

// newInput always returns the same input for a number of rows. The numbers of keys are in proportion to it.
func newInput(rows int) *input {
	random, in := rand.New(rand.NewPCG(1, 1)), &input{}
	for range rows {
		in.words = append(in.words, random.IntN(1+rows/160))
		in.orders = append(in.orders, order{random.IntN(1 + rows/15), random.IntN(10_000)})
	}
	return in
}

// write writes the input and the jobs into a directory.
func (in *input) write(dir string) error {
	var text, orders []byte
	for line := range slices.Chunk(in.words, wordsPerLine) {
		for _, word := range line {
			text = fmt.Appendf(text, "w%d ", word)
		}
		text[len(text)-1] = '\n'
	}
	for id, o := range in.orders {
		at := firstDay.Add(time.Duration(id) * time.Second).Format(time.RFC3339)
		orders = fmt.Appendf(orders, `{"id":%d,"usr":"u%d","cents":%d,"at":%q}`+"\n", id, o.user, o.cents, at)
	}
	sources, err := fs.Sub(files, "testdata")
	if err != nil {
		return err
	}
	return errors.Join(os.CopyFS(dir, sources), os.WriteFile(filepath.Join(dir, "t.txt"), text, 0o666), os.WriteFile(filepath.Join(dir, "o.json"), orders, 0o666))
}

func wordCounts(in *input) (lines []string) {
	counts := map[int]int{}
	for _, word := range in.words {
		counts[word]++
		lines = append(lines, fmt.Sprintf("w%d\t%d", word, counts[word]))
	}
	return lines
}

// runningTotals takes the format of a user, a count and a total.
func runningTotals(format string) func(*input) []string {
	return func(in *input) (lines []string) {
		counts, totals := map[int]int{}, map[int]int{}
		for _, o := range in.orders {
			counts[o.user]++
			totals[o.user] += o.cents
			lines = append(lines, fmt.Sprintf(format, o.user, counts[o.user], totals[o.user]))
		}
		return lines
	}
}

func dailyTotals(in *input) (lines []string) {
	type key struct{ day, user int }
	firsts, totals := map[key]int{}, map[key]int{}
	for id, o := range slices.Backward(in.orders) {
		group := key{id / secondsPerDay, o.user}
		firsts[group] = id
		totals[group] += o.cents
	}
	for group, total := range totals {
		lines = append(lines, fmt.Sprintf(`{"first_id":%d,"total":%d}`, firsts[group], total))
	}
	return lines
}

func fees(in *input) (lines []string) {
	for _, o := range in.orders {
		lines = append(lines, fmt.Sprintf(`{"usr":"u%d","fee":%d}`, o.user, o.cents/50))
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}

// runLimit is when a job counts as hung.
const runLimit = 5 * time.Minute

// run runs the job in an empty directory, and returns the CPU time of all its processes. A wrong result is an error.
func (j job) run(ctx context.Context, program, dir string, in *input, flags, env []string) (time.Duration, error) {
	if err := in.write(dir); err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, runLimit)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, slices.Concat([]string{"run", j.file, "--summary", "none"}, flags, j.args)...)
	var log bytes.Buffer
	cmd.Dir, cmd.Stderr, cmd.WaitDelay = dir, &log, 10*time.Second
	cmd.Env = slices.Concat(os.Environ(), []string{"XDG_STATE_HOME=" + dir}, env)
	result, err := cmd.Output()
	if err == nil && len(result) == 0 {
		result, err = os.ReadFile(filepath.Join(dir, "out.txt"))
	}
	if err != nil {
		return 0, fmt.Errorf("%s: %w: %.1000s", j.file, err, bytes.TrimSpace(log.Bytes()))
	}
	got, want := strings.Split(strings.TrimSpace(string(result)), "\n"), j.want(in)
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		return 0, fmt.Errorf("%s has a wrong result: %d lines from %q on, not %d from %q on", j.file, len(got), got[0], len(want), want[0])
	}
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), nil
}

// inTempDir calls f with a new directory, and then removes the directory.
func inTempDir[T any](f func(dir string) (T, error)) (result T, err error) {
	dir, err := os.MkdirTemp("", "gstorm-guard")
	if err != nil {
		return result, err
	}
	result, err = f(dir)
	return result, errors.Join(err, os.RemoveAll(dir))
}
