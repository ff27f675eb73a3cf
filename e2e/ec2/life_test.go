//go:build linux

package ec2

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

// family is a family of instance types for this computer's architecture.
var family = map[string]string{"amd64": "m6i", "arm64": "m6g"}[runtime.GOARCH]

// up runs gstorm deploy up, and the lines that it prints for the user's shell.
func (c *cloud) up() string {
	c.t.Helper()
	said := c.must("deploy", "up", "--wait", "3m")
	script := strings.Join(regexp.MustCompile(`(?m)^    export .*$`).FindAllString(said, -1), "\n") + "\nenv"
	for line := range strings.Lines(string(must(c.laptop.command("env", "-i", "sh", "-c", script).Output()))) {
		if strings.HasPrefix(line, "GSTORM_") {
			c.env = append(c.env, strings.TrimSpace(line))
		}
	}
	return said
}

// failsOnMachine checks that gstorm deploy up ends with a machine's failure, and with more texts. How long a machine takes to get there depends on
// the load, so the command that is checked runs when a machine has logged the failure, which it does after it has reported it.
func (c *cloud) failsOnMachine(failure string, more ...string) {
	c.t.Helper()
	c.until("a machine has logged: "+failure, func() bool {
		c.fails("deploy up --wait 5s")
		return slices.ContainsFunc(c.instances(), func(i instance) bool {
			m := c.machine(i.ID)
			return m != nil && strings.Contains(m.last("var/log/gstorm-machine.log"), failure)
		})
	})
	c.fails("deploy up --wait 30s", append(more, failure)...)
}

// members returns the members that a filter selects.
func (c *cloud) members(is func(api.Member) bool) []api.Member {
	var all api.Members
	text, _ := c.gstorm("members", "--json").Output()
	_ = json.Unmarshal(text, &all) // there are none while no leader answers
	return slices.DeleteFunc(all.Members, func(m api.Member) bool { return !is(m) })
}

func anyMember(api.Member) bool { return true }
func busy(m api.Member) bool    { return m.Running > 0 }

// job is testdata/sums.rb.
type job struct {
	*cloud
	out string
}

func (c *cloud) submit() *job {
	j := &job{c, filepath.Join(c.dir, "out")}
	for _, dir := range []string{j.out, filepath.Join(c.dir, "job")} {
		if err := os.Mkdir(dir, 0o777); err != nil || os.Chmod(dir, 0o777) != nil {
			c.t.Fatal(dir, err)
		}
	}
	c.write("job/sums.rb", string(must(os.ReadFile("testdata/sums.rb"))))
	c.must("submit", "job/sums.rb", "--", j.out)
	j.continues()
	return j
}

func (j *job) rows() (all []string) {
	for _, file := range must(filepath.Glob(j.out + "/*.rows")) {
		all = slices.AppendSeq(all, strings.Lines(string(must(os.ReadFile(file)))))
	}
	return all
}

func (j *job) continues() {
	j.t.Helper()
	before := len(j.rows())
	j.until("the job writes more", func() bool { return len(j.rows()) > before+20 })
}

// finish checks that each number was written once, and that the sums are right.
func (j *job) finish() {
	j.t.Helper()
	j.write("out/go", "")
	j.until("the job has written all", func() bool { return len(j.rows()) >= 20000 })
	seen, sums := map[int]bool{}, map[int]int{}
	for _, row := range j.rows() {
		var key, n, sum int
		if _, err := fmt.Sscan(row, &key, &n, &sum); err != nil || seen[n] {
			j.t.Fatalf("the row %q is invalid or a duplicate: %v", row, err)
		}
		seen[n], sums[key] = true, max(sums[key], sum)
	}
	for n := 1; n <= 20000; n++ {
		sums[n%10] -= n
	}
	for key, off := range sums {
		if off != 0 {
			j.t.Errorf("the sum of %d is off by %d", key, off)
		}
	}
}

// restart removes the cluster, creates it again, and resumes the job.
func (j *job) restart(left ...string) {
	j.t.Helper()
	_, restore, _ := strings.Cut(j.must("deploy", "down"), "gstorm restore ")
	if all := j.resources(); !slices.Equal(all, left) {
		j.t.Fatalf("these are left: %q", all)
	}
	j.up()
	j.must("restore", strings.Trim(restore, "'\n"))
}

