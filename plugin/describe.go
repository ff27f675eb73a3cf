package plugin

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm"
)

// request says what gstorm wants to know or run, from variables that the adapter sets.
type request struct {
	file       string   // file name as the user wrote it
	class      string   // name of the topology; "": the last one
	components []string // components to describe instead of a topology
	component  string   // component of the task to run
}

func requestFromEnv() request {
	r := request{file: os.Getenv("GSTORM_FILE"), class: os.Getenv("GSTORM_CLASS"), component: os.Getenv("GSTORM_COMPONENT")}
	if list := os.Getenv("GSTORM_COMPONENTS"); list != "" {
		r.components = strings.Split(list, "\n")
	}
	return r
}

// controlMessage is the message that a describing process writes to its control channel.
type controlMessage struct {
	Topology *gstorm.Topology `json:"topology,omitempty"`
	Problems gstorm.Problems  `json:"problems,omitempty"`
}

// describe writes the description and waits until gstorm closes the channel. It returns the exit code.
func describe(topologies []*gstorm.Topology) int {
	out, err := strconv.Atoi(os.Getenv("GSTORM_CONTROL_OUT"))
	in, err2 := strconv.Atoi(os.Getenv("GSTORM_CONTROL_IN"))
	if err != nil || err2 != nil {
		fmt.Fprintln(os.Stderr, "gstorm: the control channel for the description is missing")
		return 2
	}
	var m controlMessage
	code := 0
	if m.Topology, m.Problems = requestFromEnv().description(topologies); len(m.Problems) > 0 {
		m.Topology, code = nil, 2
	}
	text, err := json.Marshal(m)
	if err != nil { // a value in a configuration has no JSON form
		code = 2
		text, _ = json.Marshal(controlMessage{Problems: requestFromEnv().problem("the topology has no JSON form: " + err.Error())}) // strings can always be encoded
	}
	if _, err := os.NewFile(uintptr(out), "control").Write(append(text, '\n')); err != nil {
		return 1 // gstorm no longer reads
	}
	_, _ = io.Copy(io.Discard, os.NewFile(uintptr(in), "control")) // ends with the channel or an error
	return code
}

// description returns the requested topology, or a topology with the requested components.
func (r request) description(topologies []*gstorm.Topology) (*gstorm.Topology, gstorm.Problems) {
	t, problems := r.topology(topologies)
	if problems != nil {
		return nil, problems
	}
	d := *t
	d.Language, d.File, d.Class = "go", r.file, t.Name
	d.Classes = nil
	for _, t := range topologies {
		d.Classes = append(d.Classes, t.Name)
	}
	if r.components != nil {
		d.Components, d.Scripts, d.Tables = nil, nil, nil
		for _, id := range r.components {
			c := find(topologies, t, id)
			if c == nil {
				return nil, r.problem(fmt.Sprintf("there is no component %q in %s", id, r.file))
			}
			d.Components = append(d.Components, *c)
		}
	}
	d.Components = slices.Clone(d.Components)
	d.Problems, d.Scripts = slices.Clone(d.Problems), slices.Clone(d.Scripts)
	for i := range d.Scripts {
		d.Scripts[i].At = r.position(d.Scripts[i].At)
	}
	d.Tables = slices.Clone(d.Tables)
	for i := range d.Tables {
		d.Tables[i].At = r.position(d.Tables[i].At)
	}
	for i := range d.Components {
		c := &d.Components[i]
		if impl := c.Implementation; impl.Type == gstorm.NativeImplementation && impl.NewSpout == nil && impl.NewBolt == nil {
			d.Problems = append(d.Problems, gstorm.Problem{
				Severity: gstorm.Error, Message: fmt.Sprintf("%s %q has no Go function that creates it", c.Kind, c.ID), At: r.position(c.At),
			})
		}
		r.describe(c)
	}
	return &d, nil
}

// describe replaces the Go code of a component by a reference that other processes can use.
func (r request) describe(c *gstorm.Component) {
	if c.Implementation.Type == gstorm.NativeImplementation {
		c.Implementation = gstorm.Implementation{Type: gstorm.FileImplementation}
	}
	c.At = r.position(c.At)
	c.Inputs, c.Steps = slices.Clone(c.Inputs), slices.Concat(c.Steps, c.Fused) // gstorm passes types through the steps
	for i := range c.Steps {
		c.Steps[i].At = r.position(c.Steps[i].At)
	}
	for i := range c.Inputs {
		c.Inputs[i].At = r.position(c.Inputs[i].At)
	}
}

// position returns a position with the file name as the user wrote it, or that of a file beside it.
func (r request) position(at gstorm.Position) gstorm.Position {
	if at.File == "" {
		return at
	}
	dir := r.file
	if strings.HasSuffix(r.file, ".go") {
		dir = filepath.Dir(r.file)
	} else if info, err := os.Stat(r.file); err != nil || !info.IsDir() {
		return at // the file is a compiled program
	}
	at.File = filepath.Join(dir, at.File)
	return at
}

// topology returns the requested topology.
func (r request) topology(topologies []*gstorm.Topology) (*gstorm.Topology, gstorm.Problems) {
	if len(topologies) == 0 {
		return nil, r.problem(fmt.Sprintf("there is no topology in %s: plugin.Main was called without one", r.file))
	}
	if r.class == "" {
		return topologies[len(topologies)-1], nil
	}
	var names []string
	for _, t := range topologies {
		if t.Name == r.class {
			return t, nil
		}
		names = append(names, t.Name)
	}
	return nil, r.problem(fmt.Sprintf("there is no topology %s in %s; it has %s", r.class, r.file, strings.Join(names, ", ")))
}

// find searches for a component in a topology, and then in the others.
func find(topologies []*gstorm.Topology, first *gstorm.Topology, id string) *gstorm.Component {
	for _, t := range append([]*gstorm.Topology{first}, topologies...) {
		if c := cmp.Or(t.Component(id), t.FunctionBolt(id)); c != nil {
			return c
		}
	}
	return nil
}

func (r request) problem(message string) gstorm.Problems {
	return gstorm.Problems{{Severity: gstorm.Error, Message: message, At: gstorm.Position{File: r.file}}}
}
