package process

import (
	"context"
	"log/slog"
	"time"

	"github.com/gstorm/gstorm/host/internal/drain"
	"github.com/gstorm/gstorm/host/internal/ending"
)

// dismissAfter is how long a process of the classic protocol may do nothing after the end of its input. Storm kills its
// components, so libraries for PHP, C++ and others never exit by themselves.
const dismissAfter = 3 * time.Second

// terminator is a process that can be sent SIGTERM.
type terminator interface{ Terminate() }

// activity returns a value that changes when the process sends a message, or reads or writes anything.
func (s *childSession) activity() (sum int64) {
	if p, ok := s.p.(interface{ Transferred() int64 }); ok {
		sum = p.Transferred()
	}
	return sum + s.p.LastHeard().UnixNano()
}

// mayIgnoreEnd reports whether the process has handled all its tuples, and its library is not known to exit at the end of its input.
func (s *childSession) mayIgnoreEnd() bool {
	return s.p.Extension() == nil && !s.keepsEarly && (s.InFlight == nil || s.InFlight.Handled())
}

// awaitExit waits for a process whose input is closed. It returns false if the limit expires first. A process that ignores the end of
// its input is dismissed before.
func (s *childSession) awaitExit(ctx context.Context, limit *drain.Limit) bool {
	look := time.NewTicker(dismissAfter / 8)
	defer look.Stop()
	activity, since := s.activity(), time.Now()
	for {
		select {
		case <-s.p.Done():
			return true
		case <-ctx.Done():
			return true
		case <-limit.Expired:
			return false
		case <-look.C:
		}
		if current := s.activity(); current != activity {
			activity, since = current, time.Now()
		}
		p, can := s.p.(terminator)
		if can && time.Since(since) >= dismissAfter && s.mayIgnoreEnd() {
			s.dismiss(ctx, p)
			return true
		}
	}
}

// dismiss ends a process as Storm would, which is no error.
func (s *childSession) dismiss(ctx context.Context, p terminator) {
	s.dismissed.Store(true)
	s.Log.Info("component ignores the end of its input, so it gets SIGTERM; one that still has work to do must log meanwhile",
		slog.Int("pid", s.p.PID()), slog.Duration("silent", dismissAfter))
	p.Terminate()
	grace := time.NewTimer(ending.StopGrace)
	defer grace.Stop()
	select {
	case <-s.p.Done():
	case <-ctx.Done():
	case <-grace.C:
		s.dismissed.Store(false) // it may be cut off in the middle of its work
		s.p.Kill("it did not end when asked to: neither with its input nor at SIGTERM")
		<-s.p.Done()
	}
}
