package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/gstorm/gstorm/adapters"
	fluxadapter "github.com/gstorm/gstorm/adapters/flux"
	"github.com/gstorm/gstorm/adapters/ruby"
	"github.com/gstorm/gstorm/adapters/sqlfile"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/internal/testkit/porttest"
)

// TestMain makes the test binary two commands for scripts: gstorm as it is shipped, and gstorm-test, which also opens
// topology descriptions (.json) with the components of components_test.go, so that scripts need no other language.
func TestMain(m *testing.M) {
	// Most tests wait for processes and clusters, so more of them run at the same time than there are cores, unless -parallel says otherwise.
	if err := flag.Set("test.parallel", strconv.Itoa(max(4, runtime.GOMAXPROCS(0)))); err != nil {
		panic(err)
	}
	testscript.Main(m, map[string]func(){
		"gstorm": main,
		"gstorm-test": func() {
			p := &program{
				stdin: os.Stdin, stdout: os.Stdout, stderr: os.Stderr, getenv: os.Getenv,
				adapters: []adapters.Adapter{ruby.Adapter{}, fluxadapter.Adapter{}, sqlfile.Adapter{}, descriptions{}}, builtins: withTestComponents(builtin.All()),
			}
			os.Exit(p.main(context.Background(), os.Args))
		},
	})
}

// TestScripts runs testdata/script/*.txtar. Each is a story of what a user does and sees. Beside the usual commands:
//
//	code N COMMAND...    runs the command, which must end with the exit code N
//	bad PATTERN ARGS...  runs gstorm-test, which must end with 2 and one line on stderr with the pattern, and print nothing
//	await FILE PATTERN   waits until the file holds the pattern
//	port VARIABLE        sets the variable to a port where a server of the script can listen
//
// The condition [lacks:PROGRAM] holds where a program is not installed; never in CI, where that is a failure.
func TestScripts(t *testing.T) {
	testscript.Run(t, testscript.Params{
		Dir:                 "testdata/script",
		RequireExplicitExec: true,
		Setup: func(e *testscript.Env) error {
			e.Setenv("GORACE", "atexit_sleep_ms=0") // else every command takes a second longer under -race
			e.Setenv("HOME", e.WorkDir+"/.home")    // for the libraries that gstorm unpacks
			return goOutside(e)
		},
		Condition:     lacks,
		UpdateScripts: os.Getenv("UPDATE_SCRIPTS") != "",
		Cmds:          map[string]func(*testscript.TestScript, bool, []string){"code": code, "bad": bad, "await": await, "port": port},
	})
}

// goOutside lets scripts build with what Go has in the caches of the user.
func goOutside(e *testscript.Env) error {
	repo, err := filepath.Abs("../..")
	if err != nil {
		return err
	}
	e.Setenv("REPO", repo)
	settings, err := goSettings()
	for name, value := range settings {
		e.Setenv(name, value)
	}
	e.Setenv("USUAL_GOFLAGS", settings["GOFLAGS"]) // for scripts that add to them
	return err
}

// goSettings returns the settings of Go that decide what it finds in its caches.
var goSettings = sync.OnceValues(func() (settings map[string]string, err error) {
	text, err := exec.Command("go", "env", "-json", "GOCACHE", "GOMODCACHE", "GOPROXY", "GONOSUMDB", "GOSUMDB", "CGO_ENABLED", "GOFLAGS").Output()
	if err != nil {
		return nil, fmt.Errorf("go env: %w", err)
	}
	err = json.Unmarshal(text, &settings)
	return settings, err
})

// slow leaves a test out of go test -short, which make test runs. make test-all runs it.
func slow(t testing.TB, takes string) {
	t.Helper()
	if testing.Short() {
		t.Skipf("it takes %s, too long for -short", takes)
	}
}

// needsProc skips a test that can do something only by /proc, where the system has none.
func needsProc(t *testing.T, todo string) {
	t.Helper()
	if !exists("/proc/self") {
		t.Skipf("this system has no /proc, which the test needs to %s", todo)
	}
}

func lacks(condition string) (bool, error) {
	program, ok := strings.CutPrefix(condition, "lacks:")
	if !ok {
		return false, fmt.Errorf("unknown condition %q", condition)
	}
	_, err := exec.LookPath(program)
	return err != nil && os.Getenv("CI") == "", nil
}

func code(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) < 2 {
		ts.Fatalf("usage: code N COMMAND...")
	}
	err := ts.Exec(args[1], args[2:]...)
	var exit *exec.ExitError
	switch {
	case err == nil:
		ts.Fatalf("ended with 0, not %s", args[0])
	case !errors.As(err, &exit) || strconv.Itoa(exit.ExitCode()) != args[0]:
		ts.Fatalf("%v, not %s", err, args[0])
	}
}

func bad(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) < 1 {
		ts.Fatalf("usage: bad PATTERN ARGS...")
	}
	code(ts, false, append([]string{"2", "gstorm-test"}, args[1:]...))
	stderr := ts.ReadFile("stderr")
	if found, err := regexp.MatchString(args[0], stderr); err != nil || !found || strings.Count(stderr, "\n") != 1 {
		ts.Fatalf("stderr is no line with %s (%v)", args[0], err)
	}
	if ts.ReadFile("stdout") != "" {
		ts.Fatalf("stdout is not empty")
	}
}

func port(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) != 1 {
		ts.Fatalf("usage: port VARIABLE")
	}
	address, release, err := porttest.Hold()
	ts.Check(err)
	ts.Defer(release)
	ts.Setenv(args[0], address[strings.LastIndex(address, ":")+1:])
}

// awaitLimit is long, since it is only ever reached by a failure.
const awaitLimit = 2 * time.Minute

func await(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) != 2 {
		ts.Fatalf("usage: await FILE PATTERN")
	}
	pattern, err := regexp.Compile(args[1])
	ts.Check(err)
	look := time.NewTicker(5 * time.Millisecond)
	defer look.Stop()
	limit := time.After(awaitLimit)
	var content []byte
	for {
		content, _ = os.ReadFile(ts.MkAbs(args[0])) // it may not be there yet
		if pattern.Match(content) {
			return
		}
		select {
		case <-look.C:
		case <-limit:
			ts.Fatalf("%s never held %s:\n%s", args[0], pattern, content)
		}
	}
}
