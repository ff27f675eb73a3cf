package launch

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/adapters"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/service/deadletters"
)

// numbers is a topology whose spout emits ten numbers.
const numbers = `name: numbers
spouts: [{id: numbers, builtin: generate, options: {count: 10}}]
bolts: [{id: odd, builtin: filter, options: {when: n % 2 == 1}}]
streams: [{from: numbers, to: odd, grouping: {type: SHUFFLE}}]
`

// load loads a topology in YAML.
func load(t *testing.T, text string, settings gstorm.Config) *Loaded {
	t.Helper()
	file := filepath.Join(t.TempDir(), "numbers.yaml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	loader := Loader{Adapters: Adapters(), Builtins: builtin.All()}
	l, err := loader.Load(t.Context(), Selection{Request: adapters.Request{File: file, Name: "renamed"}, Settings: settings})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
	return l
}

// newWorker makes the worker of a whole topology.
func newWorker(t *testing.T, l *Loaded, o Options) (*Worker, error) {
	t.Helper()
	p, err := plan.Build(l.Topology, "", nil)
	if err != nil {
		t.Fatal(err)
	}
	o.Logger, o.MissingSecret = slog.New(slog.DiscardHandler), "add %s"
	o.Secrets = secrets.Given(func(string) string { return "" }, "")
	return New(t.Context(), l, p, o)
}

func TestAFileRuns(t *testing.T) {
	l := load(t, numbers, gstorm.Config{"mine": 1})
	if err := l.Invalid(); err != nil || l.Topology.Name != "renamed" || l.Topology.Config["mine"] != 1 {
		t.Fatalf("%v, loaded %+v", err, l.Topology)
	}
	var seen atomic.Int32
	w, err := newWorker(t, l, Options{
		Observe: func(*gstorm.Tuple) { seen.Add(1) },
		Letters: func(name string) (*deadletters.List, error) { return deadletters.In(t.TempDir(), name), nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Run(t.Context()); err != nil || seen.Load() != 15 || w.Letters == nil {
		t.Errorf("%v, %d tuples, dead letters %v", err, seen.Load(), w.Letters)
	}
}

// stuck is an adapter that never finishes loading.
type stuck struct{}

func (stuck) Extensions() []string { return []string{".stuck"} }

func (stuck) Open(ctx context.Context, _ adapters.Request) (adapters.Session, error) {
	<-ctx.Done()
	return nil, errors.New("the process was killed")
}

func TestLoadingIsInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := Loader{Adapters: []adapters.Adapter{stuck{}}}.Load(ctx, Selection{Request: adapters.Request{File: "a.stuck"}})
	if !errors.As(err, new(*InterruptedError)) || err.Error() != "interrupted while loading a.stuck" {
		t.Error(err)
	}
}

// interrupting is stuck for Python, and ends the context once it is asked.
type interrupting struct{ cancel func() }

func (interrupting) Extensions() []string { return []string{".py"} }

func (i interrupting) Open(ctx context.Context, r adapters.Request) (adapters.Session, error) {
	i.cancel()
	return stuck{}.Open(ctx, r)
}

// A standby that is stopped at this moment has not failed.
func TestLoadingAFunctionOfAQueryIsInterrupted(t *testing.T) {
	t.Chdir(t.TempDir())
	job := "name: job\nsql:\n  - CREATE TABLE t (n BIGINT) WITH ('connector' = 'filesystem', 'path' = 't.json'); CREATE FUNCTION f AS 'f.py:f'; SELECT f(n) FROM t"
	if err := errors.Join(os.WriteFile("job.yaml", []byte(job), 0o600), os.WriteFile("f.py", nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	loader := Loader{Adapters: append([]adapters.Adapter{interrupting{cancel}}, Adapters()...), Builtins: builtin.All()}
	if _, err := loader.Load(ctx, Selection{Request: adapters.Request{File: "job.yaml"}}); !errors.As(err, new(*InterruptedError)) {
		t.Errorf("got %v, want an interruption", err)
	}
}

// TestQueriesRun: components subscribe to the results of queries as to any other component.
func TestQueriesRun(t *testing.T) {
	l := load(t, strings.ReplaceAll(numbers, "from: numbers", "from: large")+`query:
  - SELECT n * 2 AS n FROM numbers WHERE n >= 4 INTO large
  - SELECT count(*) AS n FROM odd WINDOW 1h INTO counts
  - SELECT m FROM numbers INTO wrong
`, nil)
	err := l.Invalid()
	if err == nil || !strings.Contains(err.Error(), "numbers.yaml:8: error: query: column 8, at `m FROM numbers INTO ...`: there is no field m in numbers") ||
		len(l.Problems.Errors()) != 1 || l.Topology.Component("counts.window") == nil || len(l.Topology.Queries) != 0 {
		t.Errorf("%v, %+v", err, l.Topology)
	}
}

func TestMistakesAreProblems(t *testing.T) {
	err := load(t, strings.Replace(numbers, "n %", "m %", 1), nil).Invalid()
	if problems := (gstorm.Problems{}); !errors.As(err, &problems) || !strings.Contains(err.Error(), "unknown name m") {
		t.Error(err)
	}
}

func TestASecretIsMissing(t *testing.T) {
	_, err := newWorker(t, load(t, numbers, gstorm.Config{"password": "$secret:DB"}), Options{})
	if !errors.As(err, new(*InvalidError)) || !strings.Contains(err.Error(), "there is no secret DB: add DB") {
		t.Error(err)
	}
}

// TestThePlaceOfDeadLettersIsMissing: the topology runs without.
func TestThePlaceOfDeadLettersIsMissing(t *testing.T) {
	w, err := newWorker(t, load(t, numbers, nil), Options{Letters: func(string) (*deadletters.List, error) { return nil, errors.New("no home") }})
	if err != nil || w.Letters != nil {
		t.Errorf("%v, %v", err, w)
	}
}
