package process

import (
	"fmt"
	"math"

	"github.com/gstorm/gstorm/host/child"
)

// resources returns the limits of the task's processes. A worker reports once that it can't enforce them, and once for each
// component that it exceeds its memory.
func (c *Child) resources() child.Resources {
	declared := c.Component.Declared()
	return child.Resources{
		Memory: declared.Memory, CPU: declared.CPU, Enforce: c.Component.Enforced(c.Env.EnforceResources),
		Unenforced: func(err error) {
			c.WarnOnce("unenforced", 0, "a declared resource can't be enforced, so its use is only watched: "+err.Error())
		},
		Exceeded: func(pid int, used float64) {
			c.WarnOnce("memory of "+c.Component.ID, pid, fmt.Sprintf("component %q, task %d uses %.0f MB of memory, more than the %g MB that it declares: %s",
				c.Component.ID, c.ID, math.Ceil(used), declared.Memory, child.MemoryHint))
		},
	}
}
