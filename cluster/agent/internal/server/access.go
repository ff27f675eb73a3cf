package server

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/service/rights"
	"github.com/gstorm/gstorm/internal/service/views"
)

// visit is a request with its sender.
type visit struct {
	rights.User
	// role is the most that documents may show. With limited rights, checkTopology may lower it.
	role string
	// own reports that this agent has checked the token or session, and not one that has forwarded the request.
	own bool
}

// identify finds out who sends a request.
func (sv *Server) identify(r *http.Request, state *tls.ConnectionState) (v visit, err error) {
	security := &sv.member.Security
	if security.User != nil {
		v.User, v.own = security.User(r, state)
	}
	switch told := r.Header.Get(web.RightsHeader); {
	case v.own && v.Limited():
		v.role = web.Operate
	case v.own:
		v.role = v.Role
	default:
		v.role = sv.roleOf(r, state)
		v.Role = v.role
		// An older agent forwards this header as a client has sent it. That gains nothing: it has checked the role, and has set v.role.
		if told != "" && sv.check(r, state, web.Internal) == nil {
			if v.Rights, err = rights.Parse(told); err != nil {
				return v, &api.Error{Kind: api.Forbidden, Message: "this agent does not understand the rights of the request: " + err.Error()}
			}
			v.Name = sv.callerOf(r, state).Name
		}
	}
	v.ReadExcludesState, v.CanLogIn = sv.options.ReadExcludesState, security.Login != nil
	return v, nil
}

// check is Security.Check, which may be nil.
func (sv *Server) check(r *http.Request, state *tls.ConnectionState, role string) error {
	if check := sv.member.Security.Check; check != nil {
		return check(r, state, role)
	}
	return nil
}

// admit returns an error unless a request may use a route, as far as that can be said without knowing the topologies.
func (sv *Server) admit(r *http.Request, state *tls.ConnectionState, role string, v *visit) error {
	if role == "" || views.IsPage(r) {
		return nil
	}
	// A token with too low a role gets Unauthorized, which released clients expect.
	if role != web.Internal && v.String() != "" && (v.Limited() || !v.Session.IsZero()) {
		n, known := needs[r.Pattern]
		if v.Has(role) || known && v.MaySome(n.verb) {
			return nil
		}
		message := fmt.Sprintf("%s has the rights %s, and this needs the role %s in the whole cluster", v.Name, v.Rights, role)
		if known {
			message = v.Refusal(n.verb, "a topology")
		}
		sv.logRefused(r, errors.New(message))
		return &api.Error{Kind: api.Forbidden, Message: message}
	}
	err := sv.check(r, state, role)
	if err == nil {
		return nil
	}
	sv.logRefused(r, err)
	message := "this needs a token with the role " + role + " (gstorm token new makes one)"
	if role == web.Internal {
		message = "only members of the cluster may ask this: the certificate (settings ca, cert and key), or without certificates the key of the gossip, must be the cluster's"
	} else if v.CanLogIn {
		message += ", or a login"
	}
	if told, ok := errors.AsType[*api.Error](err); ok { // the message is meant for the client
		message = told.Message
	}
	return &api.Error{Kind: api.Unauthorized, Message: message}
}

// checkTopology returns an error unless limited rights cover the topology of a request, and otherwise the role for its documents. The agent
// that answers calls it, because another one may not know the newest topologies.
func (sv *Server) checkTopology(r *http.Request, v *visit) (role string, err error) {
	n := needs[r.Pattern]
	if n.topology == nil || n.topology(r) == "" {
		return web.Read, nil
	}
	state, _ := sv.member.Consensus.State()
	asked, data := n.topology(r), n.data
	if data == "" {
		data = rights.Manage
	}
	role = v.role
	for _, name := range meant(state, asked) {
		if !v.May(n.verb, name) {
			err := &api.Error{Kind: api.Forbidden, Message: v.Refusal(n.verb, fmt.Sprintf("topology %.100q", asked))}
			sv.logRefused(r, errors.New(v.Refusal(n.verb, "another topology")))
			return "", err
		}
		if !v.May(data, name) {
			role = web.Read
		}
	}
	return role, nil
}

// meant returns the names of all topologies that a handler could take a name or id for. The id shop-7 is of the topology shop, which the
// pattern shop-* does not match, and it can also be the name of another topology.
func meant(state *fsm.State, nameOrID string) (names []string) {
	if t, err := state.ByID(nameOrID); err == nil {
		names = append(names, t.Name)
	}
	for _, e := range state.Ended {
		if e.ID == nameOrID || e.Name == nameOrID {
			names = append(names, e.Name)
		}
	}
	if len(names) == 0 || state.Topologies[nameOrID] != nil || len(state.VersionsOf(nameOrID)) > 0 {
		names = append(names, nameOrID)
	}
	return slices.Compact(names)
}

// recheckEvery is how often the token or session of a request that has not ended is checked again.
const recheckEvery = time.Second

// whileValid returns the request with a context that ends when its token or session is no longer valid, or has other rights. The caller
// calls stop, which reports whether that has happened.
func (sv *Server) whileValid(r *http.Request, state *tls.ConnectionState, v *visit) (_ *http.Request, stop func() (revoked bool)) {
	ctx, cancel := context.WithCancel(r.Context())
	shown := &http.Request{Method: r.Method, URL: r.URL, Header: http.Header{"Authorization": r.Header["Authorization"], "Cookie": r.Header["Cookie"]}}
	var (
		mu      sync.Mutex // guards timer and revoked
		timer   *time.Timer
		revoked bool
	)
	mu.Lock()
	defer mu.Unlock()
	timer = time.AfterFunc(recheckEvery, func() { // most requests end earlier, and need no goroutine
		mu.Lock()
		defer mu.Unlock()
		if ctx.Err() != nil {
			return
		}
		if now, ok := sv.member.Security.User(shown, state); ok && now.String() == v.String() {
			timer.Reset(recheckEvery)
			return
		}
		revoked = true
		sv.member.Log.Info("an open request is ended, because its token or session has ended or has other rights", "name", v.Name, "path", shown.URL.Path)
		cancel()
	})
	return r.WithContext(ctx), func() bool {
		mu.Lock()
		defer mu.Unlock()
		timer.Stop()
		cancel()
		return revoked
	}
}
