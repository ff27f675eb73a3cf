package memlimit

import "golang.org/x/sys/unix"

// physical returns the bytes of memory of the machine; 0: not known.
func physical() int64 {
	var info unix.Sysinfo_t
	if unix.Sysinfo(&info) != nil {
		return 0
	}
	return int64(info.Totalram) * int64(info.Unit)
}
