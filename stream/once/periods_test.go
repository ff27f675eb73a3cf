package once

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/gstorm/gstorm/internal/model/late"
	"github.com/gstorm/gstorm/internal/sql/keyed"
)

// passing returns the times that pass if one tuple comes last and without a watermark, as after a retry. The state is saved and restored before it.
func passing(t *testing.T, times []int64, lag int64, retried int) (passed []int64) {
	p := &newBolt(nil, 600).periods
	emit := func(at int64, _ []any) { passed = append(passed, at) }
	add := func(at, watermark int64) {
		if values, ok, _ := p.add("k", at, watermark, true, func() ([]any, error) { return []any{"v"}, nil }); ok {
			emit(at, values)
		}
	}
	for i, at := range times {
		if i != retried {
			add(at, at-lag)
		}
		if i < retried {
			p.advance(at-lag, emit)
		}
	}
	text, err := p.keys.Get("k").Value.encode()
	if err != nil {
		t.Fatal(err)
	}
	k, err := decodePeriod(text)
	if err != nil {
		t.Fatal(err)
	}
	p.keys = keyed.NewObjects(periodCodec)
	p.restore("k", k)
	add(times[retried], never)
	p.advance(math.MaxInt64, emit)
	if left := p.keys.Get("k"); left == nil || len(left.Value.held) > 0 {
		t.Error("the end has not left only the last pass, which the next run needs")
	}
	return passed
}

func TestARetryChangesNothing(t *testing.T) {
	var times []int64
	for at := int64(0); at <= 2000; at += 10 {
		times = append(times, at)
	}
	for _, lag := range []int64{0, 25, 5000} {
		for retried := range times {
			if got := passing(t, times, lag, retried); !slices.Equal(got, []int64{0, 600, 1200, 1800}) {
				t.Errorf("lag %d, retry of %d: %v pass", lag, times[retried], got)
			}
		}
	}
}

func TestATupleDoesNotWaitForTheLag(t *testing.T) {
	p := &newBolt(nil, 600).periods
	_, _, _ = p.add("k", 1000, 700, true, func() ([]any, error) { return []any{"v"}, nil })
	got := ""
	p.advance(700, func(at int64, values []any) { got = fmt.Sprint(at, values) })
	if got != "1000 [v]" {
		t.Errorf("%q has passed", got)
	}
}

func TestALateDuplicateOfAnEarlierPassIsDropped(t *testing.T) {
	b := newBolt(nil, 600)
	b.SetLateness(&late.Policy{Floor: late.NewFloor(), Revises: true, Allowed: time.Hour})
	p := &b.periods
	var passed []int64
	for _, at := range []int64{1000, 5000, 1000, 1599, 3000, 3000, 401, 400} {
		if _, ok, _ := p.add("k", at, 5000, false, func() ([]any, error) { return nil, nil }); ok {
			passed = append(passed, at)
		}
		text, _ := p.keys.Get("k").Value.encode()
		k, err := decodePeriod(text)
		if err != nil {
			t.Fatal(err)
		}
		p.keys = keyed.NewObjects(periodCodec)
		p.restore("k", k)
	}
	if !slices.Equal(passed, []int64{1000, 5000, 3000, 400}) {
		t.Errorf("%v pass", passed)
	}
}
