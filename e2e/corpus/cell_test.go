package corpus

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/sys/pace"
	"github.com/gstorm/gstorm/internal/testkit/harness"
	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

// patience limits each command, and each wait.
const patience = 4 * time.Minute

// cell is one job that runs in one way. Its methods return an error if gstorm fails, and end the test if anything else does.
type cell struct {
	*testing.T
	job      *job
	expected exception
	cluster  *harness.Cluster // nil: no way needs one
	dir      string           // has the job's files
	out      string           // $OUT
	scratch  string
	env      []string
	stdout   text // what the job has printed
	said     text // what gstorm has told the user
}

// text is a buffer for several goroutines.
type text struct {
	mu     sync.Mutex
	buffer bytes.Buffer
}

func (t *text) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.buffer.Write(p)
}

func (t *text) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.buffer.String()
}

func newCell(t *testing.T, j *job) *cell {
	t.Helper()
	c := &cell{T: t, job: j, scratch: t.TempDir()}
	c.dir, c.out = filepath.Join(c.scratch, "job"), filepath.Join(c.scratch, "out")
	c.must(os.Mkdir(c.out, 0o777))
	c.must(j.save(c.dir, c.out))
	if j.In != "" {
		dir, err := filepath.Abs(filepath.Join(root, j.In))
		c.must(err)
		c.dir = dir
	}
	program, err := programtest.Gstorm()
	c.must(err)
	c.env = append(os.Environ(), "GSTORM="+program, "XDG_STATE_HOME="+filepath.Join(c.scratch, "xdg"), "FILES="+filepath.Join(c.scratch, "job"))
	return c
}

func (c *cell) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

// command returns a command in the job's directory, which is killed when the test ends.
func (c *cell) command(program string, args ...string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(c.Context(), patience)
	c.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.Env, cmd.Stderr, cmd.WaitDelay = c.dir, c.env, &c.said, 10*time.Second
	return cmd
}

func (c *cell) gstorm(args ...string) *exec.Cmd {
	program, err := programtest.Gstorm()
	c.must(err)
	return c.command(program, args...)
}

// withJob returns the arguments of a command, followed by the job's flags and arguments.
func (c *cell) withJob(args ...string) []string {
	all := slices.Concat(args, c.job.Flags, []string{"--"}, c.job.Args)
	for i := range all {
		all[i] = strings.NewReplacer("$OUT", c.out, "$FILES", filepath.Join(c.scratch, "job")).Replace(all[i])
	}
	return all
}

// readJSON decodes the output of a command.
func (c *cell) readJSON(cmd *exec.Cmd, v any) error {
	output, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("%s: %w", cmd.Args[1], err)
	}
	return json.Unmarshal(output, v)
}

// until waits until a condition holds. It pauses longer after a slow check, because many checks run a command.
func (c *cell) until(what string, holds func() bool) {
	c.Helper()
	limit := time.After(patience)
	for began := time.Now(); !holds(); began = time.Now() {
		select {
		case <-time.After(min(max(10*time.Millisecond, 4*time.Since(began)), time.Second)):
		case <-limit:
			c.Fatalf("it does not come about that %s\n%s", what, harness.LastLines(c.said.String(), 40))
		}
	}
}

// process is a gstorm run.
type process struct {
	cmd   *exec.Cmd
	log   text
	ended chan struct{}
	err   error // of its end
}

func (c *cell) start(args []string) *process {
	p := &process{cmd: c.gstorm(args...), ended: make(chan struct{})}
	p.cmd.Stdout, p.cmd.Stderr = &c.stdout, io.MultiWriter(&p.log, &c.said)
	c.must(p.cmd.Start())
	go func() {
		defer close(p.ended)
		p.err = p.cmd.Wait()
	}()
	c.Cleanup(func() { <-p.ended }) // the test's context has ended then
	return p
}

func (p *process) hasEnded() bool {
	select {
	case <-p.ended:
		return true
	default:
		return false
	}
}

func (p *process) wait() error {
	<-p.ended
	return p.err
}

// signal sends a signal, unless the process has ended, and waits for its end.
func (p *process) signal(s os.Signal) error {
	if err := p.cmd.Process.Signal(s); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	return p.wait()
}

// awaitLog waits until a run has logged a text, or has ended.
func (c *cell) awaitLog(p *process, text string) {
	c.Helper()
	c.until("the run logs: "+text, func() bool { return p.hasEnded() || strings.Contains(p.log.String(), text) })
}

// facts are what the ways need to know about a job.
type facts struct {
	topology gstorm.Topology
	summary  stats.Snapshot // of a plain run
	writes   bool           // it has files in $OUT
}

