package gstormtest

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/gstorm/gstorm"
)

// failures records the errors of a test instead of failing it.
type failures struct {
	testing.TB
	messages []string
}

func (f *failures) Error(args ...any) { f.messages = append(f.messages, fmt.Sprint(args...)) }

func (f *failures) Errorf(format string, args ...any) { f.Error(fmt.Sprintf(format, args...)) }

func TestUnknownNamesFailTheTest(t *testing.T) {
	ignore := func(context.Context, *gstorm.Tuple, *gstorm.Collector) error { return nil }
	b := gstorm.NewBuilder("names")
	b.SpoutFunc("lines", func(context.Context, *gstorm.SpoutCollector) error { return gstorm.ErrFinished }).Output("default", "line")
	b.BoltFunc("quiet", ignore).Output("odd", "n").From("lines", "", gstorm.Shuffle)
	b.BoltFunc("sink", ignore).From("lines", "", gstorm.Shuffle)
	r := Complete(t, b.Topology(), nil)
	got := &failures{TB: t}
	r.test = got

	r.Of("lines")
	r.On("quiet", "odd")
	r.Of("sink")
	r.Of("line")
	r.Of("quiet")
	r.State("line", "count")
	r.State("quiet", "count")
	want := []string{
		`the topology has no component "line" (its components: lines, quiet, sink)`,
		`component "quiet" has no stream "default" (its streams: odd)`,
		`the topology has no component "line" (its components: lines, quiet, sink)`,
		`component "quiet" has no state "count" in Go (its states: none)`,
	}
	if !slices.Equal(got.messages, want) {
		t.Errorf("got %q, want %q", got.messages, want)
	}
}
