package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/message"
	"github.com/gstorm/gstorm/internal/observe/timeseries"
	"github.com/gstorm/gstorm/monitor"
)

// Client sends requests to the agents of a cluster. Its methods may be called from any goroutine.
type Client struct {
	// HTTP makes the requests.
	HTTP *http.Client
	// Scheme is http or https.
	Scheme string
	// Addresses returns the addresses of agents, HOST:PORT. If one does not answer, the next is tried. It is called for every
	// request.
	Addresses func() []string
	// Authorize adds credentials to a request. It is nil if none are needed.
	Authorize func(r *http.Request)
	// Patience is how long a request is repeated while the cluster has no leader. 0: it is not repeated.
	Patience time.Duration
	// AnswerWithin is how long to wait for the beginning of an answer before another agent is asked, if the request is safe to
	// repeat. 0: longer than a healthy agent takes.
	AnswerWithin time.Duration

	last atomic.Value // a string: the address of the agent that has answered last
}

// NewClient returns a Client for the agents at some addresses, without encryption.
func NewClient(addresses ...string) *Client {
	return &Client{HTTP: &http.Client{}, Scheme: "http", Addresses: func() []string { return addresses }, Patience: 10 * time.Second}
}

// again is how long to wait before a request is repeated because the cluster has no leader.
const again = 100 * time.Millisecond

// do makes a request, and decodes the answer into out, which may be nil.
func (c *Client) do(ctx context.Context, method, path string, in, out any) error {
	var body []byte
	if in != nil {
		var err error
		if body, err = json.Marshal(in); err != nil {
			return err
		}
	}
	what := &call{
		method: method, path: path, body: func() (io.Reader, error) { return bytes.NewReader(body), nil }, answerWithin: c.AnswerWithin,
		safe: method == http.MethodGet,
	}
	response, err := c.request(ctx, what)
	err = read(response, err, out)
	if what.safe && response != nil && errors.As(err, new(*UnreachableError)) { // the agent ended while it was answering
		response, err = c.request(ctx, what)
		err = read(response, err, out)
	}
	return err
}

// read decodes an answer into out, which may be nil. If the answer is incomplete, the error is an *UnreachableError.
func read(response *http.Response, err error, out any) error {
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	if out == nil || response.StatusCode == http.StatusNoContent { // older agents may answer so
		_, err = io.Copy(io.Discard, response.Body)
		return err
	}
	err = json.NewDecoder(response.Body).Decode(out)
	switch {
	case err == nil:
		return nil
	case errors.As(err, new(*json.SyntaxError)), errors.As(err, new(*json.UnmarshalTypeError)):
		return fmt.Errorf("the agent's answer can't be read: %w", err)
	}
	return &UnreachableError{Tries: []Try{{response.Request.URL.Host, fmt.Errorf("its answer breaks off: %w", err)}}}
}

// request sends a request to an agent that answers. The response is successful, and the caller closes its body.
func (c *Client) request(ctx context.Context, what *call) (*http.Response, error) {
	deadline := time.Now().Add(c.Patience)
	for {
		response, err := c.once(ctx, what)
		var e *Error
		if err == nil || !errors.As(err, &e) || e.Kind != NoLeader || !time.Now().Before(deadline) {
			return response, err
		}
		select {
		case <-ctx.Done():
			return nil, err
		case <-time.After(again):
		}
	}
}

func topologyPath(name string, rest ...string) string {
	return "/v1/topologies/" + url.PathEscape(name) + strings.Join(rest, "")
}

// Members returns the cluster's agents.
func (c *Client) Members(ctx context.Context) (m Members, err error) {
	err = c.do(ctx, http.MethodGet, "/v1/members", nil, &m)
	return m, err
}

// Topologies returns the running topologies, sorted by name.
func (c *Client) Topologies(ctx context.Context) (list []Topology, err error) {
	err = c.do(ctx, http.MethodGet, "/v1/topologies", nil, &list)
	return list, err
}

// AllTopologies returns the running topologies, sorted by name, followed by the ended ones that are still remembered, the oldest
// first.
func (c *Client) AllTopologies(ctx context.Context) (list []Topology, err error) {
	err = c.do(ctx, http.MethodGet, "/v1/topologies?all=true", nil, &list)
	return list, err
}

