package api

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
)

// LetterWork is an action on a topology's dead letters on one node.
type LetterWork struct {
	stats.LetterChoice
	// Outline describes the running topology, and Here has those of its tasks that run on this node. Both are for replays.
	Outline deadletters.Outline `json:"outline,omitempty"`
	Here    []int               `json:"here,omitempty"`
}

// LetterWorkDone is the result of a LetterWork. Elsewhere are the letters that a task on another node has to replay. They are
// still on this node. Misfit is why none could be replayed.
type LetterWorkDone struct {
	Done      int                  `json:"done"`
	Elsewhere []deadletters.Letter `json:"elsewhere,omitempty"`
	Misfit    string               `json:"misfit,omitempty"`
}

func lettersPath(name string, rest ...string) string {
	path := "/v1/internal/dead-letters/" + url.PathEscape(name)
	for _, part := range rest {
		path += part
	}
	return path
}

// NodeLetters returns the dead letters of a topology that the agent that is asked has itself. most is how many letters its list
// may have; 0: not known.
func (c *Client) NodeLetters(ctx context.Context, name string, last, most int) (d stats.DeadLetters, err error) {
	err = c.do(ctx, http.MethodGet, lettersPath(name, "?last=", strconv.Itoa(last), "&most=", strconv.Itoa(most)), nil, &d)
	return d, err
}

// WorkNodeLetters replays or drops dead letters that the agent that is asked has itself.
func (c *Client) WorkNodeLetters(ctx context.Context, name, what string, w LetterWork) (done LetterWorkDone, err error) {
	err = c.do(ctx, http.MethodPost, lettersPath(name, "/", what), w, &done)
	return done, err
}

// PutNodeLetters adds dead letters of another node to the list of the agent that is asked, because their tasks run there now. When it
// returns, they are on that agent's disk. The caller then removes them from the other node.
func (c *Client) PutNodeLetters(ctx context.Context, name string, letters []deadletters.Letter) error {
	return c.do(ctx, http.MethodPut, lettersPath(name), letters, nil)
}

// StoreNodeLetters returns nil when the cluster's bucket has the dead letters of a topology that the agent that is asked has itself, or if that has no bucket.
// A *Error of the kind NotFound says that the agent is too old.
func (c *Client) StoreNodeLetters(ctx context.Context, name string) error {
	return c.do(ctx, http.MethodPost, lettersPath(name, "/store"), nil, nil)
}

// AdoptNodeLetters has the agent that is asked add the dead letters of a topology in the cluster's bucket to its list, except those of the nodes with the IDs
// in running.
func (c *Client) AdoptNodeLetters(ctx context.Context, name string, running []string) error {
	return c.do(ctx, http.MethodPost, lettersPath(name, "/adopt"), running, nil)
}
