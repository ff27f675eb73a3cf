package operator

import (
	"fmt"

	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/value"
)

const (
	// budgetBytes is a Budget besides its share for the state.
	budgetBytes = 128 << 20
	// mostStateBytes limits the state of a query with a Budget.
	mostStateBytes = 1 << 30
)

// OverBudget is what a flow panics with when its Budget is spent, and says why. The flow must not be used afterwards.
type OverBudget string

// Budget limits the bytes that a query reads and builds between two calls of Renew, and so its memory and time. Closing windows
// handles much of the state, so twice the size of that is allowed on top. A nil Budget has no limit.
type Budget struct {
	Store *Store

	spent      int64
	state      int64 // its size, when it was last measured
	unmeasured int64 // spent since then
}

// Renew makes the whole budget available again.
func (b *Budget) Renew() {
	if b != nil {
		b.spent = 0
	}
}

func (b *Budget) spend(bytes int) {
	b.spent += int64(bytes)
	b.unmeasured += int64(bytes)
	if b.unmeasured > budgetBytes/4 && b.spent <= budgetBytes { // a call must not earn more by storing
		b.unmeasured = 0
		b.state, _ = b.Store.Resident()
	}
	switch {
	case b.state > mostStateBytes:
		panic(OverBudget(fmt.Sprintf("it holds more than %d MB of state: a shorter time, a time to live, or smaller values would help", mostStateBytes>>20)))
	case b.spent > budgetBytes+2*b.state:
		panic(OverBudget(fmt.Sprintf("it needs more than %d MB of rows and values for one tuple or watermark: unnest or join fewer rows, or build smaller values", budgetBytes>>20)))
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
