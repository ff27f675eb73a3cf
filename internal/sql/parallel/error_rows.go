package parallel

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// gatherErrors has the first task apply the changes of error rows in the steps before a limit. A row need not have the columns that chose
// its task, so after a rescale its retraction could not find an error row anywhere else. record.about is one more than the sign.
func (p *pass) gatherErrors(limit int) {
	slices.SortStableFunc(p.errors, func(a, b record) int { return a.step - b.step })
	for _, r := range p.errors {
		p.out[0] = appendRecord(p.out[0], r)
	}
	p.errors, p.anyErrors = nil, false
	messages, _ := p.exchange(nil)
	for p.received.reset(messages); p.received.step() < limit; {
		var changes []operator.Change
		for step := p.received.step(); p.received.step() == step; {
			var r record
			p.received.next(&r)
			row, _ := value.ReadRow(r.body) // a task of this run has encoded it
			changes = append(changes, operator.Change{Row: row, Sign: r.about - 1})
		}
		p.shard.ApplyErrors(changes)
	}
}

// noteErrors keeps the changes of error rows in a step for gatherErrors.
func (p *pass) noteErrors(step int, changes []operator.Change) {
	for _, c := range changes {
		p.errors = append(p.errors, record{step: step, about: c.Sign + 1, body: value.AppendRow(nil, c.Row)})
	}
}
