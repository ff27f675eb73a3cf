package line_test

import (
	"context"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/line"
)

// numbered is a source of endless lines.
type numbered struct{ last int64 }

func (*numbered) Open(context.Context, *gstorm.TaskContext) error { return nil }
func (*numbered) Close() error                                    { return nil }

func (n *numbered) Next(context.Context) (line.Line, error) {
	n.last++
	return line.Line{Position: line.Position{File: "a", Offset: n.last}, Number: n.last}, nil
}

type discarding struct{ gstorm.SpoutSink }

func (discarding) EmitID(any, string, gstorm.Values) {}

func TestAReplayedLineKeepsItsNumber(t *testing.T) {
	s := line.NewSpout(&numbered{}, func(line.Line) (line.Emission, error) {
		return line.Emission{Stream: gstorm.DefaultStream, Values: []any{"x"}}, nil
	})
	out := gstorm.NewSpoutCollector(discarding{})
	for step, want := range []int64{1, 2, 1, 3} {
		if step == 2 {
			s.Fail(line.Position{File: "a", Offset: 1})
		}
		if err := s.Next(t.Context(), out); err != nil {
			t.Fatal(err)
		}
		if _, number := s.Line(); number != want || s.Replays() != (step == 2) {
			t.Errorf("step %d: line %d, a replay: %v; want line %d", step, number, s.Replays(), want)
		}
	}
}
