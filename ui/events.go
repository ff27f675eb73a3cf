package ui

import (
	"net/http"
	"net/url"

	"github.com/gstorm/gstorm/monitor"
	"github.com/gstorm/gstorm/monitor/operations"
)

const eventSchema = `{"type": "object", "required": ["id", "at", "kind", "message"], "properties": {
	"id": {"type": "integer", "description": "Grows from event to event, with gaps."},
	"at": {"type": "string", "format": "date-time"},
	"kind": {"type": "string", "description": "gstorm help events lists the kinds. Later versions may have more."},
	"by": {"type": "string", "description": "The user who caused it: the name of the token or of the person who has logged in, or in a cluster without tokens the name that the client gives. Missing: the cluster has decided it."},
	"topology": {"type": "string"},
	"node": {"type": "string"},
	"worker": {"type": "integer"},
	"message": {"type": "string"},
	"count": {"type": "integer", "description": "How often it has happened since first, if more than once."},
	"first": {"type": "string", "format": "date-time"}}}`

// EventRoutes returns the route of the events of a cluster. answer writes the events that a request asks for. The message of an
// *monitor.Error goes to the client.
func (s *Server) EventRoutes(answer func(w http.ResponseWriter, r *http.Request) error) map[string]Route {
	return map[string]Route{
		"GET /v1/events": s.route(monitor.Read, operations.Doc{
			Summary: "What users have changed in a cluster and what it has decided, the oldest first, one JSON object a line. A gstorm run has none.",
			Parameters: []operations.Parameter{{Name: "q", Kind: operations.Text, Description: `Which events, as JSON: {"topology": "", "node": "", "by": "", "kinds": [], "contains": "", ` +
				`"since": "2026-01-31T10:00:00Z", "until": …, "after": 0, "last": 100, "follow": true}. Without it, the last 100.`}},
			Answer: "The events. While they are followed, an empty line comes at least every five seconds. The answer ends when another agent becomes the leader: ask again with after.",
			Schema: eventSchema, Type: "application/x-ndjson",
		}, func(w http.ResponseWriter, r *http.Request, _ url.Values) (any, error) { return nil, answer(w, r) }),
	}
}
