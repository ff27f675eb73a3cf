package server

import (
	"net/http"

	"github.com/gstorm/gstorm/internal/service/functions"
	"github.com/gstorm/gstorm/internal/service/rights"
	"github.com/gstorm/gstorm/internal/service/views"
	"github.com/gstorm/gstorm/monitor/operations"
)

// need is what a route needs of a user who lacks its role.
type need struct {
	verb rights.Verb
	// topology returns the name or id that a request is about. If it is nil or returns "", the user needs the verb on some topology, and the
	// route's handler checks which one, or filters its list.
	topology func(r *http.Request) string
	// data is the verb that shows the values of tuples in the answer; "": rights.Manage.
	data rights.Verb
}

// needs has the routes that limited rights can allow, by pattern. All other routes need their role.
var needs = func() map[string]need {
	all := map[string]need{}
	add := func(n need, patterns ...string) {
		for _, pattern := range patterns {
			all[pattern] = n
		}
	}
	byName := func(r *http.Request) string { return r.PathValue("name") }
	byID := func(r *http.Request) string { return r.PathValue("id") }
	operate := func(n need, list ...*operations.Operation) {
		n.topology = byName
		for _, o := range list {
			add(n, o.Pattern())
		}
	}

	operate(need{verb: rights.Status}, &operations.LogLevels, &operations.Logs, &operations.ListTraces, &operations.ShowTrace, &operations.ExportTrace,
		&operations.Failures, &operations.DeadLetters, &operations.ListProcesses)
	operate(need{verb: rights.Status, data: rights.Queries}, &operations.ListQueries, &operations.ExplainQuery)
	operate(need{verb: rights.Queries, data: rights.Queries}, &operations.ChangeQueries)
	operate(need{verb: rights.Manage}, &operations.Activate, &operations.Deactivate, &operations.Rebalance, &operations.Kill, &operations.RestartTask,
		&operations.RestartComponent, &operations.SetLogLevel, &operations.Tap, &operations.GiveUp, &operations.ReplayLetters, &operations.DropLetters, &operations.ShowProfile)

	const one = " /v1/topologies/{name}"
	add(need{verb: rights.Status, topology: byName}, "GET"+one, "GET"+one+"/versions", "GET"+one+"/view", "GET"+one+"/components/{component}/view",
		"GET"+one+"/history", "GET"+one+"/boards", "GET"+one+"/boards/{board}")
	add(need{verb: rights.Deploy, topology: byName}, "POST"+one+"/{action}", "GET"+one+"/state", "PUT"+one+"/state", "POST"+one+"/state")
	add(need{verb: rights.Status, topology: func(r *http.Request) string { return r.URL.Query().Get("topology") }}, "GET /v1/live")

	add(need{verb: rights.Status}, "GET /v1/overview", "GET /v1/topologies", "GET /v1/events", "GET /v1/members", "GET /metrics", "GET /v1/savepoints", "GET /v1/savepoints/{id}")
	add(need{verb: rights.Deploy}, "POST /v1/topologies", "POST /v1/trials", "PUT /v1/bundles/{hash}", "GET /v1/secrets", "PUT /v1/views/{name}", "DELETE /v1/views/{name}",
		"POST /v1/savepoints", "PUT /v1/savepoints", "DELETE /v1/savepoints/{id}", "GET /v1/savepoints/{id}/file")
	add(need{verb: rights.Views}, views.Patterns...)
	add(need{verb: rights.Call}, functions.Patterns...)

	// Storm's REST API.
	for _, path := range []string{"cluster/configuration", "cluster/summary", "nimbus/summary", "supervisor/summary", "supervisor", "owner-resources",
		"owner-resources/{owner}", "history/summary", "topology/summary"} {
		add(need{verb: rights.Status}, "GET /api/v1/"+path)
	}
	add(need{verb: rights.Status, topology: byID}, "GET /api/v1/topology-workers/{id}")
	for _, path := range []string{"", "/metrics", "/visualization-init", "/visualization", "/component/{component}", "/logconfig", "/lag"} {
		add(need{verb: rights.Status, topology: byID}, "GET /api/v1/topology/{id}"+path)
	}
	for _, path := range []string{"logconfig", "activate", "deactivate", "rebalance/{wait}", "kill/{wait}", "debug/{action}/{percent}",
		"component/{component}/debug/{action}/{percent}", "profiling/start/{worker}/{minutes}", "profiling/stop/{worker}", "profiling/dumpprofile/{worker}",
		"profiling/dumpjstack/{worker}", "profiling/dumpheap/{worker}", "profiling/restartworker/{worker}"} {
		add(need{verb: rights.Manage, topology: byID}, "POST /api/v1/topology/{id}/"+path)
	}
	return all
}()
