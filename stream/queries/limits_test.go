package queries

import (
	"log/slog"
	"testing"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/service/standing"
)

// discarding drops what is emitted.
type discarding struct{ gstorm.BoltSink }

func (discarding) EventTime() int64                    { return 1 }
func (discarding) EmitAt(int64, string, gstorm.Values) {}

// TestASlowQueryIsSuspendedWithoutTicks: those wait for a batch of tuples, which a join without keys can make last for hours.
func TestASlowQueryIsSuspendedWithoutTicks(t *testing.T) {
	b := &bolt{byOwner: map[string]*running{}, registry: &standing.Registry{}}
	b.registry.Set([]standing.Query{{Name: "slow", Text: "INSERT INTO slow SELECT n FROM numbers"}})
	source := gstorm.Source{Component: "numbers", Stream: gstorm.DefaultStream, Fields: gstorm.Fields{"n"}}
	if err := b.Open(t.Context(), &gstorm.TaskContext{Sources: []gstorm.Source{source}, Logger: slog.New(slog.DiscardHandler)}); err != nil {
		t.Fatal(err)
	}
	b.clock = func() time.Duration { return time.Duration(b.queries[0].tuples) * 300 * time.Millisecond }
	for n := range 100 {
		if err := b.Execute(t.Context(), &gstorm.Tuple{Source: &source, Values: gstorm.Values{n}}, gstorm.NewCollector(discarding{})); err != nil {
			t.Fatal(err)
		}
	}
	if s := b.report()[0]; s.State != standing.Suspended || s.Tuples < 30 {
		t.Errorf("after 30 seconds it is %+v", s)
	}
}
