//go:build !linux

package main

import "time"

// watch only runs the command, because this system does not let a process adopt orphans.
func watch(command []string, _, _ time.Duration) error { return attached(command).Run() }
