package operations

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm/internal/sys/processes"
	"github.com/gstorm/gstorm/monitor"
)

// ListProcesses returns the processes of a topology's tasks, as Processes.
var ListProcesses = Operation{
	Route: "GET processes", Role: monitor.Read,
	Doc: Doc{
		Summary: "The processes of tasks: threads, open files, memory and connections.",
		Parameters: []Parameter{
			{Name: "component", Description: "Only the processes of this component.", Kind: Text, Operand: true},
			{Name: "connections", Description: "Also show TCP connections, with the bytes that are not sent or not read yet.", Kind: Switch},
		},
		Answer: `{"processes": […], "missing": […]}. missing names the nodes that have not answered for all their tasks.`,
	},
	Do: answerProcesses, Name: "processes", Question: processesQuestion, ByAgent: true,
	Command: &Command{
		Usage: "show threads, open files, memory and connections of a topology's processes",
		Description: `Shows the process of each task on all nodes. Numbers that only grow are leaks of threads, files or memory. The state disk means that
the process waits for a disk. With --connections it shows where a bolt that hangs is connected to: bytes that are not sent wait for
the other side, bytes that are not read wait for the bolt.

   gstorm processes word_count
   gstorm processes word_count split --connections
   gstorm processes word_count --run             of what gstorm run --ui runs on this machine`,
		Table: processesTable,
	},
}

// Processes are the processes of a topology's tasks, by task.
type Processes struct {
	Processes []TaskProcess `json:"processes"`
	// Missing are the names of the nodes that have not answered for all their tasks.
	Missing []string `json:"missing"`
}

// TaskProcess is the process of a task. If the task has none at the moment, PID is 0, and State is that of the task.
type TaskProcess struct {
	Component string `json:"component"`
	Task      int    `json:"task"`
	Node      string `json:"node"`
	processes.Process
	Problem string `json:"problem,omitempty"` // why nothing is known of the process
}

// processesCommand says which processes a worker looks at.
type processesCommand struct {
	Component   string `json:"component,omitempty"` // "": all
	Connections bool   `json:"connections,omitempty"`
}

var processesQuestion = question[processesCommand, []TaskProcess]{
	command: func(request url.Values) processesCommand {
		return processesCommand{request.Get("component"), request.Get("connections") == "true"}
	},
	widen: func(a, b processesCommand) processesCommand {
		if a.Component != b.Component {
			a.Component = ""
		}
		return processesCommand{a.Component, a.Connections || b.Connections}
	},
	work: lookAtProcesses,
	add: func(sum *[]TaskProcess, part []TaskProcess, node string, command processesCommand) {
		for _, p := range part {
			if command.Component != "" && p.Component != command.Component {
				continue
			}
			if !command.Connections {
				p.Connections = nil
			}
			p.Node = node
			*sum = append(*sum, p)
		}
	},
}

// lookAtProcesses returns the processes of a worker's tasks. Tasks of Go code inside gstorm have the PID 0.
func lookAtProcesses(w Worker, command processesCommand) []TaskProcess {
	list := []TaskProcess{}
	for _, task := range w.Snapshot().Tasks {
		if command.Component != "" && task.Component != command.Component {
			continue
		}
		p := TaskProcess{Component: task.Component, Task: task.ID, Process: processes.Process{PID: task.PID, State: task.State}}
		if task.PID != 0 {
			if found, err := processes.Look(task.PID, command.Connections); err != nil {
				p.State, p.Problem = "unknown", err.Error()
			} else {
				p.Process = *found
			}
		}
		list = append(list, p)
	}
	return list
}

func answerProcesses(ctx context.Context, c *Call) (any, error) {
	t, err := c.Monitor.Find(c.Topology)
	if err != nil {
		return nil, err
	}
	if t.Plan == nil {
		return nil, monitor.Errorf(monitor.Conflict, "the topology's plan can't be had")
	}
	if id := c.Arguments.Get("component"); id != "" {
		component, err := monitor.ComponentOf(t, id)
		if err != nil {
			return nil, err
		}
		if !monitor.HasProcesses(component) {
			return nil, monitor.Errorf(monitor.Conflict, "component %q is Go code inside gstorm: its tasks have no processes of their own", id)
		}
	}
	found, err := processesQuestion.ask(ctx, c, t)
	if err != nil {
		return nil, err
	}
	return joinProcesses(t, c.Arguments.Get("component"), found), nil
}

