// Package corpus runs the jobs in the directory jobs in every way, and compares their results with the expected ones. README.md says
// how to add a job.
package corpus

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"text/tabwriter"

	"github.com/gstorm/gstorm/internal/testkit/harness"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

// way is one way of running a job to its end.
type way struct {
	name       string
	run        func(*cell) error
	interrupts bool // the job resumes from a checkpoint
	cluster    bool
}

// interrupted stands for all ways that interrupt, in the exceptions of a job.
const interrupted = "interrupted"

var ways = []way{
	{name: "plain", run: plain},
	{name: "state", run: withState},
	{name: "killed", run: killed, interrupts: true},
	{name: "stopped", run: stopped, interrupts: true},
	{name: "several-runs", run: inSeveralRuns, interrupts: true},
	{name: "handover", run: handover, interrupts: true},
	{name: "cluster", run: onCluster, interrupts: true, cluster: true},
	{name: "harness", run: inHarness},
	{name: "storm", run: exported},
	{name: "outage", run: outage},
	{name: "cluster-outage", run: outageOnCluster, cluster: true},
	{name: "memory", run: tinyMemory, interrupts: true},
}

func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", "4"); err != nil { // most cells wait for a checkpoint or a cluster
		panic(err)
	}
	os.Exit(m.Run())
}

// chosenWays returns the ways in which the job with a number runs. Successive seeds go through all of them.
func chosenWays(j *job, number int) []way {
	switch others := ways[1:]; {
	case os.Getenv("GSTORM_CORPUS") == "all":
		return ways
	case testing.Short() && strings.HasPrefix(j.In, "examples/"): // make test-examples runs it
		return nil
	case testing.Short():
		return ways[:1]
	default:
		first := number + int(seed.Value()%uint64(len(others)))
		return []way{ways[0], others[first%len(others)]}
	}
}

// TestCorpus: a job gives the same result in every way, or gstorm says that it does not.
func TestCorpus(t *testing.T) {
	var jobs []*job
	for _, e := range readEntries(t) {
		list, err := e.jobs()
		if err != nil {
			t.Fatal(err)
		}
		jobs = append(jobs, list...)
	}
	var cluster *harness.Cluster
	if !testing.Short() || os.Getenv("GSTORM_CORPUS") == "all" {
		cluster = harness.NewAgents(t, 3)
		for _, a := range cluster.Agents {
			a.More = []string{"--slots", "16"}
		}
		cluster.StartAll()
	}
	var verdicts sync.Map // by the name of the job and the way
	t.Cleanup(func() { t.Log(matrix(jobs, &verdicts)) })
	for number, j := range jobs {
		for _, w := range chosenWays(j, number) {
			name := j.String() + "/" + w.name
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				verdict := "-"
				defer func() {
					if t.Failed() {
						verdict = "FAIL"
					}
					verdicts.Store(name, verdict)
				}()
				c := newCell(t, j)
				c.cluster, c.expected = cluster, j.exceptionOf(w)
				verdict = c.judge(w, w.run(c))
			})
		}
	}
}

// judge compares the outcome of a way with what is expected, and returns the word for the matrix.
func (c *cell) judge(w way, err error) string {
	said, expected := c.said.String(), c.expected
	log := harness.LastLines(said, 40)
	switch {
	case !c.hasSaid(expected.Warns):
		c.Fatalf("gstorm has not warned: %s\n%s", expected.Warns, log)
	case err != nil && (expected.Refuses == "" || !c.hasSaid(expected.Refuses)):
		c.Fatalf("%v\n%s", err, log)
	case err != nil:
		return "refused"
	case expected.Refuses != "" && expected.Warns == "":
		c.Fatalf("gstorm has not refused it\n%s", log)
	}
	difference := c.difference(false)
	switch {
	case len(difference) == 0:
		return "="
	case expected.Warns != "":
		return "warned"
	case (w.interrupts || w.name == "outage") && strings.Contains(said, "after a restart: at least once") && len(c.difference(true)) == 0:
		return "repeats"
	}
	c.Fatalf("%d lines are surplus (+) or missing (-):\n%s\n%s", len(difference), strings.Join(difference[:min(len(difference), 20)], "\n"), log)
	return ""
}

func matrix(jobs []*job, verdicts *sync.Map) string {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 1, ' ', 0)
	_, _ = fmt.Fprint(table, "\n")
	for _, w := range ways {
		_, _ = fmt.Fprint(table, "\t", w.name)
	}
	for _, j := range jobs {
		_, _ = fmt.Fprint(table, "\n", j)
		for _, w := range ways {
			verdict, _ := verdicts.LoadOrStore(j.String()+"/"+w.name, "")
			_, _ = fmt.Fprint(table, "\t", verdict)
		}
	}
	_ = table.Flush() // a builder has no errors
	return text.String()
}

// runCommand matches the command of a page that runs one of its files.
var runCommand = regexp.MustCompile(`gstorm run (\S+)`)

// TestTheCorpusHasEveryExampleAndEveryJobOfTheManual keeps new ones from being forgotten.
func TestTheCorpusHasEveryExampleAndEveryJobOfTheManual(t *testing.T) {
	entries := readEntries(t)
	examples, _ := filepath.Glob(root + "/examples/[0-9]*") // the patterns are valid
	pages, _ := filepath.Glob(root + "/docs/*/*.md")
	pages = slices.DeleteFunc(pages, func(path string) bool { return strings.Contains(path, "/recipes/") }) // e2e/recipes has their servers
	has := func(from, file string) bool {
		return slices.ContainsFunc(entries, func(e *entry) bool {
			return root+"/"+cmp.Or(e.In, e.From) == from && (file == "" || slices.Contains(e.Run, file))
		})
	}
	for _, example := range examples {
		if !has(example, "") {
			t.Errorf("no file in jobs is from %s", example)
		}
	}
	found := 0
	for _, path := range append(pages, root+"/README.md") {
		page, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, command := range runCommand.FindAllStringSubmatch(string(page), -1) {
			if !strings.Contains(string(page), " file="+command[1]+"\n") {
				continue
			}
			found++
			if !has(path, command[1]) {
				t.Errorf("no file in jobs runs %s from %s", command[1], path)
			}
		}
	}
	if len(examples) < 15 || found < 15 {
		t.Errorf("only %d examples and %d jobs of the manual were found", len(examples), found)
	}
	for _, e := range entries {
		if _, err := os.Stat(filepath.Join(root, e.Elsewhere)); len(e.Run) == 0 && (e.Elsewhere == "" || err != nil) {
			t.Errorf("%s runs nothing, and elsewhere does not name the test that does", e.name)
		}
	}
}
