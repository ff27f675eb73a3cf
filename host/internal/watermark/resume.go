package watermark

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/gstorm/gstorm/internal/model/late"
	"github.com/gstorm/gstorm/state"
)

// taskProgress stores how far the event time of a spout's task has come. The stored watermark of a bolt can be far behind that, because
// it waits for the tuples that a checkpoint carries. Without this value, windows that are due once these are handled would wait for new input.
//
// Its key is [index, tasks, 0]. Earlier versions ignore such keys, and their checkpoints have none.
type taskProgress struct {
	stored   int64
	restored map[int]map[int]int64 // by the number of tasks that the spout had, and the index
}

// progressChange calls add if the task's event time has advanced.
func (w *tupleWatermarks) progressChange(now int64, add func(state.Change)) {
	task, reached := w.of.task, w.of.tracker.Reached()
	if reached <= w.progress.stored {
		return
	}
	w.progress.stored = reached
	key := fmt.Sprintf("[%d,%d,0]", task.Index, len(task.Component.TaskIDs))
	add(state.Change{Component: task.Component.ID, State: state.Time, Key: key, Value: strconv.AppendInt(nil, reached, 10), Written: now})
}

// restore takes a stored value of any task of the spout, and ignores other keys.
func (p *taskProgress) restore(key string, reached int64) {
	var numbers []int
	if err := json.Unmarshal([]byte(key), &numbers); err != nil || len(numbers) != 3 {
		return
	}
	index, tasks := numbers[0], numbers[1]
	if p.restored[tasks] == nil {
		p.restored[tasks] = map[int]int64{}
	}
	p.restored[tasks][index] = reached
}

// resumesAt returns the event time that a task has reached already; math.MinInt64: none. With another number of tasks it may have any of
// the partitions, so it is as far as the slowest former task.
func (p *taskProgress) resumesAt(index, tasks int) int64 {
	latest := int64(math.MinInt64)
	for former, times := range p.restored {
		if own, known := times[index]; known && former == tasks {
			latest = max(latest, own)
		} else if len(times) == former {
			slowest := int64(math.MaxInt64)
			for _, reached := range times {
				slowest = min(slowest, reached)
			}
			latest = max(latest, slowest)
		}
	}
	return latest
}

// Restored has the spouts' watermarks continue where the last checkpoint has them. It is called after the last call of Restore.
func (k *Keeper) Restored() {
	if k == nil {
		return
	}
	for _, b := range k.bolts {
		b.floor.migrate(b.ended)
		if r := k.plan.Rebuild; r != nil && b.floor != nil && slices.Contains(r.Branch, b.task.Component.ID) {
			b.floor.Missed = late.Never // the rebuild reads those rows
		} else {
			b.floor.resume()
		}
	}
	for _, l := range k.spouts {
		if w := l.watermarks; w != nil {
			w.progress.stored = w.progress.resumesAt(l.task.Index, len(l.task.Component.TaskIDs))
			l.tracker.Reach(w.progress.stored)
		}
	}
}
