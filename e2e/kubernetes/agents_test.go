package kubernetes

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

const tally = `name: tally
spouts: [{id: numbers, builtin: lines, options: {path: numbers, follow: true}}]
bolts: [{id: count, builtin: count}]
streams: [{from: numbers, to: count, grouping: {type: GLOBAL}}]
`

// TestAgents follows the manual for a cluster of agents, and scales it down under topologies with state.
func TestAgents(t *testing.T) {
	n := newNode(t)
	program, err := programtest.Gstorm()
	n.check(err)
	t.Chdir(t.TempDir())
	write := func(name, text string) { n.check(os.WriteFile(name, []byte(text), 0o600)) }
	write("cluster.yaml", "agent: {cpu: 20}\n")
	n.check(os.Mkdir("app", 0o700))
	write("app/tally.yaml", tally)
	write("app/numbers", strings.Repeat("1\n", 2000))
	write("manifest", n.run(program, "deploy", "render", "k8s", "--image", "localhost/ledger:1", "--namespace", strings.ToLower(t.Name()), "--with-secrets", "--replicas", "5"))
	n.kubectl("apply", "-f", "manifest")
	n.kubectl("rollout", "status", "statefulset/gstorm", "--timeout", "5m")
	if log := n.kubectl("logs", "--prefix", "--tail", "-1", "-l", "app.kubernetes.io/name"); strings.Contains(log, "ERROR") || strings.Count(log, "starting a new cluster") != 1 {
		t.Errorf("a clean start logs an error, or starts several clusters:\n%s", log)
	}
	secret, err := os.ReadFile("cluster.deploy/deploy.token")
	n.check(err)
	t.Setenv("GSTORM_TOKEN", strings.TrimSpace(string(secret)))
	if members := n.kubectl("exec", "gstorm-0", "--", "gstorm", "members", "--token", os.Getenv("GSTORM_TOKEN")); strings.Count(members, "alive") != 5 {
		t.Errorf("by kubectl exec, the members are\n%s", members)
	}
	t.Setenv("GSTORM_AGENT", n.forward("gstorm-0", "7760"))
	t.Setenv("GSTORM_CA", "cluster.deploy/ca.pem")

	state := func(name string) string { return n.try(program, "state", name, "--topology", "count", "--json") }
	states := map[string]string{}
	for i := range 5 { // so that each pod has some state
		name := fmt.Sprint("tally", i)
		n.run(program, "submit", "app/tally.yaml", "--name", name)
		n.until(name+" has state", func() bool { return strings.Contains(state(name), `"value":2000,`) })
		states[name] = state(name) // it has the time of writing, so it differs if the input is counted again
	}
	for replicas := 4; replicas >= 3; replicas-- {
		n.kubectl("scale", "statefulset/gstorm", "--replicas", fmt.Sprint(replicas))
		n.kubectl("wait", "--for", "delete", fmt.Sprint("pod/gstorm-", replicas), "--timeout", "2m")
	}
	for name, before := range states {
		n.until(name+" runs", func() bool { return strings.Contains(n.try(program, "status", name, "--json"), `"running"`) })
		if after := state(name); after != before {
			t.Errorf("the state of %s was %s, and is %s", name, before, after)
		}
	}
}
