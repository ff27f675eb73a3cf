package gstorm

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"sort"
)

// DescriptionVersion is the version of the topology description that this package reads and writes. Its JSON Schema is
// spec/topology.schema.json.
const DescriptionVersion = 1

// Kind is the kind of a component: spout or bolt.
type Kind string

// The kinds of components.
const (
	SpoutKind Kind = "spout"
	BoltKind  Kind = "bolt"
)

// Topology describes a topology and where in which file each part is declared. Every front end produces it, and the rest of
// gstorm knows nothing else of a user's file. `gstorm describe` prints its JSON form.
type Topology struct {
	Version  int      `json:"gstorm"`
	Name     string   `json:"name"`
	Language string   `json:"language,omitempty"`
	File     string   `json:"file,omitempty"`
	Class    string   `json:"class,omitempty"`
	Classes  []string `json:"classes,omitempty"` // names of all topologies in the file, in order
	// Status is the initial status: active (the default), or inactive, in which spouts wait until they are activated.
	Status string `json:"status,omitempty"`
	// Driver is true if the process that describes the topology continues to run the user's code after submission (RedStorm's
	// on_submit).
	Driver     bool        `json:"driver,omitempty"`
	Config     Config      `json:"config,omitempty"`
	Components []Component `json:"components"`
	Queries    []Query     `json:"queries,omitempty"`
	Scripts    []Script    `json:"sql,omitempty"`
	// Functions are those in Go that SQL can call, by name.
	Functions map[string]SQLFunction `json:"-"`
	// FunctionConfigs are the settings of the bolts of Functions, by name.
	FunctionConfigs map[string]Config `json:"-"`
	// ErrorClasses are the Go errors that the setting ErrorRules names in any scope.
	ErrorClasses []error `json:"-"`
	// Steps are the calls of the flow API that a library has recorded. ReadTopology and Builder.Topology replace them by components.
	Steps []Step `json:"steps,omitempty"`
	// Tables are the steps of flows over tables. Package stream/sql replaces them by components.
	Tables []TableStep `json:"tables,omitempty"`
	// Problems are the mistakes that the front end has found, before Validate.
	Problems Problems `json:"problems,omitempty"`
	// StepCalls are the functions of the steps in Go that Tables has, by their keys.
	StepCalls map[string]flowCall `json:"-"`
	// TypeOrder has by component the names in its option types, as its description has ordered them.
	TypeOrder map[string]Fields `json:"-"`
}

// Query is a query over the streams of a topology. Before a topology is validated, package stream/sql makes built-in components of its queries.
//
// Deprecated: the first dialect is frozen. Use [Builder.SQL].
type Query struct {
	Text string   `json:"text"`
	At   Position `json:"at,omitzero"`
}

// Component is a spout or bolt of a topology.
type Component struct {
	ID    string `json:"id"`
	Kind  Kind   `json:"kind"`
	Class string `json:"class,omitempty"` // for people: the class or function of the component
	// Implementation says what runs a task of the component.
	Implementation Implementation    `json:"run"`
	Parallelism    int               `json:"parallelism"`
	Tasks          int               `json:"tasks,omitempty"` // 0: as many as Parallelism
	Config         Config            `json:"config,omitempty"`
	Outputs        map[string]Stream `json:"outputs,omitempty"`
	Inputs         []Input           `json:"inputs,omitempty"`
	At             Position          `json:"at,omitzero"`
	// Reads are the types in which a bolt wants fields of its inputs, whether or not their streams declare them.
	Reads Types `json:"reads,omitempty"`
	// Keys are the typed fields by which a built-in bolt keeps its state. gstorm sets them.
	Keys Fields `json:"keys,omitempty"`
	// Steps are the component's steps of a flow while the fields of its inputs are unknown. SettleBuiltins finds these fields.
	Steps []Step `json:"steps,omitempty"`
	// Fused are the steps that a task runs, once their fields are known.
	Fused []Step `json:"-"`
	// Code is a digest of the source text of a bolt's class or function; "": it is not known. gstorm sets it, and warns of an edit.
	Code string `json:"-"`
	// KeepsTypes says that a field keeps its type in a map after the component. It is set for what no release has accepted, because flows of
	// releases get such a field as a string.
	KeepsTypes bool `json:"-"`
}

// The types of Implementation.
const (
	FileImplementation    = "file"    // a component from a file, which the file's language loads
	ShellImplementation   = "shell"   // a command that speaks the multilang protocol
	BuiltinImplementation = "builtin" // a component that comes with gstorm, by name
	NativeImplementation  = "native"  // a Go value in this process; it has no JSON form
)