// facts runs the job plainly, once for all its cells.
func (c *cell) facts() *facts {
	c.job.once.Do(func() {
		probe, f := newCell(c.T, c.job), &facts{}
		summary := filepath.Join(probe.scratch, "summary.json")
		flags := []string{"--summary-file", summary}
		if c.job.Ask != "" { // views need it
			flags = append(flags, probe.state()...)
		}
		err := errors.Join(probe.readJSON(probe.gstorm(probe.withJob("describe", c.job.file)...), &f.topology), probe.runToEnd(flags...))
		if err != nil {
			c.Fatalf("the plain run: %v\n%s", err, harness.LastLines(probe.said.String(), 40))
		}
		content, err := os.ReadFile(summary)
		c.must(err)
		c.must(json.Unmarshal(content, &f.summary))
		f.writes = len(probe.written()) > 0
		c.job.facts = f
	})
	if c.job.facts == nil {
		c.Fatal("the plain run has failed")
	}
	return c.job.facts
}

// pause returns the flags by which the spouts pause after a quarter of their tuples; nil: the job has only functions.
func (c *cell) pause() []string {
	tuples := map[string]uint64{}
	for _, spout := range c.facts().summary.Components {
		if described := c.facts().topology.Component(spout.ID); spout.Kind == string(gstorm.SpoutKind) && described.Implementation.Name != "drpc" {
			tuples[spout.ID] = max(1, spout.Emitted/uint64(4*spout.Tasks))
		}
	}
	if len(tuples) == 0 {
		c.Skip("it has no input to interrupt")
	}
	value, err := json.Marshal(tuples)
	c.must(err)
	return []string{"--set", pace.PauseAfter + "=" + string(value)}
}

// written returns the lines of the files in $OUT.
func (c *cell) written() (all []string) {
	c.must(filepath.WalkDir(c.out, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || strings.Contains(strings.TrimPrefix(path, c.out), "/.") {
			return err
		}
		content, err := os.ReadFile(path)
		all = append(all, lines(string(content))...)
		return err
	}))
	return all
}

// wanted returns the sorted lines that the job has to print and write.
func (c *cell) wanted() []string {
	output, err := c.command("sh", "-c", c.job.Want).Output()
	if err != nil || len(output) == 0 {
		c.Fatalf("%s prints nothing, or fails: %v\n%s", c.job.Want, err, c.said.String())
	}
	return lines(string(output))
}

// lines returns the lines of a text, sorted.
func lines(text string) (list []string) {
	for line := range strings.Lines(text) {
		list = append(list, strings.TrimSuffix(line, "\n"))
	}
	slices.Sort(list)
	return list
}

// awaitAnswers repeats the job's questions until the answers are right. flags select the run or the cluster. It returns an error
// if gstorm refuses them as expected.
func (c *cell) awaitAnswers(flags, name string, ended func() bool) (err error) {
	want, last := c.wanted(), ""
	defer func() { _, _ = io.WriteString(&c.stdout, last) }()
	c.until("the answers are right", func() bool {
		cmd := c.command("sh", "-c", c.job.Ask)
		cmd.Env = append(slices.Clone(c.env), "TARGET="+flags, "NAME="+name)
		output, failure := cmd.Output()
		last = string(output)
		if failure != nil && c.expected.Refuses != "" && c.hasSaid(c.expected.Refuses) {
			err = failure
		}
		mayDiffer := c.expected.Warns != "" && c.hasSaid(c.expected.Warns)
		return err != nil || mayDiffer || slices.Equal(lines(last), want) || ended()
	})
	return err
}

func (c *cell) hasSaid(pattern string) bool {
	return regexp.MustCompile(pattern).MatchString(c.said.String())
}

// difference returns the lines that are missing or surplus. With repeats set, printed lines may come more often.
func (c *cell) difference(repeats bool) (list []string) {
	counts, printed := map[string]int{}, lines(c.stdout.String())
	var beside []byte
	if c.job.Writes != "" {
		beside, _ = os.ReadFile(filepath.Join(c.dir, c.job.Writes)) // its lines are missing otherwise
	}
	want := c.wanted()
	for _, line := range want {
		counts[line]--
	}
	for _, line := range slices.Concat(printed, c.written(), lines(string(beside))) {
		counts[line]++
	}
	for line, n := range counts {
		_, isWanted := slices.BinarySearch(want, line)
		_, isPrinted := slices.BinarySearch(printed, line)
		if n < 0 || n > 0 && (!repeats || !isWanted || !isPrinted) {
			list = append(list, fmt.Sprintf("%+d %s", n, line))
		}
	}
	slices.Sort(list)
	return list
}
