package main

import (
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gstorm/gstorm/internal/testkit/porttest"
	testlibraries "github.com/gstorm/gstorm/spec/libraries"
)

// call calls a function at an agent, and returns the answer.
func (c *testCluster) call(agent int, function, arguments string) (int, string) {
	c.Helper()
	response, err := http.Post("http://"+c.agents[agent].address+"/drpc/"+function, "", strings.NewReader(arguments))
	if err != nil {
		c.Error(err)
		return 0, ""
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		c.Error(err)
	}
	return response.StatusCode, strings.TrimSpace(string(text))
}

// TestFunctionsOfACluster: every agent answers, wherever the function's workers are, and while the topology is upgraded or its tasks move.
func TestFunctionsOfACluster(t *testing.T) {
	t.Parallel()
	c := prepareTestCluster(t, 3)
	thrift := porttest.Address(t)
	c.agents[1].more = []string{"--drpc-thrift", thrift}
	c.startAll()
	const file = "../../examples/06-reach/reach.rb"
	c.must("submit", file, "--name", "reach", "--set", "topology.workers=3")
	for i := range c.agents {
		if status, got := c.call(i, "reach", `{"url": "foo.com/blog/1"}`); status != http.StatusOK || got != `[{"n": 16}]` {
			t.Errorf("agent %d: %d %s", i+1, status, got)
		}
	}
	if got := c.must("call", "reach", "engineering.twitter.com/blog/5"); got != "14\n" {
		t.Errorf("gstorm call: %q", got)
	}
	if status, got := c.call(0, "rech", "x"); status != http.StatusNotFound || !strings.Contains(got, "reach") {
		t.Errorf("an unknown function: %d %s", status, got)
	}

	t.Run("Storm's clients", func(t *testing.T) {
		venv := testlibraries.Find(t, "venv")
		if got, err := callFromPython(venv, thrift, "reach", "foo.com/blog/1"); err != nil || got != "16" {
			t.Errorf("%v: %s", err, got)
		}
		if got, err := callFromPython(venv, thrift, "rech", ""); err == nil || !strings.Contains(got, `there is no function "rech"`) {
			t.Errorf("an unknown function: %v: %s", err, got)
		}
	})

	over := make(chan struct{})
	var callers sync.WaitGroup
	for i := range c.agents {
		callers.Go(func() {
			for n := 0; ; n++ {
				select {
				case <-over:
					t.Logf("agent %d: %d calls", i+1, n)
					return
				case <-time.After(10 * time.Millisecond):
				}
				if status, got := c.call(i, "reach", `["foo.com/blog/1"]`); status != http.StatusOK || got != `[{"n": 16}]` {
					t.Errorf("agent %d, meanwhile: %d %s", i+1, status, got)
					return
				}
			}
		})
	}
	c.must("upgrade", "reach", file, "--set", "topology.workers=2")
	c.must("rebalance", "reach", "-n", "3")
	close(over)
	callers.Wait()
}
