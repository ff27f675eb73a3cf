package host

import (
	"context"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
)

// watchStalled closes found when the spouts only wait for trees that no bolt works on, because a bolt never answers its tuples.
// Otherwise the run would go on until their timeout.
func (w *Worker) watchStalled(ctx context.Context, found chan<- struct{}) {
	look := time.NewTicker(idleLook)
	defer look.Stop()
	var before uint64
	for still := 0; still < idleLooks; {
		if !w.spoutsIdle() {
			still = 0
			select {
			case <-w.spoutWaiting:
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
	return !slices.ContainsFunc(w.loops, func(l *spoutLoop) bool { return !l.time.waiting.Load() })
}

// boltsIdle reports whether no bolt works on anything. moved grows whenever a tuple is handed over, acked or emitted. Bolts whose
// state is unknown are asked by a heartbeat.
func (w *Worker) boltsIdle() (moved uint64, idle bool) {
	idle = true
	for _, t := range w.own {
		if t.component.Kind != gstorm.BoltKind {
			continue
		}
		moved += t.inputs.Progress() + t.out.Emitted()
		idle = t.inactive() && idle
	}
	return moved, idle
}
