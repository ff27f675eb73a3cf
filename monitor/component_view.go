package monitor

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/monitor/internal/diagnose"
	"github.com/gstorm/gstorm/monitor/internal/output"
)

// Operator is an operator of a query, or a step of a flow.
type Operator = output.Operator

// ComponentView is a component in the document of its topology.
type ComponentView struct {
	ID         string                `json:"id"`
	Kind       string                `json:"kind"`
	Tasks      int                   `json:"tasks"`
	Stage      int                   `json:"stage"`
	Command    string                `json:"command"` // the command, class or built-in component
	File       string                `json:"file"`
	Line       int                   `json:"line"`
	Rates      Rates                 `json:"rates"`
	Capacity   float64               `json:"capacity"`      // which part of the time it was busy itself, without Held; that of its busiest task
	Held       float64               `json:"held"`          // which part of the time it had to wait for others; the highest of its tasks
	Limited    float64               `json:"limited"`       // which part of the time a spout was not asked for tuples, because of topology.max.spout.pending
	Stuck      float64               `json:"stuck_seconds"` // how long a process has been in one call; 0: less than 5 s
	Queue      uint64                `json:"queue"`         // tuples that wait for it, also in the pipes to its processes
	QueueLimit uint64                `json:"queue_limit"`
	InFlight   uint64                `json:"in_flight"`
	Latency    stats.Latency         `json:"latency_ms"`
	Parts      *LatencyParts         `json:"latency_parts"`
	CPU        float64               `json:"cpu"` // cores
	Memory     uint64                `json:"memory_bytes"`
	Restarts   uint64                `json:"restarts"`
	Errors     uint64                `json:"errors"`
	Lost       uint64                `json:"lost"`
	LastError  *stats.ComponentError `json:"last_error"`
	Totals     Totals                `json:"totals"`
	Windows    []Window              `json:"windows"`
	Time       *TimeView             `json:"time"` // null: the component is not told the event time
	// Operators lists each after its inputs. Only the document of the component has their samples.
	Operators []Operator `json:"operators,omitempty"`
	// Unknown is true if all its workers are on nodes that do not answer, so that its rates and gauges mean nothing.
	Unknown bool `json:"unknown"`

	average float64 // mean capacity of its tasks
	busiest int     // the task with the highest capacity

	arriving   float64         // tuples per second that its sources emit to it
	stuckTask  int             // the task that Stuck is about
	queued     uint64          // tuples in the queues of its tasks, which have the QueueLimit
	lostReason string          // why something was lost first
	declared   gstorm.Position // where the topology has the component
	planned    *plan.Component // nil: it is not known
	capacities map[int]float64 // by task
}

// examined returns the component for package diagnose.
func (c *ComponentView) examined() *diagnose.Component {
	return &diagnose.Component{ID: c.ID, Tasks: c.Tasks, Plan: c.planned, Emitted: c.Rates.Emitted, Held: c.Held, Limited: c.Limited, Busy: c.average}
}

// ComponentDetail is the document of a component. Its tasks and errors replace their numbers in the ComponentView.
type ComponentDetail struct {
	ComponentView
	Role      string                 `json:"role"` // of the client
	TaskViews []TaskView             `json:"tasks"`
	Inputs    []InputView            `json:"inputs"`
	Outputs   []OutputView           `json:"outputs"`
	AllErrors []stats.ComponentError `json:"errors"`
	Parallel  int                    `json:"task_count"`
	ErrorSum  uint64                 `json:"error_count"`
	Earlier   Totals                 `json:"earlier"` // counts of tasks that no longer exist; with those of the tasks they add up to the totals
	Actions   []string               `json:"actions"` // that can be done to the component
	End       *End                   `json:"end,omitempty"`
	Uptime    float64                `json:"uptime_seconds"`  // of the topology
	Advice    []Advice               `json:"advice"`          // about the component
	Query     []string               `json:"query,omitempty"` // of standard SQL: the views that it reads, and its statement
}

// TaskView is a task. Its counts continue when its worker is started anew.
type TaskView struct {
	stats.Task
	Rates    Rates   `json:"rates"`
	Capacity float64 `json:"capacity"`
	Held     float64 `json:"held"`
	CPU      float64 `json:"cpu"`

	Parts   *LatencyParts `json:"latency_parts"`
	Windows []Window      `json:"windows"`
}

