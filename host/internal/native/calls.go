package native

import (
	"context"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/tree"
)

// Call implements gstorm.CallSink.
func (s *nativeSink) Call() (gstorm.Call, error) {
	at := int64(0)
	for _, a := range s.anchors {
		at = acker.Later(at, a.Lineage.Time())
	}
	switch {
	case !acker.IsCall(at):
		return 0, gstorm.ErrNoCall
	case at == acker.SeveralCalls:
		return 0, gstorm.ErrSeveralCalls
	}
	return gstorm.Call(at), nil
}

// Answer implements gstorm.CallSink.
func (s *nativeSink) Answer(t *gstorm.Tuple) error {
	call, err := s.Call()
	if err != nil {
		return err
	}
	return s.Env.Answer(int64(call), t, s.anchors[0].Lineage)
}

// callBolt passes tuples to a bolt, and tells it of calls when a tuple of CallStream comes.
type callBolt struct{ gstorm.CallBolt }

// Execute implements gstorm.Bolt.
func (b callBolt) Execute(ctx context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	if t.Source.Stream != tree.CallStream || t.Source.Component != gstorm.SystemComponent {
		return b.CallBolt.Execute(ctx, t, out)
	}
	if call, err := out.Call(); err == nil {
		return b.EndCall(ctx, call, out)
	}
	oldest, err := t.Int("oldest")
	if err != nil {
		return err
	}
	newest, err := t.Int("newest")
	if err != nil {
		return err
	}
	b.DropCalls(func(c gstorm.Call) bool {
		return acker.CallTask(int64(c)) == t.Source.Task && (int64(c) < oldest || int64(c) > newest)
	})
	return nil
}
