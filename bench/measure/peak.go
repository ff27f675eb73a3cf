package measure

import "time"

// WatchMemory samples the resident memory of some processes and their descendants ten times a second. stop must be called once, and returns
// the highest sum in MiB. Without /proc it is zero.
func WatchMemory(pids ...int) (stop func() float64) {
	result := make(chan float64)
	go func() {
		ticks := time.NewTicker(100 * time.Millisecond)
		defer ticks.Stop()
		var peak float64
		for {
			select {
			case result <- peak:
				return
			case <-ticks.C:
				var sum float64
				for _, pid := range pids {
					sum += Tree(pid).RSS
				}
				peak = max(peak, sum)
			}
		}
	}()
	return func() float64 { return <-result }
}
