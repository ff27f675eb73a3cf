package gstormtest_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/gstormtest"
)

func TestAResultHasACollectionAsOneValue(t *testing.T) {
	seen := gstorm.SetState[string]{Name: "seen"}
	b := gstorm.NewBuilder("seen")
	b.SpoutFunc("words", func(context.Context, *gstorm.SpoutCollector) error { return gstorm.ErrFinished }).Output("default", "word")
	b.BoltFunc("distinct", func(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
		word, err := t.String("word")
		seen.Add(out, word)
		return err
	}).State(seen).From("words", "", gstorm.Global)
	r := gstormtest.Complete(t, b.Topology(), map[string][]gstorm.Values{"words": {{"to"}, {"be"}, {"to"}}})
	if got := fmt.Sprintf("%s", r.State("distinct", "seen")); got != `["to","be"]` {
		t.Error(got)
	}
}
