// Package process builds and starts the programs of benchmarks.
package process

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// Process is a program that runs until it is stopped.
type Process struct {
	PID   int
	Alive context.Context // ends when the program exits, with its output in the cause
	Stop  func()          // ends the program and waits for it
}

// Start starts a program, which gets SIGTERM when ctx ends.
func Start(ctx context.Context, argv []string) (*Process, error) {
	alive, end := context.WithCancelCause(ctx)
	cmd := exec.CommandContext(alive, argv[0], argv[1:]...)
	var output bytes.Buffer
	cmd.Stdout, cmd.Stderr = &output, &output
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGTERM) }, 10*time.Second
	if err := cmd.Start(); err != nil {
		end(err)
		return nil, err
	}
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		_ = cmd.Wait() // ProcessState has the status
		end(fmt.Errorf("%s has ended with %v: %s", argv[0], cmd.ProcessState, bytes.TrimSpace(output.Bytes())))
	}()
	return &Process{cmd.Process.Pid, alive, func() { end(nil); <-exited }}, nil
}

// FreeAddresses returns different addresses on the loopback interface on which nothing listens.
func FreeAddresses(n int) (addresses []string, err error) {
	for range n {
		listener, failed := net.Listen("tcp", "127.0.0.1:0")
		if failed != nil {
			return nil, failed
		}
		defer func() { err = errors.Join(err, listener.Close()) }()
		addresses = append(addresses, listener.Addr().String())
	}
	return addresses, nil
}

// Output runs a command in a directory and returns what it prints. The error has its stderr.
func Output(ctx context.Context, directory, program string, arguments ...string) (string, error) {
	cmd := exec.CommandContext(ctx, program, arguments...)
	var stderr bytes.Buffer
	cmd.Dir, cmd.Stderr = directory, &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", program, err, bytes.TrimSpace(stderr.Bytes()))
	}
	return strings.TrimSpace(string(out)), nil
}

// Gstorm returns the absolute path of a given program. For "" it compiles gstorm into a directory, as `make release` does. The working
// directory must then be the root of the repository.
func Gstorm(ctx context.Context, given, directory string) (string, error) {
	if given != "" {
		return filepath.Abs(given)
	}
	program := filepath.Join(directory, "gstorm")
	if _, err := Output(ctx, ".", "scripts/go", "build", "-trimpath", "-pgo", "cmd/gstorm/release.pgo", "-o", program, "./cmd/gstorm"); err != nil {
		return "", err
	}
	return filepath.Abs(program)
}
