package node

import (
	"net/http"
	"sync"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
)

// leaderGrace is how long an agent stays ready without a leader. An election takes less time.
const leaderGrace = 5 * time.Second

// contact records whether the leader answers the agent's reports. The zero value is right for an agent that has just started.
type contact struct {
	mu   sync.Mutex // guards all below
	met  bool       // the leader has answered since the start
	lost time.Time  // when reports began to fail; zero: the last one was answered
	told bool       // failed has reported the present outage
	over bool       // the agent is ending
}

// answered notes an answer of the leader, and reports whether it ends an outage that failed has reported.
func (c *contact) answered() (again bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	again = c.told
	c.met, c.lost, c.told = true, time.Time{}, false
	return again
}

// failed notes that a report was not answered, and reports once for each outage that the user should know of it. An agent that has just
// started first waits for an election.
func (c *contact) failed(now time.Time) (isNews bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lost.IsZero() {
		c.lost = now
	}
	isNews = !c.told && (c.met || now.Sub(c.lost) >= leaderGrace)
	c.told = c.told || isNews
	return isNews
}

// end notes that the agent makes no more reports.
func (c *contact) end() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.over = true
}

// health returns whether the agent is ready, and if not, why.
func (c *contact) health(now time.Time) api.Health {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.over:
		return api.Health{Reason: "the agent is about to end"}
	case !c.met:
		return api.Health{Reason: "the agent has not found a cluster with a leader yet"}
	case !c.lost.IsZero() && now.Sub(c.lost) >= leaderGrace:
		return api.Health{Reason: "the cluster has no leader, or the agent can't reach it"}
	}
	return api.Health{Ready: true}
}

// getHealth answers with 200 if the agent is a member of a cluster that has a leader, and with 503 if it is not.
func (n *Node) getHealth(w http.ResponseWriter, _ *http.Request) error {
	h := n.contact.health(time.Now())
	if !h.Ready {
		return web.Write(w, http.StatusServiceUnavailable, h)
	}
	return web.Answer(w, h)
}

// getLive answers with 200 as long as the agent takes requests.
func (n *Node) getLive(w http.ResponseWriter, _ *http.Request) error {
	return web.Answer(w, n.contact.health(time.Now()))
}
