package control

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/gstorm/gstorm/cluster/fsm"
)

// TestScripts simulates a leader. The commands are:
//
//	nodes NAME...        adds nodes with two slots each, which report
//	lost NAME...         these nodes no longer report
//	back NAME...         these nodes report again
//	leaves NAME...       the agents of these nodes hand over their workers
//	submit NAME          input: the topology's configuration, and a line for each component: ID KIND TASKS [KEY=VALUE...]
//	suppose NAME         input: as for submit; prints what would be decided if the topology were submitted, without submitting it
//	apply                input: commands, in the form in which they are in the log
//	run                  all placed workers run; "run none": none runs
//	stop NAME/ID...      these workers no longer run
//	rested NAME...       these topologies have no tuples in progress
//	resumes NAME...      these topologies have state to write when they are killed
//	avoid NAME NODE... [failing=WORKER]   a topology, by its ID, avoids these nodes, where the worker can't start
//	time HH:MM:SS        sets the time
//	decide               applies and prints decisions until there are no more
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata/script", func(t *testing.T, path string) {
		w := &world{state: &fsm.State{}, control: New(), alive: map[string]bool{}, running: map[string]bool{}, rested: map[string]bool{}, resumes: map[string]bool{}, leaves: map[string]bool{}, startProblems: map[string]StartProblems{}}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			var names []string
			for _, a := range d.CmdArgs {
				names = append(names, a.Key)
			}
			switch d.Cmd {
			case "nodes":
				for _, name := range names {
					w.apply(t, &fsm.AddNode{Node: fsm.Node{ID: name, Slots: 2}})
					w.alive[name] = true
				}
			case "lost", "back":
				for _, name := range names {
					w.alive[name] = d.Cmd == "back"
				}
			case "submit":
				w.submit(t, names[0], d.Input)
			case "suppose":
				is := w.state
				w.state = is.Clone()
				defer func() { w.state = is }()
				w.submit(t, names[0], d.Input)
				place, problems := w.control.Preview(w.view(), names[0])
				return told(place, map[string][]string{names[0]: problems})
			case "apply":
				for line := range strings.Lines(d.Input) {
					c, err := fsm.Decode([]byte(line))
					if err != nil {
						t.Fatal(err)
					}
					w.apply(t, c)
				}
			case "run":
				w.run(len(names) == 0)
			case "stop":
				for _, name := range names {
					delete(w.running, name)
				}
			case "leaves":
				for _, name := range names {
					w.leaves[name] = true
				}
			case "rested":
				for _, name := range names {
					w.rested[name] = true
				}
			case "resumes":
				for _, name := range names {
					w.resumes[name] = true
				}
			case "avoid":
				var startProblems StartProblems
				for _, a := range d.CmdArgs[1:] {
					if a.Key == "failing" {
						id, err := strconv.Atoi(a.Vals[0])
						if err != nil {
							t.Fatal(err)
						}
						startProblems.Failing = append(startProblems.Failing, id)
					} else {
						startProblems.Avoid = append(startProblems.Avoid, a.Key)
					}
				}
				w.startProblems[names[0]] = startProblems
			case "time":
				var err error
				if w.now, err = time.Parse(time.DateTime, "2026-01-01 "+names[0]); err != nil {
					t.Fatal(err)
				}
			case "decide":
				return w.decide(t)
			default:
				d.Fatalf(t, "no such command")
			}
			return ""
		})
	})
}

type world struct {
	state                                   *fsm.State
	control                                 *Control
	now                                     time.Time
	alive, running, rested, resumes, leaves map[string]bool
	startProblems                           map[string]StartProblems
}

func (w *world) apply(t *testing.T, c fsm.Command) {
	t.Helper()
	if err := w.state.Apply(w.state.Revision+1, c); err != nil {
		t.Fatal(err)
	}
}