func TestTotalsStayExactThroughInterruptionGrowthAndShrinking(t *testing.T) {
	c := newCloud(t)
	c.bootInstances()
	c.request("s3", http.MethodPut, "/state", "")
	c.write("cluster.yaml", `name: words
ec2:
  region: us-east-1
  voters:  {count: 3, type: `+family+`.large}
  workers: {count: 1, max: 3, type: `+family+`.xlarge, spot: 0.10, idle: 15s, agent: {slots: 1}}
install: [ruby]
packages: [a-library]
state: s3://state/words
`)
	c.contains(c.must("deploy", "up", "--dry-run"), "would create Auto Scaling group gstorm-words-workers with 1 to 3 machines", "would open port 7760 to "+ownAddress+"/32")
	if all := c.resources(); !slices.Equal(all, []string{"bucket state"}) || len(must(filepath.Glob(c.dir+"/*.deploy"))) > 0 {
		t.Fatalf("a dry run has created something: %q", all)
	}
	c.up()
	c.contains(c.up(), "nothing has to be done")
	c.contains(c.must("deploy", "up", "--dry-run"), "nothing has to be done")
	j := c.submit()

	spot := c.machine(c.members(busy)[0].Name)
	c.contains(spot.last("var/log/apt-get.log"), " a-library")
	if secret := regexp.MustCompile(`PRIVATE KEY|gstorm_\w{20}|dummy`).FindString(spot.userData); secret != "" {
		t.Errorf("the user data has %s", secret)
	}
	spot.noticed.Store(true)
	c.until("the interrupted machine is gone", func() bool {
		return !slices.Contains(c.instances(), spot.instance) && len(c.members(anyMember)) == 4 && len(c.members(func(m api.Member) bool { return m.Name == spot.ID })) == 0
	})
	c.contains(c.must("events"), "drain")
	j.continues()

	c.must("rebalance", "sums", "-n", "3", "-w", "1")
	c.until("three machines have workers", func() bool { return len(c.members(busy)) == 3 })
	j.continues()

	// The leader's machine is lost while the workers shrink, and nobody runs deploy.
	c.must("rebalance", "sums", "-n", "1", "-w", "1")
	leader := c.members(func(m api.Member) bool { return m.Role == "leader" })[0].Name
	c.direct("ec2", "TerminateInstances", "InstanceId.1", leader)
	c.until("one worker and three voters are left", func() bool {
		voters := c.members(func(m api.Member) bool { return m.Role != "" && m.Name != leader && m.Slots == 0 })
		return len(c.instances()) == 4 && len(c.members(anyMember)) == 4 && len(voters) == 3
	})
	c.must("deploy", "status")
	j.continues()

	j.restart("bucket state")
	j.finish()
	c.must("deploy", "down", "--purge", "--yes")
	if all := c.resources(); !slices.Equal(all, []string{"bucket state"}) {
		t.Errorf("these are left: %q", all)
	}
	c.checkCalls()
}

func TestEditsReachTheMachinesOneAtATime(t *testing.T) {
	c := newCloud(t)
	c.bootInstances()
	file := "ec2:\n  region: us-east-1\n  voters: {type: " + family + ".large}\n"
	c.write("cluster.yaml", file+"packages: [no-such-package]\n")
	c.failsOnMachine("Unable to locate package no-such-package", "3 × "+family+".large, with disks and addresses (costs money)")
	c.write("cluster.yaml", file)
	c.up()
	j := c.submit()

	c.write("cluster.yaml", file+"binary: /bin/true\n")
	c.failsOnMachine("is no gstorm that knows EC2")
	c.write("gstorm-2", string(must(os.ReadFile(must(programtest.Gstorm()))))+"another version")
	file += "  workers: {count: 1, type: " + family + ".large}\nbinary: gstorm-2\n"
	c.write("cluster.yaml", file)
	if said := c.up(); strings.Count(said, "updating i-") != 3 || strings.Contains(said, "retiring") {
		t.Error("the three voters should have been updated in place")
	}
	for _, i := range c.instances() {
		if !strings.HasSuffix(c.machine(i.ID).last("usr/local/bin/gstorm"), "another version") {
			t.Errorf("%s has the old program", i.ID)
		}
	}
	j.continues()

	before := c.instances()
	file = strings.NewReplacer("voters: {type: "+family+".large", "voters: {type: "+family+".xlarge", "workers: {count: 1", "workers: {count: 0").Replace(file)
	c.write("cluster.yaml", file)
	c.contains(c.must("deploy", "up", "--dry-run"), "would replace i-", "would drain and terminate one of the workers")
	c.up()
	if now := c.instances(); len(now) != 3 || slices.ContainsFunc(now, func(i instance) bool { return slices.Contains(before, i) || i.Type != family+".xlarge" }) {
		t.Errorf("the machines are %v, and were %v", now, before)
	}
	j.continues()

	if err := os.Rename(c.dir+"/cluster.deploy", c.dir+"/elsewhere"); err != nil {
		t.Fatal(err)
	}
	c.fails("deploy up", "does not have its keys")
	c.fails("deploy down", "does not have its keys", "nothing was removed")
	if err := os.Rename(c.dir+"/elsewhere", c.dir+"/cluster.deploy"); err != nil {
		t.Fatal(err)
	}
	// Without a bucket, the state is in what down saves, also if it is interrupted after the topologies have ended.
	c.setFault(func(made *call, _ func() *answer) *answer {
		if made.Action == "autoscaling:DeleteAutoScalingGroup" {
			return refusal(http.StatusBadRequest, "ExpiredToken", "The security token included in the request is expired")
		}
		return nil
	})
	c.fails("deploy down", "suspend sums", "ExpiredToken")
	c.setFault(nil)
	j.restart()
	j.finish()
	c.checkCalls()
}
