package chaos

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

var long = flag.Bool("long", false, "also run the tests that take minutes, or measure")

// longOnly skips a test that takes minutes or that measures, because measurements are useless next to other tests.
func longOnly(t *testing.T) {
	t.Helper()
	if !*long {
		t.Skip("it takes minutes, or measures: make chaos runs it")
	}
}

// cluster has machines with one agent each, and the records of what its topologies do.
type cluster struct {
	*testing.T
	*network
	machines []*machine
	gstorm   string
	*witnesses
	began time.Time
}

// patience is the time after which something that has not happened is a failure.
const patience = 90 * time.Second

// newCluster starts a cluster of n machines, with more arguments for their agents, and waits until all have joined. The network has one more host
// at the end, for the user.
func newCluster(t *testing.T, n int, more ...string) *cluster {
	t.Helper()
	gstorm, err := programtest.Gstorm()
	if err != nil {
		t.Fatal(err)
	}
	c := &cluster{T: t, network: newNetwork(t, n+1), gstorm: gstorm, began: time.Now()}
	c.witnesses = &witnesses{folder: t.TempDir(), byFile: map[string]*life{}}
	votes := fmt.Sprint(odd(n))
	for i, h := range c.hosts[:n] {
		m := &machine{host: h, name: fmt.Sprint("m", i+1), data: filepath.Join(t.TempDir(), "data"), gstorm: gstorm}
		m.args = []string{"--bind", h.ip, "--insecure", "--expect", votes, "--voters", votes, "--slots", "4", "--log-level", "debug"}
		for _, other := range c.hosts[:n] {
			m.args = append(m.args, "--join", other.ip)
		}
		m.args = append(m.args, more...)
		c.machines = append(c.machines, m)
	}
	t.Cleanup(c.close)
	for _, m := range c.machines {
		m.start(t)
	}
	c.whole()
	return c
}

// odd returns the largest odd number up to n, which is how many of n agents have a vote.
func odd(n int) int { return n - (n+1)%2 }

func (c *cluster) close() {
	for _, m := range c.machines {
		m.thaw()
		m.powerOff()
		if folder := os.Getenv("CHAOS_LOGS"); folder != "" || c.Failed() {
			c.keepLogs(m, folder)
		}
	}
}

// keepLogs saves the logs of a machine's agent and workers.
func (c *cluster) keepLogs(m *machine, folder string) {
	if folder == "" {
		folder = os.TempDir()
	}
	folder = filepath.Join(folder, "chaos-"+c.Name(), m.name)
	err := os.MkdirAll(folder, 0o755)
	if err == nil {
		err = os.WriteFile(filepath.Join(folder, "agent.log"), []byte(m.log.String()), 0o644)
	}
	if _, there := os.Stat(filepath.Join(m.data, "logs")); there == nil && err == nil {
		_ = os.RemoveAll(filepath.Join(folder, "logs"))
		err = os.CopyFS(filepath.Join(folder, "logs"), os.DirFS(filepath.Join(m.data, "logs")))
	}
	c.Logf("the logs of %s are in %s (%v)", m.name, folder, err)
}

// all returns the numbers of all machines.
func (c *cluster) all() (numbers []int) {
	for i := range c.machines {
		numbers = append(numbers, i)
	}
	return numbers
}

// without returns the numbers of the other machines.
func (c *cluster) without(who ...int) []int {
	return slices.DeleteFunc(c.all(), func(i int) bool { return slices.Contains(who, i) })
}

// run runs a command as the user, with any agent.
func (c *cluster) run(args ...string) (stdout, stderr string, err error) {
	user := c.hosts[len(c.hosts)-1]
	var addresses []string
	for _, m := range c.machines {
		if m.agent != nil {
			addresses = append(addresses, m.ip)
		}
	}
	cmd := exec.Command("ip", append([]string{"netns", "exec", user.namespace, c.gstorm}, args...)...)
	cmd.Env = append(os.Environ(), "GSTORM_AGENT="+strings.Join(addresses, ","))
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errs
	err = cmd.Run()
	return out.String(), errs.String(), err
}

// must is like run, but the command must succeed.
func (c *cluster) must(args ...string) string {
	c.Helper()
	stdout, stderr, err := c.run(args...)
	if err != nil {
		c.Fatalf("gstorm %s: %v\n%s%s", strings.Join(args, " "), err, stdout, stderr)
	}
	return stdout
}

