package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/gstorm/gstorm/bench/internal/process"
	"github.com/gstorm/gstorm/bench/measure"
	"github.com/gstorm/gstorm/internal/sys/cgroup"
)

// jobName is that of the only topology of an agent.
const jobName = "nexmark"

// agent is a cluster of one node, which lasts for one run.
type agent struct {
	*process.Process
	program, address string
}

// jobStatus is what the benchmark needs of `gstorm status`.
type jobStatus struct {
	Placement []struct {
		PID int `json:"pid"`
	} `json:"placement"`
	Stats struct {
		Tasks []struct {
			Component string `json:"component"`
			Worker    int    `json:"worker"`
		} `json:"tasks"`
	} `json:"stats"`
	End *struct {
		How string `json:"how"`
	} `json:"end"`
}

// checkSpread returns an error if a worker has more than its share of a component's tasks.
func (s *jobStatus) checkSpread() error {
	all, own := map[string]int{}, map[any]int{}
	for _, t := range s.Stats.Tasks {
		all[t.Component]++
		own[t]++
	}
	for _, t := range s.Stats.Tasks {
		if (own[t]-1)*len(s.Placement) >= all[t.Component] {
			return fmt.Errorf("worker %d has %d of the %d tasks of %s", t.Worker, own[t], all[t.Component], t.Component)
		}
	}
	return nil
}

// runOnWorkers runs a script on workers that each have a cgroup. It measures from the activation of the spouts to the last write
// to a file of the pattern results, because the leader only learns of the end with the next report.
func runOnWorkers(ctx context.Context, program, script, results string, workers int) (_ cost, err error) {
	addresses, err := process.FreeAddresses(2)
	if err != nil {
		return cost{}, err
	}
	groups, err := cgroup.Open()
	if err != nil {
		return cost{}, err
	}
	defer func() { err = errors.Join(err, groups.Close()) }()
	p, err := process.Start(ctx, []string{program, "agent", "--dev", "--bind", addresses[0], "--gossip", addresses[1], "--slots", strconv.Itoa(workers)})
	if err != nil {
		return cost{}, err
	}
	defer p.Stop()
	a := &agent{p, program, addresses[0]}
	for a.get("/v1/topologies", new(any)) != nil {
		if err := a.pause(); err != nil {
			return cost{}, err
		}
	}
	if err := a.command("submit", script, "--name", jobName, "--inactive", "--set", fmt.Sprint("topology.workers=", workers)); err != nil {
		return cost{}, err
	}
	pids, err := a.limit(groups)
	if err != nil {
		return cost{}, err
	}
	if len(pids) != workers {
		return cost{}, fmt.Errorf("the topology has %d workers instead of %d", len(pids), workers)
	}
	return a.measure(pids, results)
}

// limit puts each worker into a cgroup, and returns their process IDs.
func (a *agent) limit(groups *cgroup.Tree) (pids []int, err error) {
	var status jobStatus
	if err := a.get("/v1/topologies/"+jobName, &status); err != nil {
		return nil, err
	}
	if err := status.checkSpread(); err != nil {
		return nil, err
	}
	for _, w := range status.Placement {
		if w.PID == 0 {
			return nil, errors.New("a worker has not started")
		}
		group, err := groups.Create(strconv.Itoa(w.PID), cgroup.Limits{CPU: workerCores})
		if err != nil {
			return nil, err
		}
		if err := group.Add(w.PID); err != nil {
			return nil, err
		}
		pids = append(pids, w.PID)
	}
	return pids, nil
}

// measure activates the topology and waits for its end. It samples the workers, which exit by themselves.
func (a *agent) measure(pids []int, results string) (c cost, err error) {
	used := map[int]time.Duration{}
	for _, pid := range pids {
		used[pid] = measure.Of(pid).CPU
	}
	start := time.Now()
	if err := a.command("activate", jobName); err != nil {
		return c, err
	}
	for {
		var memory float64
		running := 0
		for _, pid := range pids {
			if usage := measure.Of(pid); usage.RSS > 0 {
				c.CPU += (usage.CPU - used[pid]).Seconds()
				used[pid] = usage.CPU
				memory += usage.RSS
				running++
			}
		}
		c.Peak = max(c.Peak, memory)
		if running < len(pids) { // a status costs the workers time, so there is no request before
			finished, err := a.finished(pids)
			if err != nil {
				return c, err
			}
			if finished {
				end, err := lastWrite(results)
				c.Wall = end.Sub(start).Seconds()
				return c, err
			}
		}
		if err := a.pause(); err != nil {
			return c, err
		}
	}
}

// lastWrite returns when a file of a pattern was last changed.
func lastWrite(pattern string) (last time.Time, err error) {
	files, err := filepath.Glob(pattern)
	for _, file := range files {
		info, err := os.Stat(file)
		if err != nil {
			return last, err
		}
		if info.ModTime().After(last) {
			last = info.ModTime()
		}
	}
	return last, err
}

// finished reports whether the topology has finished on these workers.
func (a *agent) finished(pids []int) (bool, error) {
	var status jobStatus
	if err := a.get("/v1/topologies/"+jobName, &status); err != nil {
		return false, err
	}
	failed := status.End != nil && status.End.How != "finished"
	for _, w := range status.Placement {
		failed = failed || w.PID != 0 && !slices.Contains(pids, w.PID) // a new worker has no limit
	}
	if failed {
		logs, err := process.Output(a.Alive, ".", a.program, "logs", jobName, "--agent", a.address)
		return false, errors.Join(fmt.Errorf("the topology or a worker has failed: %s", logs), err)
	}
	return status.End != nil, nil
}

func (a *agent) command(arguments ...string) error {
	_, err := process.Output(a.Alive, ".", a.program, append(arguments, "--agent", a.address)...)
	return err
}

func (a *agent) get(path string, reply any) error {
	request, err := http.NewRequestWithContext(a.Alive, http.MethodGet, "http://"+a.address+path, nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return errors.Join(fmt.Errorf("%s: %s", path, response.Status), response.Body.Close())
	}
	return errors.Join(json.NewDecoder(response.Body).Decode(reply), response.Body.Close())
}

// pause waits between two polls. The error says why the agent has ended.
func (a *agent) pause() error {
	select {
	case <-a.Alive.Done():
		return context.Cause(a.Alive)
	case <-time.After(50 * time.Millisecond):
		return nil
	}
}
