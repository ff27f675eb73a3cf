package rawpipe

import (
	"syscall"
	"unsafe"
)

// takesRawCalls reports whether the descriptor is non-blocking. A raw call that blocks would stop the garbage collector.
func takesRawCalls(conn syscall.RawConn) (nonBlocking bool) {
	err := conn.Control(func(fd uintptr) {
		flags, _, errno := syscall.RawSyscall(syscall.SYS_FCNTL, fd, syscall.F_GETFL, 0)
		nonBlocking = errno == 0 && flags&syscall.O_NONBLOCK != 0
	})
	return err == nil && nonBlocking
}

func rawRead(fd uintptr, b []byte) (int, syscall.Errno) { return rawCall(syscall.SYS_READ, fd, b) }

func rawWrite(fd uintptr, b []byte) (int, syscall.Errno) { return rawCall(syscall.SYS_WRITE, fd, b) }

func rawCall(number, fd uintptr, b []byte) (int, syscall.Errno) {
	n, _, errno := syscall.RawSyscall(number, fd, uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)))
	if errno != 0 {
		return 0, errno
	}
	return int(n), 0
}
