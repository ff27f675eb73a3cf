package host

import (
	"context"
	"errors"
	"fmt"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/gosdk/timercall"
)

// runSpout returns the function that runs a spout in Go as a task.
func runSpout(t *task, spout gstorm.Spout) func(context.Context) error {
	return newNativeSpout(t, newSpoutLoop(t), spout).run
}

// runBolt returns the function that runs a bolt in Go as a task. It fails if the bolt lacks an interface that its settings need.
func runBolt(t *task, bolt gstorm.Bolt) (_ func(context.Context) error, err error) {
	b := newNativeBolt(t, bolt)
	t.memory.teller, _ = bolt.(gstorm.Teller)
	if b.sink.reads, err = readState(t); err != nil {
		return nil, err
	}
	if t.memory.timers != nil {
		if b.handler, err = timercall.Bolt(bolt); err == nil && b.batches != nil {
			err = errors.New("a bolt with timers can't have the method ExecuteBatch")
		}
		if err != nil {
			return nil, fmt.Errorf("bolt %q: %w", t.component.ID, err)
		}
	} else if t.component.ToldTime() {
		timed, ok := bolt.(gstorm.TimeBolt)
		if !ok {
			return nil, fmt.Errorf("bolt %q has the setting %s, but does not implement gstorm.TimeBolt", t.component.ID, gstorm.ToldTime)
		}
		b.time = newTimeBolt(b, timed, t.beginsTrees())
		b.sink.time, t.unfinished = b.time, b.time.waiting
		t.worker.time.add(t.reporter, b.time.tracker, b.time.tell)
	}
	if t.component.ToldCalls() {
		called, ok := bolt.(gstorm.CallBolt)
		if !ok || b.batches != nil {
			return nil, fmt.Errorf("bolt %q has the setting %s, but does not implement gstorm.CallBolt, or is a gstorm.BatchBolt", t.component.ID, gstorm.ToldCalls)
		}
		b.handler = callBolt{called}
	}
	if _, ok := bolt.(gstorm.Keeper); ok {
		t.worker.holder = t.component.ID
	}
	if t.replaysInputs() {
		t.beginsTrees()
	}
	if writer, ok := bolt.(gstorm.Writer); ok && t.worker.commits != nil {
		return newWriterBolt(b, writer, t.beginsTrees()).run, nil
	}
	return b.run, nil
}
