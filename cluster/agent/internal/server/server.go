// Package server is an agent's HTTP server. It checks the protocol, the origin and the rights of each request, and forwards it to the
// leader if its route says so.
package server

import (
	"context"
	"crypto/tls"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/leading"
	"github.com/gstorm/gstorm/cluster/agent/internal/member"
	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/port"
	"github.com/gstorm/gstorm/internal/service/rights"
	"github.com/gstorm/gstorm/internal/sys/httppath"
	"github.com/gstorm/gstorm/ui"
	"github.com/gstorm/gstorm/ui/socket"
)

// Server answers the requests of users, workers and other agents.
type Server struct {
	member  *member.Member
	loop    *leading.Loop
	options Options
	routes  map[string]web.Route // by pattern (net/http.ServeMux)
}

// Options configure a Server.
type Options struct {
	UI bool // adds the WebSocket of the web UI
	// PublicURL and ReadExcludesState are those of agent.Options. PublicURL is never nil.
	PublicURL         *url.URL
	ReadExcludesState bool
}

// New returns a server with some routes.
func New(me *member.Member, l *leading.Loop, o Options, routes ...map[string]web.Route) *Server {
	all := map[string]web.Route{}
	for pattern, to := range ui.ProfileRoutes() { // profiles are of this agent, not of the leader
		all[pattern] = web.Route{Role: to.Role, Handle: web.HandleBy(to.Handler)}
	}
	for pattern, h := range me.Security.Login {
		all[pattern] = web.Route{Handle: web.HandleBy(h)}
	}
	for _, some := range routes {
		maps.Copy(all, some)
	}
	return &Server{member: me, loop: l, options: o, routes: all}
}

// Routes returns the routes by pattern, except that of the WebSocket. The caller must not modify the map.
func (sv *Server) Routes() map[string]web.Route { return sv.routes }

// maxRequest is the maximum size in bytes of a request that is not a PUT.
const maxRequest = 64 << 20

// Serve answers requests until ctx ends.
func (sv *Server) Serve(ctx context.Context, listener net.Listener) error {
	mux := http.NewServeMux()
	for pattern, r := range sv.routes {
		mux.Handle(pattern, sv.handler(r))
	}
	routed := httppath.Verbatim(mux)
	if sv.options.UI {
		carried := socket.Handler(routed) // each of its requests is checked as others are
		mux.Handle("GET /v1/socket", sv.handler(web.Route{Handle: web.HandleBy(carried)}))
	}
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		sv.member.WriteError(w, r, &api.Error{Kind: api.NotFound, Message: "there is nothing at " + r.URL.Path})
	})
	server := &http.Server{
		Handler: httppath.Strip(strings.TrimSuffix(sv.options.PublicURL.Path, "/"), routed), ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute, ErrorLog: slog.NewLogLogger(sv.member.Log.Handler(), slog.LevelDebug),
		BaseContext: func(net.Listener) context.Context { return ctx },
		ConnContext: func(ctx context.Context, conn net.Conn) context.Context {
			if c, ok := conn.(*port.Conn); ok {
				return context.WithValue(ctx, stateKey{}, c.State)
			}
			return ctx
		},
	}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.Serve(listener); ctx.Err() == nil {
		return err
	}
	return nil
}

// stateKey is the key of a connection's *tls.ConnectionState in the context of its requests.
type stateKey struct{}

// handler checks whether a request is allowed, and then answers it here or forwards it to the leader.
func (sv *Server) handler(to web.Route) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if e := api.CheckProtocol(r.Header, to.Role == web.Internal); e != nil {
			sv.logRefused(r, e)
			sv.member.WriteError(w, r, e)
			return
		}
		state, _ := r.Context().Value(stateKey{}).(*tls.ConnectionState)
		if err := sv.checkOrigin(r, state); err != nil && !to.Open {
			sv.member.WriteError(w, r, err)
			return
		}
		v, err := sv.identify(r, state)
		if err == nil {
			err = sv.admit(r, state, to.Role, &v)
		}
		if err != nil {
			sv.member.WriteError(w, r, err)
			return
		}
		ctx := rights.NewContext(r.Context(), v.User)
		if (r.Method != http.MethodGet || v.Limited()) && to.Role != web.Internal {
			ctx = context.WithValue(ctx, web.CallerKey{}, sv.callerOf(r, state))
		}
		r = r.WithContext(ctx)
		if v.own && to.Role != "" {
			var stop func() bool
			r, stop = sv.whileValid(r, state, &v)
			defer func() {
				if stop() {
					panic(http.ErrAbortHandler) // the client must not take a part of an answer for all of it
				}
			}()
		}
		if err := sv.answer(w, r, to, &v); err != nil {
			sv.member.WriteError(w, r, err)
		}
	})
}

// answer answers a request that was admitted, or forwards it to the leader.
func (sv *Server) answer(w http.ResponseWriter, r *http.Request, to web.Route, v *visit) error {
	r.Header.Del(web.RoleHeader)
	if to.Page {
		r.Header.Set(web.RoleHeader, v.role)
	}
	if to.Leader {
		if address, self := sv.member.LeaderAddress(); !self {
			sv.member.Forward(w, r, address)
			return nil
		}
		if !sv.loop.TookOver() {
			return web.ErrNoLeader
		}
	}
	if v.Limited() && to.Role != "" {
		role, err := sv.checkTopology(r, v)
		if err != nil {
			return err
		}
		if to.Page {
			r.Header.Set(web.RoleHeader, role)
		}
	}
	if r.Method != http.MethodPut {
		r.Body = http.MaxBytesReader(w, r.Body, maxRequest)
	}
	return to.Handle(w, r)
}

// logRefused logs that a request was refused. Repeated refusals of the same kind from one host are logged at debug level.
func (sv *Server) logRefused(r *http.Request, err error) {
	host, _, _ := net.SplitHostPort(r.RemoteAddr)
	level := slog.LevelDebug
	if sv.member.LogLimit.Allow("refused " + host + " " + err.Error()) {
		level = slog.LevelWarn
	}
	log := sv.member.Log
	if client := forwardedFor(r); client != "" {
		log = log.With(slog.String("forwarded_for", client))
	}
	log.Log(r.Context(), level, "a request was refused", slog.String("path", r.URL.Path), slog.String("from", r.RemoteAddr), "error", err)
}

// checkOrigin refuses requests that a foreign web page makes with a user's browser.
func (sv *Server) checkOrigin(r *http.Request, state *tls.ConnectionState) error {
	if state != nil {
		known := *r
		known.TLS = state
		r = &known
	}
	host, _, _ := net.SplitHostPort(sv.member.Address)
	return ui.Guard(r, host, strings.ToLower(sv.options.PublicURL.Hostname()))
}
