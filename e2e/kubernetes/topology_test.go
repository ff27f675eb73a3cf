package kubernetes

import (
	"flag"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var stateMB = flag.Int("state-mb", 10, "size of the state in TestPauses")

// get returns the status and the body of an answer, or an error's text.
func get(url, token string) (int, string) {
	r, err := http.NewRequest(http.MethodGet, url, nil)
	if err != nil {
		return 0, err.Error()
	}
	r.Header.Set("Authorization", "Bearer "+token)
	r.Close = true // a Service chooses the pod for each connection
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return 0, err.Error()
	}
	defer func() { _ = response.Body.Close() }()
	body, _ := io.ReadAll(response.Body)
	return response.StatusCode, string(body)
}

// TestATopologyStaysExact operates a Deployment with kubectl alone, while bookings flow.
func TestATopologyStaysExact(t *testing.T) {
	l := newLedger(t)
	l.step("the start", 1, func() { l.apply("1") })
	service := "ledger." + strings.ToLower(t.Name()) + ".svc.cluster.local:7777"
	answers := func(address string) {
		t.Helper()
		for range 12 {
			if status, body := get("http://"+address+"/views/book?key=a1", token); status != http.StatusOK || !strings.Contains(body, "a1") {
				t.Fatalf("the view at %s: %d %s", address, status, body)
			}
			if status, _ := get("http://"+address+"/views/book", "wrong"); status != http.StatusUnauthorized {
				t.Fatalf("the view at %s with a wrong token: %d", address, status)
			}
		}
	}
	answers(service)
	answers(l.forward("service/ledger", "7777"))

	l.step("a new image", 2, func() { l.apply("2") })
	if list := l.inPod("savepoint", "list", "s3://state/ledger"); !strings.Contains(list, "handover-") {
		t.Errorf("version 1 has left no savepoint: %s", list)
	}
	l.step("rollout undo", 1, func() {
		l.kubectl("rollout", "undo", "deployment/ledger")
		l.settle(1)
	})
	l.step("an image that is missing", 1, func() {
		l.kubectl("set", "image", "deployment/ledger", "topology=localhost/ledger:none")
		l.until("the pull fails", func() bool { return strings.Contains(l.kubectl("get", "pods"), "ImagePull") })
		l.kubectl("rollout", "undo", "deployment/ledger")
	})
	for _, c := range [][]string{
		{"import", "not_installed"},
		{"window", "--reset-state"},
		{"crash", `has failed its trial before, so it does not take over again: this version has failed its trial, and gives the state back: bolt "book" has crashed`},
		{"raise", "a mistake in each call"},
	} {
		l.step("a version with the fault "+c[0], 1, func() {
			l.kubectl("set", "env", "deployment/ledger", "FAULT="+c[0])
			l.terminates(c[1])
			l.flows()
			l.kubectl("rollout", "undo", "deployment/ledger")
			l.settle(1)
		})
	}
	l.step("an undo while the old pod stands by", 1, func() {
		l.kubectl("apply", "-f", filepath.Join(rendered("2"), "manifest.yaml"))
		l.until("version 2 runs", func() bool { return l.number("SELECT version FROM balances ORDER BY id DESC LIMIT 1") == 2 })
		l.kubectl("rollout", "undo", "deployment/ledger")
		l.settle(1)
	})
	l.step("a second Deployment on the prefix", 1, func() {
		l.run("helm", "install", "other", filepath.Join(rendered("2"), "chart"), "--set", "secret=ledger")
		l.terminates("belongs to the deployment")
		l.run("helm", "uninstall", "other")
	})
	l.step("a frozen owner", 1, func() {
		owner := l.container(l.settle(1)[0])
		l.kubectl("scale", "deployment/ledger", "--replicas", "2")
		l.workers(2)
		l.run("ctr", "-n", "k8s.io", "tasks", "pause", owner)
		l.flows()
		l.run("ctr", "-n", "k8s.io", "tasks", "resume", owner)
		l.terminates("has taken over the state")
		l.settle(2)
	})
	l.step("scaling to 3", 1, func() {
		l.kubectl("scale", "deployment/ledger", "--replicas", "3")
		l.settle(3)
		l.workers(3)
		answers(service)
	})
	l.step("a new image for 3 pods", 2, func() {
		l.kubectl("apply", "-f", filepath.Join(rendered("2"), "manifest.yaml"))
		l.settle(3)
		l.workers(3)
	})
	l.step("a version that crashes in 3 pods", 2, func() {
		l.kubectl("set", "env", "deployment/ledger", "FAULT=crash")
		l.terminates("has failed its trial before")
		l.flows()
		l.kubectl("rollout", "undo", "deployment/ledger")
		l.settle(3)
		l.workers(3)
	})
	l.step("an outage of the bucket", 2, func() {
		l.run("nft", "add table ip outage; add chain ip outage in { type filter hook input priority 0; }; add rule ip outage in tcp dport 8333 reject with tcp reset")
		end := l.sent.Load() + 20*perSecond
		l.until("20 s of bookings are sent", func() bool { return l.sent.Load() > end })
		l.run("nft", "delete table ip outage")
	})
	l.step("scaling to 1", 2, func() {
		l.kubectl("scale", "deployment/ledger", "--replicas", "1")
		l.settle(1)
	})
	l.conclude()
}

// TestPauses installs the chart, and logs the pauses of the manual.
func TestPauses(t *testing.T) {
	l := newLedger(t)
	install := func(version string) {
		l.run("helm", "upgrade", "--install", "ledger", filepath.Join(rendered(version), "chart"), "--set", "resources.limits.memory=6Gi")
	}
	upgrade := func(version string) {
		install(version)
		l.settle(1)
	}
	upgrade("1")
	keys := *stateMB * 100
	l.ballast(keys, 10_000)
	service := "http://ledger." + strings.ToLower(t.Name()) + ".svc.cluster.local:7777"
	l.until("the state is filled", func() bool {
		status, body := get(fmt.Sprint(service, "/views/ballast?key=", keys-1), token)
		return status == http.StatusOK && len(body) > 10_000
	})
	l.flows()
	l.step("nothing", 1, func() { l.flows() })
	for _, version := range []int{2, 1, 2} {
		l.step("a new image", version, func() { upgrade(fmt.Sprint(version)) })
	}
	l.step("a deleted pod", 2, func() {
		l.kubectl("delete", l.settle(1)[0])
		l.settle(1)
	})
	kill := func(pod string) { l.run("ctr", "-n", "k8s.io", "tasks", "kill", "-s", "KILL", l.container(pod)) }
	l.step("a killed container", 2, func() { kill(l.settle(1)[0]) })
	scale := func(replicas int) []string {
		l.kubectl("scale", "deployment/ledger", "--replicas", fmt.Sprint(replicas))
		defer l.workers(replicas)
		return l.settle(replicas)
	}
	leader := l.settle(1)[0]
	member := func() string {
		return slices.DeleteFunc(l.settle(3), func(pod string) bool { return pod == leader })[0]
	}
	l.step("scaling from 1 to 3", 2, func() { scale(3) })
	l.step("a deleted pod of 3", 2, func() {
		l.kubectl("delete", member())
		scale(3)
	})
	l.step("a killed member of 3", 2, func() {
		kill(member())
		l.flows()
		scale(3)
	})
	l.step("a new image for 3 pods", 1, func() {
		install("1")
		scale(3)
	})
	l.step("scaling from 3 to 1", 1, func() { scale(1) })
	l.conclude()
}
