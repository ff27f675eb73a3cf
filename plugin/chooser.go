package plugin

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gstorm/gstorm"
)

// withChoosers returns a topology in which bolts replace the custom groupings. gstorm can't call code of this program
// for each tuple of another process. Instead, a bolt of this program between the two components names the receiving
// task, on a direct stream. The consumer sees that bolt as the source of its tuples. The result is the same in the
// process that describes the topology and in those that run it.
func withChoosers(t *gstorm.Topology) *gstorm.Topology {
	whole := *t
	whole.Components = slices.Clone(t.Components)
	for i := range t.Components {
		c := &whole.Components[i]
		c.Inputs = slices.Clone(c.Inputs)
		for n := range c.Inputs {
			in := &c.Inputs[n]
			source := t.Component(in.From)
			if in.Grouping != gstorm.Custom || in.Chooser == nil || source == nil {
				continue
			}
			_, known := source.Outputs[in.StreamID()]
			if !known && len(source.Steps) == 0 { // the streams of a component from another file are unknown here
				continue
			}
			between := chooserBolt(c, in, source)
			if !known { // gstorm infers the fields of a flow, and of a step that passes them on
				between.Steps = []gstorm.Step{{Op: "peek", At: in.At}}
			}
			whole.Components = append(whole.Components, between)
			c = &whole.Components[i] // append may have moved the components
			*in = gstorm.Input{From: between.ID, Grouping: gstorm.Direct, At: in.At}
		}
	}
	return &whole
}

// chooserBolt returns the bolt between a source and its consumer.
func chooserBolt(consumer *gstorm.Component, in *gstorm.Input, source *gstorm.Component) gstorm.Component {
	id := fmt.Sprintf("%s_to_%s", in.From, consumer.ID)
	if in.StreamID() != gstorm.DefaultStream {
		id = fmt.Sprintf("%s_%s_to_%s", in.From, in.StreamID(), consumer.ID)
	}
	choose := in.Chooser
	return gstorm.Component{
		ID: id, Kind: gstorm.BoltKind, Class: "custom grouping", Parallelism: source.Parallelism, Tasks: source.Tasks, At: in.At,
		Implementation: gstorm.Implementation{Type: gstorm.NativeImplementation, NewBolt: func() gstorm.Bolt {
			return &chooser{consumer: consumer.ID, choose: choose}
		}},
		Outputs: map[string]gstorm.Stream{gstorm.DefaultStream: {Fields: source.Outputs[in.StreamID()].Fields, Direct: true}},
		Inputs:  []gstorm.Input{{From: in.From, Stream: in.Stream, Grouping: gstorm.LocalOrShuffle, At: in.At}},
	}
}

// chooser is a bolt that passes its tuples on to the tasks that a Chooser returns.
type chooser struct {
	consumer string
	choose   gstorm.Chooser
	chooses  func(*gstorm.Tuple) []int
	tasks    []int
}

// SetComponents sets the component of each task.
func (c *chooser) SetComponents(tasks map[int]string) {
	for id, component := range tasks {
		if component == c.consumer {
			c.tasks = append(c.tasks, id)
		}
	}
	slices.Sort(c.tasks)
}

// Open implements gstorm.Opener.
func (c *chooser) Open(context.Context, *gstorm.TaskContext) error {
	c.chooses = c.choose(slices.Clone(c.tasks))
	if c.chooses == nil {
		return errors.New("the custom grouping returned no function")
	}
	return nil
}

// Execute implements gstorm.Bolt.
func (c *chooser) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	values, err := t.Decode()
	if err != nil {
		return err
	}
	for _, task := range c.chooses(t) {
		if !slices.Contains(c.tasks, task) {
			return fmt.Errorf("the custom grouping chose task %d, which is not a task of the consumer", task)
		}
		out.EmitDirect(task, gstorm.DefaultStream, values...)
	}
	return nil
}
