package host

import (
	"context"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/drain"
	"github.com/gstorm/gstorm/host/internal/task"
)

// watchStalled closes found when the spouts only wait for trees that no bolt works on, because a bolt never answers its tuples.
// Otherwise the run would go on until their timeout.
func (w *Worker) watchStalled(ctx context.Context, found chan<- struct{}) {
	look := time.NewTicker(drain.PollInterval)
	defer look.Stop()
	var before uint64
	for still := 0; still < idleLooks; {
		if !w.spoutsIdle() {
			still = 0
			select {
			case <-w.env.SpoutWaiting:
				continue
			case <-ctx.Done():
				return
			}
		}
		select {
		case <-look.C:
		case <-ctx.Done():
			return
		}
		moved, idle := w.boltsIdle()
		if idle && moved == before {
			still++
		} else {
			before, still = moved, 0
		}
	}
	close(found)
}

// spoutsIdle reports whether every spout only waits for trees to end.
func (w *Worker) spoutsIdle() bool {
	return !slices.ContainsFunc(w.env.Loops, func(l *task.SpoutLoop) bool { return !l.Time.Waiting.Load() })
}

// boltsIdle reports whether no bolt works on anything. moved grows whenever a tuple is handed over, acked or emitted. Bolts whose
// state is unknown are asked by a heartbeat.
func (w *Worker) boltsIdle() (moved uint64, idle bool) {
	idle = true
	for _, t := range w.env.Own {
		if t.Component.Kind != gstorm.BoltKind {
			continue
		}
		moved += t.Inputs.Progress() + t.Out.Emitted()
		idle = t.Inactive() && idle
	}
	return moved, idle
}
