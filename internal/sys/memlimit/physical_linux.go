package memlimit

import (
	"fmt"
	"math"
	"os"
	"sync"

	"golang.org/x/sys/unix"
)

// physical returns the bytes of memory of the machine; 0: not known.
func physical() int64 {
	var info unix.Sysinfo_t
	if unix.Sysinfo(&info) != nil {
		return 0
	}
	return int64(info.Totalram) * int64(info.Unit)
}

// ulimit returns how many bytes the limits of ulimit -v and -d leave for the heap; 0: there are none. The runtime reserves many addresses that
// it does not use, so what the process has at the first call is deducted.
var ulimit = sync.OnceValue(func() (bytes int64) {
	var addresses, data, other int64
	if text, err := os.ReadFile("/proc/self/statm"); err == nil {
		_, _ = fmt.Sscan(string(text), &addresses, &other, &other, &other, &other, &data) // otherwise nothing is deducted
	}
	for resource, pages := range map[int]int64{unix.RLIMIT_AS: addresses, unix.RLIMIT_DATA: data} {
		var limit unix.Rlimit
		if unix.Getrlimit(resource, &limit) != nil || limit.Cur > math.MaxInt64 {
			continue
		}
		if left := max(int64(limit.Cur)-pages*int64(os.Getpagesize()), leastHeap); bytes == 0 || left < bytes {
			bytes = left
		}
	}
	return bytes
})

// leastHeap is what the runtime has reserved for the heap at its start.
const leastHeap = 64 << 20
