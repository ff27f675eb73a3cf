//go:build !linux

package porttest

import (
	"errors"
	"net"
	"strconv"
)

// hold listens on the port of ::1, because on other systems sockets can't share a port, and the servers use 127.0.0.1.
func hold(port int) (release func(), err error) {
	text := strconv.Itoa(port)
	other, err := net.Listen("tcp", net.JoinHostPort("::1", text))
	if err != nil {
		return nil, err
	}
	free, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", text))
	if err != nil {
		return nil, errors.Join(err, other.Close())
	}
	return func() { _ = other.Close() }, free.Close()
}
