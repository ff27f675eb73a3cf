package api

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"iter"
	"math/rand/v2"
	"net/http"
	"net/url"
	"strconv"
	"sync"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/state"
)

// StateOf says where the state of a topology is.
type StateOf struct {
	Ended bool      `json:"ended,omitempty"` // there is no such topology any more
	Kept  *fsm.Kept `json:"kept,omitempty"`  // nil: its workers make no commits
	// Shunned are the ids of the nodes that should get no new replicas, because they are being drained or stopped.
	Shunned []string `json:"shunned,omitempty"`
}

// Commit is a commit of a topology, named by its ID. The Changes are as a state.Packer has written them.
type Commit struct {
	Topology      string
	After, Number uint64
	Changes       []byte
	Sorts         bool   // see keeper.Record; older agents ignore it
	Stored        uint64 // size of all that is stored with it, in bytes; PutCommit sets it, 0: not known
}

// NextCommit returns the number of a commit that follows another one. Its upper half counts the commits. The lower half is random, so that two
// processes that both go on from the same commit use different numbers.
func NextCommit(after uint64) uint64 { return (after>>32+1)<<32 | uint64(rand.Uint32()) }

// CommitCount returns how many commits there were up to a number.
func CommitCount(number uint64) uint64 { return number >> 32 }

// The places that a request about a state can be for.
const (
	AnyNode    = ""     // the agent finds a node that has the state
	ThisNode   = "node" // the agent that is asked
	SecondNode = "copy" // the agent that is asked, and it only stores the commit
)

// CommitHeader is the header of an answer with the state of a topology. It has the number of the last commit; 0: there was none.
const CommitHeader = "Gstorm-Commit"

// StoredHeader is the header of the answer to a commit that has the size of all that is stored, in bytes.
const StoredHeader = "Gstorm-Stored"

// StateOf asks the leader where the state of a topology is.
func (c *Client) StateOf(ctx context.Context, id string) (s StateOf, err error) {
	err = c.do(ctx, http.MethodGet, "/v1/internal/commits/"+url.PathEscape(id), nil, &s)
	return s, err
}

// Decide has the leader decide a commit. A *Error of the kind Conflict says that it doesn't count. It sets commit.Bucket.
func (c *Client) Decide(ctx context.Context, commit *fsm.Commit) error {
	return c.do(ctx, http.MethodPost, "/v1/internal/commits", commit, &commit.Bucket)
}

// OwnBucket makes the agent that is asked the writer of a topology's bucket, and returns when that has the commit of kept. A *Error of the kind Conflict
// says that the claim has ended, and of the kind NotFound that the node does not have the state.
func (c *Client) OwnBucket(ctx context.Context, id string, kept *fsm.Kept) error {
	return c.do(ctx, http.MethodPost, "/v1/internal/buckets/"+url.PathEscape(id), kept, nil)
}

func statePath(id string, query url.Values) string {
	return "/v1/internal/state/" + url.PathEscape(id) + "?" + query.Encode()
}

// PutCommit stores a commit. at says where. A *Error of the kind Conflict says that it doesn't count, and of the kind NotFound that the node
// does not have the state.
func (c *Client) PutCommit(ctx context.Context, at string, commit *Commit) error {
	return c.putCommit(ctx, at, commit, len(commit.Changes), func() (io.Reader, error) { return bytes.NewReader(commit.Changes), nil })
}

// StreamCommit is PutCommit for changes of so many bytes that come in pieces instead of commit.Changes. It reads them once for each attempt, and
// not after it has returned.
func (c *Client) StreamCommit(ctx context.Context, at string, commit *Commit, size int, pieces iter.Seq[[]byte]) error {
	stop := func() {}
	defer func() { stop() }()
	return c.putCommit(ctx, at, commit, size, func() (io.Reader, error) {
		stop()
		body, to := io.Pipe()
		var writing sync.WaitGroup
		writing.Go(func() {
			pieces(func(piece []byte) bool {
				_, err := to.Write(piece)
				return err == nil
			})
			_ = to.Close() // that of a pipe never fails
		})
		stop = func() {
			_ = body.Close()
			writing.Wait()
		}
		return body, nil
	})
}

