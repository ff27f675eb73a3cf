package faults

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/gstorm/gstorm/internal/testkit/harness"
	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

const bucketJob = `name: counts
config: {gstorm.commit.secs: 0.1}
spouts:
  - {id: rows, builtin: json_lines, options: {path: in, follow: true, poll: 0.05, fields: [n]}}
bolts:
  - {id: good, builtin: filter, options: {when: n >= 0}}
  - {id: count, builtin: count}
streams:
  - {from: rows, to: good, grouping: {type: SHUFFLE}}
  - {from: good, to: count, grouping: {type: GLOBAL}}
`

// bucketRuns starts gstorm in a directory, with an S3 server of the test's own and dummy keys.
type bucketRuns struct {
	*testing.T
	program, dir, endpoint string
	store                  http.Handler
	down                   atomic.Bool
	readOnly               atomic.Bool // writes are forbidden
	careless               atomic.Bool // conditions are ignored
	noLetters              atomic.Bool // requests for the dead letters of clusters fail
	refused                atomic.Int64
}

func newBucketRuns(t *testing.T) *bucketRuns {
	program, err := programtest.Gstorm()
	b, backend := &bucketRuns{T: t, program: program, dir: t.TempDir()}, s3mem.New()
	b.must(err)
	b.must(backend.CreateBucket("state"))
	b.store = gofakes3.New(backend).Server()
	b.serve()
	return b
}

// route returns another endpoint of the same store, with faults of its own.
func (b *bucketRuns) route() *bucketRuns {
	other := &bucketRuns{T: b.T, program: b.program, dir: b.dir, store: b.store}
	other.serve()
	return other
}

func (b *bucketRuns) serve() {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if b.down.Load() || b.noLetters.Load() && strings.Contains(r.RequestURI, "dead-letters") {
			b.refused.Add(1)
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		if b.readOnly.Load() && r.Method != http.MethodGet && r.Method != http.MethodHead {
			http.Error(w, "<Error><Code>AccessDenied</Code><Message>Access Denied</Message></Error>", http.StatusForbidden)
			return
		}
		if b.careless.Load() {
			r.Header.Del("If-Match")
			r.Header.Del("If-None-Match")
		}
		b.store.ServeHTTP(w, r)
	}))
	b.Cleanup(server.Close)
	b.endpoint = server.URL
}

func (b *bucketRuns) must(err error) {
	if b.Helper(); err != nil {
		b.Fatal(err)
	}
}

func (b *bucketRuns) command(args ...string) *exec.Cmd {
	cmd := exec.Command(b.program, args...)
	cmd.Dir, cmd.Env = b.dir, []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + b.TempDir(), "TMPDIR=" + b.TempDir(), "AWS_ENDPOINT_URL=" + b.endpoint, "AWS_REGION=eu-west-1",
		"AWS_ACCESS_KEY_ID=dummy", "AWS_SECRET_ACCESS_KEY=dummy", "AWS_EC2_METADATA_DISABLED=true",
	}
	return cmd
}

func (b *bucketRuns) says(args ...string) string {
	out, _ := b.command(args...).CombinedOutput()
	return string(out)
}

// TestStateInABucket: runs that share nothing but the input and the bucket count each row once, through a kill, an outage and a frozen run that
// wakes up. Dead letters and savepoints are there, too.
func TestStateInABucket(t *testing.T) {
	harness.Slow(t, "two waits for a silent run")
	t.Parallel()
	b := newBucketRuns(t)
	must, command, says, dir, down, refused := b.must, b.command, b.says, b.dir, &b.down, &b.refused
	must(os.WriteFile(filepath.Join(dir, "job.yaml"), []byte(bucketJob), 0o600))
	temporary := t.TempDir()
	start := func(args ...string) (*exec.Cmd, *bytes.Buffer) {
		cmd, log := command(append([]string{"run", "job.yaml", "--state"}, args...)...), &bytes.Buffer{}
		cmd.Stderr, cmd.Env = log, append(cmd.Env, "TMPDIR="+temporary)
		must(cmd.Start())
		t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
		return cmd, log
	}
	const place = "s3://state/jobs/counts"
	rows := 0
	add := func(input string) {
		file, err := os.OpenFile(filepath.Join(dir, "in"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
		must(err)
		for ; strings.Count(input, "\n") < 100; rows++ {
			input += fmt.Sprintf("{\"n\":%d}\n", rows)
		}
		_, err = file.WriteString(input)
		must(err)
		must(file.Close())
	}
	counted := func(place string) {
		t.Helper()
		harness.WaitFor(t, func() bool {
			return strings.Contains(says("state", place, "count", "--json"), fmt.Sprintf(`"value":%d,`, rows))
		})
	}

	add("{\"n\":\"bad\"}\n")
	killed, _ := start(place)
	counted(place)
	add("")
	must(killed.Process.Kill())

	frozen, frozenLog := start(place)
	counted(place)
	down.Store(true)
	add("")
	harness.WaitFor(t, func() bool { return refused.Load() > 6 })
	down.Store(false)
	counted(place)

	must(frozen.Process.Signal(syscall.SIGSTOP))
	add("")
	last, lastLog := start(place)
	counted(place)
	must(frozen.Process.Signal(syscall.SIGCONT))
	if err := frozen.Wait(); err == nil || !strings.Contains(frozenLog.String(), "has taken over the state in "+place) {
		t.Errorf("the run that was frozen ends with %v:\n%s", err, frozenLog)
	}

	id := strings.Fields(says("savepoint", "create", place))
	savepoint := place + "/savepoints/" + id[len(id)-1] + ".savepoint"
	add("")
	counted(place)
	must(last.Process.Signal(syscall.SIGTERM))
	if err := last.Wait(); err != nil || !strings.Contains(lastLog.String(), " in "+place+": gstorm dead-letters counts") {
		t.Errorf("the last run ends with %v:\n%s", err, lastLog)
	}
	if left, _ := filepath.Glob(filepath.Join(temporary, "gstorm-bucket-*")); len(left) > 0 {
		t.Errorf("copies of the state are left: %v", left)
	}
	start("s3://state/copy", "--from-savepoint", savepoint)
	counted("s3://state/copy")

	for _, c := range [][]string{
		{savepoint, "savepoint", "list", place},
		{"count  kept", "validate", "job.yaml", "--state", place},
		{`has the state of topology "counts", not of "other"`, "run", "job.yaml", "--state", place, "--name", "other"},
		{place + " has state already", "run", "job.yaml", "--state", place, "--from-savepoint", savepoint},
		{"", "savepoint", "delete", place, id[len(id)-1]},
		{"there is no savepoint " + savepoint, "run", "job.yaml", "--state", "s3://state/third", "--from-savepoint", savepoint},
	} {
		if out := says(c[1:]...); !strings.Contains(out, c[0]) {
			t.Errorf("gstorm %s prints\n%s\nwithout %q", strings.Join(c[1:], " "), out, c[0])
		}
	}
}
