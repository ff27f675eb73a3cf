//go:build !linux

package main

import (
	"syscall"
	"time"
)

// watch only runs the command, because this system does not let a process adopt orphans.
func watch(command []string, _ time.Duration) error { return attached(command).Run() }

// quit sends a process SIGQUIT, at which Go programs print their stacks.
func quit(pid int) {
	_ = syscall.Kill(pid, syscall.SIGQUIT) // it may have ended
}
