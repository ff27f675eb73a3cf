package storm

import (
	"fmt"
	"net/url"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/monitor"
)

// taskUptime returns how long a task has run, in seconds. Where that is not known, it is the uptime of the topology.
func (t *topology) taskUptime(since time.Time) float64 {
	if since.IsZero() {
		return t.Uptime()
	}
	return max(t.Now.Sub(since).Seconds(), 0)
}

func (s *server) component(q *request) (any, error) {
	return s.read(q, func(t *topology) (any, error) {
		id := q.PathValue("component")
		c, err := t.Component(id)
		if err != nil {
			return nil, err
		}
		failures := []object{}
		for i := range t.Stats.Errors {
			if e := &t.Stats.Errors[i]; e.Component == id {
				failures = append(failures, t.failure(e))
			}
		}
		doc := object{
			"user": "", "id": id, "encodedId": url.QueryEscape(id), "name": t.Topology.Name, "executors": c.Tasks, "tasks": c.Tasks,
			"topologyId": t.Topology.ID, "topologyStatus": statuses[t.Topology.Status], "encodedTopologyId": url.QueryEscape(t.Topology.ID),
			"window": t.window, "windowHint": t.hint, "componentType": c.Kind, "debug": false, "samplingPct": 100, "eventLogLink": "",
			"profilingAndDebuggingCapable": false, "profileActionEnabled": false, "profilerActive": []object{}, "componentErrors": failures,
			"executorStats": t.executors(c), "schedulerDisplayResource": false, "requestedGenericResources": "", "requestedGenericResourcesComp": "",
		}
		if c.Kind == string(gstorm.SpoutKind) {
			return merged(doc, requested(), t.spoutParts(c)), nil
		}
		return merged(doc, requested(), t.boltParts(c)), nil
	})
}

func (t *topology) spoutParts(c *monitor.ComponentView) object {
	outputs := []object{}
	sum := t.InComponent(t.window, c.ID)
	if p := t.plan(c.ID); p != nil {
		for _, name := range t.streams(p) {
			n := t.InStream(t.window, c.ID, name)
			// The trees of a spout are not told apart by the stream that they began in: only one that has no other has all.
			o := object{"stream": name, "emitted": n.Emitted, "transferred": n.Transferred, "completeLatency": decimals(0), "acked": 0, "failed": 0}
			if len(p.Outputs) == 1 {
				o["completeLatency"], o["acked"], o["failed"] = decimals(sum.Latency), sum.Acked, sum.Failed
			}
			outputs = append(outputs, o)
		}
	}
	return object{
		"outputStats": outputs,
		"spoutSummary": t.windows(c.Windows, func(w *monitor.Window) object {
			// Here alone Storm writes a latency as a number.
			return object{"completeLatency": w.Complete, "acked": w.Acked, "failed": w.Failed, "lastError": t.lastError(c.ID)["lastError"]}
		}),
	}
}

func (t *topology) boltParts(c *monitor.ComponentView) object {
	inputs, outputs := []object{}, []object{}
	mean := decimals(t.InComponent(t.window, c.ID).Latency)
	if p := t.plan(c.ID); p != nil {
		for _, in := range p.Inputs {
			n := t.InEdge(t.window, c.ID, in.From, in.StreamID())
			inputs = append(inputs, object{
				"component": in.From, "encodedComponentId": url.QueryEscape(in.From), "stream": in.StreamID(), "executeLatency": mean, "processLatency": mean,
				"executed": n.Executed, "acked": n.Acked, "failed": n.Failed,
			})
		}
		for _, name := range t.streams(p) {
			n := t.InStream(t.window, c.ID, name)
			outputs = append(outputs, object{"stream": name, "emitted": n.Emitted, "transferred": n.Transferred})
		}
	}
	return object{
		"inputStats": inputs, "outputStats": outputs,
		"boltStats": t.windows(c.Windows, func(w *monitor.Window) object {
			latency := decimals(w.Latency)
			return object{"executeLatency": latency, "executed": w.Executed, "processLatency": latency, "capacity": decimals(c.Capacity), "acked": w.Acked, "failed": w.Failed}
		}),
	}
}

// executors returns the tasks of a component. Each is an executor of its own.
func (t *topology) executors(c *monitor.ComponentView) []object {
	list := []object{}
	for i := range t.Stats.Tasks {
		task := &t.Stats.Tasks[i]
		if task.Component == c.ID {
			list = append(list, t.executor(c, task))
		}
	}
	return list
}

func (t *topology) executor(c *monitor.ComponentView, task *stats.Task) object {
	worker := t.worker(task.ID)
	host, port := hostPort(worker)
	number := 0
	if worker != nil {
		number = worker.ID
	}
	n, id, up := t.InTask(t.window, task.ID), fmt.Sprintf("[%d-%d]", task.ID, task.ID), t.taskUptime(task.Since)
	o := object{
		"id": id, "encodedId": url.QueryEscape(id), "uptime": pretty(up), "uptimeSeconds": int(up), "host": host, "port": port,
		"emitted": n.Emitted, "transferred": n.Transferred, "acked": n.Acked, "failed": n.Failed, "workerLogLink": logLink(t.Topology.Name, number, c.ID),
	}
	latency := decimals(n.Latency)
	if c.Kind == string(gstorm.SpoutKind) {
		return merged(o, object{"completeLatency": latency})
	}
	return merged(o, object{
		"capacity": decimals(t.Capacity(task.ID)), "executeLatency": latency, "processLatency": latency, "executed": n.Executed,
	})
}
