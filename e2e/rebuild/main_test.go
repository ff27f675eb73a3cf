// Package rebuild tests that an edited job gives the results of its new text, with real processes and kills.
package rebuild

import (
	"bytes"
	"database/sql"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	_ "modernc.org/sqlite"

	"github.com/gstorm/gstorm/internal/testkit/harness"
	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

func TestMain(m *testing.M) {
	harness.SetParallel()
	m.Run()
}

// job is a directory with a topology, and its current run.
type job struct {
	testing.TB
	program, dir, file, state string
	env                       []string
	run                       *exec.Cmd // nil: there is none
	cluster                   *harness.Cluster
}

func newJob(t testing.TB, file string) *job {
	program, err := programtest.Gstorm()
	j := &job{TB: t, program: program, dir: t.TempDir(), file: file, state: "state"}
	j.must(err)
	j.env = append(os.Environ(), "XDG_STATE_HOME="+j.dir)
	t.Cleanup(func() { j.signal(syscall.SIGKILL) })
	return j
}

func (j *job) must(err error) {
	j.Helper()
	if err != nil {
		j.Fatalf("%v\n%s", err, j.read("log"))
	}
}

func (j *job) path(name string) string { return filepath.Join(j.dir, name) }

// read returns "" for a missing file.
func (j *job) read(name string) string {
	text, _ := os.ReadFile(j.path(name))
	return string(text)
}

func (j *job) write(name, text string) {
	j.must(os.WriteFile(j.path(name), []byte(strings.ReplaceAll(text, "$DIR", j.dir)), 0o600))
}

func (j *job) append(name string, lines ...string) {
	f, err := os.OpenFile(j.path(name), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	j.must(err)
	_, err = fmt.Fprintln(f, strings.Join(lines, "\n"))
	j.must(err)
	j.must(f.Close())
}

// lines returns the complete lines of a file.
func (j *job) lines(name string) []string {
	all := strings.Split(j.read(name), "\n")
	return all[:len(all)-1]
}

func (j *job) command(args ...string) *exec.Cmd {
	cmd := exec.Command(j.program, args...)
	cmd.Dir, cmd.Env = j.dir, j.env
	return cmd
}

// settings keep windows from closing by the clock, and make checkpoints frequent.
var settings = []string{"--set", "gstorm.time.idle.secs=3600", "--set", "gstorm.commit.secs=0.05"}

func (j *job) start(flags ...string) {
	log, err := os.Create(j.path("log"))
	j.must(err)
	j.run = j.command(slices.Concat([]string{"run", j.file, "--state", j.state, "--no-table"}, settings, flags)...)
	j.run.Stdout, j.run.Stderr = log, log
	j.must(j.run.Start())
	j.must(log.Close())
}

// signal ends the run, if there is one.
func (j *job) signal(s syscall.Signal) {
	if j.run == nil {
		return
	}
	_ = j.run.Process.Signal(s) // Wait tells if it has ended before
	err := j.run.Wait()
	j.run = nil
	if s != syscall.SIGKILL {
		j.must(err)
	}
}

// finish runs a job whose input ends.
func (j *job) finish(flags ...string) {
	j.Helper()
	j.start(flags...)
	j.signal(0)
}

// plan returns what validate prints, and whether the version may start.
func (j *job) plan(flags ...string) (string, bool) {
	out, err := j.command(append([]string{"validate", j.file, "--state", j.state}, flags...)...).CombinedOutput()
	return string(bytes.Join(bytes.Fields(out), []byte(" "))), err == nil
}

// until waits until a check finds no difference.
func (j *job) until(what string, difference func() string) {
	j.Helper()
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for limit := time.Now().Add(2 * time.Minute); ; <-tick.C {
		diff := difference()
		if diff == "" {
			return
		}
		if time.Now().After(limit) || strings.Contains(j.read("log"), "does not fit its stored state") {
			if j.cluster != nil {
				j.Log(j.cluster.Must("status", "job"), j.cluster.Must("logs", "job"))
			}
			j.Fatalf("%s (-want +got):\n%.3000s\n%s\n%s", what, diff, j.read(j.file), j.read("log"))
		}
	}
}

func (j *job) logs(text string) {
	j.Helper()
	j.until("the log", func() string { return cmp.Diff(true, strings.Contains(j.read("log"), text)) })
}

func differ(want, got []string) string {
	want, got = slices.Sorted(slices.Values(want)), slices.Sorted(slices.Values(got))
	if slices.Equal(want, got) {
		return ""
	}
	return cmp.Diff(want, got, cmpopts.EquateEmpty())
}

func (j *job) has(file string, want ...string) {
	j.Helper()
	j.until(file, func() string { return differ(want, j.lines(file)) })
}

// database runs a statement, and returns the one column of its result.
type database func(statement string) []string

func (j *job) sqlite() database {
	db, err := sql.Open("sqlite", j.path("out.db")+"?_pragma=busy_timeout(60000)")
	j.must(err)
	j.Cleanup(func() { _ = db.Close() })
	return func(statement string) (lines []string) {
		rows, err := db.Query(statement)
		if err != nil {
			return []string{err.Error()} // the sink may not have created its table yet
		}
		defer rows.Close()
		for rows.Next() {
			var line string
			j.must(rows.Scan(&line))
			lines = append(lines, line)
		}
		return lines
	}
}

// view returns the rows of a view in the last checkpoint.
func (j *job) view(name string) (rows []string) {
	cmd := j.command("state", j.state, name, "--json")
	if j.cluster != nil {
		cmd = j.cluster.Command("state", "job", name, "--json")
	}
	out, _ := cmd.Output() // there may be no checkpoint yet
	for line := range bytes.Lines(out) {
		var stored struct{ Value json.RawMessage }
		j.must(json.Unmarshal(line, &stored))
		rows = append(rows, string(stored.Value))
	}
	return rows
}
