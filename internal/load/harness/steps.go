package harness

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/load/trial"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// Send has a spout emit tuples on a stream. A row is a gstorm.Values, a []any, or a map[string]any with all fields of the stream. If one
// row is invalid, none is sent. The watermark follows the event times of the tuples as in a real run.
func (h *Harness) Send(ctx context.Context, spout, stream string, rows []any) error {
	in, err := h.inbox(spout)
	if err != nil {
		return err
	}
	declared, err := h.topology.stream(spout, stream)
	if err != nil {
		return err
	}
	if declared.Direct {
		return usagef("stream %q of spout %q is direct, and a test can't name a task", stream, spout)
	}
	emissions := make([]trial.Emission, len(rows))
	for i, row := range rows {
		values, err := valuesOf(asChange(row, declared.Fields), declared.Fields)
		if err != nil {
			return usagef("tuple %d for spout %q %v (its fields: %s)", i+1, spout, err, declared.Fields)
		}
		emissions[i] = trial.Emission{Stream: stream, Values: values}
	}
	in.add(emissions)
	return h.step(ctx, h.stepper.Settle)
}

// valuesOf returns the values of a row. The error is the rest of a sentence about the tuple.
func valuesOf(row any, fields gstorm.Fields) (values gstorm.Values, err error) {
	switch row := row.(type) {
	case gstorm.Values:
		values = row
	case []any:
		values = row
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(row)) {
			if !fields.Contains(name) {
				return nil, fmt.Errorf("has the unknown field %q", name)
			}
		}
		for _, name := range fields {
			value, has := row[name]
			if !has {
				return nil, fmt.Errorf("lacks the field %q", name)
			}
			values = append(values, value)
		}
	default:
		return nil, errors.New("is neither a list of values nor a map of fields")
	}
	if len(values) != len(fields) {
		return nil, fmt.Errorf("has %s, expected %d", stats.Quantity(len(values), "value"), len(fields))
	}
	return values, nil
}

// inbox returns that of a spout which can still emit.
func (h *Harness) inbox(spout string) (*inbox, error) {
	if err := h.checkRuns(); err != nil {
		return nil, err
	}
	in := h.topology.inboxes[spout]
	if in == nil {
		return nil, unknown("the topology", "spout", spout, slices.Collect(maps.Keys(h.topology.inboxes)))
	}
	if in.isFinished() {
		return nil, usagef("spout %q has finished", spout)
	}
	return in, nil
}

// AdvanceWatermark raises the watermark of a spout; "": of all spouts with event time. to is a time.Time, or a value as the spout's
// time field has it. The lag is not subtracted. A watermark that is already later stays.
func (h *Harness) AdvanceWatermark(ctx context.Context, spout string, to any) error {
	err, spouts, whose := h.checkRuns(), slices.Sorted(maps.Keys(h.topology.inboxes)), "no spout has an"
	if spout != "" {
		_, err = h.inbox(spout)
		spouts, whose = []string{spout}, fmt.Sprintf("spout %q has no", spout)
	}
	if err != nil {
		return err
	}
	times := map[string]int64{}
	for _, id := range spouts {
		if config := h.plan.Component(id).Config; config[gstorm.TimeField] != nil {
			if times[id], err = timeOf(to, config); err != nil {
				return usagef("the watermark for spout %q: %v", id, err)
			}
		}
	}
	moved := false
	for id, at := range times {
		moved = h.stepper.SetWatermark(id, at) || moved
	}
	if !moved {
		return usagef("%s event time that a window or timer uses: declare it, or advance the clock for processing time", whose)
	}
	return h.step(ctx, h.stepper.Settle)
}

// timeOf returns a time in ms since 1970. It tries the format of a spout's configuration, and then the usual spellings.
func timeOf(value any, config gstorm.Config) (int64, error) {
	if t, is := value.(time.Time); is {
		return t.UnixMilli(), nil
	}
	layout, _ := config[gstorm.TimeFormat].(string)
	zone, _ := config[gstorm.TimeZone].(string)
	if format, err := eventtime.NewFormat(layout, zone); err == nil {
		if at, err := format.Parse(value); err == nil {
			return at, nil
		}
	}
	return gstorm.ReadTime(value)
}

// AdvanceClock moves the processing time forward, rounded to milliseconds. Timers, ticks, redeliveries and idle timeouts on the way
// happen in order. After an error the clock stands at the time of that error.
func (h *Harness) AdvanceClock(ctx context.Context, by time.Duration) error {
	if err := h.checkRuns(); err != nil {
		return err
	}
	if by < 0 {
		return usagef("the clock can't go back: expected a duration of 0 or more, not %s", by)
	}
	return h.stepper.AdvanceClock(h.Now().Add(by.Round(time.Millisecond)), h.stepsIn(ctx))
}

// stepsIn returns a function that makes a step of each stop of the clock.
func (h *Harness) stepsIn(ctx context.Context) func(stop func(context.Context) error) error {
	return func(stop func(context.Context) error) error { return h.step(ctx, stop) }
}

// Now returns the processing time.
func (h *Harness) Now() time.Time { return h.clock.Now().UTC() }

// FailNext has the next tuple or timer of a bolt fail so many times, without a call of the bolt. It is redelivered as the clock
// advances, or becomes a dead letter (gstorm.RetryMax). These failures are no errors.
func (h *Harness) FailNext(bolt string, times int) error {
	if err := h.checkRuns(); err != nil {
		return err
	}
	c, err := h.topology.component(bolt)
	switch {
	case err != nil:
		return err
	case c.Kind != gstorm.BoltKind:
		return usagef("%q is a spout, and only bolts can fail tuples", bolt)
	case times < 1:
		return usagef("a tuple can't fail %d times, expected 1 or more", times)
	case !h.stepper.FailNext(bolt, times):
		return usagef("sink %q takes all tuples before it writes them: capture it to fail one", bolt)
	}
	return nil
}

// Restart takes a checkpoint, kills all tasks, and starts new ones from the checkpoint. The clock and the results so far stay.
func (h *Harness) Restart(ctx context.Context) error {
	if err := h.checkRuns(); err != nil {
		return err
	}
	if err := h.step(ctx, h.stepper.Checkpoint); err != nil {
		return err
	}
	h.kill()
	return h.run(ctx)
}

// Finish ends the input of a spout, so that watermarks no longer wait for it; "": of all spouts. After the last one the topology ends
// as a real run does: all windows close, all timers fire, and the components are closed.
func (h *Harness) Finish(ctx context.Context, spout string) error {
	if err := h.checkRuns(); err != nil {
		return err
	}
	if spout != "" {
		if _, err := h.inbox(spout); err != nil {
			return err
		}
	}
	var ending []*inbox
	last := !h.topology.serves
	for id, in := range h.topology.inboxes {
		if spout == "" || id == spout {
			ending = append(ending, in)
		} else if !in.isFinished() {
			last = false
		}
	}
	if last {
		h.ended = true
		defer h.kill()
		if err := h.stepper.EndTime(h.stepsIn(ctx)); err != nil {
			return err
		}
	}
	for _, in := range ending {
		in.finish()
	}
	if !last {
		if err := h.step(ctx, h.stepper.Settle); err != nil {
			return err
		}
		return h.step(ctx, h.stepper.Checkpoint) // a spout ends when its tuples are stored
	}
	return h.attempt(ctx, func(*stats.ComponentError) bool { return !h.options.AllowErrors }, func(ctx context.Context) error {
		err := h.stepper.Finish(ctx)
		if err == nil {
			<-h.running.Done()
		}
		return err
	})
}
