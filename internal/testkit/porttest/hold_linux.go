package porttest

import (
	"os"
	"syscall"
)

// hold binds a socket to the port and never listens on it. It binds the port exclusively and then shares it with sockets that set
// SO_REUSEADDR, as those of servers do. Linux allows one of these to listen.
func hold(port int) (release func(), err error) {
	socket, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, os.NewSyscallError("socket", err)
	}
	err = syscall.Bind(socket, &syscall.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}})
	if err == nil {
		err = syscall.SetsockoptInt(socket, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1)
	}
	if err != nil {
		_ = syscall.Close(socket)
		return nil, os.NewSyscallError("bind", err)
	}
	return func() { _ = syscall.Close(socket) }, nil
}
