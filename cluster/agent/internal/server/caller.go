package server

import (
	"crypto/tls"
	"net"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/observe/events"
)

// longestCaller is the maximum length in bytes of the name that a request gives, because events store it.
const longestCaller = 100

// callerOf returns who makes a request: the name of its token or certificate, or the name in api.CallerHeader if that is
// accepted, or else the address that the request comes from.
func (sv *Server) callerOf(r *http.Request, state *tls.ConnectionState) web.Caller {
	c := web.Caller{Believed: true}
	if who := sv.member.Security.Who; who != nil {
		c.Name, c.Believed = who(r, state)
	}
	said := events.Text(r.Header.Get(api.CallerHeader))
	if c.Believed && said != "" && len(said) <= longestCaller && utf8.ValidString(said) {
		c.Name = said
	}
	if c.Name == "" {
		host, _, _ := net.SplitHostPort(r.RemoteAddr)
		c.Name = fsm.Somebody + " at " + host
		if client := forwardedFor(r); client != "" {
			c.Name = fsm.Somebody + " at " + client + " via " + host
		}
	}
	return c
}

// forwardedFor returns the address that the nearest proxy gives as its client, or "". Anybody can send the header, so the address is only
// shown beside that of the connection.
func forwardedFor(r *http.Request) string {
	all := strings.Join(r.Header["X-Forwarded-For"], ",")
	if ip := net.ParseIP(strings.TrimSpace(all[strings.LastIndexByte(all, ',')+1:])); ip != nil {
		return ip.String()
	}
	return ""
}

// roleOf returns the role of a sender without a token or session, or "" if it has none.
func (sv *Server) roleOf(r *http.Request, state *tls.ConnectionState) string {
	roles := []string{web.Admin, web.Operate, web.Read}
	if told := r.Header.Get(web.RoleHeader); slices.Contains(roles, told) && sv.check(r, state, web.Internal) == nil {
		return told
	}
	for _, role := range roles {
		if sv.check(r, state, role) == nil {
			return role
		}
	}
	return ""
}
