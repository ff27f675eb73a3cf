package cluster

import (
	"encoding/json"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/cluster/api"
)

// health asks as a load balancer does: without a token, and by a name of its own for the agent. 0: nobody answers.
func (n *node) health(path string) (status int, h api.Health) {
	n.Helper()
	r, err := http.NewRequestWithContext(n.Context(), http.MethodGet, "http://"+n.address+path, nil)
	if err != nil {
		n.Fatal(err)
	}
	r.Host = "storm.example.com"
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return 0, h
	}
	defer response.Body.Close()
	if err := json.NewDecoder(response.Body).Decode(&h); err != nil {
		n.Fatal(err)
	}
	return response.StatusCode, h
}

// TestHealthNeedsNoToken: an agent is ready when its cluster has a leader, and alive in any case.
func TestHealthNeedsNoToken(t *testing.T) {
	t.Parallel()
	tokens := filepath.Join(t.TempDir(), "tokens")
	code, token := runCommand(t, "token", "new", "--name", "alice", "--role", "read", "--file", tokens)
	if code != 0 {
		t.Fatal(token)
	}
	first := startNode(t, "n1", "", "--expect", "3", "--tokens", tokens)
	first.become("alive", func() bool { status, _ := first.health("/v1/health/live"); return status == http.StatusOK })
	if status, h := first.health("/v1/health"); status != http.StatusServiceUnavailable || h.Ready || h.Reason == "" {
		t.Errorf("an agent without a cluster: %d, %+v", status, h)
	}
	if status, _ := first.health("/v1/members"); status == http.StatusOK {
		t.Error("everything can be seen without a token")
	}
	all := []*node{first}
	for _, name := range []string{"n2", "n3"} {
		all = append(all, startNode(t, name, "", "--expect", "3", "--join", first.gossip, "--tokens", tokens))
	}
	for _, n := range all {
		n.become("ready", func() bool { status, h := n.health("/v1/health"); return status == http.StatusOK && h.Ready })
	}
	first.become("one of three voters", func() bool {
		_, members := runCommand(t, "members", "--agent", first.address, "--token", strings.TrimSpace(token))
		return strings.Count(members, "voter") == 2
	})
	all[1].stop()
	all[2].stop()
	first.become("unready, without a majority", func() bool {
		status, h := first.health("/v1/health")
		return status == http.StatusServiceUnavailable && !h.Ready
	})
	if status, _ := first.health("/v1/health/live"); status != http.StatusOK {
		t.Errorf("alive without a majority: %d", status)
	}
}
