package page_test

import (
	"net/http"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/harness"
	"github.com/gstorm/gstorm/spec/libraries"
)

// On a real run, the advice leads to a stuck tuple and to a sink that is down. One click sends the tuple to the dead letters.
func TestAStuckTupleAndASinkThatIsDown(t *testing.T) {
	if _, err := browser(); err != nil {
		libraries.Missing(t, err)
	}
	libraries.Programs(t, "python3")
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	address := startRun(t, "testdata/stuck.py", "--state", t.TempDir())
	harness.WaitFor(t, func() bool { // the page is served before the topology has started
		return harness.Get(t, address+"/v1/topologies/shop/view", new(any)) == http.StatusOK
	})
	b := openAt(t, address)
	shows := func(selector, text string) {
		t.Helper()
		b.wait("[...document.querySelectorAll('" + selector + "')].some(e => e.checkVisibility() && e.textContent.includes('" + text + "'))")
	}
	b.visit("topology", "shop")
	shows(".headline", `total is stuck on a tuple with the key ["<ann>"]`)
	shows(".advice", "the sink save has not written")

	b.click("[data-page=checkpoints]")
	shows("pre", "<i>connection refused</i>")
	shows(`[aria-label="State by component"] tbody`, "total")
	shows(`[aria-label="Last checkpoints"] tbody`, " ms")
	shows("figcaption", "State of all bolts")
	b.accessible(axeSource(t), "checkpoints", false)
	b.visit("topology", "shop", "component", "total")
	shows("figcaption", "State")

	b.visit("topology", "shop", "failures")
	shows(".errors li", `key ["<ann>"]`)
	shows(".errors li", "<b>invalid</b> order")
	shows(".errors .values", "n 5")
	b.accessible(axeSource(t), "stuck tuples", false)
	b.click("[data-action=give-up]")
	shows("#said", "dead letter")
	b.wait("!document.querySelector('[data-action=give-up]') && document.querySelector('[data-page=dead-letters]').textContent === 'Dead letters 1'")
	b.check("stuck")
}
