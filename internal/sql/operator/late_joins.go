package operator

import "github.com/gstorm/gstorm/internal/sql/value"

// padded stands for the number of partners of a row that an interval join has emitted with nulls, and still keeps.
const padded = int64(-1)

func (j *Join) corrects(c *Context) bool { return j.Bounds.Revises && c.corrects }

// isLate reports whether the partners of a row with some time may have been deleted.
func (j *Join) isLate(c *Context, at int64) bool {
	if j.corrects(c) {
		return c.judge(j, at < c.lateness.Floor()-j.Bounds.Clock.Delay)
	}
	return j.Bounds.Clock.Late(c, j, at)
}

// keep is called in place of deleting a row whose interval has ended. indexed is its side and key.
func (j *Join) keep(end int64, indexed string, emit Emit) {
	side, key := int(indexed[0]-'0'), indexed[1:]
	if j.Bounds.Ends.Put(timeKey(end+keptShift)+indexed, value.Row{}); !j.Outer[side] {
		return
	}
	if e := j.Rows[side].Get(key); e[joinPartners] == int64(0) {
		j.Rows[side].Put(key, value.Row{e[joinCount], e[joinRow], padded})
		emit(func() []Change { return j.alone(nil, side, e[joinRow].([]any), false, 1) })
	}
}

func (j *Join) expire(floor int64) {
	if b := j.Bounds; b != nil {
		expireKept(b.Ends, floor-b.Clock.Delay-1, func(indexed string) { j.Rows[indexed[0]-'0'].Put(indexed[1:], nil) })
	}
}
