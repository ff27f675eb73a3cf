package operator

import (
	"fmt"

	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// budgetBytes is a Budget besides its share for the state.
const budgetBytes = 128 << 20

// ErrOverBudget is what a flow panics with when its Budget is spent. The flow must not be used afterwards.
var ErrOverBudget = fmt.Errorf("it needs more than %d MB of rows and values for one tuple or watermark: unnest or join fewer rows, or build smaller values", budgetBytes>>20)

// Budget limits the bytes that a query reads and builds between two calls of Renew, and so its memory and time. Closing windows
// handles much of the state, so twice the size of that is allowed on top. A nil Budget has no limit.
type Budget struct {
	Store *Store

	spent, forState int64
}

// Renew makes the whole budget available again.
func (b *Budget) Renew() {
	if b != nil {
		b.spent, b.forState = 0, 0
	}
}

func (b *Budget) spend(bytes int) {
	b.spent += int64(bytes)
	if b.spent > budgetBytes && b.forState == 0 {
		state, _ := b.Store.Resident()
		b.forState = 2*state + 1
	}
	if b.spent > budgetBytes+b.forState {
		panic(ErrOverBudget)
	}
}

// spendRows pays for rows that share their values with others.
func (b *Budget) spendRows(rows, width int) {
	const bytesPerRow, bytesPerValue = 64, 16
	if b != nil {
		b.spend(rows * (bytesPerRow + bytesPerValue*width))
	}
}

// spendResult pays for changes of a node's result as far as the next operator, or the caller, may copy their values.
func (b *Budget) spendResult(n *Node, changes []Change) {
	next := n.parent
	if next != nil && next.RowWise() && n.Tolerance == nil {
		return
	}
	var group *Group
	if next != nil && n.Tolerance == nil {
		group, _ = next.Operator.(*Group)
	}
	for _, c := range changes {
		if group == nil {
			b.spend(sizeOf(c.Row))
			continue
		}
		for _, column := range group.Key {
			b.spend(sizeOf(c.Row[column]))
		}
	}
}

// Metered returns a function that pays for each value that it reads or builds.
func (b *Budget) Metered(f eval.Func) eval.Func {
	if b == nil {
		return f
	}
	return func(row value.Row) any {
		v := f(row)
		b.spend(1 + sizeOf(v))
		return v
	}
}
