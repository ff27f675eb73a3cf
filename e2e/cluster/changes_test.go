package cluster

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/internal/testkit/harness"
)

// crewWith is crew.rb with something in it replaced, in a folder of its own.
func crewWith(t *testing.T, old, replacement string) string {
	t.Helper()
	text, err := os.ReadFile("../testdata/topology/crew.rb")
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(text, []byte(old)) {
		t.Fatalf("crew.rb has no %q", old)
	}
	file := filepath.Join(t.TempDir(), "crew.rb")
	if err := os.WriteFile(file, bytes.Replace(text, []byte(old), []byte(replacement), 1), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// TestAClusterIsChangedWhileItRuns: a node that was drained runs nothing; a version that is no good is not stayed with; and an
// agent is restarted without anybody noticing.
func TestAClusterIsChangedWhileItRuns(t *testing.T) {
	harness.NeedsProc(t, "find the workers of a node")
	t.Parallel()
	c := harness.NewCluster(t, 3)
	folder := t.TempDir()
	good := "../testdata/topology/crew.rb"
	upgrade := func(file, trial string) (stdout, stderr string, err error) {
		return c.Run("upgrade", "numbers", file, "-w", "2", "--trial", trial, "--", "1000000", folder)
	}
	c.Must("submit", good, "--name", "numbers", "--", "1000000", folder)

	watching := c.Command("monitor", "numbers", "--interval", "100ms")
	var seen bytes.Buffer
	watching.Stdout, watching.Stderr = &seen, &seen
	if err := watching.Start(); err != nil {
		t.Fatal(err)
	}

	c.Must("drain", "n2")
	if workers := c.Agents[1].Workers(); len(workers) > 0 && c.Member(1).Running > 0 {
		t.Errorf("n2 is drained, and %v run there", workers)
	}
	if _, stderr, err := c.Run("drain", "n2", "--forget"); err == nil || !strings.Contains(stderr, `the agent of node "n2" is running`) {
		t.Errorf("%v: %s", err, stderr)
	}
	c.Must("drain", "n2", "--undo")
	if c.Member(1).Draining {
		t.Error("n2 drains still")
	}

	mistaken := crewWith(t, "from Pass, fields: :n", "from Pass, fields: :m")
	if _, stderr, err := upgrade(mistaken, "1s"); err == nil || c.Status("numbers").Version != 1 {
		t.Errorf("%v: %s", err, stderr)
	}
	broken := crewWith(t, "on_init { @file", `on_init { raise "no disk"; @file`)
	_, stderr, err := upgrade(broken, "2m") // for as long as it takes until something dies
	if s := c.Status("numbers"); err == nil || !strings.Contains(stderr, "numbers was not upgraded: ") || !strings.Contains(stderr, "no disk") || s.Version != 3 || s.State != "running" {
		t.Errorf("%v: %s%+v", err, stderr, s)
	}
	raises := crewWith(t, "[[t.n]]", `raise "no such price"`)
	if _, stderr, err := upgrade(raises, "20s"); err == nil || !strings.Contains(stderr, `bolt "pass" only fails`) {
		t.Errorf("%v: %s", err, stderr)
	}
	if _, stderr, err := c.Run("rollback", "numbers"); err == nil || !strings.Contains(stderr, "there is no version to roll back to") {
		t.Errorf("what was no good can be gone back to: %v: %s", err, stderr)
	}
	if stdout, stderr, err := upgrade(crewWith(t, "parallelism: 3", "parallelism: 1"), "1s"); err != nil {
		t.Errorf("%v: %s%s", err, stdout, stderr)
	}
	if s := c.Status("numbers"); s.Version != 6 || s.Tasks != 4 {
		t.Errorf("%+v", s)
	}
	c.Must("rollback", "numbers", "-w", "2")
	if s := c.Status("numbers"); s.Version != 7 || s.Tasks != 6 || s.State != "running" {
		t.Errorf("%+v", s)
	}

	leads := 0
	for i := range c.Agents {
		if c.Member(i).Role == "leader" {
			leads = i
		}
	}
	workers := c.Agents[leads].Workers()
	c.Terminate(leads)
	c.Until("another agent leads, and the one that left keeps its vote", func() bool {
		var m api.Members
		if c.JSON(&m, "members") != nil {
			return false
		}
		var roles []string
		for _, member := range m.Members {
			roles = append(roles, member.Role)
		}
		slices.Sort(roles)
		return slices.Equal(roles, []string{"leader", "voter", "voter"}) && c.Member(leads).Role == "voter"
	})
	if s := c.Member(leads).Status; s != "left" {
		t.Errorf("the agent that has said good-bye is %s", s)
	}
	c.Start(leads)
	c.Until("the agent is back, with its vote and its workers", func() bool {
		m := c.Member(leads)
		return m.Status == "alive" && m.Role != "" && c.Status("numbers").State == "running"
	})
	if after := c.Agents[leads].Workers(); !slices.Equal(workers, after) {
		t.Logf("workers were %v, and are %v: the agent took longer than a lease to come back", workers, after)
	}

	c.Must("kill", "numbers", "-w", "2")
	if err := watching.Wait(); err != nil {
		t.Error(err)
	}
	for _, want := range []string{"numbers: running", "numbers: killed by", "component", "sink"} {
		if !strings.Contains(seen.String(), want) {
			t.Errorf("gstorm monitor does not say %q:\n%s", want, seen.String())
		}
	}
}

// TestASecuredCluster: agents and workers know each other by certificates, people show tokens, and nobody else gets in.
func TestASecuredCluster(t *testing.T) {
	t.Parallel()
	c := harness.PrepareCluster(t, 3)
	files := t.TempDir()
	file := func(name ...string) string { return filepath.Join(append([]string{files}, name...)...) }
	c.Must("keygen", "-o", file("gossip.key"))
	c.Must("tls", "ca", "--dir", file("tls"))
	tokens := map[string]string{}
	for name, role := range map[string]string{"alice": "operate", "bob": "read"} {
		tokens[name] = strings.TrimSpace(c.Must("token", "new", "--name", name, "--role", role, "--file", file("tokens")))
	}
	for i, a := range c.Agents {
		name := fmt.Sprint("n", i+1)
		c.Must("tls", "cert", "--dir", file("tls"), name, "127.0.0.1")
		a.More = []string{
			"--ca", file("tls", name, "ca.pem"), "--cert", file("tls", name, "cert.pem"), "--key", file("tls", name, "key.pem"),
			"--gossip-key", file("gossip.key"), "--tokens", file("tokens"),
		}
	}
	c.Env = []string{"GSTORM_CA=" + file("tls", "n1", "ca.pem"), "GSTORM_TOKEN=" + tokens["alice"]}
	c.StartAll()
	const n = 1500
	folder := t.TempDir()
	finish := harness.Prolong(t, folder)
	c.Must("submit", "../testdata/topology/crew.rb", "--name", "numbers", "--", fmt.Sprint(n), folder)
	if s := c.Status("numbers"); s.Workers != 3 || s.State != "running" {
		t.Errorf("%+v", s)
	}
	c.Until("it is told what goes from worker to worker", func() bool {
		var s api.TopologyStatus
		if err := c.JSON(&s, "status", "numbers", "--links"); err != nil {
			t.Fatal(err)
		}
		tuples := uint64(0)
		for _, l := range s.Links {
			tuples += l.Tuples
		}
		return len(s.Links) == 6 && tuples > 0
	})
	if text := c.Must("status", "numbers", "--links"); !strings.Contains(text, "COMPRESSED") {
		t.Errorf("gstorm status --links says %s", text)
	}
	refused := func(what string, env []string, args ...string) {
		t.Helper()
		cmd := c.Command(args...)
		cmd.Env = append(cmd.Env, env...)
		if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(out), what) {
			t.Errorf("gstorm %s: %v\n%s", strings.Join(args, " "), err, out)
		}
	}
	refused("token", []string{"GSTORM_TOKEN="}, "list")
	refused("operate", []string{"GSTORM_TOKEN=" + tokens["bob"]}, "kill", "numbers")
	refused("--ca FILE", []string{"GSTORM_CA="}, "list")
	rolesAreKept(c, file("tls", "n1", "ca.pem"), tokens)
	callersAreKnown(c, file("tls", "n1", "ca.pem"), tokens["alice"])
	finish()
	c.Until("the topology has finished", func() bool {
		stdout, _, err := c.Run("list")
		return err == nil && !strings.Contains(stdout, "numbers")
	})
	got := harness.Seen(t, folder)
	for i := 1; i <= n; i++ {
		if !got[fmt.Sprint(i)] {
			t.Fatalf("%d was never handled", i)
		}
	}
}

// TestAnUpgradeWaitsForTheInitialization: a version whose bolt raises after its handshake is never ready, so it is rolled back without any trial.
func TestAnUpgradeWaitsForTheInitialization(t *testing.T) {
	t.Parallel()
	c, folder := harness.NewCluster(t, 1), t.TempDir()
	c.Must("submit", "../testdata/topology/crew.rb", "--name", "numbers", "--", "1000000", folder)
	broken := crewWith(t, "on_init { @file", `on_init { sleep 2; raise "no disk"; @file`)
	_, stderr, err := c.Run("upgrade", "numbers", broken, "-w", "1", "--trial", "0s", "--check", "1h", "--", "1000000", folder)
	if s := c.Status("numbers"); err == nil || !strings.Contains(stderr, "no disk") || s.State != "running" {
		t.Errorf("%v, and the state is %q: %s", err, s.State, stderr)
	}
}
