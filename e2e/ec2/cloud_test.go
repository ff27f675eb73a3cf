//go:build linux

// Package ec2 tests gstorm deploy against moto, which stands in for AWS. The user's computer and each instance are network namespaces without a
// route out, and reach AWS and the instance metadata on their own loopback interface.
package ec2

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gstorm/gstorm/internal/sys/pace"
	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

const (
	awsAddress      = "127.0.0.1:4566"
	metadataAddress = "127.0.0.1:4567"
	ownAddress      = "198.51.100.7"
)

// cloud is an account of AWS with one user.
type cloud struct {
	t      *testing.T
	dir    string // the user's working directory
	moto   string // URL
	venv   string
	laptop *namespace
	env    []string // of the user's commands

	serial   sync.Mutex // held during a call of moto
	programs sync.Map   // the content of uploaded programs, by their paths
	mu       sync.Mutex
	calls    []call
	fault    fault
	machines map[string]*machine // by instance ID
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newCloud(t *testing.T) *cloud {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("needs root, for network namespaces")
	}
	t.Parallel()
	root, err := exec.Command("../../scripts/setup-libraries", "none").Output()
	c := &cloud{t: t, venv: filepath.Join(strings.TrimSpace(string(root)), "moto"), machines: map[string]*machine{}}
	if _, missing := os.Stat(filepath.Join(c.venv, "versions")); err != nil || missing != nil {
		if os.Getenv("CI") == "" {
			t.Skip("needs moto: scripts/setup moto")
		}
		t.Fatal("moto is missing: ", err, missing)
	}
	c.dir = must(os.MkdirTemp("/tmp", "ec2-")) // the agents' user must be able to enter it
	t.Cleanup(func() { _ = os.RemoveAll(c.dir) })
	if err := os.Chmod(c.dir, 0o755); err != nil {
		t.Fatal(err)
	}
	c.startMoto()
	c.laptop = newNamespace(t, exec.Command("cat"), unix.CLONE_NEWNET)
	t.Cleanup(c.laptop.end)
	c.laptop.ip("link add hub type bridge", "addr add "+ownAddress+"/32 dev hub", "link set hub up", "route add default dev hub")
	c.laptop.serve(awsAddress, c)
	c.env = []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + c.dir, pace.Variable + "=0.1", "AWS_ENDPOINT_URL=http://" + awsAddress, "AWS_EC2_METADATA_DISABLED=true",
		"AWS_ACCESS_KEY_ID=user", "AWS_SECRET_ACCESS_KEY=dummy", "GSTORM_CHECKIP_URL=http://" + awsAddress + "/checkip",
	}
	return c
}

func (c *cloud) startMoto() {
	log := must(os.Create(filepath.Join(c.dir, "moto.log")))
	defer func() { _ = log.Close() }()
	cmd := exec.Command(filepath.Join(c.venv, "bin/python"), "testdata/moto_server.py", "-H", "127.0.0.1", "-p", "0")
	cmd.Env = []string{"HOME=" + c.dir, "MOTO_AMIS_PATH=" + must(filepath.Abs("testdata/images.json")), "AWS_EC2_METADATA_DISABLED=true", "MOTO_IAM_LOAD_MANAGED_POLICIES=false"}
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	c.until("moto listens", func() bool {
		_, rest, _ := strings.Cut(string(must(os.ReadFile(log.Name()))), "Running on ")
		address, _, whole := strings.Cut(rest, "\n")
		c.moto = address
		return whole
	})
}

// until polls a condition.
func (c *cloud) until(what string, so func() bool) {
	c.t.Helper()
	limit := time.After(3 * time.Minute)
	for tick := time.Tick(250 * time.Millisecond); !so(); {
		select {
		case <-limit:
			c.t.Fatal("it never happened that ", what)
		case <-tick:
		}
	}
}

// namespace is a network namespace, which lasts as long as the standard input of its first process.
type namespace struct {
	t     *testing.T
	first *exec.Cmd
	input io.WriteCloser
	ends  []io.Closer
	once  sync.Once
}

func newNamespace(t *testing.T, first *exec.Cmd, flags uintptr) *namespace {
	first.SysProcAttr = &syscall.SysProcAttr{Cloneflags: flags}
	n := &namespace{t: t, first: first, input: must(first.StdinPipe())}
	if err := first.Start(); err != nil {
		panic(err)
	}
	n.ip("link set lo up")
	return n
}

func (n *namespace) end() {
	n.once.Do(func() {
		_, _ = n.first.Process.Kill(), n.first.Wait()
		for _, server := range n.ends {
			_ = server.Close()
		}
	})
}

