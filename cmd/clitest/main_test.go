// Package cli tests the command line: by scripts, and by commands that run in the test's process. It is the only package of e2e that links
// all of gstorm.
package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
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
	"github.com/gstorm/gstorm/cmd/internal/cli/app"
	"github.com/gstorm/gstorm/cmd/internal/cli/command"
	"github.com/gstorm/gstorm/cmd/internal/cli/source"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/connectors/servers"
	"github.com/gstorm/gstorm/internal/testkit/harness"
	"github.com/gstorm/gstorm/internal/testkit/porttest"
)

// TestMain makes the test binary two commands for scripts: gstorm as it is shipped, and gstorm-test, which also opens
// topology descriptions (.json) with the components of components_test.go, so that scripts need no other language.
func TestMain(m *testing.M) {
	harness.SetParallel()
	testscript.Main(m, map[string]func(){
		"gstorm": func() { os.Exit(app.Main(servers.Definitions()...)) },
		"gstorm-test": func() {
			os.Exit(app.Run(context.Background(), &source.Loader{
				Env:      &command.Env{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Getenv: os.Getenv},
				Adapters: []adapters.Adapter{ruby.Adapter{}, fluxadapter.Adapter{}, sqlfile.Adapter{}, descriptions{}}, Builtins: withTestComponents(builtin.All()),
			}, os.Args))
		},
	})
}

// execute runs a command line in this process, and returns the exit code. args[0] is the program's name.
func execute(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	return app.Run(ctx, &source.Loader{Env: &command.Env{Stdin: stdin, Stdout: stdout, Stderr: stderr, Getenv: os.Getenv}}, args)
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
	cache := t.TempDir() // shared, or each script would unpack the libraries and compile their bytecode again
	testscript.Run(t, testscript.Params{
		Dir:                 "testdata/script",
		RequireExplicitExec: true,
		Setup: func(e *testscript.Env) error {
			e.Setenv("GORACE", "atexit_sleep_ms=0") // else every command takes a second longer under -race
			e.Setenv("HOME", e.WorkDir+"/.home")
			e.Setenv("XDG_CACHE_HOME", cache)
			return goOutside(e)
		},
		Condition:     harness.Lacks,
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
