package host_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/service/functions"
	"github.com/gstorm/gstorm/internal/testkit/cases"
)

// served is a topology with functions.
type served struct {
	*host.Worker
	t     testing.TB
	end   context.CancelFunc
	ended chan error
}

// serve runs a topology until the test ends.
func serve(t testing.TB, b *gstorm.Builder) *served {
	t.Helper()
	topology := b.Topology()
	all := builtin.All()
	topology.SettleBuiltins(all.Outline)
	if problems := topology.Validate(all.Outline); len(problems) > 0 {
		t.Fatal(problems)
	}
	p, err := plan.Build(topology, "", nil)
	if err != nil {
		t.Fatal(err)
	}
	w, err := host.New(host.Options{Plan: p, Logger: slog.New(slog.DiscardHandler), Builtin: all.New, Traces: true})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	r := &served{Worker: w, t: t, end: cancel, ended: make(chan error, 1)}
	go func() { r.ended <- w.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		<-r.ended
	})
	return r
}

// ask calls a function and returns the answer as JSON lines.
func (r *served) ask(ctx context.Context, function, arguments string) (string, error) {
	var lines []string
	err := r.Call(ctx, &functions.Call{
		Function: function,
		Arguments: func(fields gstorm.Fields) (gstorm.Values, error) {
			return functions.ReadArguments([]byte(arguments), fields)
		},
		Row: func(row functions.Row) error {
			lines = append(lines, string(functions.AppendObject(nil, row)))
			return nil
		},
	})
	slices.Sort(lines)
	return strings.Join(lines, "\n"), err
}

// splitWords emits a tuple for each word.
func splitWords(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	text, err := t.String("text")
	for _, word := range strings.Fields(text) {
		if word == "bad" {
			return errors.New("a bad word")
		}
		out.Emit(word)
	}
	return err
}

// words counts the different words of its argument, with two stages of windows.
func words(options map[string]any) *gstorm.Builder {
	b := gstorm.NewBuilder("words")
	all := map[string]any{"function": "words", "fields": "text"}
	for name, value := range options {
		all[name] = value
	}
	b.BuiltinSpout("calls", "drpc", all)
	b.BoltFunc("split", splitWords).Parallelism(2).Output("default", "word").From("calls", "", gstorm.Shuffle)
	b.BuiltinBolt("unique", "window", map[string]any{"call": true, "fields": []any{map[string]any{"n": "distinct(word)"}}}).Parallelism(3).
		From("split", "", gstorm.FieldsGrouping, "word")
	b.BuiltinBolt("sum", "window", map[string]any{"call": true, "fields": []any{map[string]any{"n": "sum(n)"}}}).From("unique", "", gstorm.Global)
	b.BuiltinBolt("answer", "return", nil).From("sum", "", gstorm.Shuffle)
	return b
}

func TestACallIsAnsweredWithWhatComesOfIt(t *testing.T) {
	r := serve(t, words(nil))
	for text, n := range map[string]int{"": 0, "a": 1, "a b a c": 3} {
		if got, err := r.ask(t.Context(), "words", text); err != nil || got != fmt.Sprintf(`{"n": %d}`, n) {
			t.Errorf("%q: %s, %v", text, got, err)
		}
	}
}

// failure returns the *functions.Error of a call.
func failure(t *testing.T, err error) *functions.Error {
	t.Helper()
	e, ok := errors.AsType[*functions.Error](err)
	if !ok {
		t.Fatalf("the error is %v", err)
	}
	return e
}

func TestFailuresAreAnswers(t *testing.T) {
	r := serve(t, words(nil))
	_, err := r.ask(t.Context(), "words", "a bad b")
	e := failure(t, err)
	if e.Status != http.StatusInternalServerError || e.Component != "split" || !strings.Contains(e.Message, `bolt "split" failed: a bad word`) {
		t.Errorf("%+v", e)
	}
	_, err = r.ask(t.Context(), "word", "a")
	if e := failure(t, err); e.Status != http.StatusNotFound || !strings.Contains(e.Message, `"words"`) {
		t.Errorf("%+v", e)
	}
	_, err = r.ask(t.Context(), "words", `{"txt": "a"}`)
	if e := failure(t, err); e.Status != http.StatusBadRequest || !strings.Contains(e.Message, `"text"`) {
		t.Errorf("%+v", e)
	}
	if s := r.Snapshot(); s.Loss() != "" {
		t.Errorf("a failed call counts as lost: %s", s.Loss())
	}
}

