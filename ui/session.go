package ui

import (
	"net/http"
	"net/url"
	"time"

	"github.com/gstorm/gstorm/internal/service/rights"
	"github.com/gstorm/gstorm/monitor/operations"
)

var sessionDoc = operations.Doc{
	Summary:    "Who the server takes the client for, and what the client may do.",
	Parameters: []operations.Parameter{{Name: "topology", Description: "The name of a topology, for verbs.", Kind: operations.Text}},
	Answer:     "The document.",
	Schema: `{"type": "object", "required": ["name", "rights", "verbs", "login"], "properties": {
		"name": {"type": "string", "description": "Of the token or the person. Empty without either, and in a gstorm run."},
		"rights": {"type": "string", "description": "As in the files of tokens and groups. Empty if name is."},
		"verbs": {"type": "array", "items": {"type": "string"}, "description": "What these rights allow on the topology, or without one on all topologies."},
		"expires": {"type": "string", "format": "date-time", "description": "The end of a person's session."},
		"login": {"type": "boolean", "description": "Whether people can log in at /login."}}}`,
}

// session is the answer that sessionDoc describes.
type session struct {
	Name    string        `json:"name"`
	Rights  string        `json:"rights"`
	Verbs   []rights.Verb `json:"verbs"`
	Expires time.Time     `json:"expires,omitzero"`
	Login   bool          `json:"login"`
}

func getSession(_ http.ResponseWriter, r *http.Request, arguments url.Values) (any, error) {
	u := rights.Of(r.Context())
	s := session{Name: u.Name, Verbs: []rights.Verb{}, Expires: u.Session.UTC(), Login: u.CanLogIn}
	if u.Name == "" {
		return s, nil
	}
	s.Rights = u.String()
	for _, v := range rights.Verbs {
		if u.May(v, arguments.Get("topology")) {
			s.Verbs = append(s.Verbs, v)
		}
	}
	return s, nil
}
