//go:build !linux

package rawpipe

import "syscall"

// takesRawCalls returns false, because only Linux has stable numbers for system calls.
func takesRawCalls(syscall.RawConn) bool { return false }

func rawRead(uintptr, []byte) (int, syscall.Errno) { return 0, syscall.ENOSYS }

func rawWrite(uintptr, []byte) (int, syscall.Errno) { return 0, syscall.ENOSYS }
