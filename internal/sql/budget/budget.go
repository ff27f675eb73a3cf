// Package budget limits the memory and the time that a standing query may take.
package budget

import (
	"fmt"

	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/internal/sql/value"
)

const (
	// budgetBytes is a Budget besides its share for the state.
	budgetBytes = 128 << 20
	// mostStateBytes limits the state of a query with a Budget.
	mostStateBytes = 1 << 30
	// mostBusy limits its time between two calls of Renew, in microseconds.
	mostBusy = 10 * value.Second
	// A Budget looks at both after so many bytes, or at the latest after 4096 payments.
	lookEvery  = 4 << 20
	costOfCall = lookEvery / 4096
)

// Exceeded is what a flow panics with when its Budget is spent, and says why. The flow must not be used afterwards.
type Exceeded string

// Budget limits the bytes that a query reads and builds between two calls of Renew, and so its memory and time. Closing windows
// handles much of the state, so twice the size of that is allowed on top. A nil Budget has no limit.
type Budget struct {
	Store *keyed.Store

	// Clock returns a time in microseconds; nil: time is not limited.
	Clock func() int64

	spent, forState int64
	state           int64 // its size at the last look
	unseen          int64 // bytes since the last look, with costOfCall for each payment
	looked, busy    int64 // the time of that look, or 0 after Renew, and the time between the looks since then
}

// Renew makes the whole budget available again.
func (b *Budget) Renew() {
	if b == nil {
		return
	}
	if b.state == 0 { // it may have been restored
		b.state, _ = b.Store.Resident()
		b.state++
	}
	b.spent, b.forState, b.looked, b.busy = 0, 2*b.state, 0, 0
}

// Spend pays for some bytes, and panics with Exceeded if that is too much. b must not be nil.
func (b *Budget) Spend(bytes int) {
	b.spent += int64(bytes)
	if b.spent > budgetBytes+b.forState {
		panic(Exceeded(fmt.Sprintf("it needs more than %d MB of rows and values for one tuple or watermark: make fewer rows by UNNEST, joins and windows, or smaller values", budgetBytes>>20)))
	}
	b.unseen += int64(bytes) + costOfCall
	if b.unseen > lookEvery {
		b.look()
	}
}

// look checks the state and the time, which is too costly for each payment.
func (b *Budget) look() {
	b.unseen = 0
	b.state, _ = b.Store.Resident()
	if b.state > mostStateBytes {
		panic(Exceeded(fmt.Sprintf("it holds more than %d MB of state: a shorter time, a time to live, or smaller values would help", mostStateBytes>>20)))
	}
	if b.Clock == nil {
		return
	}
	now := b.Clock()
	if b.looked > 0 {
		b.busy += min(now-b.looked, value.Second) // the process may have been paused
	}
	b.looked = now
	if b.busy > mostBusy {
		panic(Exceeded(fmt.Sprintf("it took more than %d seconds for one tuple or watermark", mostBusy/value.Second)))
	}
}

// SpendRows pays for rows that share their values with others.
func (b *Budget) SpendRows(rows, width int) {
	const bytesPerRow, bytesPerValue = 64, 16
	if b != nil {
		b.Spend(rows * (bytesPerRow + bytesPerValue*width))
	}
}

// Metered returns a function that pays for each value that it reads or builds.
func (b *Budget) Metered(f eval.Func) eval.Func {
	if b == nil {
		return f
	}
	return func(row value.Row) any {
		v := f(row)
		b.Spend(1 + keyed.SizeOf(v))
		return v
	}
}
