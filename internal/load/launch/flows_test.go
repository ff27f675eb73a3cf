package launch

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/adapters"
	"github.com/gstorm/gstorm/connectors/builtin"
)

// inEachLanguage runs a test with the file of each language that has this name in testdata/flows.
func inEachLanguage(t *testing.T, name string, test func(t *testing.T, file string)) {
	for ending, program := range map[string]string{".rb": "ruby", ".py": "python3", ".js": "node", ".go": "go"} {
		t.Run(program, func(t *testing.T) {
			needs(t, program)
			test(t, "testdata/flows/"+name+ending)
		})
	}
}

func needs(t *testing.T, program string) {
	t.Helper()
	if _, err := exec.LookPath(program); err != nil {
		t.Skipf("needs %s", program)
	}
	if program == "go" && testing.Short() {
		t.Skip("compiles a program")
	}
}

func loadFlows(t *testing.T, r adapters.Request) *Loaded {
	t.Helper()
	l, err := Loader{Adapters: Adapters(), Builtins: builtin.All()}.Load(t.Context(), Selection{Request: r})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l
}

func written(t *testing.T, name, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// outline returns a line for each component: its ID, parallelism, fields and inputs.
func outline(t *gstorm.Topology) string {
	var text strings.Builder
	for _, c := range t.Components {
		fmt.Fprintf(&text, "%s x%d (%s)", c.ID, c.Parallelism, strings.Join(c.Outputs[gstorm.DefaultStream].Fields, ", "))
		for _, in := range c.Inputs {
			fmt.Fprintf(&text, " < %s %s (%s)", in.From, in.Grouping, strings.Join(in.Fields, ", "))
		}
		text.WriteString("\n")
	}
	return text.String()
}

// Stored state is found by the IDs of steps, so random.txt must never change. Each line of random.jsonl is a call of the flow API: the method, the
// line of the flow that is called, names, a number, and the line of another flow. The files calls.* make these calls.
func TestFlowsKeepTheirIDs(t *testing.T) {
	want, err := os.ReadFile("testdata/flows/random.txt")
	if err != nil {
		t.Fatal(err)
	}
	inEachLanguage(t, "calls", func(t *testing.T, file string) {
		l := loadFlows(t, adapters.Request{File: file, Args: []string{"testdata/flows/random.jsonl"}})
		if diff := cmp.Diff(string(want), outline(l.Topology)); diff != "" || l.Invalid() != nil {
			t.Errorf("%v\n-want +got:\n%s", l.Problems, diff)
		}
	})
}

func TestErrorsOfFlowsAreTheSameInAllLanguages(t *testing.T) {
	const head = `["stream",0,["web-posts","at","text"],0,0] ["stream",0,["likes","at","text"],0,0] `
	inEachLanguage(t, "calls", func(t *testing.T, file string) {
		for calls, want := range map[string]string{
			`["project",0,["txt"],0,0]`:                                "project: there is no field txt, did you mean text? (there are: at, text)",
			`["each",0,["text"],0,0]`:                                  "each: there is a field text already; map makes tuples with other fields",
			`["map",0,[],0,0]`:                                         "map needs the names of its fields",
			`["sum",0,["txt","total"],0,0]`:                            "sum: there is no field txt, did you mean text? (there are: at, text)",
			`["top",0,["txt"],3,0]`:                                    "top: there is no field txt, did you mean text? (there are: at, text)",
			`["tumbling_window",0,[],5,0] ["top",2,["txt"],3,0]`:       "top: there is no field txt, did you mean text? (there are: at, text)",
			`["tumbling_window",0,[],5,0] ["map",2,["n"],0,0]`:         "map can't follow a window: aggregate it first, for example with count",
			`["group_by",0,["at"],0,0] ["parallelism",2,[],3,0]`:       "parallelism is about the step before it: write it after the next step",
			`["map",0,["n"],0,0] ["merge",0,[],0,2] ["peek",3,[],0,0]`: "the merged flows have different fields: at, text; n",
			`["merge",0,[],0,1] ["join",2,["text"],60,1]`:              "a merged flow can't be joined: put a step between merge and join",
			`["join",0,["text"],60,1] ["project",2,["web-posts_at"],0,0] ["count",3,["n"],0,0]`: "project: there is no field web-posts_at, " +
				"did you mean web_posts_at? (there are: text, web_posts_at, likes_at)",
		} {
			l := loadFlows(t, adapters.Request{File: file, Args: []string{written(t, "calls.jsonl", strings.ReplaceAll(head+calls, " ", "\n"))}})
			got := l.Problems.Errors()
			if len(got) != 1 || got[0].Message != want || filepath.Base(got[0].At.File) != filepath.Base(file) || got[0].At.Line == 0 {
				t.Errorf("%s: got %v, want %s", calls, got, want)
			}
		}
	})
}

// A flow over a built-in spout declares no fields. Its bolt runs in its own topology, and in that of another file.
func TestFlowsOverBuiltinSpouts(t *testing.T) {
	const step = "numbers.filter_each_twice"
	inEachLanguage(t, "doubled", func(t *testing.T, file string) {
		absolute, err := filepath.Abs(file)
		if err != nil {
			t.Fatal(err)
		}
		b := gstorm.NewBuilder("other")
		b.BuiltinSpout("source", "generate", map[string]any{"count": 5})
		b.FileBolt(step, absolute, step).From("source", "", gstorm.Shuffle)
		other, err := Loader{Adapters: Adapters(), Builtins: builtin.All()}.Take(t.Context(), b.Topology(), Selection{Request: adapters.Request{}})
		if err != nil {
			t.Fatal(err)
		}
		defer other.Close()
		for _, l := range []*Loaded{loadFlows(t, adapters.Request{File: file}), other} {
			if got, want := emitted(t, l, step), "n, twice: [3 6]; n, twice: [4 8]"; got != want {
				t.Errorf("%s emitted %s, want %s", l.Topology.Name, got, want)
			}
		}
	})
}

// emitted runs a topology and returns the tuples of a component.
func emitted(t *testing.T, l *Loaded, component string) string {
	t.Helper()
	if err := l.Invalid(); err != nil {
		t.Fatal(err)
	}
	var mutex sync.Mutex
	var tuples []string
	w, err := newWorker(t, l, Options{Observe: func(tuple *gstorm.Tuple) {
		mutex.Lock()
		defer mutex.Unlock()
		if values, _ := tuple.Decode(); tuple.Source.Component == component {
			tuples = append(tuples, fmt.Sprintf("%s: %v", tuple.Source.Fields, []any(values)))
		}
	}})
	if err == nil {
		err = w.Run(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(tuples, "; ")
}

func TestFlowsInPython(t *testing.T) {
	needs(t, "python3")
	const file = "testdata/flows/inherited.py"
	// A subclass does not change the ID under which the state of its base class is stored.
	want := "numbers x1 (n)\nnumbers.persistent_aggregate_last x2 (n, last) < numbers fields (n)\n" +
		"numbers.peek x1 (n, last) < numbers.persistent_aggregate_last shuffle ()\n"
	if got := outline(loadFlows(t, adapters.Request{File: file, Class: "Derived"}).Topology); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	for class, want := range map[string]string{
		"WrongFunction": file + ":19: error: the function takes m, which the tuples don't have",
		"WrongBolt":     file + ":4: error: report takes city, which the tuples don't have, did you mean cty? (they have: cty)",
	} {
		if err := loadFlows(t, adapters.Request{File: file, Class: class}).Invalid(); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