func TestLateAndTooManyCalls(t *testing.T) {
	came, open := make(chan struct{}, 1), make(chan struct{})
	b := gstorm.NewBuilder("slow")
	b.BuiltinSpout("calls", "drpc", map[string]any{"function": "slow", "timeout": 0.3, "pending": 1})
	b.BoltFunc("sleeper", func(context.Context, *gstorm.Tuple, *gstorm.Collector) error {
		came <- struct{}{}
		<-open
		return nil
	}).From("calls", "", gstorm.Shuffle)
	r := serve(t, b)
	defer close(open)
	late := make(chan error)
	go func() {
		_, err := r.ask(t.Context(), "slow", "a")
		late <- err
	}()
	<-came
	_, err := r.ask(t.Context(), "slow", "b")
	if e := failure(t, err); e.Status != http.StatusTooManyRequests {
		t.Errorf("%+v", e)
	}
	if e := failure(t, <-late); e.Status != http.StatusGatewayTimeout || !strings.Contains(e.Message, "sleeper") {
		t.Errorf("%+v", e)
	}
}

func TestACallerThatLeavesEndsItsCall(t *testing.T) {
	came, open := make(chan struct{}, 1), make(chan struct{})
	b := gstorm.NewBuilder("left")
	b.BuiltinSpout("calls", "drpc", map[string]any{"function": "left", "pending": 1})
	b.BoltFunc("first", func(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
		if text, _ := t.String("args"); text == "wait" {
			came <- struct{}{}
			<-open
		}
		out.Emit("done")
		return nil
	}).Output("default", "x").From("calls", "", gstorm.Shuffle)
	b.BuiltinBolt("answer", "return", nil).From("first", "", gstorm.Shuffle)
	r := serve(t, b)
	ctx, leave := context.WithCancel(t.Context())
	go func() {
		<-came
		leave()
	}()
	if _, err := r.ask(ctx, "left", "wait"); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	close(open)
	if got, err := r.ask(t.Context(), "left", "go on"); err != nil || got != `{"x": "done"}` {
		t.Errorf("the next call got %s, %v", got, err)
	}
}

// hoarder keeps the calls of its tuples until they are over.
type hoarder struct {
	calls   map[gstorm.Call]bool
	dropped chan int
}

// Execute implements gstorm.Bolt.
func (h *hoarder) Execute(_ context.Context, _ *gstorm.Tuple, out *gstorm.Collector) error {
	call, err := out.Call()
	h.calls[call] = true
	return err
}

// EndCall implements gstorm.CallBolt.
func (h *hoarder) EndCall(_ context.Context, call gstorm.Call, out *gstorm.Collector) error {
	delete(h.calls, call)
	out.Emit(len(h.calls))
	return nil
}

// DropCalls implements gstorm.CallBolt.
func (h *hoarder) DropCalls(failed func(gstorm.Call) bool) {
	before := len(h.calls)
	for call := range h.calls {
		if failed(call) {
			delete(h.calls, call)
		}
	}
	h.dropped <- before - len(h.calls)
}

// What a bolt keeps for calls that have failed does not stay in memory.
func TestFailedCallsAreDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := &hoarder{calls: map[gstorm.Call]bool{}, dropped: make(chan int, 1)}
		b := gstorm.NewBuilder("hoard")
		b.BuiltinSpout("calls", "drpc", map[string]any{"function": "f", "fields": "text"})
		b.BoltFunc("split", splitWords).Output("default", "word").From("calls", "", gstorm.Shuffle)
		b.Bolt("hoarder", func() gstorm.Bolt { return h }).Set(gstorm.ToldCalls, true).Output("default", "kept").From("split", "", gstorm.Shuffle)
		b.BuiltinBolt("answer", "return", nil).From("hoarder", "", gstorm.Shuffle)
		r := serve(t, b)
		if _, err := r.ask(t.Context(), "f", "a b bad"); err == nil {
			t.Error("a bad word is accepted")
		}
		if got, err := r.ask(t.Context(), "f", "a"); err != nil || got != `{"kept": 1}` {
			t.Errorf("before: %s, %v", got, err)
		}
		if n := <-h.dropped; n != 1 {
			t.Errorf("%d calls were dropped", n)
		}
	})
}

