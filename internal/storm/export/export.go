// Package export makes a jar for Apache Storm of a topology that was loaded. It has the user's files, the libraries of their languages, the program
// that runs each component (package node), and the topology three times: in Thrift, for Storm; as a Flux file, for people and `gstorm run`; and as
// a list of commands, for the program.
package export

import (
	"bytes"
	"debug/elf"
	"encoding/json"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/load/paths"
	"github.com/gstorm/gstorm/internal/storm/bridge"
	"github.com/gstorm/gstorm/internal/storm/nimbus"
	"github.com/gstorm/gstorm/internal/storm/node"
)

// Options are a loaded topology and its files.
type Options struct {
	Topology *gstorm.Topology
	Root     string             // the folder whose files are in Bundle
	Bundle   []byte             // packed by package blob
	Earlier  string             // the name in Bundle of the jar of an earlier export, which is left out; "": none
	Commands map[string]Command // by component; built-in components have none
	// Libraries are gstorm's libraries of the languages that are used.
	Libraries []Library
	// Program reads the file of a program for the cluster's machines that runs components: see package node.
	Program func() ([]byte, error)
	// Builtins says which options are paths.
	Builtins paths.Definitions
	// Tells reports whether a component is a built-in gstorm.Teller.
	Tells func(c *gstorm.Component) bool
	// Outlines says which built-in bolts have state.
	Outlines gstorm.Builtins
	// Compiled is the name in Bundle of the program that has the topology's own components, if that is in Go.
	Compiled string
}

// Command is how this machine would start a component.
type Command struct {
	Argv []string
	Dir  string
	Env  map[string]string
}

// Library is a library of a language.
type Library struct {
	Name  string // of its folder
	Dir   string // where Commands have it
	Files fs.FS
}

// Jar is an exported topology.
type Jar struct {
	Name     string
	Conf     []byte // JSON
	Topology nimbus.Struct
	Bytes    []byte // the file
	Inactive bool   // the spouts wait until they are activated, which the file can't say
}

// shell is the command by which Storm starts every component, with one argument. Storm's Thrift has no more room, and what Storm unpacks can't be
// executed.
const shell = "sh"

// script returns the name of the script that starts a component.
func script(id string) string { return "gstorm/task-" + url.PathEscape(id) }

// withoutNetChanges returns a topology whose queries emit each change, because net changes need checkpoints and ticks below a second.
func withoutNetChanges(t *gstorm.Topology) *gstorm.Topology {
	copied := *t
	copied.Components = slices.Clone(t.Components)
	for i := range copied.Components {
		if c := &copied.Components[i]; c.Config[gstorm.NetChanges] == true {
			c.Config = c.Config.Merge(gstorm.Config{gstorm.NetChanges: false, gstorm.TopologyTickFreq: 1})
		}
	}
	return &copied
}

// Make makes the jar. It also returns warnings. If the topology can't run on Storm, the error is a gstorm.Problems.
func Make(o Options) (*Jar, gstorm.Problems, error) {
	o.Topology = withoutNetChanges(o.Topology)
	e := exporter{Options: o, components: map[string]node.Component{}, added: map[string]string{}}
	e.check()
	if err := e.wire(); err != nil {
		return nil, nil, err
	}
	for i := range e.Topology.Components {
		e.component(&e.Topology.Components[i])
	}
	if len(e.problems.Errors()) > 0 {
		return nil, nil, e.problems
	}
	if err := e.readPrograms(); err != nil {
		return nil, nil, err
	}
	conf, err := json.MarshalIndent(e.conf(), "", "  ")
	if err != nil {
		return nil, nil, err
	}
	j := &Jar{Name: o.Topology.Name, Conf: conf, Topology: e.thrift(), Inactive: o.Topology.Status == "inactive"}
	if j.Bytes, err = e.pack(j); err != nil {
		return nil, nil, err
	}
	return j, e.problems, nil
}

