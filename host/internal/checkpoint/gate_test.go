package checkpoint

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// Nobody is inside while the gate is closed, everybody gets in afterwards, and the virtual clock goes on while either side waits.
func TestNobodyIsInsideAClosedGate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate(nil, false)
		var inside atomic.Int64
		var all sync.WaitGroup
		for range 4 {
			all.Go(func() {
				for i := range 500 {
					g.Enter()
					inside.Add(1)
					time.Sleep(time.Duration(i%3) * time.Millisecond)
					inside.Add(-1)
					g.Leave()
				}
			})
		}
		for i := range 500 {
			for g.close(); !g.empty(); {
				<-g.left
			}
			time.Sleep(time.Duration(i%2) * time.Millisecond)
			if n := inside.Load(); n != 0 || g.TryEnter() {
				t.Errorf("%d are inside the closed gate, or one more gets in", n)
			}
			g.open()
			time.Sleep(time.Duration(i%3) * time.Millisecond)
		}
		all.Wait()
	})
}