// In any graph of bolts that multiply tuples or drop them, with windows by call anywhere, every one of many calls at the same time gets
// exactly its answer, also if others fail or are given up.
func TestAnswersOfRandomGraphs(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		b := gstorm.NewBuilder("graph")
		b.BuiltinSpout("c0", "drpc", map[string]any{"function": "f", "fields": "n", "pending": 1000}).Parallelism(rapid.IntRange(1, 2).Draw(rt, "functions"))
		n := rapid.IntRange(1, 7).Draw(rt, "bolts")
		tuples, sums := []int{1}, []int{1} // of each component for the argument 1: how many it emits, and the sum of their values
		answers := 0
		for i := 1; i <= n; i++ {
			id, tasks := fmt.Sprintf("c%d", i), rapid.IntRange(1, 3).Draw(rt, "tasks")
			from := rapid.SliceOfNDistinct(rapid.IntRange(0, i-1), 1, min(i, 3), rapid.ID).Draw(rt, "from")
			got, sum := 0, 0
			for _, f := range from {
				got, sum = got+tuples[f], sum+sums[f]
			}
			var d *gstorm.Declarer
			if rapid.Bool().Draw(rt, "window") {
				d = b.BuiltinBolt(id, "window", map[string]any{"call": true, "fields": []any{map[string]any{"n": "sum(n)"}}})
				got = tasks
			} else {
				times := rapid.IntRange(0, 3).Draw(rt, "times")
				d = b.BoltFunc(id, func(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
					v, err := t.Int("n")
					if v < 0 {
						return errors.New("negative")
					}
					for range times {
						out.Emit(v)
					}
					return err
				}).Output("default", "n")
				got, sum = got*times, sum*times
			}
			d.Parallelism(tasks)
			for _, f := range from {
				d.From(fmt.Sprintf("c%d", f), "", gstorm.Shuffle)
			}
			tuples, sums = append(tuples, got), append(sums, sum)
		}
		d := b.BuiltinBolt("return", "return", nil).Parallelism(2)
		for i := range tuples {
			if rapid.Bool().Draw(rt, "answers") || i == n {
				d.From(fmt.Sprintf("c%d", i), "", gstorm.Shuffle)
				answers += sums[i]
			}
		}
		r := serve(t, b)
		defer r.end()
		var calls sync.WaitGroup
		for k := range 50 {
			calls.Go(func() {
				total := 0
				ctx := t.Context()
				switch k % 10 {
				case 8:
					k = -k // fails if it comes to a bolt of Go code
				case 9:
					left, leave := context.WithTimeout(ctx, time.Duration(k)*10*time.Microsecond)
					defer leave()
					ctx = left
				}
				err := r.Call(ctx, &functions.Call{
					Function:  "f",
					Arguments: func(gstorm.Fields) (gstorm.Values, error) { return gstorm.Values{k}, nil },
					Row: func(row functions.Row) error {
						v := 0
						_, err := fmt.Sscan(string(row.Values[0]), &v)
						total += v
						return err
					},
				})
				if (k < 0 || ctx != t.Context()) && err != nil {
					return
				}
				if err != nil || total != k*answers {
					t.Errorf("call %d: %v, %d instead of %d", k, err, total, k*answers)
				}
			})
		}
		calls.Wait()
		if t.Failed() {
			rt.Fatal("see above")
		}
	})
}

func TestTenThousandCallsAtOnce(t *testing.T) {
	cases.Heavy(t)
	r := serve(t, words(map[string]any{"pending": 10_000, "timeout": 60}))
	var calls sync.WaitGroup
	for i := range 10_000 {
		calls.Go(func() {
			if got, err := r.ask(t.Context(), "words", fmt.Sprintf("a b %d", i)); err != nil || got != `{"n": 3}` {
				t.Errorf("call %d: %s, %v", i, got, err)
			}
		})
	}
	calls.Wait()
}

// BenchmarkCall reports the median and the 99th percentile of a call's time, with three stages, one call at a time.
func BenchmarkCall(b *testing.B) {
	r := serve(b, words(nil))
	if _, err := r.ask(b.Context(), "words", "a b c d"); err != nil {
		b.Fatal(err)
	}
	took := make([]time.Duration, 0, b.N)
	for b.Loop() {
		began := time.Now()
		if _, err := r.ask(b.Context(), "words", "a b c d"); err != nil {
			b.Fatal(err)
		}
		took = append(took, time.Since(began))
	}
	slices.Sort(took)
	b.ReportMetric(float64(took[len(took)/2].Microseconds()), "p50-µs")
	b.ReportMetric(float64(took[len(took)*99/100].Microseconds()), "p99-µs")
}
