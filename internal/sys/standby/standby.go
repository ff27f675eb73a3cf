// Package standby lets a guard process wait before the rest of its program is initialized. That takes 40 ms of CPU time, and most guards
// are never needed.
//
// Go initializes a package as soon as its imports are initialized, in the order of the paths. So this one must import next to nothing.
package standby

import (
	"io"
	"os"
	"os/signal"
	"syscall"
)

// Env is the environment variable with which a process waits for the end of its standard input. Meanwhile it ignores the signals that
// a terminal or service manager sends to all processes.
const Env = "GSTORM_GUARD_STANDBY"

// mostInput is the number of bytes after which the program starts although its input has not ended.
const mostInput = 64 << 10

// Input is what was read from the standard input while the process waited.
var Input []byte

func init() {
	if os.Getenv(Env) == "" {
		return
	}
	IgnoreSignals()
	Input, _ = io.ReadAll(io.LimitReader(os.Stdin, mostInput)) // the next read gets the error again
}

// IgnoreSignals ignores the signals that a terminal or service manager sends to all processes.
func IgnoreSignals() { signal.Ignore(syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP) }
