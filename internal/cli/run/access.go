package run

import (
	"crypto/subtle"
	"encoding/json"
	"net/http"
	"strings"

	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/views"
	"github.com/gstorm/gstorm/monitor"
	"github.com/gstorm/gstorm/ui"
)

// protected returns routes of which those with a role need Options.Token, if that is set.
func (p *page) protected(all ...map[string]ui.Route) map[string]ui.Route {
	merged := map[string]ui.Route{}
	for _, routes := range all {
		for pattern, route := range routes {
			if next := route.Handler; route.Role != "" && p.token != "" {
				route.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					given, _ := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
					if subtle.ConstantTimeCompare([]byte(given), []byte(p.token)) == 1 || views.IsPage(r) {
						next.ServeHTTP(w, r)
						return
					}
					ui.Harden(w.Header())
					w.Header().Set("WWW-Authenticate", "Bearer")
					p.server.Refuse(w, r, &monitor.Error{Kind: monitor.Unauthorized, Message: "this run needs the token of its --ui-token: send it as a bearer token, or with --token"})
				})
			}
			merged[pattern] = route
		}
	}
	return merged
}

// health is the answer of the health checks, as agents give it.
type health struct {
	Ready  bool   `json:"ready"`
	Reason string `json:"reason,omitempty"`
}

// healthRoutes need no token. The first one fails unless the topology runs, here or in the run to which this one has handed over.
func (p *page) healthRoutes() map[string]ui.Route {
	answer := func(notReady int) ui.Route {
		return ui.Route{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			h, status := p.health(), http.StatusOK
			if !h.Ready {
				status = notReady
			}
			text, _ := json.Marshal(h) // it is plain data
			ui.Send(w, r, status, "application/json", text)
		})}
	}
	return map[string]ui.Route{"GET /v1/health": answer(http.StatusServiceUnavailable), "GET /v1/health/live": answer(http.StatusOK)}
}

func (p *page) health() health {
	if p.standby != nil && p.standby.active() {
		if pod := p.standby.pod.Load(); pod != nil && pod.Problem() != "" {
			return health{Reason: "the leader can't be joined: " + pod.Problem()}
		}
		return health{Ready: true, Reason: "the run is a standby, or works for another one"}
	}
	if p.standby != nil && p.standby.onTrial.Load() {
		return health{Reason: "the run has taken over, and is on trial"}
	}
	e := p.last()
	if e == nil {
		return health{Reason: "the topology is being loaded, or waits for its state"}
	}
	if state := e.tasks.Snapshot().State; state != stats.Running {
		return health{Reason: "the topology's state is " + state}
	}
	return health{Ready: true}
}
