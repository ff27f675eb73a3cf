package parallel

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/gstorm/gstorm/internal/sql/lockstep"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/value/box"
)

// releasedAtOnce is how many entries that are due a task takes for one list of steps.
const releasedAtOnce = 16384

// derived has rows that operators have emitted for steps of their own, which have no numbers yet.
type derived struct {
	rows     []unnumbered
	memory   []byte
	anywhere bool // some task may have such rows
}

// unnumbered is a step that is sorted by the step that has caused it, and then by a key.
type unnumbered struct {
	record
	key string
}

func (d *derived) add(cause int, key string, n *operator.Node, stamp lockstep.Stamp, rows []operator.Change) {
	start := len(d.memory)
	for _, c := range rows {
		d.memory = operator.AppendChange(d.memory, c)
	}
	d.rows = append(d.rows, unnumbered{record{cause, n.Number, stamp, slices.Clip(d.memory[start:])}, key})
}

// drop removes the rows behind the first so many whose causes are undone.
func (d *derived) drop(kept, firstUndone int) {
	left := slices.DeleteFunc(d.rows[kept:], func(u unnumbered) bool { return u.step >= firstUndone })
	d.rows = d.rows[:kept+len(left)]
}

// Advance is operator.Flow.Advance. All tasks pass the same times. at is the event time of results without one of their own.
func (t *Task) Advance(watermark, now, at int64) {
	s, stamp := t.shard, lockstep.Stamp{Time: at, Watermark: lockstep.Advancing}
	if !s.Opened() {
		s.SetRowTimes(now, operator.Beginning)
		t.pass.opening = stamp
		_, err := t.pass.run(work{}, 0, 1, false)
		if err != nil && t.peers.Index == 0 {
			s.Reject(s.Nodes()[len(s.Nodes())-1], nil, err)
		}
		s.SetOpened(true)
		t.runQueued()
	}
	next := due{node: -1}
	s.Sweep(watermark, now, t.Any, func(n *operator.Node) bool {
		if next.node < n.Number {
			next = t.nextDue(n.Number)
		}
		for next.node == n.Number {
			stopped, errors := s.Release(n, next.horizon, func(key string, rows []operator.Change) { t.queued.add(0, key, n, stamp, rows) })
			more, released, anyErrors := flag(stopped), int64(len(t.queued.rows)), int64(len(errors))
			if t.Highest(&more, &released, s.Sequence(), &anyErrors); anyErrors > 0 {
				t.pass.noteErrors(0, errors)
				t.pass.gatherErrors(1)
			}
			t.queued.anywhere = released > 0
			t.runQueued()
			if more == 0 || next.spilled {
				return more == 0
			}
			next = t.nextDue(n.Number)
		}
		return true
	})
}

// due is operator.Shard's NextDue, Horizon and Spilled for all tasks.
type due struct {
	node    int
	horizon string
	spilled bool
}

func (t *Task) nextDue(from int) due {
	s := t.shard
	first := due{node: s.NextDue(from)}
	if first.node < len(s.Nodes()) {
		first.horizon = s.Horizon(s.Nodes()[first.node], releasedAtOnce)
	}
	_, notes := t.exchange(append(appendInts(t.note[:0], int64(first.node), flag(s.Spilled())), first.horizon...))
	for _, note := range notes {
		node, horizon := int(intAt(note, 0)), string(note[2*8:])
		if node < first.node || node == first.node && horizon != "" && (first.horizon == "" || horizon < first.horizon) {
			first.node, first.horizon = node, horizon
		}
		first.spilled = first.spilled || intAt(note, 1) > 0
	}
	return first
}

// runQueued runs the derived steps, and those that derive from them.
func (t *Task) runQueued() {
	for t.queued.anywhere {
		current := t.queued
		t.queued = derived{rows: t.done.rows[:0], memory: t.done.memory[:0]}
		own, steps := t.number(current.rows)
		t.run(work{derived: own}, steps, func(step int, err error) {
			var failed *record
			if i, found := slices.BinarySearchFunc(own, step, func(r record, step int) int { return r.step - step }); found {
				failed = &own[i]
			}
			t.reject(step, failed, err)
		})
		t.done = current
	}
}

// number has the first task sort the steps of all. It returns this task's with their numbers, and how many there are in all.
func (t *Task) number(rows []unnumbered) (own []record, steps int) {
	slices.SortStableFunc(rows, func(a, b unnumbered) int { return a.step - b.step })
	for _, u := range rows {
		t.out[0] = appendRecord(t.out[0], record{step: u.step, about: t.peers.Index, body: box.Bytes(u.key)})
	}
	messages, _ := t.exchange(nil)
	var heads []record // the next one of each task, the lowest last
	take := func(task int) {
		if len(messages[task]) == 0 {
			return
		}
		var head record
		messages[task] = head.cut(messages[task])
		i, _ := slices.BinarySearchFunc(heads, head, func(a, b record) int { return cmp.Or(b.step-a.step, bytes.Compare(b.body, a.body), b.about-a.about) })
		heads = slices.Insert(heads, i, head)
	}
	for task := range messages {
		take(task)
	}
	for ; len(heads) > 0; steps++ {
		task := heads[len(heads)-1].about
		heads = heads[:len(heads)-1]
		t.out[task] = appendInts(t.out[task], int64(steps))
		take(task)
	}
	messages, notes := t.exchange(appendInts(t.note[:0], int64(steps)))
	t.numbered = t.numbered[:0]
	for i, u := range rows {
		u.step = int(intAt(messages[0], i))
		t.numbered = append(t.numbered, u.record)
	}
	return t.numbered, int(intAt(notes[0], 0))
}

// reject reports the rows of a derived step that has failed; own is nil in the tasks in which it does not begin. Of several rows each is
// tried alone, and the good ones continue together, as in a single task.
func (t *Task) reject(step int, own *record, err error) {
	var rows [][]byte
	var n *operator.Node
	if own != nil {
		n = t.shard.Nodes()[own.about]
		for _, c := range t.shard.Decode(nil, n, own.body) {
			rows = append(rows, operator.AppendChange(nil, c))
		}
	}
	report := func(encoded []byte, err error) {
		for _, c := range t.shard.Decode(nil, n, encoded) {
			t.shard.Reject(n, c.Row, err)
		}
	}
	try := func(encoded []byte, dry bool) bool {
		var w work
		if len(encoded) > 0 {
			w.derived = []record{{step, own.about, own.stamp, encoded}}
		}
		_, err := t.pass.run(w, step, step+1, dry)
		if err != nil && own != nil {
			report(encoded, err)
		}
		return err == nil
	}
	count := int64(len(rows))
	t.Highest(&count)
	if count == 1 {
		if own != nil {
			report(own.body, err)
		}
		return
	}
	var good []byte
	for _, row := range append(rows, make([][]byte, int(count)-len(rows))...) {
		if try(row, true) {
			good = append(good, row...)
		}
	}
	try(good, false)
}
