package redelivery

import (
	"sync"
	"sync/atomic"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/sql/callrow"
	"github.com/gstorm/gstorm/multilang"
)

// mostHurried is the number of failed rows up to which a newer result makes the obsolete retry due at once. With more, the search would cost too much.
const mostHurried = 256

// ObsoleteCalls finds the failed calls of a function of SQL whose row has changed since, and has a newer result. Such a call would fail for
// ever, although the query would ignore its result. The tasks of a function in a worker share it, and any goroutine may use it.
type ObsoleteCalls struct {
	signature []string // see gstorm.CallSignature
	watching  atomic.Bool

	mu      sync.Mutex       // guards the two below
	waiting map[*Tuples]bool // the redeliveries that have failed calls
	newest  map[string]int64 // by the key of a row with a failed call, the highest number of a result since
}

// NewObsoleteCalls returns those of a function with a gstorm.CallSignature.
func NewObsoleteCalls(signature []string) *ObsoleteCalls {
	return &ObsoleteCalls{signature: signature, waiting: map[*Tuples]bool{}, newest: map[string]int64{}}
}

func (o *ObsoleteCalls) version(call gstorm.Tuple) (row, key string, number int64) {
	row, _ = call.String("row") // the query reports a call without one
	key, number = callrow.Version(row, o.signature)
	return row, key, number
}

// Failed notes a call that waits in some redeliveries. It does nothing for nil.
func (o *ObsoleteCalls) Failed(call gstorm.Tuple, in *Tuples) {
	if o == nil {
		return
	}
	if _, key, number := o.version(call); number > 0 {
		o.mu.Lock()
		defer o.mu.Unlock()
		if _, known := o.newest[key]; !known {
			o.newest[key] = 0
		}
		o.waiting[in] = true
		o.watching.Store(true)
	}
}

// Watching reports whether See needs the function's results. It is false for nil.
func (o *ObsoleteCalls) Watching() bool { return o != nil && o.watching.Load() }

// See notes a result of the function.
func (o *ObsoleteCalls) See(result gstorm.Tuple) {
	_, key, number := o.version(result)
	o.mu.Lock()
	defer o.mu.Unlock()
	newest, hasFailed := o.newest[key]
	if !hasFailed || number <= newest {
		return
	}
	if o.newest[key] = number; len(o.newest) > mostHurried {
		return
	}
	for redeliveries := range o.waiting { // a restart before the retry would forget the result
		redeliveries.Hurry(func(f *Failed) bool {
			_, failedKey, _ := o.version(f.Tuple)
			return failedKey == key
		})
	}
}

// WithoutArguments returns a call with a row and no arguments. The function's bolt answers it with null, and does not call the function.
func WithoutArguments(source *gstorm.Source, row string) gstorm.Tuple {
	return gstorm.Tuple{Source: source, JSON: append(multilang.AppendString([]byte("[null,"), row), ']')}
}

// Disarm removes the arguments of the obsolete calls among retries, so that they pass the function's bolt as retractions do.
func (o *ObsoleteCalls) Disarm(retries []transfer.Delivery) {
	for i := 0; i < len(retries) && o.Watching(); i++ {
		call := &retries[i].Tuple
		row, key, number := o.version(*call)
		o.mu.Lock()
		if number > 0 && number < o.newest[key] {
			*call = WithoutArguments(call.Source, row)
		}
		o.mu.Unlock()
	}
}

// Tidy forgets the failed calls if none waits any more, in these redeliveries or in others. A retry that fails again does so before the
// later calls of its task are answered.
func (o *ObsoleteCalls) Tidy(redeliveries *Tuples) {
	if !o.Watching() {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if !redeliveries.Empty() {
		return
	}
	if delete(o.waiting, redeliveries); len(o.waiting) == 0 {
		clear(o.newest)
		o.watching.Store(false)
	}
}