// submit makes a description in which each component subscribes to the one before.
func (w *world) submit(t *testing.T, name, text string) {
	config, rest, _ := strings.Cut(text, "\n")
	var components []map[string]any
	for line := range strings.Lines(rest) {
		words := strings.Fields(line)
		c := map[string]any{"id": words[0], "kind": words[1], "parallelism": json.Number(words[2]), "run": map[string]any{"type": "file"}}
		if len(components) > 0 {
			c["inputs"] = []map[string]any{{"from": components[len(components)-1]["id"], "grouping": "shuffle"}}
		}
		c["outputs"] = map[string]any{"default": map[string]any{"fields": []string{"x"}}}
		settings := map[string]any{}
		for _, word := range words[3:] {
			key, value, _ := strings.Cut(word, "=")
			var v any
			if err := json.Unmarshal([]byte(value), &v); err != nil {
				t.Fatal(err)
			}
			settings[key] = v
		}
		c["config"] = settings
		components = append(components, c)
	}
	description, err := json.Marshal(map[string]any{"gstorm": 1, "name": name, "file": "t.rb", "config": json.RawMessage(config), "components": components})
	if err != nil {
		t.Fatal(err)
	}
	w.apply(t, &fsm.Submit{Name: name, Status: fsm.Active, Source: fsm.Source{Description: description}})
}

func key(topology string, worker int) string { return fmt.Sprintf("%s/%d", topology, worker) }

func (w *world) run(all bool) {
	clear(w.running)
	if !all {
		return
	}
	for _, t := range w.state.Topologies {
		for _, worker := range t.Placement.Workers {
			w.running[key(t.ID, worker.ID)] = true
		}
	}
}

func (w *world) view() View {
	return View{
		State: w.state.Clone(), Now: w.now,
		Alive:         func(node string) bool { return w.alive[node] },
		Leaves:        func(node string) bool { return w.leaves[node] },
		Running:       func(topology string, worker int) bool { return w.running[key(topology, worker)] },
		Rested:        func(topology string) bool { return w.rested[topology] },
		Resumes:       func(t *fsm.Topology) bool { return w.resumes[t.ID] },
		StartProblems: func(t *fsm.Topology) StartProblems { return w.startProblems[t.ID] },
	}
}

func (w *world) decide(t *testing.T) string {
	var out strings.Builder
	for range 10 {
		d := w.control.Decide(w.view())
		for _, c := range d.Commands {
			switch c := c.(type) {
			case *fsm.Place:
				out.WriteString(told(c, nil))
			case *fsm.Move:
				delete(w.rested, w.state.Topologies[c.Name].ID)
				fmt.Fprintf(&out, "drain %s until %s; with old agents: %s", c.Name, c.Until.Format(time.TimeOnly), told(d.Abrupt[c.Name], nil))
			case *fsm.Remove:
				fmt.Fprintf(&out, "remove %s\n", c.ID)
			}
			w.apply(t, c)
		}
		if len(d.Commands) > 0 {
			continue
		}
		out.WriteString(told(nil, d.Problems))
		if out.Len() == 0 {
			return "nothing\n"
		}
		return out.String()
	}
	t.Fatal("it decides for ever")
	return ""
}

// told formats a placement, if there is one, and the problems of each topology.
func told(c *fsm.Place, problems map[string][]string) string {
	var out strings.Builder
	if c != nil {
		fmt.Fprintf(&out, "place %s", c.Name)
		for _, worker := range c.Workers {
			fmt.Fprintf(&out, ", %d on %s: %s", worker.ID, worker.Node, strings.Trim(fmt.Sprint(worker.Tasks), "[]"))
		}
		if len(c.Workers) == 0 {
			out.WriteString(" nowhere")
		}
		out.WriteString("\n")
	}
	for _, name := range slices.Sorted(maps.Keys(problems)) {
		if len(problems[name]) > 0 {
			fmt.Fprintf(&out, "! %s: %s\n", name, strings.Join(problems[name], "; "))
		}
	}
	return out.String()
}
