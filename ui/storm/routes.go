package storm

import (
	"regexp"

	"github.com/gstorm/gstorm/monitor"
	"github.com/gstorm/gstorm/monitor/operations"
	"github.com/gstorm/gstorm/ui"
)

// Routes returns the routes of Storm's REST, by pattern (net/http.ServeMux).
func Routes(u *ui.Server, m *monitor.Monitor) map[string]ui.Route {
	s := &server{u, m}
	all := map[string]ui.Route{}
	get := func(pattern, summary string, do func(q *request) (any, error), parameters ...operations.Parameter) {
		var names []string
		for i := range parameters {
			names = append(names, parameters[i].Name)
		}
		d := describe(pattern, summary)
		d.Parameters = append(append(d.Parameters, parameters...), text("callback", "The name of a function: the answer is JavaScript that calls it. Not for pages of other origins."))
		all["GET "+path+pattern] = ui.Route{Role: monitor.Read, Doc: d, Handler: s.handler(do, names)}
	}
	post := func(pattern, summary string, do func(q *request) (any, error), body string) {
		d := describe(pattern, summary)
		d.Body = body
		all["POST "+path+pattern] = ui.Route{Role: monitor.Operate, Doc: d, Handler: s.handler(do, nil)}
	}
	sys := text("sys", "1 or true: also the components and streams of the system.")
	window := text("window", "600, 10800, 86400 or :all-time, which is the default.")
	get("/cluster/configuration", "gstorm's default configuration.", s.configuration)
	get("/cluster/summary", "The cluster and its counts.", s.cluster)
	get("/nimbus/summary", "The agents that keep the cluster's log, as nimbuses.", s.nimbus)
	get("/supervisor/summary", "The nodes, as supervisors.", s.supervisors)
	get("/supervisor", "A node and its workers.", s.supervisor, text("id", "The node's id."), text("host", "The node's name, instead of its id."), sys)
	get("/owner-resources", "The users who have submitted topologies.", s.owners)
	get("/owner-resources/{owner}", "One of these users.", s.owner)
	get("/history/summary", "The ids of topologies.", s.history)
	get("/topology/summary", "The topologies.", s.topologies)
	get("/topology-workers/{id}", "The hosts and ports of a topology's workers.", s.workers)
	get("/topology/{id}", "A topology.", s.topology, window, sys)
	get("/topology/{id}/metrics", "Counts by stream and input.", s.metrics, window, sys)
	get("/topology/{id}/visualization-init", "The streams.", s.visualizationInit, window, sys)
	get("/topology/{id}/visualization", "The graph.", s.visualization, window, sys)
	get("/topology/{id}/component/{component}", "A component.", s.component, window, sys)
	get("/topology/{id}/logconfig", "The levels of loggers.", s.logConfig)
	post("/topology/{id}/logconfig", "Sets the levels of loggers, which are components; ROOT is all of them.", s.setLogConfig,
		`{"type": "object", "properties": {"namedLoggerLevels": {"type": "object"}}}`)
	post("/topology/{id}/activate", "Lets the spouts emit again.", s.change(monitor.Activate), "")
	post("/topology/{id}/deactivate", "Pauses the spouts.", s.change(monitor.Deactivate), "")
	post("/topology/{id}/rebalance/{wait}", "Places a topology again, also with another number of workers or tasks.", s.change(monitor.Rebalance), `{"$ref": "#/components/schemas/Rebalance"}`)
	post("/topology/{id}/kill/{wait}", "Ends a topology.", s.change(monitor.Kill), "")
	post("/topology/{id}/debug/{action}/{percent}", "Samples of tuples, which are not supported.", s.debug, "")
	post("/topology/{id}/component/{component}/debug/{action}/{percent}", "Samples of a component's tuples, which are not supported.", s.debug, "")
	get("/topology/{id}/lag", "The lag of Kafka spouts, which is not supported.", s.lag)
	for _, what := range []string{"start/{worker}/{minutes}", "stop/{worker}", "dumpprofile/{worker}", "dumpjstack/{worker}", "dumpheap/{worker}"} {
		post("/topology/{id}/profiling/"+what, "Profiling, which is not enabled.", s.unprofiled, "")
	}
	post("/topology/{id}/profiling/restartworker/{worker}", "Restarts the processes of a worker's tasks one after the other. No tuple is lost.", s.restartWorker, "")
	return all
}

// parts describe the parameters in paths.
var parts = map[string]string{
	"id": "The topology's id or name.", "owner": "The user's name.", "component": "The component's id.", "wait": "Seconds.", "action": "enable or disable.",
	"percent": "The share of the tuples.", "worker": "HOST:PORT of a worker.", "minutes": "For how long.",
}

var part = regexp.MustCompile(`\{(\w+)\}`)

// describe returns the documentation of a route, without the parameters of the query.
func describe(pattern, summary string) operations.Doc {
	d := operations.Doc{Summary: "Storm's REST: " + summary, Answer: "The document."}
	for _, found := range part.FindAllStringSubmatch(pattern, -1) {
		d.Parameters = append(d.Parameters, text(found[1], parts[found[1]]))
	}
	return d
}

func text(name, description string) operations.Parameter {
	return operations.Parameter{Name: name, Description: description, Kind: operations.Text}
}