// InputView is an input of a component.
type InputView struct {
	Source   string  `json:"source"`
	Stream   string  `json:"stream"`
	Grouping string  `json:"grouping"`
	Rate     float64 `json:"rate"`
	Executed uint64  `json:"executed"`
	Acked    uint64  `json:"acked"`
	Failed   uint64  `json:"failed"`
}

// OutputView is an output stream of a component.
type OutputView struct {
	Stream      string   `json:"stream"`
	Fields      []string `json:"fields"`
	Rate        float64  `json:"rate"`
	Emitted     uint64   `json:"emitted"`
	Transferred uint64   `json:"transferred"`
	To          []string `json:"to"`
	// Types are the declared and the inferred types of fields.
	Types map[string]string `json:"types,omitempty"`
	// Table is set if rows replace earlier ones. Key has the fields that identify a row, if they are known.
	Table bool     `json:"table,omitempty"`
	Key   []string `json:"key,omitempty"`
}

// planned returns the plan of a component, or nil if it is not known.
func planned(r *record, id string) *plan.Component {
	if r.topology.Plan == nil {
		return nil
	}
	return r.topology.Plan.Component(id)
}

// counted returns a component as the last snapshot has it, or nil if it is missing there.
func counted(r *record, id string) *stats.Component {
	i := slices.IndexFunc(r.snapshot.Components, func(c stats.Component) bool { return c.ID == id })
	if i < 0 {
		return nil
	}
	return &r.snapshot.Components[i]
}

func viewComponent(r *record, id string, spans []span) ComponentView {
	v := ComponentView{ID: id, Rates: ratesOf(r, r.latelyOf(id)), Parts: partsOf(r.latelyOf(id)), Totals: totalsOf(r.now().components[id])}
	v.Windows = windowsOf(spans, r.now().components[id], func(f *frame) counts { return r.history.component(f, id) })
	if c := planned(r, id); c != nil {
		v.Kind, v.Tasks, v.Stage, v.File, v.Line = string(c.Kind), len(c.TaskIDs), c.Stage, c.At.File, c.At.Line
		v.Command, v.declared, v.planned = command(&c.Component), c.At, c
	}
	c := counted(r, id)
	v.Unknown = c == nil && len(r.missing) > 0
	if c != nil {
		v.Kind, v.Queue, v.queued, v.InFlight, v.Latency, v.lostReason = c.Kind, c.Waiting(), c.Queue, c.InFlight, c.Latency, c.LostReason
		v.Tasks = max(v.Tasks, c.Tasks)
	}
	v.Restarts, v.Errors, v.Lost = r.now().components[id].restarts, r.now().components[id].errors, r.now().components[id].lost
	tasks := r.tasksOf[id]
	v.capacities = make(map[int]float64, len(tasks))
	for _, t := range tasks {
		lately := r.latelyOfTask(t.ID)
		capacity := r.capacity(t)
		if capacity > v.Capacity || v.busiest == 0 {
			v.busiest = t.ID
		}
		v.Capacity, v.Held = max(v.Capacity, capacity), max(v.Held, min(r.share(lately.held), 1))
		v.average += capacity
		v.capacities[t.ID] = capacity
		v.Limited = max(v.Limited, min(r.share(lately.limited), 1))
		if t.Stuck > v.Stuck {
			v.Stuck, v.stuckTask = t.Stuck, t.ID
		}
		v.QueueLimit += t.QueueLimit
		v.CPU += r.share(lately.cpu)
		v.Memory += t.Memory
	}
	v.average /= float64(max(len(tasks), 1))
	for i := range r.snapshot.Errors {
		if r.snapshot.Errors[i].Component == id {
			v.LastError = &r.snapshot.Errors[i]
		}
	}
	v.Time = viewTime(r, id)
	v.Operators = r.course.Of(id, false)
	return v
}

// command returns what a component runs, without secrets.
func command(c *gstorm.Component) string {
	i := &c.Implementation
	switch i.Type {
	case gstorm.ShellImplementation:
		return strings.Join(secrets.Arguments(i.Command), " ")
	case gstorm.BuiltinImplementation:
		return i.Name
	}
	return strings.TrimSpace(cmp.Or(i.File, c.At.File) + " " + cmp.Or(c.Class, i.Component))
}

