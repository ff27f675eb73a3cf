// Package endings tests how runs end: components work in the background, exit, are killed, or gstorm is told to end, at moments that a
// seed chooses. Whatever happens, either every row that counts as handled was written, or gstorm's exit code says that something was
// lost.
package endings

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/programtest"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

var (
	seeds = flag.Int("seeds", 4, "how many endings of each language are tried")
	first = flag.Int("seed", int(seed.First())+1, "the seed of the first one")
	given = flag.String("gstorm", "", "the program to test; built if it is not given")
)

// rowsOfRun is how many rows a run has to write.
const rowsOfRun = 40

// limit is for a run that should take a second.
const limit = 2 * time.Minute

func program() (string, error) {
	if *given != "" {
		return filepath.Abs(*given)
	}
	return programtest.Gstorm()
}

// ending is how one run comes to its end.
type ending struct {
	how    string         // its component writes rows
	end    string         // the component itself comes to its end
	at     int            // the row at which it does
	signal syscall.Signal // that gstorm gets; 0: none
	after  int            // how many rows were written before
}

func chosen(seed int) ending {
	r := rand.New(rand.NewPCG(uint64(seed), 0))
	pick := func(of ...string) string { return of[r.IntN(len(of))] }
	e := ending{
		how: pick("direct", "pool", "thread", "process", "promise"),
		end: pick("none", "none", "exit", "abrupt", "kill", "term"),
		at:  r.IntN(rowsOfRun),
	}
	if r.IntN(2) == 0 {
		e.signal = []syscall.Signal{syscall.SIGINT, syscall.SIGTERM}[r.IntN(2)]
		e.after = r.IntN(rowsOfRun)
	}
	return e
}

func (e ending) String() string {
	return fmt.Sprintf("rows written by %s, %s at row %d, signal %d after %d rows", e.how, e.end, e.at, int(e.signal), e.after)
}

func TestWhateverHappensNothingVanishesInSilence(t *testing.T) {
	gstorm, err := program()
	if err != nil {
		t.Fatal(err)
	}
	for language, file := range map[string]string{"python": "rows.py", "ruby": "rows.rb", "javascript": "rows.mjs", "go": "rows.go"} {
		t.Run(language, func(t *testing.T) {
			if interpreter := map[string]string{"python": "python3", "ruby": "ruby", "javascript": "node", "go": "go"}[language]; os.Getenv("CI") == "" {
				if _, err := exec.LookPath(interpreter); err != nil {
					t.Skip(err)
				}
			}
			// This compiles a topology in Go, which on a busy machine can take longer than a run may.
			validate := exec.Command(gstorm, "validate", filepath.Join("testdata", file), "--", t.TempDir(), "1", "never", "none", "0")
			if said, err := validate.CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, said)
			}
			for seed := *first; seed < *first+cases.Of(*seeds); seed++ {
				t.Run(strconv.Itoa(seed), func(t *testing.T) {
					t.Parallel()
					chosen(seed).try(t, gstorm, file)
				})
			}
		})
	}
}

func TestTuplesThatAPluginStillHoldsAreLost(t *testing.T) {
	gstorm, err := program()
	if err != nil {
		t.Fatal(err)
	}
	said, err := exec.Command(gstorm, "run", "testdata/rows.go", "--set", "topology.acker.executors=0", "--", t.TempDir(), "3", "never", "none", "0").CombinedOutput()
	if err == nil || !strings.Contains(string(said), "3 tuples were lost") {
		t.Errorf("error %v, want a loss of 3 tuples:\n%s", err, said)
	}
}

func TestABoltGetsTicksUntilItsBufferIsEmpty(t *testing.T) {
	gstorm, err := program()
	if err != nil {
		t.Fatal(err)
	}
	said, err := exec.Command(gstorm, "run", "testdata/pages.py").CombinedOutput()
	if n := strings.Count(string(said), "wrote "); err != nil || n != 25 {
		t.Errorf("%d of 25 rows were written; error %v:\n%s", n, err, said)
	}
}

// try runs the topology to this end and compares what it has written with what counts as handled.
func (e ending) try(t *testing.T, gstorm, file string) {
	dir := t.TempDir()
	summary := filepath.Join(dir, "summary.json")
	cmd := exec.Command(gstorm, "run", filepath.Join("testdata", file), "--summary-file", summary, "--",
		dir, strconv.Itoa(rowsOfRun), e.how, e.end, strconv.Itoa(e.at))
	var said strings.Builder
	cmd.Stdout, cmd.Stderr = &said, &said
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	err := e.await(t, cmd.Process, dir, ended)
	var exit *exec.ExitError
	switch {
	case errors.As(err, &exit) && exit.ExitCode() == 1 && e.end != "none":
		return // else nothing can have been lost
	case err != nil:
		t.Fatalf("%v: %v\n%s", e, err, said.String())
	}
	var told struct{ Trees struct{ Acked int } }
	content, err := os.ReadFile(summary)
	if err == nil {
		err = json.Unmarshal(content, &told)
	}
	if err != nil {
		t.Fatal(err)
	}
	written := len(written(dir))
	if written != told.Trees.Acked || e.signal == 0 && written != rowsOfRun {
		t.Errorf("%v: exit 0, but of %d rows %d were written and %d acked\n%s", e, rowsOfRun, written, told.Trees.Acked, said.String())
	}
}

// await waits for the end of the run, and sends the signal when it is due.
func (e ending) await(t *testing.T, gstorm *os.Process, dir string, ended <-chan error) error {
	t.Helper()
	late := time.After(limit)
	look := time.NewTicker(time.Millisecond)
	defer look.Stop()
	for sent := e.signal == 0; ; {
		select {
		case err := <-ended:
			return err
		case <-look.C:
			if !sent && len(written(dir)) >= max(e.after, 1) {
				sent = true
				_ = gstorm.Signal(e.signal) // it may just have ended
			}
		case <-late:
			_ = gstorm.Kill()
			t.Fatalf("%v: it did not end within %v", e, limit)
		}
	}
}

// written are the rows that were, each once: a row that has failed is written again.
func written(dir string) map[string]bool {
	content, _ := os.ReadFile(filepath.Join(dir, "rows")) // none may have been written yet
	rows := map[string]bool{}
	for _, row := range strings.Fields(string(content)) {
		rows[row] = true
	}
	return rows
}