type exporter struct {
	Options
	problems   gstorm.Problems
	components map[string]node.Component
	added      map[string]string // files of this machine beside those of Bundle, by their names in the jar
	wiring     wiring
	program    []byte // what Options.Program has returned; nil: no component needs it
	exact      bool   // the streams have bridge.ExactField
}

// readPrograms reads the programs that have a bridge in them. Those of an earlier version don't know bridge.ExactField, and have no other way to
// say so than that they lack its name.
func (e *exporter) readPrograms() (err error) {
	if len(e.components) > 0 {
		if e.program, err = e.Program(); err != nil {
			return err
		}
	}
	knows := func(program []byte) bool { return bytes.Contains(program, []byte(bridge.ExactField)) }
	shared, own := knows(e.program), map[string]bool{}
	e.exact = true
	for i := range e.Topology.Components {
		c, exact := &e.Topology.Components[i], shared
		if _, listed := e.components[c.ID]; !listed {
			file := e.Commands[c.ID].Argv[0]
			if _, seen := own[file]; !seen {
				program, err := os.ReadFile(file)
				if err != nil {
					return err
				}
				own[file] = knows(program)
			}
			exact = own[file]
		}
		if !exact {
			e.warnf(c.At, "%s %q is run by a program of an earlier gstorm, so Storm changes the numbers in all tuples, such as 10.50 to 10.5: build the program with this version", c.Kind, c.ID)
			e.exact = false
			return nil
		}
	}
	return nil
}

// component notes how the program starts a component.
func (e *exporter) component(c *gstorm.Component) {
	n := node.Component{Kind: c.Kind, Config: c.Config}
	switch impl := &c.Implementation; impl.Type {
	case gstorm.BuiltinImplementation:
		n.Builtin, n.Options, n.Operator = impl.Name, e.movedOptions(c), e.wiring.specs[c.ID]
		for _, in := range c.Inputs {
			n.Inputs = append(n.Inputs, gstorm.Input{From: in.From, Stream: in.Stream, Grouping: in.Grouping, Fields: in.Fields})
		}
	case gstorm.ShellImplementation:
		command := e.Commands[c.ID]
		dir, err := filepath.Abs(command.Dir)
		if err == nil {
			n.Dir, err = e.inside(dir)
		}
		if err != nil {
			e.errorf(c.At, "%s %q runs in %s, which is outside of %s, the directory that Storm gets", c.Kind, c.ID, dir, e.Root)
		}
		n.Command, n.Env, n.Storm = command.Argv, command.Env, true
		n.MessagePack = e.packs(c)
	default:
		if e.Compiled != "" && impl.File == "" {
			return // its program is started by itself
		}
		command := e.Commands[c.ID]
		if command.Env["GSTORM_COMPONENT"] != "" { // it is in Go
			if !Linux(command.Argv[0]) {
				e.errorf(c.At, "%s %q is in Go, and was compiled for this machine, while Storm's nodes run Linux: run this command on Linux, for example in a container", c.Kind, c.ID)
			}
			e.added[programName(command.Argv[0])] = command.Argv[0]
			return
		}
		n.Command, n.Env = e.interpreted(command.Argv), command.Env
	}
	e.components[c.ID] = n
}

// programName returns the name in the jar of a program of this machine, whose own name has its checksum.
func programName(file string) string { return "gstorm/go/" + filepath.Base(file) }

// Linux reports whether a file is a program for Linux.
func Linux(file string) bool {
	program, err := elf.Open(file)
	if err != nil {
		return false
	}
	return program.Close() == nil
}

// packs reports whether a component that is a command speaks MessagePack.
func (e *exporter) packs(c *gstorm.Component) bool {
	encoding, err := e.Topology.Config.Merge(c.Config).Serializer()
	return err == nil && encoding == gstorm.MessagePackSerializer
}

// interpreted returns a command of this machine as it is on Storm's, where it runs in the folder of the files.
func (e *exporter) interpreted(argv []string) []string {
	command := slices.Clone(argv)
	for i, arg := range argv {
		switch {
		case arg == "--": // the topology's own arguments follow
			return command
		case i > 0:
			command[i] = e.moved(arg)
		case strings.HasPrefix(filepath.Base(arg), "python"):
			command[i] = "python3"
		default:
			command[i] = filepath.Base(arg)
		}
	}
	return command
}