// Topology returns all details of a topology with a name. For an ended topology, named by its name or id, it returns what is
// still known.
func (c *Client) Topology(ctx context.Context, name string) (s TopologyStatus, err error) {
	err = c.do(ctx, http.MethodGet, topologyPath(name), nil, &s)
	return s, err
}

// TopologyLinks is like Topology, but includes the traffic between workers.
func (c *Client) TopologyLinks(ctx context.Context, name string) (s TopologyStatus, err error) {
	err = c.do(ctx, http.MethodGet, topologyPath(name)+"?links=true", nil, &s)
	return s, err
}

// Document reads a document of the web page (package ui) into v. path is the URL path that the page uses.
func (c *Client) Document(ctx context.Context, path string, v any) error {
	return c.do(ctx, http.MethodGet, path, nil, v)
}

// Submit submits a topology.
func (c *Client) Submit(ctx context.Context, s Submission) (t Topology, err error) {
	err = c.do(ctx, http.MethodPost, "/v1/topologies", s, &t)
	return t, err
}

// Do upgrades or rolls back a topology. what is "upgrade" or "rollback".
func (c *Client) Do(ctx context.Context, name, what string, change Change) error {
	return c.do(ctx, http.MethodPost, topologyPath(name, "/", what), change, nil)
}

// Versions returns the stored versions that ran under a topology's name, the oldest first.
func (c *Client) Versions(ctx context.Context, name string) (list []Version, err error) {
	err = c.do(ctx, http.MethodGet, topologyPath(name, "/versions"), nil, &list)
	return list, err
}

// Try returns what a submission or an upgrade would do. It changes nothing.
func (c *Client) Try(ctx context.Context, t Trial) (o Outlook, err error) {
	err = c.do(ctx, http.MethodPost, "/v1/trials", t, &o)
	return o, err
}

// DrainNode starts or stops moving the workers of a node, named by its id or name, to other nodes.
func (c *Client) DrainNode(ctx context.Context, node string, draining bool) error {
	return c.do(ctx, http.MethodPost, "/v1/nodes/"+url.PathEscape(node)+"/drain", Drain{draining}, nil)
}

// RemoveNode removes a node that will not come back.
func (c *Client) RemoveNode(ctx context.Context, node string) error {
	return c.do(ctx, http.MethodDelete, "/v1/nodes/"+url.PathEscape(node), nil, nil)
}

// PutBundle uploads a bundle with a hash. open is called for each attempt.
func (c *Client) PutBundle(ctx context.Context, hash string, open func() (io.Reader, error)) error {
	response, err := c.request(ctx, &call{method: http.MethodPut, path: "/v1/bundles/" + hash, body: open, safe: true, answerWithin: -1})
	if err != nil {
		return err
	}
	return response.Body.Close()
}

// PutNodeBundle uploads a bundle to the agent that is asked. The agent does not forward it to another one.
func (c *Client) PutNodeBundle(ctx context.Context, hash string, open func() (io.Reader, error)) error {
	return c.PutBundle(ctx, hash+"?local=true", open)
}

// Bundle returns a bundle, which the caller closes. If local is set, the agent does not get it from other agents.
func (c *Client) Bundle(ctx context.Context, hash string, local bool) (io.ReadCloser, error) {
	path := "/v1/bundles/" + hash
	if local {
		path += "?local=true"
	}
	response, err := c.get(ctx, path)
	if err != nil {
		return nil, err
	}
	return response.Body, nil
}

// HasBundle reports whether the agent that is asked has a bundle itself.
func (c *Client) HasBundle(ctx context.Context, hash string) bool {
	response, err := c.request(ctx, &call{method: http.MethodHead, path: "/v1/bundles/" + hash + "?local=true", body: nothing, safe: true})
	return err == nil && response.Body.Close() == nil
}

// Backup returns a backup of the cluster (package backup), which the caller closes.
func (c *Client) Backup(ctx context.Context) (io.ReadCloser, error) {
	response, err := c.request(ctx, &call{method: http.MethodGet, path: "/v1/backup", body: nothing, answerWithin: -1, safe: true})
	if err != nil {
		return nil, err
	}
	return response.Body, nil
}

