//go:build linux

package ec2

import (
	"encoding/base64"
	"encoding/xml"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gstorm/gstorm/internal/sys/pace"
)

type instance struct {
	ID      string `xml:"instanceId"`
	Type    string `xml:"instanceType"`
	Private string `xml:"privateIpAddress"`
	Public  string `xml:"ipAddress"`
}

// instances returns those that run.
func (c *cloud) instances() []instance {
	var out struct {
		All []instance `xml:"reservationSet>item>instancesSet>item"`
	}
	if err := xml.Unmarshal([]byte(c.direct("ec2", "DescribeInstances", "Filter.1.Name", "instance-state-name", "Filter.1.Value.1", "running")), &out); err != nil {
		panic(err)
	}
	return out.All
}

// machine is an instance that has booted.
type machine struct {
	instance
	*namespace
	dir      string
	noticed  atomic.Bool // it has a spot interruption notice
	userData string
}

// bootInstances boots each instance from now on, and kills it when it is terminated.
func (c *cloud) bootInstances() {
	stop := make(chan struct{})
	var watching sync.WaitGroup
	watching.Go(func() {
		for tick := time.Tick(500 * time.Millisecond); ; {
			select {
			case <-stop:
				return
			case <-tick:
			}
			running := c.instances()
			for _, i := range running {
				if c.machine(i.ID) == nil {
					c.boot(i)
				}
			}
			for _, m := range c.machines { // only this goroutine writes the map
				if !slices.Contains(running, m.instance) {
					m.end()
				}
			}
		}
	})
	c.t.Cleanup(func() {
		close(stop)
		watching.Wait()
		for _, m := range c.machines {
			if m.end(); c.t.Failed() {
				c.t.Logf("%s:\n%s%s%s", m.ID, m.last("../console"), m.last("var/log/gstorm-machine.log"), m.last("var/lib/gstorm/agent.log"))
			}
		}
	})
}

func (c *cloud) machine(id string) *machine {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.machines[id]
}

// last returns the last lines of a file that the machine has written.
func (m *machine) last(path string) string {
	text, _ := os.ReadFile(filepath.Join(m.dir, "upper", path))
	lines := strings.SplitAfter(string(text), "\n")
	return strings.Join(lines[max(0, len(lines)-15):], "")
}

func (c *cloud) boot(i instance) {
	var attribute struct {
		UserData string `xml:"userData>value"`
	}
	_ = xml.Unmarshal([]byte(c.direct("ec2", "DescribeInstanceAttribute", "InstanceId", i.ID, "Attribute", "userData")), &attribute) // without user data it never joins
	m := &machine{instance: i, dir: filepath.Join(c.dir, i.ID), userData: string(must(base64.StdEncoding.DecodeString(attribute.UserData)))}
	if err := os.Mkdir(m.dir, 0o755); err != nil {
		panic(err)
	}
	c.write(i.ID+"/user-data", m.userData)
	console := must(os.Create(filepath.Join(m.dir, "console")))
	defer func() { _ = console.Close() }()
	first := exec.Command("sh", must(filepath.Abs("testdata/boot.sh")), m.dir)
	first.Dir, first.Stdout, first.Stderr = "/", console, console
	first.Env = []string{
		"PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=" + m.dir, pace.Variable + "=0.25",
		"AWS_ENDPOINT_URL=http://" + awsAddress, "AWS_EC2_METADATA_SERVICE_ENDPOINT=http://" + metadataAddress,
	}
	m.namespace = newNamespace(c.t, first, unix.CLONE_NEWNET|unix.CLONE_NEWNS|unix.CLONE_NEWPID)
	port := "m" + m.pid()
	c.laptop.ip("link add "+port+" type veth peer name eth0 netns "+m.pid(), "link set "+port+" master hub up")
	m.ip("addr add "+i.Private+"/32 dev eth0", "addr add "+i.Public+"/32 dev eth0", "link set eth0 up", "route add default dev eth0 src "+i.Private)
	m.serve(awsAddress, c)
	m.serve(metadataAddress, m)
	c.mu.Lock()
	c.machines[i.ID] = m
	c.mu.Unlock()
	_, _ = fmt.Fprintln(m.input)
}

// ServeHTTP is the instance metadata service, which requires version 2.
func (m *machine) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodPut && r.URL.Path == "/latest/api/token" {
		w.Header().Set("X-Aws-Ec2-Metadata-Token-Ttl-Seconds", r.Header.Get("X-Aws-Ec2-Metadata-Token-Ttl-Seconds"))
		_, _ = fmt.Fprint(w, "token")
		return
	}
	items := map[string]string{
		"instance-id": m.ID, "local-ipv4": m.Private, "iam/security-credentials/": "role",
		"iam/security-credentials/role": `{
  "Code" : "Success",
  "Type" : "AWS-HMAC",
  "AccessKeyId" : "machine",
  "SecretAccessKey" : "dummy",
  "Token" : "du/mm+y==",
  "Expiration" : "` + time.Now().Add(6*time.Hour).UTC().Format(time.RFC3339) + `"
}`,
	}
	if m.noticed.Load() {
		items["spot/instance-action"] = `{"action": "terminate", "time": "` + time.Now().Add(2*time.Minute).UTC().Format(time.RFC3339) + `"}`
	}
	switch item := items[strings.TrimPrefix(r.URL.Path, "/latest/meta-data/")]; {
	case r.Header.Get("X-Aws-Ec2-Metadata-Token") != "token":
		w.WriteHeader(http.StatusUnauthorized)
	case item == "":
		w.WriteHeader(http.StatusNotFound)
	default:
		_, _ = fmt.Fprint(w, item)
	}
}
