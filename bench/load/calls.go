package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/bench/measure"
	"github.com/gstorm/gstorm/bench/native"
	"github.com/gstorm/gstorm/internal/service/functions"
)

// distinct declares a function that returns how many different words a sentence has. Its stages are those of Storm's example ReachTopology:
// a tuple for each word, the different ones in several tasks, and the sum.
func distinct(b *gstorm.Builder) {
	field := func(expression string) map[string]any {
		return map[string]any{"call": true, "fields": []any{map[string]any{"n": expression}}}
	}
	b.BuiltinSpout("spout", "drpc", map[string]any{"function": function, "fields": "sentence"})
	b.Bolt("split", func() gstorm.Bolt { return native.Split{} }).Parallelism(2).Output(gstorm.DefaultStream, "word").From("spout", "", gstorm.Shuffle)
	b.BuiltinBolt("unique", "window", field("distinct(word)")).Parallelism(3).From("split", "", gstorm.FieldsGrouping, "word")
	b.BuiltinBolt("sum", "window", field("sum(n)")).From("unique", "", gstorm.Global)
	b.BuiltinBolt("answer", "return", nil).From("sum", "", gstorm.Shuffle)
}

// measureCalls calls the function again and again, each time when the answer to the last call has come.
func (l *load) measureCalls(ctx context.Context, ended <-chan error) error {
	if err := l.call(ctx, 0); err != nil {
		return err
	}
	r := &l.result
	r.Start = milliseconds(time.Since(l.begun))
	latencies := hdrhistogram.New(1, longest, 3)
	begin, n := l.look(), uint64(1)
	for warm := true; ; n++ {
		if warm && time.Since(begin.at) >= l.warm {
			warm, begin, r.Emitted = false, l.look(), n
		} else if !warm && time.Since(begin.at) >= l.measured {
			break
		}
		at := time.Now()
		if err := l.call(ctx, n); err != nil {
			return err
		}
		if !warm {
			_ = latencies.RecordValue(min(int64(time.Since(at)), longest)) // it is in range
		}
	}
	end := l.look()
	seconds := end.at.Sub(begin.at).Seconds()
	r.Sentences = float64(n-r.Emitted) / seconds
	r.Slowest, r.Fastest = r.Sentences, r.Sentences
	r.Tuples = float64(end.executed-begin.executed) / seconds
	r.CPU, r.RSS = (end.self.CPU-begin.self.CPU).Seconds()/seconds, end.self.RSS
	r.Emitted, r.Counted = n, n
	l.setLatencies(latencies)
	return wait(ended, 0)
}

// call calls the function with one of the sentences, and checks the answer.
func (l *load) call(ctx context.Context, n uint64) error {
	sentence := l.text[n%uint64(len(l.text))]
	want := fmt.Sprint(len(measure.Text{sentence}.Counts(1)))
	var got []string
	err := l.worker.Call(ctx, &functions.Call{
		Function:  function,
		Arguments: func(gstorm.Fields) (gstorm.Values, error) { return gstorm.Values{sentence}, nil },
		Row: func(row functions.Row) error {
			got = append(got, string(row.Values[0]))
			return nil
		},
	})
	if answer := strings.Join(got, " "); err == nil && answer != want {
		return fmt.Errorf("%q has %s different words, the answer is %q", sentence, want, answer)
	}
	return err
}
