// Package calls passes the calls of functions, by HTTP or Thrift, to a worker that has a task of the function.
package calls

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptrace"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/member"
	"github.com/gstorm/gstorm/cluster/agent/internal/reports"
	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/service/functions"
	"github.com/gstorm/gstorm/internal/service/rights"
)

// Router finds the worker for a call.
type Router struct {
	member  *member.Member
	reports *reports.Reports
}

// New returns the router of a member. It finds the workers of this node in rs.
func New(me *member.Member, rs *reports.Reports) *Router { return &Router{me, rs} }

const (
	// callPatience is how long a call waits for a worker that takes it, for example while the topology is upgraded.
	callPatience = 20 * time.Second
	// callAgain is the wait before another worker is asked.
	callAgain = 50 * time.Millisecond
)

// Routes returns the routes of this package, by pattern.
func (ro *Router) Routes() map[string]web.Route {
	all := map[string]web.Route{}
	for _, pattern := range functions.Patterns {
		all[pattern] = web.Route{Role: web.Operate, Handle: ro.callFunction}
	}
	return all
}

// callFunction answers a call.
func (ro *Router) callFunction(w http.ResponseWriter, r *http.Request) error {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return &api.Error{Kind: api.Invalid, Message: err.Error()}
	}
	response, err := ro.answerOf(r, r.PathValue("function"), body)
	switch {
	case r.Context().Err() != nil: // the client has left
	case err != nil:
		functions.Refuse(w, err)
	default:
		copyAnswer(w, response)
	}
	return nil
}

// answerOf passes a call to a worker that has a task of the function, on this node or another one. It tries again only if the worker certainly
// has not begun with the call. The error is a *functions.Error, or that of the request's context.
func (ro *Router) answerOf(r *http.Request, function string, body []byte) (*http.Response, error) {
	here := r.Header.Get(web.ForwardedHeader) != "" // another agent has chosen this node
	user := rights.Of(r.Context())
	for began := time.Now(); ; {
		places, known, allowed := ro.functionPlaces(function, user.Rights)
		if !allowed {
			return nil, functions.Errorf(http.StatusForbidden, "%s", user.Refusal(rights.Call, "the topology of function "+function))
		}
		if places == nil {
			return nil, functions.Errorf(http.StatusNotFound, "there is no function %q (there are: %s)", function, strings.Join(known, ", "))
		}
		for _, p := range places {
			if p.node.ID != ro.member.ID && here {
				continue
			}
			response, err := ro.passCall(r, p, body)
			switch {
			case r.Context().Err() != nil:
				return nil, r.Context().Err()
			case err != nil:
				return nil, functions.Errorf(http.StatusInternalServerError, "the worker has ended before it had answered: %v", err)
			case response != nil:
				return response, nil
			}
		}
		if here || time.Since(began) > callPatience {
			return nil, functions.Errorf(http.StatusServiceUnavailable, "no worker accepts calls of %s at the moment", function)
		}
		select {
		case <-time.After(callAgain):
		case <-r.Context().Done():
			return nil, r.Context().Err()
		}
	}
}

// place is a worker with a task of a function.
type place struct {
	worker reports.WorkerKey
	node   *fsm.Node
}

// functionPlaces returns the workers that have a task of a function, those on this node first; nil: there is no such function. known are the
// names of all functions that some rights may call. allowed is false unless they cover every topology that has the function, because the agent
// of another node chooses among them without knowing the caller.
func (ro *Router) functionPlaces(name string, r rights.Rights) (places []place, known []string, allowed bool) {
	state, _ := ro.member.Consensus.State()
	for _, t := range state.Topologies {
		p, err := ro.member.Plans.Of(t)
		if err != nil || t.Status == fsm.Killed {
			continue
		}
		for i := range p.Components {
			c := &p.Components[i]
			if c.Function() == "" {
				continue
			}
			if r.May(rights.Call, t.Name) {
				known = append(known, c.Function())
			} else if c.Function() == name {
				return nil, nil, false
			}
			if c.Function() != name {
				continue
			}
			if places == nil {
				places = []place{}
			}
			for _, w := range t.Placement.Workers {
				if n := state.Nodes[w.Node]; n != nil && slices.ContainsFunc(w.Tasks, func(task int) bool { return slices.Contains(c.TaskIDs, task) }) {
					places = append(places, place{reports.WorkerKey{Topology: t.ID, Worker: w.ID}, n})
				}
			}
		}
	}
	rand.Shuffle(len(places), func(i, k int) { places[i], places[k] = places[k], places[i] })
	slices.SortStableFunc(places, func(p, q place) int {
		switch own := p.node.ID == ro.member.ID; {
		case own == (q.node.ID == ro.member.ID):
			return 0
		case own:
			return -1
		}
		return 1
	})
	slices.Sort(known)
	return places, known, true
}

// passCall sends a call to a worker of this node, or to the agent of another one. It returns nil if the call was not taken.
func (ro *Router) passCall(r *http.Request, to place, body []byte) (*http.Response, error) {
	var sent atomic.Bool
	ctx := httptrace.WithClientTrace(r.Context(), &httptrace.ClientTrace{WroteHeaders: func() { sent.Store(true) }})
	address, scheme, client := "", "http", http.DefaultClient
	out := http.Header{"Accept": r.Header["Accept"], "Content-Type": r.Header["Content-Type"]}
	var authorize func(*http.Request)
	if to.node.ID == ro.member.ID {
		server := ro.reports.Counts.FunctionServer(to.worker)
		if server == nil {
			return nil, nil
		}
		address = server.Address
		out.Set(api.FunctionToken, server.Token)
	} else {
		agent := ro.member.At(to.node.Address)
		address, scheme, client, authorize = to.node.Address, agent.Scheme, agent.HTTP, agent.Authorize
		out.Set(web.ForwardedHeader, "1")
		api.SetProtocol(out)
	}
	request, err := http.NewRequestWithContext(ctx, r.Method, scheme+"://"+address+r.URL.EscapedPath(), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header = out
	if authorize != nil {
		authorize(request)
	}
	response, err := client.Do(request)
	switch {
	case err != nil && !sent.Load():
		return nil, r.Context().Err()
	case err != nil:
		return nil, errors.Unwrap(err)
	case response.StatusCode == http.StatusServiceUnavailable || response.StatusCode == http.StatusNotFound:
		if to.node.ID == ro.member.ID {
			ro.reports.Counts.Refused(to.worker)
		}
		return nil, response.Body.Close()
	}
	return response, nil
}

// copyAnswer copies an answer as it comes.
func copyAnswer(w http.ResponseWriter, from *http.Response) {
	defer func() { _ = from.Body.Close() }()
	maps.Copy(w.Header(), from.Header)
	w.WriteHeader(from.StatusCode)
	control, part := http.NewResponseController(w), make([]byte, 32<<10)
	for {
		n, err := from.Body.Read(part)
		if _, broken := w.Write(part[:n]); broken != nil || err != nil {
			return
		}
		if control.Flush() != nil {
			return
		}
	}
}
