package corpus

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/sys/pace"
	"github.com/gstorm/gstorm/monitor"
)

// submissions numbers the topologies, which share one cluster.
var submissions atomic.Int64

// submitted is a job on the cluster.
type submitted struct {
	*cell
	name   string
	pauses int // that its workers have logged
}

func (c *cell) submit(flags ...string) (*submitted, error) {
	s := &submitted{cell: c, name: fmt.Sprint("job-", submissions.Add(1))}
	c.env = append(c.env, "GSTORM_AGENT="+c.cluster.Agents[0].Address)
	c.Cleanup(func() { _, _, _ = c.cluster.Run("kill", s.name, "-w", "0") }) // it has mostly ended
	return s, s.send(append([]string{"submit", "--name", s.name}, flags...)...)
}

// send runs submit or upgrade from the parent directory, so that paths in the bundle differ from those of the command.
func (s *submitted) send(args ...string) error {
	cmd := s.gstorm(s.withJob(slices.Concat(args, []string{filepath.Join(filepath.Base(s.dir), s.job.file)}, s.rootFlag())...)...)
	cmd.Dir = filepath.Dir(s.dir)
	return cmd.Run()
}

// status returns the zero value while the cluster does not answer.
func (s *submitted) status() (status api.TopologyStatus) {
	_ = s.readJSON(s.gstorm("status", s.name, "--json"), &status)
	return status
}

func (s *submitted) logs(flags ...string) (list []monitor.LogLine) {
	output, _ := s.gstorm(append([]string{"logs", s.name, "--json", "-n", "10000"}, flags...)...).Output() // there are none before the first worker
	for line := range strings.Lines(string(output)) {
		var l monitor.LogLine
		s.must(json.Unmarshal([]byte(line), &l))
		list = append(list, l)
	}
	return list
}

// awaitPause waits until the workers have paused once more. It returns false if the topology has ended instead.
func (s *submitted) awaitPause() (paused bool) {
	s.until("a spout pauses", func() bool {
		pauses := len(s.logs("--contains", pace.Stored))
		paused = pauses > s.pauses
		s.pauses = max(s.pauses, pauses)
		return paused || s.status().End != nil
	})
	return paused
}

// finish waits for the end, or for the right answers, and collects what was printed.
func (s *submitted) finish() error {
	var end *api.End
	ended := func() bool {
		end = s.status().End
		return end != nil
	}
	if s.job.Ask != "" {
		return errors.Join(s.awaitAnswers("", s.name+"/", ended), s.gstorm("kill", s.name).Run())
	}
	s.until("the topology ends", ended)
	for _, l := range s.logs() {
		if slices.Contains(l.Attributes, monitor.Attribute{Key: "stream", Value: "stdout"}) {
			_, _ = fmt.Fprintln(&s.stdout, l.Message)
		} else {
			_, _ = fmt.Fprintln(&s.said, l.Message)
		}
	}
	if end.How != fsm.Finished || end.Trees != nil && end.Trees.Loss != "" {
		_, _ = fmt.Fprintln(&s.said, s.status().State)
		return fmt.Errorf("the topology has ended: %s", s.status().State)
	}
	return nil
}

// onCluster submits a job, kills its worker, gives it another worker and more tasks, and upgrades it. A quarter of the input lies between these.
func onCluster(c *cell) error {
	if c.job.Ask != "" {
		c.job.asking.Lock()
		defer c.job.asking.Unlock()
	}
	s, err := c.submit(c.pause()...)
	if err != nil {
		return err
	}
	for _, change := range []func() error{s.killWorkers, s.rebalance, s.upgrade} {
		if !s.awaitPause() {
			break
		}
		if err := change(); err != nil && s.status().End == nil {
			return err
		}
	}
	return s.finish()
}

func (s *submitted) killWorkers() error {
	for _, w := range s.status().Nodes {
		if w.PID > 0 {
			worker, _ := os.FindProcess(w.PID) // that never fails on Unix
			if err := worker.Signal(syscall.SIGKILL); !errors.Is(err, os.ErrProcessDone) {
				s.must(err)
			}
		}
	}
	return nil
}

func (s *submitted) rebalance() error {
	args := []string{"rebalance", s.name, "-n", "2"}
	for _, bolt := range s.facts().topology.Components {
		keyed := len(bolt.Inputs) > 0 && !slices.ContainsFunc(bolt.Inputs, func(in gstorm.Input) bool { return in.Grouping != gstorm.FieldsGrouping })
		if keyed && bolt.Config[gstorm.StateOf] == nil || bolt.Implementation.Name == "sql" && bolt.Unscalable() == "" {
			args = append(args, "-e", fmt.Sprintf("%s=%d", bolt.ID, bolt.TaskCount()%3+1))
		}
	}
	return s.gstorm(args...).Run()
}

func (s *submitted) upgrade() error { return s.send("upgrade", "--trial", "0s", s.name) }

// outageOnCluster keeps a sink down at a job's end, for longer than the drain limit.
func outageOnCluster(c *cell) error {
	const drainLimit = 5 * time.Second
	restore := c.takeSinkDown()
	s, err := c.submit("--no-wait", "--set", fmt.Sprint(gstorm.TopologyMessageTimeout, "=", drainLimit.Seconds()))
	if err != nil {
		return err
	}
	var down time.Time
	s.until("the sink has been down at the end for longer than the drain limit", func() bool {
		status := s.status()
		if down.IsZero() && slices.ContainsFunc(status.Stats.Sinks, func(sink stats.Sink) bool { return sink.Unwritten > 0 }) {
			down = time.Now()
		}
		return status.End != nil || !down.IsZero() && time.Since(down) > drainLimit+2*time.Second
	})
	restore()
	return s.finish()
}
