package worker

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/internal/service/functions"
	"github.com/gstorm/gstorm/internal/sys/httppath"
)

const (
	// refuseFor is how long a worker that has ended refuses calls before it closes its connections. The agent sends no more after the first
	// refusal. A call that comes when a connection closes would have no answer, and the agent could not know whether the worker has begun with it.
	refuseFor = 200 * time.Millisecond
	// answerWithin limits how long a worker then still sends answers.
	answerWithin = 2 * time.Second
)

// functionServer takes the calls that the node's agent passes on. Only this machine can reach it, and only who knows the token is answered:
// the agent has checked the caller's rights.
type functionServer struct {
	listener net.Listener
	token    string
}

// newFunctionServer returns nil if the topology has no functions.
func newFunctionServer(t *gstorm.Topology) (*functionServer, error) {
	if !slices.ContainsFunc(t.Components, func(c gstorm.Component) bool { return c.Function() != "" }) {
		return nil, nil
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	return &functionServer{listener, rand.Text()}, nil
}

// described returns what the agent has to know. It returns nil for nil.
func (s *functionServer) described() *api.FunctionServer {
	if s == nil {
		return nil
	}
	return &api.FunctionServer{Address: s.listener.Addr().String(), Token: s.token}
}

// Call implements functions.Caller.
func (w *worker) Call(ctx context.Context, c *functions.Call) error {
	r := w.running.Load()
	if r == nil {
		return functions.Errorf(http.StatusServiceUnavailable, "the worker still starts")
	}
	return r.Call(ctx, c)
}

// serveCalls answers calls until ctx ends.
func (w *worker) serveCalls(ctx context.Context) {
	mux := http.NewServeMux()
	for _, pattern := range functions.Patterns {
		mux.Handle(pattern, functions.Handler(w))
	}
	routed := httppath.Verbatim(mux)
	server := &http.Server{
		Handler: http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
			if subtle.ConstantTimeCompare([]byte(r.Header.Get(api.FunctionToken)), []byte(w.functions.token)) != 1 {
				functions.Refuse(out, functions.Errorf(http.StatusForbidden, "only the agent may call functions here"))
				return
			}
			routed.ServeHTTP(out, r)
		}),
		ReadHeaderTimeout: 10 * time.Second, ErrorLog: slog.NewLogLogger(w.log.Handler(), slog.LevelDebug),
	}
	var ending sync.WaitGroup
	defer ending.Wait()
	ending.Go(func() {
		<-ctx.Done()
		time.Sleep(refuseFor) // calls can still come, and are refused
		limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), answerWithin)
		defer cancel()
		if server.Shutdown(limited) != nil { // the answers of calls that have ended are still sent
			_ = server.Close()
		}
	})
	if err := server.Serve(w.functions.listener); !errors.Is(err, http.ErrServerClosed) {
		w.log.Error("functions can no longer be called here", "error", err)
	}
}
