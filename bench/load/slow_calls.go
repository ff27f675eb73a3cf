package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/gstorm/gstorm"
)

// slowCalls is numbers -> call -> done, where call has state and waits for another system.
const slowCalls = "calls"

// callKeys is how many keys the numbers have. The outliers and the poison tuple have keys of their own.
const callKeys = 1000

// paced is a spout with an offset that emits numbers at a rate, each with its key and the time when it was due.
type paced struct {
	options *options
	next    int
	began   time.Time
}

// special reports whether a number is an outlier or the poison tuple.
func (o *options) special(n int) bool { return o.outlier > 0 && n%1000 == 500 || o.poison && n == 50 }

// Next implements gstorm.Spout.
func (p *paced) Next(_ context.Context, out *gstorm.SpoutCollector) error {
	if p.next == 0 {
		p.began = time.Now()
	}
	due := p.began.Add(time.Duration(p.next) * time.Second / time.Duration(p.options.rate))
	if early := time.Until(due); early > 0 {
		pause(early)
	}
	key := p.next % callKeys
	if p.options.special(p.next) {
		key = -p.next
	}
	out.Emit(key, due.UnixMicro())
	p.next++
	return nil
}

// Positions implements gstorm.Positioned.
func (p *paced) Positions() (map[string]json.RawMessage, error) {
	return map[string]json.RawMessage{"next": strconv.AppendInt(nil, int64(p.next), 10)}, nil
}

// Seek implements gstorm.Positioned. A measured run has no earlier one.
func (p *paced) Seek(map[string]json.RawMessage) error { return nil }

// callCount is the state of the bolt that calls.
var callCount = gstorm.State[int]{Name: "calls"}

// callTimes has the latencies of the numbers that are not special, in nanoseconds.
type callTimes struct {
	mu      sync.Mutex // guards latency
	latency *hdrhistogram.Histogram
}

// declareSlowCalls declares the topology.
func (t *topology) declareSlowCalls(b *gstorm.Builder) {
	t.calls.latency = hdrhistogram.New(1, longest, 4)
	b.Spout("spout", func() gstorm.Spout { return &paced{options: &t.options} }).Output("default", "key", "due")
	b.BoltFunc("call", t.callSystem).State(callCount).Concurrency(1000).Output("default", "key", "due").From("spout", "", gstorm.FieldsGrouping, "key")
	b.BoltFunc("done", func(_ context.Context, tuple *gstorm.Tuple, _ *gstorm.Collector) error {
		key, err := tuple.Int("key")
		due, wrong := tuple.Int("due")
		if key >= 0 && t.tally.recording.Load() {
			t.calls.mu.Lock()
			defer t.calls.mu.Unlock()
			wrong = errors.Join(wrong, t.calls.latency.RecordValue(min(longest, int64(time.Since(time.UnixMicro(due))))))
		}
		return errors.Join(err, wrong)
	}).From("call", "", gstorm.Shuffle)
}

// callSystem is the bolt that calls.
func (t *topology) callSystem(ctx context.Context, tuple *gstorm.Tuple, out *gstorm.Collector) error {
	key, err := tuple.Int("key")
	took := t.call
	switch {
	case err != nil || t.measuredAll.Load():
		took = 0
	case key < 0 && t.poison:
		return errors.New("the poison tuple")
	case key < 0:
		took = t.outlier
	}
	select {
	case <-time.After(took):
	case <-ctx.Done():
		return ctx.Err()
	}
	callCount.Set(out, callCount.Get(out)+1)
	out.Emit(tuple.Values...)
	return err
}

// concludeSlowCalls sets the latencies, and checks that every number has arrived once.
func (l *load) concludeSlowCalls() (err error) {
	end := l.worker.Snapshot()
	l.setLatencies(l.calls.latency)
	l.result.Emitted, l.result.Counted = component(&end, "spout").Emitted, component(&end, "done").Executed
	if l.kept != nil {
		_, _, err = l.kept.conclude()
	}
	if l.result.Emitted != l.result.Counted {
		return fmt.Errorf("of %d numbers %d have arrived", l.result.Emitted, l.result.Counted)
	}
	return err
}
