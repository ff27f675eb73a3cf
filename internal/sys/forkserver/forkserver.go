//go:build unix

// Package forkserver is the client of a process that forks children on request. spec/preload.md has the protocol.
package forkserver

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"
	"time"
)

// Variable is the environment variable that tells a server the descriptor of its socket.
const Variable = "GSTORM_PRELOAD_FD"

// Server is the connection to a fork server. It is safe for concurrent use.
type Server struct{ conn *net.UnixConn }

// Open returns a connection and its other end, which the caller passes to the server's process and then closes.
func Open() (*Server, *os.File, error) {
	conn, theirs, err := pair()
	if err != nil {
		return nil, nil, err
	}
	return &Server{conn}, theirs, nil
}

// Close asks the server to exit once its children have ended. It does nothing for nil, or a second time.
func (s *Server) Close() {
	if s != nil {
		_ = s.conn.Close()
	}
}

// Request describes a child.
type Request struct {
	Component string            `json:"component"`
	Env       map[string]string `json:"env"` // added to the server's
}

// Child is a forked process, which leads its own process group. The caller must call Wait.
type Child struct {
	PID int
	// Last is set if the server forks no more children, because its loading has failed. The child reports the error.
	Last bool

	conn  *net.UnixConn
	lines *bufio.Reader
}

// Fork has the server fork a child with files as its first descriptors. It waits while the server is loading. An error means that
// ctx or the server has ended.
func (s *Server) Fork(ctx context.Context, r Request, files []*os.File) (*Child, error) {
	conn, theirs, err := pair()
	if err != nil {
		return nil, err
	}
	fds := []int{int(theirs.Fd())}
	for _, f := range files {
		fds = append(fds, int(f.Fd())) // Fd also makes the descriptor blocking, as a started process would get it
	}
	_, _, err = s.conn.WriteMsgUnix([]byte{'f'}, syscall.UnixRights(fds...), nil)
	_ = theirs.Close()
	c := &Child{conn: conn, lines: bufio.NewReader(conn)}
	if err == nil {
		err = c.request(ctx, r)
	}
	if err != nil {
		_ = conn.Close()
		return nil, fmt.Errorf("fork: %w", err)
	}
	return c, nil
}

func (c *Child) request(ctx context.Context, r Request) error {
	stop := context.AfterFunc(ctx, func() { _ = c.conn.SetDeadline(time.Unix(1, 0)) })
	var answer struct {
		PID  int
		Last bool
	}
	err := json.NewEncoder(c.conn).Encode(r)
	if err == nil {
		err = c.receive(&answer)
	}
	switch {
	case !stop():
		return context.Cause(ctx)
	case err == nil && answer.PID <= 1: // kill(2) would take it for many processes
		return errors.New("the answer has no pid")
	}
	c.PID, c.Last = answer.PID, answer.Last
	return err
}

// Wait waits until the server has reaped the child, and returns its exit code or the signal that ended it. An error means that the
// server has ended first; the child may still run.
func (c *Child) Wait() (code int, signal syscall.Signal, err error) {
	defer func() { _ = c.conn.Close() }()
	var end struct{ Code, Signal int }
	if err := c.receive(&end); err != nil {
		return 0, 0, fmt.Errorf("wait for process %d: %w", c.PID, err)
	}
	return end.Code, syscall.Signal(end.Signal), nil
}

func (c *Child) receive(answer any) error {
	line, err := c.lines.ReadBytes('\n')
	if err != nil {
		return err
	}
	return json.Unmarshal(line, answer)
}

// pair returns two connected sockets, which other processes do not inherit.
func pair() (*net.UnixConn, *os.File, error) {
	syscall.ForkLock.RLock() // macOS has no SOCK_CLOEXEC
	fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err == nil {
		syscall.CloseOnExec(fds[0])
		syscall.CloseOnExec(fds[1])
	}
	syscall.ForkLock.RUnlock()
	if err != nil {
		return nil, nil, fmt.Errorf("open socket: %w", err)
	}
	ours, theirs := os.NewFile(uintptr(fds[0]), "fork server"), os.NewFile(uintptr(fds[1]), "fork server")
	defer func() { _ = ours.Close() }()
	conn, err := net.FileConn(ours)
	if err != nil {
		_ = theirs.Close()
		return nil, nil, fmt.Errorf("open socket: %w", err)
	}
	return conn.(*net.UnixConn), theirs, nil
}
