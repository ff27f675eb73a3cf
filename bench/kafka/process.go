package main

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"syscall"
	"time"
)

// process is a program that runs until it is stopped.
type process struct {
	pid   int
	alive context.Context // ends when the program exits, with its output in the cause
	stop  func()          // ends the program and waits for it
}

func start(ctx context.Context, argv []string) (*process, error) {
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
	return &process{cmd.Process.Pid, alive, func() { end(nil); <-exited }}, nil
}
