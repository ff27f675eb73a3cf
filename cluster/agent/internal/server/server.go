// Package server is an agent's HTTP server. It checks the protocol, the origin and the role of each request, and forwards it to the
// leader if its route says so.
package server

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/leading"
	"github.com/gstorm/gstorm/cluster/agent/internal/member"
	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/port"
	"github.com/gstorm/gstorm/internal/service/views"
	"github.com/gstorm/gstorm/internal/sys/httppath"
	"github.com/gstorm/gstorm/ui"
	"github.com/gstorm/gstorm/ui/socket"
)

// Server answers the requests of users, workers and other agents.
type Server struct {
	member *member.Member
	loop   *leading.Loop
	ui     bool
	routes map[string]web.Route // by pattern (net/http.ServeMux)
}

// New returns a server with some routes. withUI adds the WebSocket of the web UI.
func New(me *member.Member, l *leading.Loop, withUI bool, routes ...map[string]web.Route) *Server {
	all := map[string]web.Route{}
	for pattern, to := range ui.ProfileRoutes() { // profiles are of this agent, not of the leader
		all[pattern] = web.Route{Role: to.Role, Handle: web.HandleBy(to.Handler)}
	}
	for _, some := range routes {
		maps.Copy(all, some)
	}
	return &Server{member: me, loop: l, ui: withUI, routes: all}
}

// maxRequest is the maximum size in bytes of a request that is not a PUT.
const maxRequest = 64 << 20

// Serve answers requests until ctx ends.
func (sv *Server) Serve(ctx context.Context, listener net.Listener) error {
	mux := http.NewServeMux()
	for pattern, r := range sv.routes {
		mux.Handle(pattern, sv.handler(r))
	}
	routed := httppath.Verbatim(mux)
	if sv.ui {
		carried := socket.Handler(routed) // each of its requests is checked as others are
		mux.Handle("GET /v1/socket", sv.handler(web.Route{Handle: web.HandleBy(carried)}))
	}
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		sv.member.WriteError(w, r, &api.Error{Kind: api.NotFound, Message: "there is nothing at " + r.URL.Path})
	})
	server := &http.Server{
		Handler: httppath.Strip("", routed), ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute, ErrorLog: slog.NewLogLogger(sv.member.Log.Handler(), slog.LevelDebug),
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
		if check := sv.member.Security.Check; check != nil && to.Role != "" && !views.IsPage(r) {
			if err := check(r, state, to.Role); err != nil {
				sv.logRefused(r, err)
				message := "this needs a token with the role " + to.Role + " (gstorm token new makes one)"
				if to.Role == web.Internal {
					message = "only members of the cluster may ask this: the certificate (settings ca, cert and key), or without certificates the key of the gossip, must be the cluster's"
				}
				if told, ok := errors.AsType[*api.Error](err); ok { // the message is meant for the client
					message = told.Message
				}
				sv.member.WriteError(w, r, &api.Error{Kind: api.Unauthorized, Message: message})
				return
			}
		}
		if r.Method != http.MethodGet && to.Role != web.Internal {
			r = r.WithContext(context.WithValue(r.Context(), web.CallerKey{}, sv.callerOf(r, state)))
		}
		if to.Page {
			r.Header.Set(web.RoleHeader, sv.roleOf(r, state))
		}
		if to.Leader {
			if address, self := sv.member.LeaderAddress(); !self {
				sv.member.Forward(w, r, address)
				return
			}
			if !sv.loop.TookOver() {
				sv.member.WriteError(w, r, web.ErrNoLeader)
				return
			}
		}
		if r.Method != http.MethodPut {
			r.Body = http.MaxBytesReader(w, r.Body, maxRequest)
		}
		if err := to.Handle(w, r); err != nil {
			sv.member.WriteError(w, r, err)
		}
	})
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
	return ui.Guard(r, host)
}