// moved returns an argument that names a file as it is in the jar.
func (e *exporter) moved(arg string) string {
	for _, l := range e.Libraries {
		if rest, inside := strings.CutPrefix(arg, l.Dir+string(filepath.Separator)); inside {
			return "gstorm/" + l.Name + "/" + filepath.ToSlash(rest)
		}
	}
	if strings.HasPrefix(arg, "-") || filepath.Ext(arg) == "" {
		return arg
	}
	if _, err := os.Stat(arg); err != nil { // such as the ID of a component
		return arg
	}
	if file, err := filepath.Abs(arg); err == nil {
		if name, err := e.inside(file); err == nil {
			return name
		}
	}
	return arg
}

// inside returns the name of a file in the root.
func (e *exporter) inside(file string) (string, error) {
	root, err := filepath.Abs(e.Root)
	if err != nil {
		return "", err
	}
	name, err := filepath.Rel(root, file)
	if err == nil && !filepath.IsLocal(name) {
		err = fs.ErrNotExist
	}
	return filepath.ToSlash(name), err
}

// conf returns the topology's configuration for Storm.
func (e *exporter) conf() gstorm.Config {
	conf := gstorm.Config(maps.Clone(e.Topology.Config))
	if conf == nil {
		conf = gstorm.Config{}
	}
	conf[gstorm.TopologyName] = e.Topology.Name
	delete(conf, gstorm.Spouts) // these two have had their effect
	delete(conf, gstorm.First)
	delete(conf, gstorm.TopologySerializer) // between Storm and the program it is JSON
	// Lists and objects in tuples are of these classes, which workers can only exchange if they are registered.
	classes, _ := conf["topology.kryo.register"].([]any)
	for _, class := range []string{"JSONObject", "JSONArray"} {
		classes = append(classes, "org.apache.storm.shade.net.minidev.json."+class)
	}
	conf["topology.kryo.register"] = append(classes, "java.math.BigDecimal") // of numbers with many digits
	conf["topology.skip.missing.kryo.registrations"] = true                  // other versions of Storm have other classes
	return conf
}

// inputs returns the inputs of a component as Storm has them, with those by which it learns of the end. Of two for the same stream the later
// one counts.
func (e *exporter) inputs(c *gstorm.Component) []gstorm.Input {
	var all []gstorm.Input
	for _, in := range c.Inputs {
		same := func(other gstorm.Input) bool { return other.From == in.From && other.StreamID() == in.StreamID() }
		all = append(slices.DeleteFunc(all, same), in)
	}
	seen := map[string]bool{}
	for _, in := range slices.Clone(all) {
		if !seen[in.From] {
			seen[in.From] = true
			all = append(all, gstorm.Input{From: in.From, Stream: bridge.EndStream, Grouping: gstorm.All})
		}
	}
	return append(all, e.wiring.inputs[c.ID]...)
}

// outputs returns the streams of a component as Storm has them, with the one for the end if there is a consumer.
func (e *exporter) outputs(c *gstorm.Component) map[string]gstorm.Stream {
	all := map[string]gstorm.Stream{}
	for id, stream := range c.Outputs {
		if e.wiring.timed {
			stream.Fields = append(slices.Clip(stream.Fields), bridge.TimeField)
		}
		if e.exact {
			stream.Fields = append(slices.Clip(stream.Fields), bridge.ExactField)
		}
		all[id] = stream
	}
	maps.Copy(all, e.wiring.outputs[c.ID])
	for i := range e.Topology.Components {
		if slices.ContainsFunc(e.Topology.Components[i].Inputs, func(in gstorm.Input) bool { return in.From == c.ID }) {
			all[bridge.EndStream] = gstorm.Stream{Fields: gstorm.Fields{bridge.EndField}}
		}
	}
	return all
}
