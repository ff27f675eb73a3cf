package gstorm

import "github.com/gstorm/gstorm/internal/value/eventtime"

// time reports components with settings about time that cannot work.
func (v *validation) time() {
	tracked := true
	if n, set, err := v.t.Config.Int(TopologyAckerExecutors); err == nil && set && n == 0 {
		tracked = false
	}
	for i := range v.t.Components {
		c := &v.t.Components[i]
		if c.Kind == SpoutKind {
			v.eventTime(c)
			v.lookupTable(c)
		}
		told, _, err := c.Config.Bool(ToldTime)
		if told = told && err == nil && c.Kind == BoltKind; !told && !c.HasTimers() {
			continue
		}
		what := "windows"
		switch t := c.Implementation.Type; {
		case told && c.HasTimers():
			v.errorf(c.At, "bolt %q has the settings %s and %s: it can only have one of them", c.ID, ToldTime, Timers)
			continue
		case !told:
			what = "timers"
		case t != BuiltinImplementation && t != NativeImplementation:
			v.errorf(c.At, "bolt %q: %s is for bolts in Go; the setting %s gives other bolts their windows", c.ID, ToldTime, Windows)
			continue
		case t == NativeImplementation:
			what = "to be told the time"
		}
		if !tracked {
			v.errorf(c.At, "bolt %q is to have %s, which needs to know when tuples are handled: %s must not be 0", c.ID, what, TopologyAckerExecutors)
		}
		if v.leadsTo(c.ID, c.ID) {
			v.errorf(c.At, "bolt %q is to have %s, but gets tuples that come of its own: time would wait for itself", c.ID, what)
		}
	}
}

// eventTime reports a spout whose event time can't be read.
func (v *validation) eventTime(c *Component) {
	settings := v.t.Config.Merge(c.Config)
	field, _ := settings[TimeField].(string)
	format, _ := settings[TimeFormat].(string)
	zone, _ := settings[TimeZone].(string)
	r, err := eventtime.NewReader(field, format, zone)
	if err != nil {
		v.errorf(c.At, "spout %q: %v", c.ID, err)
		return
	}
	if _, own := c.Config[TimeField].(string); !own || len(c.Outputs) == 0 { // a setting of the topology need not fit all spouts
		return
	}
	for _, stream := range c.Outputs {
		if r.In(stream.Fields) {
			return
		}
	}
	v.errorf(c.At, "spout %q: the time of its tuples is to be in the field %q, which none of its streams has", c.ID, field)
}

// leadsTo reports whether tuples of a component reach another one, or itself through others.
func (v *validation) leadsTo(from, to string) bool {
	seen := map[string]bool{}
	for next := []string{to}; len(next) > 0; next = next[1:] {
		c := v.byID[next[0]]
		if c == nil {
			continue
		}
		for _, in := range c.Inputs {
			if in.From == from {
				return true
			}
			if !seen[in.From] {
				seen[in.From] = true
				next = append(next, in.From)
			}
		}
	}
	return false
}