// declaration finds the statements of a query that gstorm has rewritten.
var declaration = regexp.MustCompile(`(?i)^(SET|CREATE (TEMPORARY |TEMP |SYSTEM |OR REPLACE )*(TABLE|FUNCTION)) `)

// queryText returns ComponentDetail.Query.
func queryText(c *plan.Component) (shown []string) {
	for _, statement := range diagnose.Statements(c) {
		if !declaration.MatchString(statement) {
			shown = append(shown, secrets.SQL(statement))
		}
	}
	return shown
}

// viewDetail returns the document of a component by itself, for a client with a role. An *Error says that there is none with that id.
func viewDetail(r *record, kind, id string, now time.Time, role string) (*ComponentDetail, error) {
	r = r.shownTo(role)
	if err := knownComponent(r, id); err != nil {
		return nil, err
	}
	spans := r.history.spans(now, r.uptime(now))
	about := slices.DeleteFunc(viewTopology(r, kind, now, role).Advice, func(a Advice) bool { return a.Component != id })
	v := &ComponentDetail{Advice: about, ComponentView: viewComponent(r, id, spans), Role: role, End: r.topology.End, Uptime: r.uptime(now), TaskViews: []TaskView{}, Inputs: []InputView{}, Outputs: []OutputView{}, AllErrors: []stats.ComponentError{}}
	v.Operators = r.course.Of(id, MayChange(role))
	v.Query = queryText(v.planned)
	v.Parallel, v.ErrorSum, v.Earlier, v.Actions = v.Tasks, v.Errors, v.Totals, actions(&r.topology, role, ofComponent(id))
	for i := range r.snapshot.Tasks {
		t := r.snapshot.Tasks[i]
		if t.Component != id {
			continue
		}
		lately, n := r.latelyOfTask(t.ID), r.now().tasks[t.ID]
		capacity := r.capacity(&t)
		t.Queue = t.Waiting()
		t.Emitted, t.Transferred, t.Executed, t.Acked, t.Failed = n.emitted, n.transferred, n.executed, n.acked, n.failed
		t.Restarts, t.Errors, t.Lost = n.restarts, n.errors, n.lost
		v.Earlier = v.Earlier.without(n)
		v.TaskViews = append(v.TaskViews, TaskView{
			t, ratesOf(r, lately), capacity, min(r.share(lately.held), 1), r.share(lately.cpu),
			partsOf(lately), r.tasks.windows(spans, t.ID, n),
		})
	}
	for i := range r.snapshot.Errors {
		if r.snapshot.Errors[i].Component == id {
			v.AllErrors = append(v.AllErrors, r.snapshot.Errors[i])
		}
	}
	c := planned(r, id)
	if c == nil {
		return v, nil
	}
	for _, in := range c.Inputs {
		key := edgeKey{id, in.From, in.StreamID()}
		n := r.now().edges[key]
		v.Inputs = append(v.Inputs, InputView{in.From, in.StreamID(), grouping(&in), r.perSecond(r.latelyOfEdge(key).executed), n.executed, n.acked, n.failed})
	}
	for _, name := range slices.Sorted(maps.Keys(c.Outputs)) {
		key := streamKey{id, name}
		n := r.now().streams[key]
		o := OutputView{
			Stream: name, Fields: listed([]string(c.Outputs[name].Fields)), To: []string{},
			Rate: r.perSecond(r.latelyOfStream(key).emitted), Emitted: n.emitted, Transferred: n.transferred,
		}
		if o.Table = name == gstorm.DefaultStream && c.Config[gstorm.StreamKind] != nil; o.Table {
			o.Key = plan.Names(c.Config[gstorm.StreamKey])
		}
		if stream := c.Outputs[name]; len(stream.Types)+len(stream.Inferred) > 0 {
			o.Types = map[string]string{}
			maps.Copy(o.Types, stream.Inferred)
			maps.Copy(o.Types, stream.Types)
		}
		for _, to := range c.Consumers[name] {
			o.To = append(o.To, to.Component)
		}
		v.Outputs = append(v.Outputs, o)
	}
	return v, nil
}