// Implementation says what runs a task of a component. Type decides which other fields are used.
type Implementation struct {
	Type    string            `json:"type"`
	Command []string          `json:"command,omitempty"` // shell: program and arguments, run without a shell
	Dir     string            `json:"dir,omitempty"`     // shell: working directory (Storm's resources directory)
	Env     map[string]string `json:"env,omitempty"`     // shell: added to gstorm's own environment (Storm's setEnv)
	Name    string            `json:"name,omitempty"`    // builtin
	Options map[string]any    `json:"options,omitempty"` // builtin: its options by name
	// file: the file and the component's name in it, if that is not the topology's own file. A component of the topology's own
	// file has neither; its name there is its ID.
	File      string `json:"file,omitempty"`
	Component string `json:"component,omitempty"`
	// NewSpout and NewBolt create the component of one task if Type is native. One of the two is set.
	NewSpout func() Spout `json:"-"`
	NewBolt  func() Bolt  `json:"-"`
	// Migrations are those of a native bolt, by the name of the state and the version that they read.
	Migrations map[string]map[int]Migration `json:"-"`
	// ErrorClasses are those of the topology that has declared a native bolt.
	ErrorClasses []error `json:"-"`
}

// Input is a subscription of a bolt.
type Input struct {
	From     string   `json:"from"`
	Stream   string   `json:"stream,omitempty"` // "": DefaultStream
	Grouping Grouping `json:"grouping"`
	Fields   Fields   `json:"fields,omitempty"`
	At       Position `json:"at,omitzero"`
	Chooser  Chooser  `json:"-"` // for the grouping custom; it has no JSON form
}

// StreamID returns the stream that the input subscribes to.
func (in Input) StreamID() string {
	if in.Stream == "" {
		return DefaultStream
	}
	return in.Stream
}

// TaskCount returns the number of the component's tasks, before any limit by configuration.
func (c *Component) TaskCount() int {
	if c.Tasks > 0 {
		return c.Tasks
	}
	return c.Parallelism
}

// GroupedBy returns the fields of the first input with the fields grouping; nil if there is none.
func (c *Component) GroupedBy() Fields {
	for _, in := range c.Inputs {
		if in.Grouping == FieldsGrouping {
			return in.Fields
		}
	}
	return nil
}

// ReadsStateOf returns the ID of the component whose state a bolt reads (Collector.Kept); "": it reads none. Both have the same number of tasks,
// and those with the same keys run in the same worker.
func (c *Component) ReadsStateOf() string {
	id, _ := c.Config[StateOf].(string)
	return id
}

// StreamIDs returns the names of the output streams, sorted.
func (c *Component) StreamIDs() []string {
	ids := make([]string, 0, len(c.Outputs))
	for id := range c.Outputs {
		ids = append(ids, id)
	}
	sort.Strings(ids)
	return ids
}

// Emits reports whether any of the component's streams has a field.
func (c *Component) Emits(field string) bool {
	for _, s := range c.Outputs {
		if s.Fields.Contains(field) {
			return true
		}
	}
	return false
}

// Component returns the component with an ID, or nil.
func (t *Topology) Component(id string) *Component {
	for i := range t.Components {
		if t.Components[i].ID == id {
			return &t.Components[i]
		}
	}
	return nil
}

// byID returns the components by their IDs. If several share one, it has the first.
func (t *Topology) byID() map[string]*Component {
	all := make(map[string]*Component, len(t.Components))
	for i := range t.Components {
		if c := &t.Components[i]; all[c.ID] == nil {
			all[c.ID] = c
		}
	}
	return all
}

// Lookup returns the component with an ID. The error for an unknown ID names the nearest one, or all of them.
func (t *Topology) Lookup(id string) (*Component, error) {
	if c := t.Component(id); c != nil {
		return c, nil
	}
	return nil, fmt.Errorf("the topology has no component %q%s", id, t.nearestComponent(id))
}

func (t *Topology) nearestComponent(id string) string {
	ids := make([]string, len(t.Components))
	for i, c := range t.Components {
		ids[i] = c.ID
	}
	if near := Nearest(id, ids); near != "" {
		return fmt.Sprintf(", did you mean %q?", near)
	}
	return fmt.Sprintf(" (components: %s)", orNone(ids))
}

// ReadTopology parses a topology description and makes components of its flows. Numbers in configurations keep their text. It fails
// if the text is no description or has a later version; Validate checks the content.
func ReadTopology(r io.Reader) (*Topology, error) {
	var text bytes.Buffer
	d := json.NewDecoder(io.TeeReader(r, &text))
	d.UseNumber()
	var t Topology
	if err := d.Decode(&t); err != nil {
		return nil, fmt.Errorf("read topology description: %w", err)
	}
	if t.Version != DescriptionVersion {
		return nil, fmt.Errorf("topology description has version %d, this gstorm reads version %d", t.Version, DescriptionVersion)
	}
	t.readTypeOrder(&text)
	if len(t.Steps) > 0 {
		t.planFlows()
	}
	return &t, nil
}
