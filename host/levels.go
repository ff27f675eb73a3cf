package host

import (
	"context"
	"time"
)

// watchLevels tells the tasks' processes their log levels whenever these change, until ctx ends.
func (w *Worker) watchLevels(ctx context.Context) {
	for {
		changed, wait := w.options.Levels.Next()
		for _, t := range w.env.Own {
			t.SetLevel(w.options.Levels.Of(t.Component.ID))
		}
		var over <-chan time.Time
		if wait > 0 {
			over = time.After(wait)
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-over:
		}
	}
}
