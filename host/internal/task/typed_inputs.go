package task

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// A bolt gets typed fields in their canonical form (package typed). They are converted when a batch leaves the queue, so keys, timers,
// redeliveries and outboxes all see that form. Converting twice changes nothing, so a checkpoint may hold tuples of either form.

// convertsInputs reports whether the host converts tuples for a component. A query does that itself, so that it can still get blocks,
// unless it would have to know the settings of a spout.
func convertsInputs(c *plan.Component) bool {
	isQuery := c.Implementation.Type == gstorm.BuiltinImplementation && c.Implementation.Name == "sql"
	return c.Floor != nil || slices.ContainsFunc(c.Typed, func(in plan.TypedInput) bool { return !isQuery || in.TimeFormat != nil || in.Zone != nil })
}

// typedSource is a sender of tuples, as one task converts them.
type typedSource struct {
	source    *gstorm.Source // with its types
	converter *typed.Converter
	viewer    *packed.Viewer // of all fields; see ConvertOfRun
}

type sender struct {
	component, stream string
	task              int
}

// typedSources are the senders that a task has had. The goroutine that takes its tuples uses them.
type typedSources struct {
	all     map[sender]*typedSource
	last    *gstorm.Source
	ofLast  *typedSource
	answers *intake.Answers // the task's own may belong to another goroutine
}

func (s *typedSources) of(t *Task, source *gstorm.Source) *typedSource {
	if source == s.last {
		return s.ofLast
	}
	key := sender{source.Component, source.Stream, source.Task}
	found := s.all[key]
	if found == nil || !slices.Equal(found.source.Fields, source.Fields) { // a dead letter has the fields of its time
		c := t.Component
		found = &typedSource{source: new(*source), converter: c.Converter(source)}
		if c.Floor != nil {
			found.converter = found.converter.WithGuard(c.Floor.Field, t.checkFloor)
		}
		if in := c.TypedInput(source.Component, source.Stream); in != nil && found.converter != nil {
			found.source.Types = in.Types
		}
		if found.converter != nil {
			found.viewer = packed.NewViewer(slices.Repeat([]bool{true}, len(source.Fields)))
		}
		s.all[key] = found
	}
	s.last, s.ofLast = source, found
	return found
}

// checkFloor is timerange.Floor.Check, and warns of a result that replaces a row which the last rebuild has left alone.
func (t *Task) checkFloor(value any) error {
	floor := t.Component.Floor
	err := floor.Check(value)
	if err == nil && floor.IsEarlier(value) {
		t.WarnOnce("before the range "+t.Component.ID, 0, fmt.Sprintf("the result for %s %v is from before the --since of the last rebuild, and replaces its row as the present job computes it from all its input. "+
			"If earlier rules or prices should apply to it, make them depend on the time of a row, and rebuild again", floor.Field, packed.Portable(value)))
	}
	return err
}

// ConverterOf returns the converter for the tuples of a source; nil: they need none. The goroutine that takes the task's tuples calls it.
func (t *Task) ConverterOf(source *gstorm.Source) *typed.Converter {
	if t.typed == nil {
		return nil
	}
	return t.typed.of(t, source).converter
}

// TakeQueued returns the next batch of the queue with the typed fields of its single tuples converted, or nil if there is none.
// After TakeTypedRows its blocks are converted too.
func (t *Task) TakeQueued() *transfer.Batch {
	for {
		batch := t.Queue.Take()
		if batch != nil && t.Queue.TakesRows {
			t.convertBlocks(batch)
		}
		if batch == nil || t.typed == nil || t.Convert(batch) != nil {
			return batch
		}
	}
}

// Convert converts the typed fields of a batch of single tuples, and returns the batch. It removes the tuples whose values do not have their
// types, and returns nil if none is left. They become dead letters, because they would fail again.
func (t *Task) Convert(batch *transfer.Batch) *transfer.Batch {
	if t.typed == nil {
		return batch
	}
	batch.Unpin()
	refused := false
	for i := range batch.Deliveries {
		d := &batch.Deliveries[i]
		from := t.typed.of(t, d.Tuple.Source)
		if from.converter == nil {
			continue
		}
		d.Tuple.Source = from.source
		if err := from.converter.Tuple(&d.Tuple); err != nil {
			t.refuse(d, err)
			d.Tuple.Source, refused = nil, true
		}
	}
	if !refused {
		return batch
	}
	t.typed.answers.Flush()
	batch.Deliveries = slices.DeleteFunc(batch.Deliveries, func(d transfer.Delivery) bool { return d.Tuple.Source == nil })
	if batch.Len() == 0 {
		return nil
	}
	return batch
}

// ConvertRuns lets a task in this process get runs although it has typed inputs. It then has to call ConvertOfRun. It is called before any task runs.
func (t *Task) ConvertRuns() { t.Env.TakesRuns[t.ID] = t.handlesRuns() }

// ConvertRows is typed.Converter.Rows for the packed rows of a source. It also returns the source with its types.
func (t *Task) ConvertRows(source *gstorm.Source, rows packed.Rows) (_ *gstorm.Source, _ packed.Rows, ok bool) {
	if t.ConverterOf(source) == nil {
		return source, rows, true
	}
	from := t.typed.of(t, source)
	rows, ok = from.converter.Rows(rows)
	return from.source, rows, ok
}