func (c *cluster) ask(v any, args ...string) bool {
	stdout, _, err := c.run(append(args, "--json")...)
	return err == nil && json.Unmarshal([]byte(stdout), v) == nil
}

// until waits until a condition is true. It checks for a quarter of the time at most, because many checks run a command.
func (c *cluster) until(what string, so func() bool) {
	c.Helper()
	limit := time.After(patience)
	for began := time.Now(); !so(); began = time.Now() {
		select {
		case <-time.After(max(50*time.Millisecond, 3*time.Since(began))):
		case <-limit:
			members, _, _ := c.run("members")
			status, _, _ := c.run("status", "chaos")
			c.Fatalf("it does not come about that %s\n%s\n%s", what, members, status)
		}
	}
}

// pass waits while a fault lasts. There is no condition to wait for, because nothing should happen.
func (c *cluster) pass(d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	<-timer.C
}

// say logs a step with the time, for readers of the test's output.
func (c *cluster) say(format string, args ...any) {
	c.Helper()
	c.Logf("%6.1f s: %s", time.Since(c.began).Seconds(), fmt.Sprintf(format, args...))
}

// members returns the members of the cluster, from any agent.
func (c *cluster) members() (members []api.Member) {
	var m api.Members
	c.ask(&m, "members")
	return m.Members
}

// leader returns the number of the machine with the leader.
func (c *cluster) leader() (leader int) {
	c.Helper()
	c.until("some agent leads", func() bool {
		for _, m := range c.members() {
			if m.Role == "leader" {
				leader = slices.IndexFunc(c.machines, func(other *machine) bool { return other.name == m.Name })
				return true
			}
		}
		return false
	})
	return leader
}

// whole waits until all running agents are members, the number of voters is the largest possible odd one, and all voters run.
func (c *cluster) whole() {
	c.Helper()
	want := 0
	for _, m := range c.machines {
		if m.agent != nil {
			want++
		}
	}
	c.until("all agents are members, and keep the log", func() bool {
		var running []string // an agent that has lost its disk may be listed by its former ID for some seconds
		for _, m := range c.machines {
			if m.agent != nil {
				running = append(running, m.id())
			}
		}
		there, votes := 0, 0
		for _, m := range c.members() {
			switch {
			case m.Status == "alive" && m.Slots > 0 && slices.Contains(running, m.ID):
				there++
				if m.Role != "" {
					votes++
				}
			case m.Role == "voter" && (m.Status != "alive" || !slices.Contains(running, m.ID)):
				return false
			}
		}
		return there == want && votes == odd(want)
	})
}

// submit submits the topology with a worker on each machine, and waits until tuples are processed. more are additional arguments
// of the topology.
func (c *cluster) submit(more ...string) {
	c.Helper()
	args := []string{"submit", "testdata/chaos.rb", "--name", "chaos", "--set", fmt.Sprint("topology.workers=", len(c.machines)), "--", c.folder}
	c.must(append(args, more...)...)
	c.flows()
}

// The numbers of spouts and tasks in testdata/chaos.rb.
const (
	spouts = 2
	tasks  = 8
)

// flows waits until every task processes tuples that were emitted a little after the call. Earlier tuples may still be processed
// by workers that are about to be ended.
func (c *cluster) flows() {
	c.Helper()
	since := monotonic() + time.Second
	c.until("every task handles tuples", func() bool {
		c.look(c.T)
		return c.allHandleSince(since, tasks)
	})
}

// finish makes the spouts finish, waits for the end of the topology, and checks the records.
func (c *cluster) finish() {
	c.Helper()
	c.end()
	c.judgeOwners(c.T)
}

// end is like finish, but allows that a task has run twice at the same time.
func (c *cluster) end() {
	c.Helper()
	c.say("the end")
	if err := os.WriteFile(filepath.Join(c.folder, "stop"), nil, 0o644); err != nil {
		c.Fatal(err)
	}
	c.until("the spouts have come to their end", func() bool {
		files, err := filepath.Glob(filepath.Join(c.folder, "end-*"))
		return err == nil && len(files) == spouts
	})
	c.say("the spouts have acked all that they had")
	c.until("the topology has finished and is gone", func() bool {
		stdout, _, err := c.run("list")
		return err == nil && !strings.Contains(stdout, "chaos")
	})
	c.look(c.T)
	c.judgeNumbers(c.T)
}
