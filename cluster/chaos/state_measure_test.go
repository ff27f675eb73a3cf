package chaos

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/procfs"
)

// TestAComponentGoesOnAtOnce measures the time from the death of a component until the next process of its task has begun.
func TestAComponentGoesOnAtOnce(t *testing.T) {
	longOnly(t)
	c := newCluster(t, 3)
	c.submit()
	var took, alone []time.Duration
	for range 20 {
		began := time.Now()
		command(t, "ruby", "-e", "")
		alone = append(alone, time.Since(began))
		c.look(t)
		victim := slices.MaxFunc(slices.DeleteFunc(slices.Clone(c.lives), func(l *life) bool { return l.component == "numbers" }),
			func(a, b *life) int { return int(a.last - b.last) })
		at := monotonic()
		c.kill(victim.pid)
		var next *life
		c.until("the task has another process", func() bool {
			c.look(t)
			i := slices.IndexFunc(c.lives, func(l *life) bool { return l.task == victim.task && l.first > at })
			if i >= 0 {
				next = c.lives[i]
			}
			return i >= 0
		})
		took = append(took, next.first-at)
	}
	slices.Sort(took)
	slices.Sort(alone)
	c.say("a killed component goes on after %v, at the latest after %v; the machine takes %v to start and end an empty Ruby", took[len(took)/2].Round(time.Millisecond),
		took[len(took)-1].Round(time.Millisecond), alone[len(alone)/2].Round(time.Millisecond))
	c.finish()
}

// TestAMachineWithAGigabyteIsReplaced measures the time from the loss of a machine until every task goes on, with 1 GB of state and without.
func TestAMachineWithAGigabyteIsReplaced(t *testing.T) {
	longOnly(t)
	for _, size := range []int{0, 100, 1000} { // MB
		c := newCluster(t, 3)
		c.must("submit", "testdata/large.rb", "-c", "ChaosWithState", "--name", "chaos", "--set", "topology.workers=3", "--", c.folder, "100", fmt.Sprint(size))
		c.until("the state is stored on two machines", func() bool {
			const value = 1_003_000 // bytes of JSON
			return len(slices.DeleteFunc(slices.Clone(c.machines), func(m *machine) bool { return m.stored() < value*int64(size) })) >= 2
		})
		c.flows()
		i := c.without(c.leader())[0]
		c.until("the machine has a worker", func() bool { return len(c.machines[i].workers()) > 0 })
		at := monotonic()
		c.machines[i].powerOff()
		again := map[int]time.Duration{} // when the tasks have begun again, which all do
		c.until("every task has begun again", func() bool {
			c.look(t)
			for _, l := range c.lives {
				if l.first > at {
					again[l.task] = l.first - at
				}
			}
			return len(again) == tasks
		})
		c.say("with %d MB of state, a machine is lost: every task goes on after %v", size, slices.Max(slices.Collect(maps.Values(again))).Round(time.Millisecond))
		c.finish()
		c.close()
	}
}

// stored returns the size of the complete files of state on a machine, in bytes.
func (m *machine) stored() (size int64) {
	files, _ := filepath.Glob(filepath.Join(m.data, "state", "*", "*"))
	for _, file := range files {
		if info, err := os.Stat(file); err == nil && !strings.Contains(strings.TrimPrefix(file, m.data), ".new") { // it may have been removed
			size += info.Size()
		}
	}
	return size
}

// states returns how many topologies have state on the disks of the machines, each machine by itself.
func (c *cluster) states() (topologies int) {
	for _, m := range c.machines {
		folders, _ := filepath.Glob(filepath.Join(m.data, "state", "*"))
		topologies += len(folders)
	}
	return topologies
}

var many = flag.Int("topologies", 100, "how many topologies run at once in TestManyTopologiesKeepState; two cores have time for 100")

// TestManyTopologiesKeepState measures whether topologies make their commit each second, and the processor time and the memory of the agents.
func TestManyTopologiesKeepState(t *testing.T) {
	longOnly(t)
	c := newCluster(t, 3, "--slots", "100")
	running := 0
	for _, n := range []int{max(*many/10, sampled), *many / 2, *many} {
		for ; running < n; running++ {
			c.must("submit", "testdata/kept.yaml", "--name", fmt.Sprint("kept", running), "--no-wait")
		}
		c.until("all topologies store their state on two machines", func() bool { return c.states() >= 2*n })
		const lasts = 20 * time.Second
		commits, began := c.commits(), time.Now()
		before := c.agentTime()
		c.pass(lasts)
		cores := (c.agentTime() - before).Seconds() / lasts.Seconds()
		rate := float64(c.commits()-commits) / sampled / time.Since(began).Seconds()
		var memory []string
		for _, m := range c.machines {
			memory = append(memory, m.memory(t))
		}
		c.say("%d topologies: each makes %.2f commits a second, the agents take %.2f cores, %s", n, rate, cores, strings.Join(memory, ", "))
	}
}

// sampled is how many topologies are asked for their commits.
const sampled = 5

// commits returns how many commits the first topologies have made.
func (c *cluster) commits() (sum int) {
	c.Helper()
	for i := range sampled {
		var state struct{ Commit int }
		c.until("a topology shows its state", func() bool { return c.ask(&state, "state", "--topology", fmt.Sprint("kept", i)) })
		sum += state.Commit
	}
	return sum
}

// agentTime returns how much processor time the agents have used.
func (c *cluster) agentTime() (sum time.Duration) {
	c.Helper()
	for _, m := range c.machines {
		p, err := procfs.NewProc(m.agent.Process.Pid)
		if err != nil {
			c.Fatal(err)
		}
		stat, err := p.Stat()
		if err != nil {
			c.Fatal(err)
		}
		sum += time.Duration(stat.CPUTime() * float64(time.Second))
	}
	return sum
}