func (c *Client) putCommit(ctx context.Context, at string, commit *Commit, size int, body func() (io.Reader, error)) error {
	query := url.Values{"at": {at}, "after": {strconv.FormatUint(commit.After, 10)}, "number": {strconv.FormatUint(commit.Number, 10)}}
	if commit.Sorts {
		query.Set("sorts", "true")
	}
	response, err := c.request(ctx, &call{
		method: http.MethodPut, path: statePath(commit.Topology, query), body: body, size: int64(size),
		safe: true, answerWithin: commitWithin + 3*state.TimeFor(size),
	})
	if err == nil {
		commit.Stored, _ = strconv.ParseUint(response.Header.Get(StoredHeader), 10, 64) // older agents do not say it
	}
	return read(response, err, nil)
}

// commitWithin is how long an agent may take to store a small commit before another one is asked.
const commitWithin = 15 * time.Second

// State returns the state of a topology, which the caller closes (disk.ReadCopy), and the number of its commit; 0: there was none. of is a
// selection.Selection as JSON; "": all values. Older agents send all values in any case.
func (c *Client) State(ctx context.Context, at, id, of string) (io.ReadCloser, uint64, error) {
	return c.readState(ctx, statePath(id, url.Values{"at": {at}, "of": {of}}))
}

// TopologyState is State for a topology named by its name.
func (c *Client) TopologyState(ctx context.Context, name string) (io.ReadCloser, uint64, error) {
	return c.readState(ctx, topologyPath(name, "/state"))
}

func (c *Client) readState(ctx context.Context, path string) (io.ReadCloser, uint64, error) {
	response, err := c.request(ctx, &call{method: http.MethodGet, path: path, body: nothing, safe: true, answerWithin: commitWithin})
	if err != nil {
		return nil, 0, err
	}
	number, err := strconv.ParseUint(response.Header.Get(CommitHeader), 10, 64)
	if err != nil {
		_ = response.Body.Close()
		return nil, 0, fmt.Errorf("the agent's answer has no checkpoint number: %w", err)
	}
	return response.Body, number, nil
}

// PutTopologyState gives a topology that has no state yet its first one. changes are as a state.Packer has written them.
func (c *Client) PutTopologyState(ctx context.Context, name string, changes []byte) error {
	response, err := c.request(ctx, &call{
		method: http.MethodPut, path: topologyPath(name, "/state"), body: func() (io.Reader, error) { return bytes.NewReader(changes), nil }, answerWithin: -1,
	})
	return read(response, err, nil)
}

// Left is with what a topology goes on whose last commit is lost.
type Left struct {
	Lost uint64 `json:"lost"`           // number of the last commit
	Has  uint64 `json:"has,omitempty"`  // number of the one with which it goes on; 0: it begins without state
	Node string `json:"node,omitempty"` // the node that has it
}

// AcceptLoss has a topology go on with the latest commit that is left, because all nodes with the last one are lost for good.
func (c *Client) AcceptLoss(ctx context.Context, name string) (left Left, err error) {
	err = c.do(ctx, http.MethodPost, topologyPath(name, "/state"), nil, &left)
	return left, err
}

// ReplaceState gives the agent that is asked a copy of the state of a topology.
func (c *Client) ReplaceState(ctx context.Context, id string, from io.Reader) error {
	response, err := c.request(ctx, &call{
		method: http.MethodPut, path: "/v1/internal/state/" + url.PathEscape(id) + "/copy", body: func() (io.Reader, error) { return from, nil }, answerWithin: -1,
	})
	return read(response, err, nil)
}

// Snapshot returns the directory of keeper.Keeper.Snapshot on the machine of the agent that is asked. The error has the kind NotFound if it has none to offer.
func (c *Client) Snapshot(ctx context.Context, id string) (dir string, err error) {
	err = c.do(ctx, http.MethodPost, "/v1/internal/state/"+url.PathEscape(id)+"/snapshot", nil, &dir)
	return dir, err
}

// LastCommit returns the number of the last commit that the agent that is asked has of a topology; 0: none.
func (c *Client) LastCommit(ctx context.Context, id string) (number uint64, err error) {
	err = c.do(ctx, http.MethodGet, "/v1/internal/state/"+url.PathEscape(id)+"/last", nil, &number)
	return number, err
}