// Restore restores a backup. open is called for each attempt.
func (c *Client) Restore(ctx context.Context, q RestoreQuery, open func() (io.Reader, error)) (done Restored, err error) {
	query := url.Values{
		"by": {q.By}, "replace": {strconv.FormatBool(q.Replace)}, "wait": {fmt.Sprint(q.Wait)}, "without_secrets": {strconv.FormatBool(q.WithoutSecrets)},
	}
	response, err := c.request(ctx, &call{method: http.MethodPut, path: "/v1/backup?" + query.Encode(), body: open, answerWithin: -1})
	err = read(response, err, &done)
	return done, err
}

// get makes a request whose answer the caller reads as a stream.
func (c *Client) get(ctx context.Context, path string) (*http.Response, error) {
	return c.request(ctx, &call{method: http.MethodGet, path: path, body: nothing, answerWithin: c.AnswerWithin, safe: true})
}

func nothing() (io.Reader, error) { return http.NoBody, nil }

// NodeLogs returns the lines of a topology's log that the agent that is asked has itself, one JSON object per line. topology is an id. The caller
// closes the result.
func (c *Client) NodeLogs(ctx context.Context, topology string, q monitor.LogQuery) (io.ReadCloser, error) {
	return c.stream(ctx, "/v1/internal/logs/"+url.PathEscape(topology), q)
}

func (c *Client) stream(ctx context.Context, path string, q any) (io.ReadCloser, error) {
	text, err := json.Marshal(q)
	if err != nil {
		return nil, err
	}
	response, err := c.get(ctx, path+"?q="+url.QueryEscape(string(text)))
	if err != nil {
		return nil, err
	}
	return response.Body, nil
}

// Ask sends a worker's question to the leader.
func (c *Client) Ask(ctx context.Context, q *message.Question) (*message.Answer, error) {
	a := &message.Answer{}
	text, err := json.Marshal(q)
	if err != nil {
		return nil, err
	}
	response, err := c.request(ctx, &call{
		method: http.MethodPost, path: "/v1/internal/ask", body: func() (io.Reader, error) { return bytes.NewReader(text), nil },
		answerWithin: askWithin, safe: true, // a repeated question gets the same answer
	})
	return a, read(response, err, a)
}

// Report sends an agent's report to the leader.
func (c *Client) Report(ctx context.Context, r *message.Report) (*message.Orders, error) {
	o := &message.Orders{}
	return o, c.do(ctx, http.MethodPost, "/v1/internal/report", r, o)
}

// Ordered returns a topology, named by its id, as it is in the state. It is for agents that run the topology.
func (c *Client) Ordered(ctx context.Context, id string) (*fsm.Topology, error) {
	t := &fsm.Topology{}
	return t, c.do(ctx, http.MethodGet, "/v1/internal/topologies/"+url.PathEscape(id), nil, t)
}

// ReportLeftBehind tells an agent that its cluster was recovered without it.
func (c *Client) ReportLeftBehind(ctx context.Context, b LeftBehind) error {
	return c.do(ctx, http.MethodPost, "/v1/internal/left-behind", b, nil)
}

// Health returns the health of the agent that is asked.
func (c *Client) Health(ctx context.Context) (h Health, err error) {
	err = c.do(ctx, http.MethodGet, "/v1/health/live", nil, &h)
	return h, err
}

// GiveStats reports a worker's counts to its agent. The answer has the commands for the worker.
func (c *Client) GiveStats(ctx context.Context, s WorkerStats) (wanted Wanted, err error) {
	err = c.do(ctx, http.MethodPost, "/v1/internal/stats", s, &wanted)
	return wanted, err
}

// NodeCounts returns the counts that the agent that is asked has for a topology, named by its id.
func (c *Client) NodeCounts(ctx context.Context, id string) (n NodeCounts, err error) {
	err = c.do(ctx, http.MethodGet, "/v1/internal/counts/"+url.PathEscape(id), nil, &n)
	return n, err
}

// NodeHistory returns the history of these counts.
func (c *Client) NodeHistory(ctx context.Context, id string) (*timeseries.History, error) {
	response, err := c.get(ctx, "/v1/internal/past/"+url.PathEscape(id))
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	return timeseries.ReadHistory(response.Body)
}