// joinProcesses returns the processes of a component, or of all if it is "". found has what the workers have answered.
func joinProcesses(t *monitor.Topology, component string, found []TaskProcess) Processes {
	all := Processes{Processes: []TaskProcess{}, Missing: []string{}}
	for i := range t.Workers {
		w := &t.Workers[i]
		for _, id := range w.TaskIDs {
			if id > len(t.Plan.Tasks) {
				continue // the plan has just changed
			}
			of := t.Plan.Component(t.Plan.Tasks[id-1].Component)
			if component != "" && of.ID != component || !monitor.HasProcesses(of) {
				continue
			}
			at := slices.IndexFunc(found, func(p TaskProcess) bool { // the task may have been on another node until now
				return p.Task == id && (p.Node == "" || p.Node == w.NodeName)
			})
			if at < 0 {
				all.Missing = append(all.Missing, w.NodeName)
				continue
			}
			p := found[at]
			p.Node = cmp.Or(p.Node, w.NodeName)
			all.Processes = append(all.Processes, p)
		}
	}
	slices.SortFunc(all.Processes, func(a, b TaskProcess) int { return cmp.Compare(a.Task, b.Task) })
	slices.Sort(all.Missing)
	all.Missing = slices.Compact(all.Missing)
	return all
}

// processesTable implements Command.Table. Connections of a process to the same address are one row, below the one of the process.
func processesTable(answer json.RawMessage) (rows [][]string, remarks []string, err error) {
	var all Processes
	if err := json.Unmarshal(answer, &all); err != nil {
		return nil, nil, err
	}
	if len(all.Missing) > 0 {
		remarks = append(remarks, "no answer for all tasks from: "+strings.Join(all.Missing, ", ")+" (gstorm members shows whether they are alive, and their versions)")
	}
	if len(all.Processes) == 0 {
		return nil, append(remarks, "there are no processes"), nil
	}
	rows = [][]string{{"component", "task", "node", "pid", "state", "threads", "files", "memory", "swap"}}
	connections := slices.ContainsFunc(all.Processes, func(p TaskProcess) bool { return p.Connections != nil })
	if connections {
		rows[0] = append(rows[0], "connected to", "connections", "unsent", "unread")
	}
	for _, p := range all.Processes {
		row := []string{p.Component, strconv.Itoa(p.Task), p.Node, "-", p.State, "-", "-", "-", "-"}
		if p.PID != 0 {
			row[3] = strconv.Itoa(p.PID)
		}
		if p.Threads != 0 {
			row[5], row[6] = strconv.Itoa(p.Threads), fmt.Sprintf("%d of %d", p.Files, p.FileLimit)
			row[7], row[8] = megabytes(p.Memory), megabytes(p.Swap)
		}
		if p.Problem != "" {
			remarks = append(remarks, fmt.Sprintf("%s, task %d: %s", p.Component, p.Task, p.Problem))
		}
		if connections {
			row = append(row, "-", "-", "-", "-")
		}
		for i, to := range remoteSides(p.Connections) {
			if i > 0 {
				rows = append(rows, row)
				row = make([]string, len(rows[0]))
			}
			copy(row[9:], to)
		}
		rows = append(rows, row)
	}
	return rows, remarks, nil
}

// remoteSides returns a row for each remote address and state: how many connections there are, and the sums of their bytes.
func remoteSides(connections []processes.Connection) (rows [][]string) {
	type side struct{ to, state string }
	var order []side
	count, sums := map[side]int{}, map[side]processes.Connection{}
	for _, c := range connections {
		key := side{c.To, c.State}
		if count[key]++; count[key] == 1 {
			order = append(order, key)
		}
		sum := sums[key]
		sum.Unsent, sum.Unread = sum.Unsent+c.Unsent, sum.Unread+c.Unread
		sums[key] = sum
	}
	for _, key := range order {
		sum := sums[key]
		rows = append(rows, []string{key.to, fmt.Sprintf("%d %s", count[key], key.state), strconv.FormatUint(sum.Unsent, 10), strconv.FormatUint(sum.Unread, 10)})
	}
	return rows
}

func megabytes(bytes uint64) string { return fmt.Sprintf("%.1f MB", float64(bytes)/1e6) }
