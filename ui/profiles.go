package ui

import (
	"net"
	"net/http"
	"net/http/pprof"

	"github.com/gstorm/gstorm/monitor"
)

// ProfileRoutes returns the routes of the profiles of this process, for go tool pprof. Profiles have no data of tuples, but taking them
// costs time, so they need the role admin.
func ProfileRoutes() map[string]Route {
	all := map[string]Route{}
	for pattern, answer := range map[string]http.HandlerFunc{
		"GET /debug/pprof/": pprof.Index, "GET /debug/pprof/cmdline": pprof.Cmdline, "GET /debug/pprof/profile": pprof.Profile,
		"GET /debug/pprof/trace": pprof.Trace, "GET /debug/pprof/symbol": pprof.Symbol, "POST /debug/pprof/symbol": pprof.Symbol,
	} {
		all[pattern] = Route{Role: monitor.Admin, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			Harden(w.Header())
			answer(w, r)
		})}
	}
	return all
}

// OnlyHere returns the routes with a check that the client is on this machine, for a server without passwords.
func (s *Server) OnlyHere(routes map[string]Route) map[string]Route {
	all := map[string]Route{}
	for pattern, route := range routes {
		all[pattern] = Route{Role: route.Role, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			host, _, err := net.SplitHostPort(r.RemoteAddr)
			if ip := net.ParseIP(host); err != nil || ip == nil || !ip.IsLoopback() || r.Header.Get("X-Forwarded-For") != "" {
				Harden(w.Header())
				s.Refuse(w, r, &monitor.Error{Kind: monitor.Forbidden, Message: "this is only available from the same machine"})
				return
			}
			route.Handler.ServeHTTP(w, r)
		})}
	}
	return all
}
