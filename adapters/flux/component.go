package flux

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/gstorm/gstorm"
)

// component adds a spout or bolt. n is an item of the section spouts or bolts.
func (b *builder) component(n *node, kind gstorm.Kind) {
	known := []string{"id", "builtin", "options", "className", "constructorArgs", "properties", "configMethods", "factory", "factoryArgs",
		"parallelism", "numTasks", "onHeapMemoryLoad", "offHeapMemoryLoad", "cpuLoad", "config"}
	if kind == gstorm.SpoutKind {
		known = append(known, "eventTime")
	} else {
		known = append(known, "writer")
	}
	keys := n.keys(b.report, fmt.Sprintf("a %s", kind), known...)
	if n.empty() {
		b.errorf(n.at, "a %s is empty", kind)
	}
	if n.kind != mapping {
		return
	}
	c := gstorm.Component{
		Kind: kind, At: n.at, ID: keys["id"].string(b.report, "id"),
		Class:       keys["className"].string(b.report, "className"),
		Parallelism: keys["parallelism"].int(b.report, "parallelism", 1),
		Tasks:       b.tasks(keys["numTasks"]),
	}
	b.implement(&c, keys)
	for _, load := range [][2]string{
		{"onHeapMemoryLoad", gstorm.TopologyTaskMemory},
		{"offHeapMemoryLoad", gstorm.TopologyTaskOffHeapMemory},
		{"cpuLoad", gstorm.TopologyTaskCPU},
	} {
		if value := keys[load[0]]; value.is(scalar, b.report, load[0]) && value.text != "-1" {
			set(&c, load[1], value.any())
		}
	}
	b.eventTime(&c, keys["eventTime"])
	if writer := keys["writer"]; writer.is(scalar, b.report, "writer") {
		set(&c, gstorm.Writes, writer.any())
	}
	if keys["config"].is(mapping, b.report, "config") {
		for _, e := range keys["config"].entries {
			set(&c, e.key, e.value.any())
		}
	}
	b.made.Components = append(b.made.Components, c)
}

// eventTime reads which field has the time of a spout's tuples, and by how many seconds they may be out of order.
func (b *builder) eventTime(c *gstorm.Component, n *node) {
	if !n.is(mapping, b.report, "eventTime") {
		return
	}
	keys := n.keys(b.report, "eventTime", "field", "lag", "format", "zone")
	if keys["field"].empty() {
		b.errorf(n.at, "%s: eventTime has no field, as in {field: at, lag: 5}", quoted(c))
		return
	}
	set(c, gstorm.TimeField, keys["field"].string(b.report, "the field of eventTime"))
	for name, key := range map[string]string{"lag": gstorm.TimeLag, "format": gstorm.TimeFormat, "zone": gstorm.TimeZone} {
		if value := keys[name]; !value.empty() {
			set(c, key, value.any())
		}
	}
}

// tasks reads the number of tasks. Flux's -1 is 0 here: as many as the parallelism.
func (b *builder) tasks(n *node) int {
	tasks := n.int(b.report, "numTasks", -1)
	if tasks == 0 {
		b.errorf(n.at, "numTasks is 0, it must be at least 1")
	}
	if tasks == -1 {
		tasks = 0
	}
	return tasks
}

func set(c *gstorm.Component, key string, value any) {
	if c.Config == nil {
		c.Config = gstorm.Config{}
	}
	c.Config[key] = value
}

// implement sets the implementation of c.
func (b *builder) implement(c *gstorm.Component, keys map[string]*node) {
	for _, key := range []string{"factory", "factoryArgs"} {
		if n := keys[key]; !n.empty() {
			b.errorf(n.at, "%s %q is made by a Java factory, which gstorm can't run", c.Kind, c.ID)
			b.foreign(c)
			return
		}
	}
	if n := keys["builtin"]; !n.empty() {
		b.named(c, keys)
		return
	}
	if n := keys["options"]; !n.empty() {
		b.errorf(n.at, "%s %q has options, which are for a builtin", c.Kind, c.ID)
	}
	class := findClass(c.Class)
	file, name, ofFile := strings.Cut(c.Class, ":")
	switch {
	case c.Class == "":
		b.errorf(c.At, "%s %q has no className and no builtin", c.Kind, c.ID)
		b.foreign(c)
	case ofFile && file != "" && name != "":
		c.Implementation = gstorm.Implementation{Type: gstorm.FileImplementation, File: file, Component: name}
		b.configure(c, keys["configMethods"])
	case class == nil:
		b.errorf(keys["className"].at, "%s %q: the Java class %s is not known here (known: %s, and FILE:NAME for a component of a file)", c.Kind, c.ID, c.Class, list(knownClasses(c.Kind)))
		b.foreign(c)
	case class.kind != c.Kind:
		b.errorf(keys["className"].at, "%s %q: %s is a %s", c.Kind, c.ID, c.Class, class.kind)
		b.foreign(c)
	case class.shell:
		b.shell(c, keys)
	default:
		b.builtin(c, class, keys)
	}
}

// foreign marks a component that can't run. The caller has reported why.
func (b *builder) foreign(c *gstorm.Component) {
	c.Implementation.Type = gstorm.FileImplementation
	b.unknown[c.ID] = true
}

// named makes c the built-in component that the key builtin names, with its options.
func (b *builder) named(c *gstorm.Component, keys map[string]*node) {
	c.Implementation = gstorm.Implementation{Type: gstorm.BuiltinImplementation, Name: keys["builtin"].string(b.report, "builtin")}
	if n := keys["options"]; n.is(mapping, b.report, "options") {
		c.Implementation.Options, _ = n.any().(map[string]any)
	}
	for _, key := range []string{"className", "constructorArgs", "properties", "configMethods"} {
		if n := keys[key]; !n.empty() {
			b.errorf(n.at, "%s %q has a %s, but a builtin has only options", c.Kind, c.ID, key)
		}
	}
}

// calls returns the options of the built-in drpc for Storm's DRPCSpout, whose argument is the name of the function.
func (b *builder) calls(c *gstorm.Component, arguments *node) map[string]any {
	names := b.words(arguments, "the constructorArgs of "+quoted(c), 0)
	if len(names) != 1 {
		b.errorf(c.At, "%s needs one of constructorArgs: the name of its function", quoted(c))
		b.foreign(c)
		return nil
	}
	timeout, set := b.made.Config[gstorm.TopologyMessageTimeout]
	if !set {
		timeout = 30 // Storm's
	}
	return map[string]any{"function": names[0], "return_info": "return-info", "timeout": timeout}
}

// builtin makes c the built-in component that replaces a class of Storm. Properties and methods are ignored with a warning, because in Storm
// they change nothing that a topology can see.
func (b *builder) builtin(c *gstorm.Component, of *class, keys map[string]*node) {
	c.Implementation = gstorm.Implementation{Type: gstorm.BuiltinImplementation, Name: cmp.Or(of.builtin, short(of.name))}
	if of.builtin == "drpc" {
		c.Implementation.Options = b.calls(c, keys["constructorArgs"])
	}
	c.Outputs = of.outputs
	for _, key := range []string{"properties", "configMethods"} {
		if n := keys[key]; !n.empty() {
			b.warnf(n.at, "%s %q: %s have no effect on the built-in %s", c.Kind, c.ID, key, short(of.name))
		}
	}
}
