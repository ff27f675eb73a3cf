package copies

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

// job is a topology that gstorm run executes with checkpoints.
type job struct {
	life       *life
	name, file string
	flags      []string // of each start
	cmd        *exec.Cmd
	ended      chan struct{}
	logStart   int // where the log of the current process begins

	mayStop map[string]bool // the tables for which an event justifies a stop
	// requested has the tables of --resnapshot since the last quiet point, and whether a stop was justified before the request.
	requested map[string]bool
}

func (l *life) newJob(name, text string, flags ...string) *job {
	j := &job{life: l, name: name, flags: flags, file: filepath.Join(l.t.TempDir(), name), mayStop: map[string]bool{}, requested: map[string]bool{}}
	must(l.t, os.WriteFile(j.file, []byte(text), 0o600))
	l.note("%s:\n%s", name, text)
	j.start(false)
	l.t.Cleanup(j.kill)
	return j
}

// copyTopology returns the topology that copies all tables.
func (l *life) copyTopology() string {
	const (
		sink   = "  - {id: %s, builtin: %s, options: {url: %q, table: %q, upsert: id, changes: true, migrate: %t}}\n"
		stream = "  - {from: %s, to: %s, grouping: {type: GLOBAL}}\n"
	)
	bolts, streams := fmt.Sprintf(sink, "all", l.kind, l.target.url, "{table}", true), fmt.Sprintf(stream, "changes", "all")
	if l.separate {
		bolts, streams = "", ""
		for _, t := range l.tables {
			bolts += fmt.Sprintf("  - {id: only_%s, builtin: filter, options: {when: 'table == %[1]q'}}\n", t) + fmt.Sprintf(sink, t, l.kind, l.target.url, t, false)
			streams += fmt.Sprintf(stream, "changes", "only_"+t.name) + fmt.Sprintf(stream, "only_"+t.name, t)
		}
	}
	return fmt.Sprintf(`name: copy
spouts:
  - {id: changes, builtin: %s_changes, options: {url: %q, tables: [%s], start: first, metadata: [operation, old, unchanged, table]}}
bolts:
%sstreams:
%s`, l.kind, l.source.url, l.shuffled(slices.Concat(l.tables, l.application.capturedTables())), bolts, streams)
}

const (
	totalsQuery = "SELECT label, COUNT(*) AS n, SUM(amount) AS total, MAX(amount) AS largest FROM %s GROUP BY label"
	totalsTable = "CREATE TABLE %s_totals (label VARCHAR(20) PRIMARY KEY, n BIGINT, total DECIMAL(18, 2), largest DECIMAL(12, 2))"
)

// totalsScript returns the script that keeps the aggregates.
func (l *life) totalsScript() string {
	const with = " WITH ('connector' = '%s', 'url' = '%s', 'table' = '%s');\n"
	var script strings.Builder
	for _, t := range l.aggregated {
		fmt.Fprintf(&script, "CREATE TABLE %s (id BIGINT PRIMARY KEY, label STRING, amount DECIMAL(12, 2))"+with, t, l.kind+"_changes", l.source.url, t)
		fmt.Fprintf(&script, totalsTable+with, t, l.kind, l.target.url, t.name+"_totals")
		fmt.Fprintf(&script, "INSERT INTO %s_totals "+totalsQuery+";\n", t, t)
	}
	return script.String() + l.application.script()
}

// start starts a process, with or without the flags for the requested snapshots.
func (j *job) start(resnapshot bool) {
	t := j.life.t
	flags := slices.Clone(j.flags)
	for table, justified := range j.requested {
		justified = justified || j.mayStop[table]
		j.requested[table] = justified
		j.mayStop[table] = justified && !resnapshot // the request may not have reached a checkpoint
		if resnapshot {
			flags = append(flags, "--resnapshot", table)
		}
	}
	j.life.note("start %s %s", j.name, strings.Join(flags, " "))
	program, err := programtest.Gstorm()
	must(t, err)
	log, err := os.OpenFile(j.file+".log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	must(t, err)
	j.logStart = len(j.log())
	cmd := exec.Command(program, slices.Concat([]string{"run", j.file, "--state", j.file + ".state", "--summary", "none", "--set", "gstorm.commit.secs=0.1"}, flags)...)
	cmd.Env = append(cmd.Environ(), "XDG_STATE_HOME="+filepath.Dir(j.file))
	cmd.Stdout, cmd.Stderr = log, log
	must(t, cmd.Start())
	must(t, log.Close())
	ended := make(chan struct{})
	j.cmd, j.ended = cmd, ended
	go func() {
		_ = cmd.Wait() // checkStop reads the exit code
		close(ended)
	}()
}

func (j *job) verify() (report string, err error) {
	program, err := programtest.Gstorm()
	must(j.life.t, err)
	out, err := exec.Command(program, "verify", j.file, "--state", j.file+".state").CombinedOutput()
	return string(out), err
}

func (j *job) kill() {
	_ = j.cmd.Process.Kill() // it may have stopped
	<-j.ended
}

// restart kills the process and starts another one, with new snapshots of some tables.
func (j *job) restart(tables ...string) {
	j.life.note("kill %s", j.name)
	j.kill()
	if j.cmd.ProcessState.Exited() {
		j.checkStop()
	}
	for _, table := range tables {
		j.requested[table] = j.requested[table] || j.mayStop[table]
	}
	j.start(len(tables) > 0)
}

func (j *job) stopped() bool {
	select {
	case <-j.ended:
		return true
	default:
		return false
	}
}

var advice = regexp.MustCompile(`--resnapshot (\w+)`)

// checkStop returns the tables that a stopped job has named. It fails the test unless events justify that.
func (j *job) checkStop() (tables []string) {
	log := j.log()[j.logStart:]
	_, message, _ := strings.Cut(log, "has stopped: ")
	for _, match := range advice.FindAllStringSubmatch(message, -1) {
		tables = append(tables, match[1])
		if !j.mayStop[match[1]] {
			j.life.t.Fatalf("%s has stopped for %s without a reason: %s", j.name, match[1], message)
		}
	}
	if tables == nil || j.cmd.ProcessState.ExitCode() != 1 {
		j.life.t.Fatalf("%s has ended with %s, want the exit code 1 and a table for --resnapshot:\n%s", j.name, j.cmd.ProcessState, log)
	}
	return tables
}

func (j *job) log() string {
	text, err := os.ReadFile(j.file + ".log")
	must(j.life.t, err)
	return string(text)
}
