package ui

import (
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/gstorm/gstorm/monitor"
	"github.com/gstorm/gstorm/monitor/operations"
	"github.com/gstorm/gstorm/ui/page"
)

// Routes returns the routes of the page itself and of the documents that it shows.
func (s *Server) Routes() map[string]Route {
	return map[string]Route{
		"GET /{$}": {"", operations.Doc{Summary: "The web page.", Answer: "The page.", Schema: textSchema, Type: "text/html"}, page.Handler()},
		"GET /page/{file...}": {"", operations.Doc{
			Summary: "A file of the web page.", Parameters: []operations.Parameter{{Name: "file", Description: "Its path.", Kind: operations.Text}},
			Answer: "The file.", Schema: textSchema, Type: "*/*",
		}, page.Handler()},
		"GET /v1/openapi.json": {"", operations.Doc{Summary: "This document.", Answer: "The document."}, http.HandlerFunc(getOpenAPI)},
		"GET /v1/session":      s.route("", sessionDoc, getSession),
		"GET /v1/overview":     s.route(monitor.Read, operations.Doc{Summary: "Current problems, the nodes and the topologies.", Answer: "The document."}, s.getOverview),
		"GET /v1/live": s.route(monitor.Read, operations.Doc{
			Summary: "Server-sent events: overview, topology, component or board with the current document, every second; gone when the topology, component or board no longer exists.",
			Parameters: []operations.Parameter{
				{Name: "overview", Description: "1 for the overview.", Kind: operations.Text},
				{Name: "topology", Description: "The name or id of a topology.", Kind: operations.Text},
				{Name: "component", Description: "The id of one of its components.", Kind: operations.Text},
				{Name: "board", Description: "The id of one of its boards, instead of a component. The document has no past.", Kind: operations.Text},
			},
			Answer: "The events.", Schema: textSchema, Type: "text/event-stream",
		}, s.getLive),
		"GET /v1/topologies/{name}/view": s.route(monitor.Read, operations.Doc{
			Summary: "A topology: rates, windows, components, edges, workers, errors, advice.", Answer: "The document.",
		}, s.getTopology),
		"GET /v1/topologies/{name}/components/{component}/view": s.route(monitor.Read, operations.Doc{
			Summary:    "A component: its tasks, inputs, outputs and errors. The counts of its tasks and earlier (the counts of former tasks) add up to its totals.",
			Parameters: []operations.Parameter{{Name: "component", Description: "The component's id.", Kind: operations.Text}}, Answer: "The document.",
		}, s.getComponent),
		"GET /v1/topologies/{name}/history": s.route(monitor.Read, operations.Doc{
			Summary: "The past of a topology or component: series of rates per second and of gauges, null where nothing is known.",
			Parameters: []operations.Parameter{
				{Name: "component", Description: "The component's id; without it, the history of the topology.", Kind: operations.Text},
				{Name: "since", Description: "How many seconds back.", Kind: operations.Number, Least: 1, Most: 366 * 24 * 3600, Default: 600},
				{Name: "points", Description: "How many points, at most.", Kind: operations.Integer, Least: 1, Most: 2000, Default: 300},
			},
			Answer: "The document.",
		}, s.getHistory),
		// Boards are made of tuples, but components show them on purpose: the role read is enough.
		"GET /v1/topologies/{name}/boards": s.route(monitor.Read, operations.Doc{
			Summary: "The boards of a topology: the live tables and charts that its components show.", Answer: "The document.", Schema: boardsSchema,
		}, s.getBoards),
		"GET /v1/topologies/{name}/boards/{board}": s.route(monitor.Read, operations.Doc{
			Summary:    "A board, and its numbers of the last ten minutes.",
			Parameters: []operations.Parameter{{Name: "board", Description: "The id of its component.", Kind: operations.Text}},
			Answer:     "The document.", Schema: boardSchema,
		}, s.getBoard),
	}
}

const (
	textSchema   = `{"type": "string"}`
	boardsSchema = `{"type": "object", "required": ["boards"], "properties": {"boards": {"type": "array", "items": {"$ref": "#/components/schemas/Board"}}}}`
	boardSchema  = `{"allOf": [{"$ref": "#/components/schemas/Board"}, {"type": "object", "required": ["topology", "now"], "properties": {
		"topology": {"type": "string"},
		"now": {"type": "string", "format": "date-time"},
		"past": {"type": "object", "description": "Of a board with a stream.", "required": ["times", "series"], "properties": {
			"times": {"type": "array", "description": "In milliseconds since 1970.", "items": {"type": "integer"}},
			"series": {"type": "array", "items": {"type": "object", "required": ["label", "values"], "properties": {
				"label": {"type": "string"},
				"values": {"type": "array", "description": "One for each time; null where it was not on the board.", "items": {"type": ["number", "null"]}}}}}}}}}]}`
)

func (s *Server) getOverview(_ http.ResponseWriter, r *http.Request, _ url.Values) (any, error) {
	return s.monitor.Overview(r.Context(), s.role(r)), nil
}

func (s *Server) getTopology(_ http.ResponseWriter, r *http.Request, _ url.Values) (any, error) {
	return s.monitor.Topology(r.Context(), r.PathValue("name"), s.role(r))
}

func (s *Server) getComponent(_ http.ResponseWriter, r *http.Request, arguments url.Values) (any, error) {
	return s.monitor.Component(r.Context(), r.PathValue("name"), arguments.Get("component"), s.role(r))
}

func (s *Server) getBoards(_ http.ResponseWriter, r *http.Request, _ url.Values) (any, error) {
	return s.monitor.Boards(r.Context(), r.PathValue("name"))
}

func (s *Server) getBoard(_ http.ResponseWriter, r *http.Request, arguments url.Values) (any, error) {
	return s.monitor.Board(r.Context(), r.PathValue("name"), arguments.Get("board"))
}

func (s *Server) getHistory(_ http.ResponseWriter, r *http.Request, arguments url.Values) (any, error) {
	since, err := strconv.ParseFloat(arguments.Get("since"), 64)
	if err != nil {
		return nil, err
	}
	points, err := strconv.Atoi(arguments.Get("points"))
	if err != nil {
		return nil, err
	}
	return s.monitor.History(r.Context(), r.PathValue("name"), arguments.Get("component"), time.Duration(since*float64(time.Second)), points)
}
