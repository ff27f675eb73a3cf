//go:build !linux

package memlimit

import "golang.org/x/sys/unix"

// physical returns the bytes of memory of the machine; 0: not known.
func physical() int64 {
	bytes, _ := unix.SysctlUint64("hw.memsize") // macOS has it
	return int64(bytes)
}

// ulimit returns 0, because macOS does not enforce these limits.
func ulimit() int64 { return 0 }
