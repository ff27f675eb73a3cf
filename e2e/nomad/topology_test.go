package nomad

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/cluster/deploy"
)

// texts would be changed or refused if HCL, Nomad or its templates evaluated them.
var texts = []string{"${HOME} ${NOMAD_TASK_NAME} $${a} $$${b} ${", "%{ if c } %%{d} 5%", `{{ env "HOME" }} \n \ "e" 'f' # <é&>`, "two\nlines\t\b"}

// job is the topology's own job.
type job struct{ *orders }

func newJob(t *testing.T) job {
	o := newOperator(t, "orders", "nomad.md")
	o.serveBucket()
	o.serveFiles()
	j := job{newOrders(o)}
	o.removeAtEnd("topology")
	return j
}

// commands returns the manual's commands that deploy orders.py, with more arguments for gstorm.
func (j job) commands(more string) string {
	return strings.Replace(j.block("gstorm deploy render"), "\n", " "+more+"\n", 1)
}

func (j job) update(version, count int, more string) {
	j.Helper()
	j.edit(version, "")
	j.run(j.commands(more))
	j.settle(count)
	j.sharedBy(count)
}

// reject deploys a version with a fault. The deployment must fail with the reason in a log, and the former allocations must continue.
func (j job) reject(fault, reason string, count int, more string) {
	j.Helper()
	before, former := j.settle(count), j.allocations()
	j.edit(0, fault)
	if out, err := j.try(j.commands(more)); err == nil || !strings.Contains(out, "rolling back") {
		j.Fatalf("the deployment has not failed: %v\n%s", err, out)
	}
	if after := j.settle(count); !slices.Equal(before, after) {
		j.Fatalf("the allocations were %+v, and are %+v", before, after)
	}
	var logs string
	for _, a := range j.allocations() {
		if !slices.ContainsFunc(former, func(other allocation) bool { return other.ID == a.ID }) {
			log, _ := j.try("nomad alloc logs -task topology " + a.ID)
			logs += log
		}
	}
	if !strings.Contains(logs, reason) {
		j.Errorf("the logs of the canaries lack %q:\n%s", reason, logs)
	}
	j.sharedBy(count)
}

// TestATopologyStaysExact operates a topology's job while orders flow, and logs the pauses of the manual.
func TestATopologyStaysExact(t *testing.T) {
	j := newJob(t)
	drain := j.block("nomad node drain")
	j.step("the start", 1, func() {
		j.run(j.block("nomad var put"))
		j.run(j.block("gstorm deploy render"))
	})
	if status := j.run(j.block("gstorm status")); !strings.Contains(status, "book") {
		t.Errorf("the status is %s", status)
	}
	j.step("nothing", 1, func() { j.flows() })
	j.step("a drain", 1, func() { j.drain(drain, j.settle(1)[0], 1) })
	j.step("a killed process", 1, func() { j.run("nomad alloc signal -s SIGKILL -task topology " + j.settle(1)[0].ID) })
	j.step("an update", 2, func() { j.update(2, 1, "") })
	j.step("a version that does not load", 2, func() { j.reject("import", "not_installed", 1, "") })
	j.step("a version that crashes", 2, func() { j.reject("crash", "has failed its trial", 1, "") })
	j.step("a revert", 1, func() {
		j.run("nomad job revert orders 0")
		j.settle(1)
	})
	j.step("scaling from 1 to 3", 1, func() {
		j.run(j.block("nomad job scale"))
		j.settle(3)
		j.sharedBy(3)
	})
	j.step("an update of 3 with one canary", 3, func() { j.update(3, 3, "") })
	j.step("an update of 3", 4, func() { j.update(4, 3, "--replicas 3") })
	j.step("a version that crashes in 3", 4, func() { j.reject("crash", "has failed its trial", 3, "--replicas 3") })
	if list := j.run("gstorm savepoint list s3://bucket/orders"); !strings.Contains(list, "handover-") {
		t.Errorf("the updates have left no savepoint: %s", list)
	}
	// One of them is the leader when its turn comes, because a leader only changes when it stops.
	for i, first := range j.settle(3) {
		if slices.Contains(j.settle(3), first) {
			j.step(fmt.Sprint("drain ", i+1, " of 3"), 4, func() {
				j.drain(drain, first, 3)
				j.sharedBy(3)
			})
		}
	}
	j.step("scaling from 3 to 1", 4, func() {
		j.run("nomad job scale orders 1")
		j.settle(1)
	})
	j.conclude()
}

// TestWhatATaskGets checks arguments, the items of the Nomad variable, and the packages of lock files.
func TestWhatATaskGets(t *testing.T) {
	j := newJob(t)
	j.write("requirements.txt", "")
	words := "--"
	for _, text := range texts {
		words += " " + deploy.Quote(text)
	}
	put := strings.TrimSpace(j.block("nomad var put"))

	j.run(strings.Replace(put, "GSTORM_UI_TOKEN", "OTHER", 1))
	if _, err := j.try(j.commands(words)); err == nil {
		t.Fatal("the web UI is served without a token")
	}
	if status := j.run("nomad alloc status -verbose " + j.allocations()[0].ID); !strings.Contains(status, "GSTORM_UI_TOKEN") {
		t.Errorf("the events do not name the item that is missing:\n%s", status)
	}
	j.run("nomad job stop -purge orders")

	put = strings.Replace(put, "put", "put -force", 1)
	j.run(put)
	j.run(j.commands(words))
	if got := j.flows()[0].Texts[1:]; !slices.Equal(got, texts) {
		t.Errorf("the arguments are %q, want %q", got, texts)
	}
	if python := j.run("nomad alloc exec -i=false -task topology " + j.settle(1)[0].ID + ` sh -c '"$GSTORM_PYTHON" -c "import sys; print(sys.prefix)"'`); !strings.HasSuffix(python, "/alloc/app/.venv") {
		t.Errorf("the components' Python is that of %s", python)
	}

	note := strings.Join(texts, " ")
	j.run(put + " NOTE=" + deploy.Quote(note))
	j.run(j.block("-var revision"))
	if got := j.flows()[0].Texts[0]; got != note {
		t.Errorf("the variable is %q, want %q", got, note)
	}
	j.conclude()
}

// TestTheJobsForDockerAreValid is all that can be checked without Docker.
func TestTheJobsForDockerAreValid(t *testing.T) {
	s := newOrders(newOperator(t, "orders", "nomad.md"))
	s.run("gstorm deploy render nomad orders.py --state s3://bucket/orders --driver docker --image registry.example.com/orders -- " + deploy.Quote(texts[0]))
	s.run("nomad job validate .gstorm-deploy/orders/job.nomad.hcl")
	for _, file := range []string{"state: s3://bucket/all", "hosts: [10.215.0.1, 10.215.0.2, 10.215.0.3]"} {
		s.write("cluster.yaml", file)
		s.run("gstorm deploy render nomad --driver docker --with-secrets > agents.hcl; nomad job validate agents.hcl")
	}
}