func (n *namespace) pid() string { return strconv.Itoa(n.first.Process.Pid) }

func (n *namespace) command(args ...string) *exec.Cmd {
	return exec.Command("nsenter", append([]string{"-t", n.pid(), "-n", "--"}, args...)...)
}

func (n *namespace) ip(lines ...string) {
	cmd := n.command("ip", "-batch", "-")
	cmd.Stdin = strings.NewReader(strings.Join(lines, "\n") + "\n")
	if said, err := cmd.CombinedOutput(); err != nil {
		n.t.Errorf("ip %q: %v: %s", lines, err, said)
	}
}

// serve answers requests at an address of the namespace.
func (n *namespace) serve(address string, h http.Handler) {
	made := make(chan net.Listener)
	go func() {
		runtime.LockOSThread() // and never unlocked, so the thread ends with this goroutine
		file := must(os.Open("/proc/" + n.pid() + "/ns/net"))
		defer func() { _ = file.Close() }()
		if err := unix.Setns(int(file.Fd()), unix.CLONE_NEWNET); err != nil {
			panic(err)
		}
		made <- must(net.Listen("tcp", address))
	}()
	server, listener := &http.Server{Handler: h}, <-made
	n.ends = append(n.ends, server)
	go func() { _ = server.Serve(listener) }()
}

// write writes a file of the user.
func (c *cloud) write(name, text string) {
	if err := os.WriteFile(filepath.Join(c.dir, name), []byte(text), 0o644); err != nil {
		c.t.Fatal(err)
	}
}

// gstorm returns a command of the user.
func (c *cloud) gstorm(args ...string) *exec.Cmd {
	cmd := c.laptop.command(append([]string{must(programtest.Gstorm())}, args...)...)
	cmd.Dir, cmd.Env = c.dir, c.env
	return cmd
}

// run returns all that a command prints.
func (c *cloud) run(args ...string) (string, error) {
	said, err := c.gstorm(args...).CombinedOutput()
	return string(said), err
}

func (c *cloud) must(args ...string) string {
	c.t.Helper()
	said, err := c.run(args...)
	c.t.Logf("$ gstorm %s\n%s", strings.Join(args, " "), said)
	if err != nil {
		c.t.Fatal(err)
	}
	return said
}

// fails checks that a command fails with all of some texts.
func (c *cloud) fails(args string, want ...string) {
	c.t.Helper()
	said, err := c.run(strings.Fields(args)...)
	c.t.Logf("$ gstorm %s\n%s", args, said)
	if err == nil {
		c.t.Fatal("it succeeded")
	}
	c.contains(said, want...)
}

func (c *cloud) contains(said string, want ...string) {
	c.t.Helper()
	for _, text := range want {
		if !strings.Contains(said, text) {
			c.t.Errorf("%q is missing", text)
		}
	}
}

// direct makes a request of moto as an administrator, past the faults and the record. pairs are names and values.
func (c *cloud) direct(service, action string, pairs ...string) string {
	form := url.Values{"Action": {action}, "Version": {map[string]string{"ec2": "2016-11-15", "autoscaling": "2011-01-01", "iam": "2010-05-08"}[service]}}
	for i := 0; i < len(pairs); i += 2 {
		form.Set(pairs[i], pairs[i+1])
	}
	return c.request(service, http.MethodPost, "/", form.Encode())
}

func (c *cloud) request(service, method, path, form string) string {
	r := must(http.NewRequest(method, c.moto+path, strings.NewReader(form)))
	r.Header.Set("Authorization", fmt.Sprintf("AWS4-HMAC-SHA256 Credential=admin/20260101/us-east-1/%s/aws4_request, SignedHeaders=host, Signature=0", service))
	if form != "" {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	c.serial.Lock()
	defer c.serial.Unlock()
	response := must(http.DefaultClient.Do(r))
	defer func() { _ = response.Body.Close() }()
	return string(must(io.ReadAll(response.Body)))
}

// checkCalls has botocore check the recorded requests.
func (c *cloud) checkCalls() {
	c.t.Helper()
	c.mu.Lock()
	cmd := exec.Command(filepath.Join(c.venv, "bin/python"), "testdata/check_calls.py")
	cmd.Stdin = bytes.NewReader(must(json.Marshal(c.calls)))
	c.mu.Unlock()
	cmd.Env = []string{"HOME=" + c.dir, "AWS_EC2_METADATA_DISABLED=true"}
	said, err := cmd.CombinedOutput()
	if c.t.Logf("botocore: %s", said); err != nil {
		c.t.Error(err)
	}
}