// TakeTypedRows lets a task in this process get blocks although it has typed inputs. TakeQueued converts them. It is called before any task runs.
func (t *Task) TakeTypedRows() { t.Queue.TakesRows = t.typed != nil && t.handlesRuns() }

// convertBlocks converts the runs of packed rows in a batch. If that fails for a row, it replaces all of them by single tuples.
func (t *Task) convertBlocks(batch *transfer.Batch) {
	runs := batch.OwnRuns()
	for i := range runs {
		source, rows, ok := t.ConvertRows(runs[i].Source, runs[i].Rows)
		if !ok {
			batch.Unblock()
			return
		}
		runs[i].Source, runs[i].Rows = source, rows
	}
}

// ConvertOfRun is Convert for one tuple of a run, in place. Its values are only valid until the next call. It returns false if it has
// refused the tuple, in a new edge from the anchor of the run.
func (t *Task) ConvertOfRun(tuple *gstorm.Tuple, run acker.Anchor) bool {
	if t.typed == nil {
		return true
	}
	from := t.typed.of(t, tuple.Source)
	if from.converter == nil {
		return true
	}
	tuple.Source = from.source
	given := *tuple
	if tuple.Values == nil && tuple.Packed != nil {
		values, isValid := from.viewer.Values(tuple.Packed)
		if isValid && from.converter.IsCanonical(values) {
			return true
		}
		if isValid {
			tuple.Values, tuple.Packed = values, nil
		}
	}
	err := from.converter.Tuple(tuple)
	if err != nil {
		given.JSON, given.Packed = slices.Clone(given.JSON), slices.Clone(given.Packed) // the memory of the run is reused
		random := rand.NewPCG(rand.Uint64(), rand.Uint64())                             // that of the emitter belongs to another goroutine
		t.refuse(&transfer.Delivery{Tuple: given, Lineage: acker.Extend([]acker.Anchor{run}, random)}, err)
		t.typed.answers.Flush()
	}
	return err == nil
}

// refuse ends a tuple that can't be converted. Its tree fails only if a caller waits for it, if it is a dead letter already, or if the letter
// can't be stored.
func (t *Task) refuse(d *transfer.Delivery, err error) {
	if t.typed.answers == nil {
		t.typed.answers = t.NewAnswers()
	}
	answers, by := t.typed.answers, t.Inputs.Of(d.Tuple.Source)
	t.Failed(err, "a tuple of "+d.Tuple.Source.Component+": ")
	by.CountRefused()
	cause := t.Cause(t.Hide(err.Error()))
	if acker.IsCall(d.Lineage.Time()) || t.IsReplay(&d.Lineage) || !t.Reject(&d.Tuple, &d.Lineage, cause) {
		answers.GiveUp(by, &d.Lineage, cause)
		return
	}
	answers.Ack(by, 0, &d.Lineage, 0)
}

// Reject makes a dead letter of a tuple that would fail again, or counts it as lost if the task has no list for it. It returns false if the
// letter can't be stored now.
func (t *Task) Reject(tuple *gstorm.Tuple, lineage *acker.Lineage, cause *acker.Cause) bool {
	if t.Letters == nil || t.Letters.List == nil || !t.ReplaysInputs() && !t.Letters.Replaying() {
		t.Lose(1, report.LossReason(cause))
		return true
	}
	letter, invalid := t.InputLetter(tuple, lineage, cause)
	if invalid != nil {
		t.Lose(1, report.LossReason(cause))
		return true
	}
	return t.Letters.PutBad(letter)
}

// IsReplay reports whether a tuple that the task has received is a dead letter of its own that is still on the list.
func (t *Task) IsReplay(lineage *acker.Lineage) bool {
	m := t.ownMessage(lineage)
	return m.Replay() && !m.Carried
}

// ownMessage returns the message of a tuple's tree if the task has begun that tree; otherwise the zero value.
func (t *Task) ownMessage(lineage *acker.Lineage) tree.Message {
	for e := range lineage.Edges() {
		if tracker := t.Env.Trackers[t.ID]; tracker != nil && e.Root.Task() == t.ID {
			return tracker.Owner(e.Root)
		}
	}
	return tree.Message{}
}

// withTypedKeys returns a copy of a tuple whose keys are as a component gets them. A key that can't be converted stays as it is.
func withTypedKeys(c *plan.Component, t *gstorm.Tuple) *gstorm.Tuple {
	copied := *t
	if converter := c.KeyConverter(t.Source); converter != nil {
		_ = converter.Tuple(&copied) // the task that gets it refuses it
	}
	return &copied
}

// withoutTags returns what observes the tuples of a component. Only the next step may see the tags of decimals; see gstorm.Step.Tags.
func withoutTags(c *plan.Component, observe func(*gstorm.Tuple)) func(*gstorm.Tuple) {
	if observe == nil || len(c.Fused) == 0 || !c.Fused[len(c.Fused)-1].Tags {
		return observe
	}
	return func(t *gstorm.Tuple) {
		observe(&gstorm.Tuple{Source: t.Source, JSON: typed.UntagJSON(t.JSON)})
	}
}
