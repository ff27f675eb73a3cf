package join

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/observe/probe"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// figures is what a bolt counts. The main side is the left one, and all others together are the right one.
type figures struct {
	probe.Probe
	kind, about string
	in          [2]uint64
	matched     uint64
}

// half returns 0 for the left side and 1 for the right.
func (b *bolt) half(side int) int {
	if side == b.rules.main() {
		return 0
	}
	return 1
}

func (b *bolt) openFigures() {
	f := &b.figures
	main := b.rules.main()
	left := b.sides[main]
	right := strings.Join(slices.Delete(slices.Clone(b.sides), main, main+1), "/")
	var fields, keys []string
	for _, c := range b.columns {
		fields = append(fields, c.name)
	}
	for _, name := range b.on {
		keys = append(keys, left+"."+name, right+"."+name)
	}
	f.SetFields(fields)
	f.Watch(keys...)
	on := strings.Join(b.on, ", ")
	f.kind = stats.JoinOperator
	f.about = fmt.Sprintf("join of %s and %s on %s within %s", left, right, on, time.Duration(b.rules.Within)*time.Millisecond)
	if b.rules.Tables != nil {
		f.kind = stats.LookupOperator
		f.about = fmt.Sprintf("lookup of %s in %s on %s", left, right, on)
	}
	if b.rules.Left {
		f.about = "left " + f.about
	}
}

func (b *bolt) countInput(side int, values []any) {
	f := &b.figures
	half := b.half(side)
	f.In++
	f.in[half]++
	if !f.Watching(half) {
		return
	}
	for i, name := range b.on {
		if at := b.sources[side].Fields.Index(name); at >= 0 && at < len(values) {
			f.See(2*i+half, values[at])
		}
	}
}

func (b *bolt) countResult(rows []*Row, values []any) {
	b.figures.Result(values)
	partners := -1
	for _, r := range rows {
		if r != nil {
			partners++
		}
	}
	if partners > 0 {
		b.figures.matched++
		b.warnOfEmptyKey(rows)
	}
}

// warnOfEmptyKey reports the first result whose rows have only an empty text as their key.
func (b *bolt) warnOfEmptyKey(rows []*Row) {
	hasEmptyKey := func(r *Row) bool { return r != nil && r.group != nil && r.group.key == `[""]` }
	if !b.sawEmptyKey && slices.ContainsFunc(rows, hasEmptyKey) {
		b.sawEmptyKey = true
		b.keyTypes.log.Warn(eventtime.EmptyKeyWarning)
	}
}

// Operators implements probe.Inspected.
func (b *bolt) Operators() []stats.Operator {
	f := &b.figures
	o := f.Report(f.kind, f.about)
	o.Join = &stats.JoinFigures{In: f.in, Met: max(b.join.met, f.matched), Matched: f.matched, Bounded: b.rules.Tables == nil}
	for side, rows := range b.join.stored {
		o.Join.Stored[b.half(side)] += uint64(rows)
		o.Entries += uint64(rows)
	}
	if b.loading.loaded != nil && !b.loading.loaded() {
		o.Join.Loading = true
		o.Join.Waiting = o.Join.Stored[0]
	} else {
		o.Windows = b.join.describeWaiting()
		o.Join.Waiting = uint64(len(b.join.waiting))
		if s := b.join.spilled; s.used() {
			o.Join.Waiting += uint64(s.waiting.Len())
		}
	}
	return []stats.Operator{o}
}

// describeWaiting describes the rows that wait for the watermark; nil: there are none.
func (j *Join) describeWaiting() *stats.OpenWindows {
	rows := len(j.waiting) + len(j.due)
	first := int64(math.MaxInt64)
	if len(j.waiting) > 0 {
		first = j.waiting[0].due()
	}
	if len(j.due) > 0 {
		first = min(first, j.due[0].At+j.rules.Within)
	}
	if s := j.spilled; s.used() {
		rows += s.waiting.Len() + s.due.Len()
		if s.waiting.Len() > 0 {
			first = min(first, firstTime(s.waiting))
		}
		if s.due.Len() > 0 {
			first = min(first, firstTime(s.due)+j.rules.Within)
		}
	}
	if rows == 0 || first == eventtime.Beginning { // the first rows of a table wait for no particular time
		return nil
	}
	return &stats.OpenWindows{Rows: uint64(rows), Closes: time.UnixMilli(first + 1).UTC()}
}
