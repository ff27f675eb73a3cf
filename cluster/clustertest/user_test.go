package clustertest

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
)

// sources are the topologies that users submit: a spout and some bolts in a chain. The name of the bundle says which topologies
// finish by themselves.
var sources = func() (list []fsm.Source) {
	for i, tasks := range [][]int{{1}, {1, 1}, {2, 3}, {1, 2, 1}, {3, 4, 2, 1}, {2, 2, 2}} {
		for _, end := range []string{"endless", "finite"} {
			var components []map[string]any
			for k, n := range tasks {
				c := map[string]any{
					"id": fmt.Sprint("c", k), "kind": "spout", "parallelism": n, "run": map[string]any{"type": "file"},
					"outputs": map[string]any{"default": map[string]any{"fields": []string{"x"}}},
				}
				if k > 0 {
					c["kind"] = "bolt"
					c["inputs"] = []map[string]any{{"from": fmt.Sprint("c", k-1), "grouping": "shuffle"}}
				}
				components = append(components, c)
			}
			text, err := json.Marshal(map[string]any{
				"gstorm": 1, "name": "t", "file": "t.rb", "config": map[string]any{"topology.workers": 1 + i%4}, "components": components,
			})
			if err != nil {
				panic(err)
			}
			list = append(list, fsm.Source{Bundle: fmt.Sprintf("%d-%s", len(tasks), end), Description: text})
		}
	}
	return list
}()

func finite(t *fsm.Topology) bool { return strings.HasSuffix(t.Source.Bundle, "finite") }

func stagesOf(t *fsm.Topology) int { return int(t.Source.Bundle[0] - '0') }

// shortly formats a command without the parts that are always the same.
func shortly(text []byte) string {
	s := string(text)
	if i := strings.Index(s, `"description":`); i >= 0 {
		s = s[:i] + "..."
	}
	return s
}

// want makes users send requests, again and again.
func (w *world) want() {
	if w.healing {
		return
	}
	for _, t := range w.truth.state.Sorted() {
		if w.checkpoints && w.truth.state.Commits[t.ID] == nil {
			w.request(&fsm.Commit{Topology: t.ID, Shape: t.Shape})
		}
	}
	w.request(w.wish())
	w.after(w.between(0, 2*w.requests), w.want)
}

// request sends a command to an agent that believes that it leads, if there is one. The user doesn't always learn the outcome.
func (w *world) request(c fsm.Command) {
	var leaders []*agent
	for _, m := range w.machines {
		if m.agent != nil && m.agent.leaderLoop != nil {
			leaders = append(leaders, m.agent)
		}
	}
	if len(leaders) == 0 {
		return
	}
	a := pick(w, leaders)
	a.do(func() {
		if a.leaderLoop != nil {
			a.propose(c, false, func(known bool, err error) {
				if known && err == nil {
					w.truth.promised++
				}
			})
		}
	})
}

// wish returns a random command that a user could send.
func (w *world) wish() fsm.Command {
	name := pick(w, []string{"t", "u", "v"})
	until := base.Add(w.now + w.between(0, 8*time.Second))
	status := pick(w, []fsm.Status{fsm.Active, fsm.Active, fsm.Active, fsm.Inactive})
	node := pick(w, w.machines).id
	switch w.IntN(20) {
	case 0, 1:
		return &fsm.Kill{Name: name, Until: until}
	case 2, 3:
		return &fsm.SetStatus{Name: name, Status: status}
	case 4, 5, 6:
		return &fsm.Rebalance{Name: name, Workers: 1 + w.IntN(4), Until: until}
	case 7, 8:
		return &fsm.Rebalance{Name: name, Workers: w.IntN(4), Parallelism: map[string]int{"c0": 1 + w.IntN(3)}, Until: until}
	case 9, 10:
		return &fsm.Upgrade{Name: name, Source: pick(w, sources), Until: until}
	case 11:
		return &fsm.Rollback{Name: name, Until: until}
	case 12, 13:
		return &fsm.DrainNode{ID: node, Draining: true}
	case 14:
		return &fsm.DrainNode{ID: node}
	case 15:
		return &fsm.RemoveNode{ID: node}
	}
	return &fsm.Submit{Name: name, Source: pick(w, sources), At: base.Add(w.now), Status: status}
}
