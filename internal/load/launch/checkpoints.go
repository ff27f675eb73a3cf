package launch

import (
	"slices"

	"github.com/gstorm/gstorm"
)

// EnableCheckpoints sets gstorm.CommitEvery in a topology for a cluster if a built-in bolt holds data, such as open windows. Its
// tuples are acked, so without checkpoints they would be lost with a worker. It also does so for autoscaling. The setting is part of the submitted description, so
// that agents and workers of all versions agree on it.
func EnableCheckpoints(t *gstorm.Topology, builtins gstorm.Builtins) {
	if t.Config[gstorm.CommitEvery] != nil || slices.ContainsFunc(t.Components, func(c gstorm.Component) bool { return c.KeepsState() }) {
		return
	}
	enabled := t.Config.Merge(gstorm.Config{gstorm.CommitEvery: gstorm.Config{}.WithDefaults()[gstorm.CommitEvery]})
	for i := range t.Components {
		c := &t.Components[i]
		if t.Config[gstorm.AutoscaleMax] != nil || c.Config[gstorm.AutoscaleMax] != nil { // each step restarts the spouts
			t.Config = enabled
			return
		}
		if c.Kind != gstorm.BoltKind || c.Implementation.Type != gstorm.BuiltinImplementation {
			continue
		}
		if outline, _ := builtins(c.Kind, &c.Implementation, nil); outline.Keeps != nil { // validation reports the error
			t.Config = enabled
			return
		}
	}
}
