//go:build unix && !linux

package procgroup

import (
	"os"
	"syscall"
)

// Attributes returns the attributes for a process that leads its own group. The system doesn't end the process when gstorm is
// killed: the process has to notice it itself, by the end of a pipe from gstorm.
func Attributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

// AwaitExit returns false: the system can't wait for the end of a child without reaping it.
func AwaitExit(int) bool { return false }

// hasExited returns known false: the system can't tell.
func hasExited(int) (exited, known bool) { return false, false }

// keepsNumber returns false, because the number is all that identifies a process here.
func keepsNumber(*os.Process) bool { return false }
