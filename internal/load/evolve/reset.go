package evolve

import (
	"slices"
)

// rewinding are the built-in spouts that would resume at their group's offsets if the checkpoint had none. They understand history.Reset.
var rewinding = []string{"kafka", "nats", "redis", "postgres", "s3"}

// rewinds reports whether the offsets of a stored part become history.Reset.
func (d *deciding) rewinds(o *part) bool {
	n, clears := d.next[o], d.clearing(ref{o.ID, ""})
	if n == nil || clears == nil || clears.verb != Reset || n.Kind != spoutKind || !n.Builtin {
		return false
	}
	return o.Class == n.Class && slices.Contains(rewinding, n.of.Implementation.Name)
}
