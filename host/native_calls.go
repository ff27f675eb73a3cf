package host

import (
	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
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
	return s.worker.answer(int64(call), t, s.anchors[0].Lineage)
}
