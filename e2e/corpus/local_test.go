package corpus

import (
	"archive/zip"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/sys/pace"
	"github.com/gstorm/gstorm/internal/testkit/porttest"
	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

// run starts gstorm run.
func (c *cell) run(flags ...string) *process {
	return c.start(c.withJob(slices.Concat([]string{"run", c.job.file, "--summary", "none"}, flags)...))
}

// runToEnd runs the job until it finishes, or until it has answered its questions.
func (c *cell) runToEnd(flags ...string) error {
	if c.job.Ask == "" {
		return c.run(flags...).wait()
	}
	address := porttest.Address(c)
	p := c.run(append(flags, "--ui", address)...)
	return errors.Join(c.awaitAnswers("--run "+address, "", p.hasEnded), p.signal(syscall.SIGTERM))
}

func (c *cell) state() []string { return []string{"--state", filepath.Join(c.scratch, "state")} }

func plain(c *cell) error { return c.runToEnd() }

func withState(c *cell) error { return c.runToEnd(c.state()...) }

// killed kills a run after a checkpoint, while sinks write its results, and the next one with tuples that no checkpoint may have.
func killed(c *cell) error {
	for _, moment := range []string{pace.Stored, pace.Paused} {
		p := c.run(append(c.state(), c.pause()...)...)
		c.awaitLog(p, moment)
		if p.hasEnded() {
			return p.wait()
		}
		_ = p.signal(syscall.SIGKILL) // the error is the signal
	}
	return c.runToEnd(c.state()...)
}

// stopped stops a run with one task for each component, and resumes with the job's own parallelism.
func stopped(c *cell) error {
	return c.stopAndResume([]string{"--set", gstorm.TopologyMaxTaskParallelism + "=1"}, nil)
}

// stopAndResume stops a run with some flags, and resumes with others.
func (c *cell) stopAndResume(first, second []string) error {
	p := c.run(slices.Concat(c.state(), c.pause(), first)...)
	c.awaitLog(p, pace.Paused)
	if p.hasEnded() {
		return p.wait()
	}
	if err := p.signal(syscall.SIGTERM); err != nil {
		return err
	}
	return c.runToEnd(append(c.state(), second...)...)
}

// inSeveralRuns runs the job as cron would. A spout that pauses has caught up.
func inSeveralRuns(c *cell) error {
	for range 2 {
		if err := c.run(slices.Concat(c.state(), c.pause(), []string{"--catch-up", "--ui", porttest.Address(c)})...).wait(); err != nil {
			return err
		}
	}
	return c.runToEnd(c.state()...)
}

// handover has a second run take the state in a bucket from the first.
func handover(c *cell) error {
	pause, backend := c.pause(), s3mem.New()
	c.must(backend.CreateBucket("state"))
	server := httptest.NewServer(gofakes3.New(backend).Server())
	c.Cleanup(server.Close)
	c.env = append(c.env, "AWS_ENDPOINT_URL="+server.URL, "AWS_REGION=eu-west-1", "AWS_ACCESS_KEY_ID=dummy", "AWS_SECRET_ACCESS_KEY=dummy", "AWS_EC2_METADATA_DISABLED=true")
	flags := []string{"--state", "s3://state/job", "--handover", "job", "--instance"}
	old := c.run(slices.Concat(flags, []string{"old"}, pause)...)
	c.awaitLog(old, pace.Paused)
	if old.hasEnded() {
		return old.wait()
	}
	return errors.Join(c.runToEnd(append(flags, "new")...), old.signal(syscall.SIGTERM))
}

// tinyMemory stops and resumes the job, because state only spills when a checkpoint has it, and most jobs would end before their first one.
func tinyMemory(c *cell) error {
	tiny := []string{"--set", gstorm.StateMemory + "=0.001", "--set", gstorm.StateCache + "=1"}
	return c.stopAndResume(tiny, tiny)
}

// takeSinkDown makes the writes of the file sinks in $OUT fail, because they can't record their batches. Sinks in the jobs' own code look for the same file.
func (c *cell) takeSinkDown() (restore func()) {
	isTableInFile := func(bolt gstorm.Component) bool { // it records no batches
		return bolt.Implementation.Name == "materialize" && bolt.Implementation.Options["path"] != nil
	}
	if !c.facts().writes || slices.ContainsFunc(c.facts().topology.Components, isTableInFile) {
		c.Skip("it has no sink that can be down")
	}
	obstacle := filepath.Join(c.out, ".gstorm")
	c.must(os.WriteFile(obstacle, nil, 0o666))
	return func() { c.must(os.Remove(obstacle)) }
}

// outage ends a run while its sink is down. That must fail, and the next run writes the rest.
func outage(c *cell) error {
	restore := c.takeSinkDown()
	if err := c.runToEnd(append(c.state(), "--drain-limit", "1s")...); err == nil {
		c.Error("the run has succeeded although its sink was down")
	}
	restore()
	return c.runToEnd(c.state()...)
}

// needsNoQuestions skips a job that never finishes.
func (c *cell) needsNoQuestions() {
	if c.job.Ask != "" {
		c.Skip("it answers questions, which only a run or a cluster takes")
	}
}

// logLine matches a line of gstorm in the log of a harness, which also has what the job prints.
var logLine = regexp.MustCompile(`(?m)^time=\S+ level=.*\n`)

// inHarness sends the tuples of the spouts to a test harness, as the libraries do, and lets all sinks write.
func inHarness(c *cell) error {
	c.needsNoQuestions()
	var recorded struct {
		Emitted map[string]map[string][][]json.RawMessage
	}
	recorder := newCell(c.T, c.job)
	if err := recorder.readJSON(recorder.gstorm(recorder.withJob("complete", c.job.file)...), &recorded); err != nil {
		c.Fatalf("%v\n%s", err, recorder.said.String())
	}
	var bolts []string
	var sends []map[string]any
	for _, component := range c.facts().topology.Components {
		if strings.HasSuffix(component.ID, plan.ViewSuffix) { // the harness has whole queries
			continue
		}
		if component.Kind == gstorm.BoltKind {
			bolts = append(bolts, component.ID)
			continue
		}
		for stream, tuples := range recorded.Emitted[component.ID] {
			c.mergePartitions(&component, stream, tuples)
			sends = append(sends, map[string]any{"call": "send", "component": component.ID, "stream": stream, "tuples": tuples})
		}
	}
	calls := slices.Concat([]map[string]any{{"call": "start", "run": bolts, "seconds": patience.Seconds()}}, sends, []map[string]any{{"call": "finish"}, {"call": "log"}})
	var requests strings.Builder
	for _, call := range calls {
		c.must(json.NewEncoder(&requests).Encode(call))
	}
	cmd := c.gstorm(c.withJob("__harness", c.job.file)...)
	cmd.Stdin = strings.NewReader(requests.String())
	output, err := cmd.Output()
	if err != nil {
		return err
	}
	var reply struct{ Value, Error string }
	for line := range strings.Lines(string(output)) {
		if err := json.Unmarshal([]byte(line), &reply); err != nil || !strings.HasPrefix(line, `{"value":`) {
			return fmt.Errorf("the harness has answered %s", line)
		}
		if reply.Error != "" {
			_, _ = fmt.Fprintln(&c.said, reply.Error)
			return errors.New(reply.Error)
		}
	}
	_, _ = io.WriteString(&c.said, reply.Value)
	_, _ = io.WriteString(&c.stdout, logLine.ReplaceAllString(reply.Value, ""))
	return nil
}

// mergePartitions sorts the tuples of a spout with several tasks by event time, because the harness has one task.
func (c *cell) mergePartitions(spout *gstorm.Component, stream string, tuples [][]json.RawMessage) {
	field, _ := c.facts().topology.Config.Merge(spout.Config)[gstorm.TimeField].(string)
	index := slices.Index(spout.Outputs[stream].Fields, field)
	if spout.TaskCount() == 1 || index < 0 {
		return
	}
	timeOf := func(tuple []json.RawMessage) int64 {
		var value any
		c.must(json.Unmarshal(tuple[index], &value))
		at, err := gstorm.ReadTime(value)
		c.must(err)
		return at
	}
	slices.SortStableFunc(tuples, func(a, b []json.RawMessage) int { return cmp.Compare(timeOf(a), timeOf(b)) })
}

// exported runs the Flux file of the jar for Apache Storm, in a directory without the job's own files.
func exported(c *cell) error {
	c.needsNoQuestions()
	bridge, err := programtest.Bridge()
	c.must(err)
	jar, unpacked := filepath.Join(c.scratch, "job.jar"), filepath.Join(c.scratch, "jar")
	if err := c.gstorm(c.withJob(append([]string{"export", "storm", c.job.file, "-o", jar, "--bridge", bridge}, c.rootFlag()...)...)...).Run(); err != nil {
		return err
	}
	archive, err := zip.OpenReader(jar)
	c.must(err)
	c.must(errors.Join(os.CopyFS(unpacked, archive), archive.Close()))
	if c.job.In == "" {
		c.must(os.Rename(c.dir, c.dir+".moved"))
		defer func() { c.must(os.Rename(c.dir+".moved", c.dir)) }()
	}
	cmd := c.gstorm("run", "topology.yaml", "--summary", "none")
	cmd.Dir, cmd.Stdout = unpacked, &c.stdout
	return cmd.Run()
}

func (c *cell) rootFlag() []string {
	if c.job.Root == "" || filepath.Ext(c.job.file) == ".go" { // of Go, only the program is sent
		return nil
	}
	return []string{"--root", filepath.Join(c.dir, c.job.Root)}
}
