package node

import (
	"testing"
	"time"
)

// An agent stays ready during an election, but only for a limited time.
func TestAnAgentIsReadyWhileItsLeaderAnswers(t *testing.T) {
	var c contact
	now := time.Now()
	ready := func(what string, want bool) {
		t.Helper()
		if h := c.health(now); h.Ready != want || h.Ready != (h.Reason == "") {
			t.Errorf("%s: %+v", what, h)
		}
	}
	ready("at the start", false)
	if c.failed(now) || !c.failed(now.Add(leaderGrace)) {
		t.Error("at the start, a failure is only news after the time for an election")
	}
	ready("when nobody has answered yet", false)
	if !c.answered() || c.answered() {
		t.Error("of two answers after a failure the first is news")
	}
	ready("when the leader answers", true)
	if !c.failed(now) || c.failed(now.Add(time.Second)) {
		t.Error("of two failures the first is news")
	}
	ready("while another leader may be elected", true)
	now = now.Add(leaderGrace)
	ready("when none is elected", false)
	c.answered()
	ready("when one is", true)
	c.end()
	ready("when the agent ends", false)
}
