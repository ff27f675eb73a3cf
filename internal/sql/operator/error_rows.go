package operator

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/badtuple"
)

// A row that updates may only be wrong for a moment, as a divisor is zero before its first row. Undoing the input that has led to it
// would lose good rows. So such a row is left out and becomes an error row. Expressions are deterministic, so its retraction fails in the
// same way, and retracts the error row. One that stands for Patience, or at the end of the input, is reported once.

// Patience is for how many microseconds an error row may stand before it is reported.
const Patience = 10 * value.Second

// Tolerance says that a node makes error rows of the rows that it can't compute.
type Tolerance struct {
	// Inputs is set for each input whose rows update.
	Inputs [2]bool
	// Key has the columns that identify a row of the first input; nil: none are known to.
	Key []int
	// Lookup joins rows with the node's result as it is at the moment, so an error row has lasting effects; nil: none does.
	Lookup *Lookup
}

// The values in the change of an error row.
const (
	errorNode   = iota // Node.Number
	errorOrigin        // the number of an input, ofPair or ofGroup
	errorRow
	errorMessage
	errorUrgent // it is reported at once
)

// The origins of error rows besides the inputs of a node.
const (
	ofPair  = 2 // the condition of a join
	ofGroup = 3 // the aggregates of a group, whose key the row has
)

// The parts of an entry of errorRows.rows.
const (
	standingCount    = iota
	standingDue      // its time in errorRows.due
	standingReported // how many of them
	standingLast     // no operator with state follows its node
	standingMessage
	standingFields
	standingValues
)

// errorRows has the error rows of a flow. Of several shards, the first has all.
type errorRows struct {
	// rows has them by errorKey. due has their keys by the time of their report, or afterwards by the end of their time to live.
	rows, due *Table
}

// checker is an operator with state that computes expressions of its rows.
type checker interface {
	// check fails if Apply would because of the row alone. It changes nothing.
	check(input int, row value.Row)
}

// RowWise reports whether the node's operator handles each row by itself.
func (n *Node) RowWise() bool {
	switch n.Operator.(type) {
	case *Project, *Filter, *Check, *Expand, *Windows:
		return true
	}
	return false
}

// MayFail reports whether the node's operator can have a Tolerance, and computes anything.
func (n *Node) MayFail() bool {
	if p, is := n.Operator.(*Project); is {
		return len(p.copies) < len(p.Columns) || slices.Contains(p.copies, -1)
	}
	_, checks := n.Operator.(checker)
	return checks || n.RowWise()
}

// tolerate is Operator.Apply for an input of the current node whose rows update.
func (c *Context) tolerate(input int, changes []Change) []Change {
	o, result := c.node.Operator, c.room(len(changes))
	stateful, checks := o.(checker)
	for next := 0; next < len(changes); next++ {
		err := value.Catch(func() {
			for ; next < len(changes); next++ {
				if checks {
					stateful.check(input, changes[next].Row)
					result = append(result, changes[next])
				} else {
					result = append(result, o.Apply(c, input, changes[next:next+1:next+1])...)
				}
			}
		})
		if err != nil {
			c.changeError(input, changes[next].Row, int64(changes[next].Sign), err.Error())
		}
	}
	if checks && len(result) > 0 {
		return o.Apply(c, input, result)
	}
	return result
}

// changeError adds an error row of the current node n times, or retracts it if n is negative.
func (c *Context) changeError(origin int, row value.Row, n int64, message string) {
	lookup := c.node.Tolerance.Lookup
	urgent := lookup != nil && !lookup.waits(c)
	c.errors = appendTimes(c.errors, value.Row{int64(c.node.Number), int64(origin), value.Own(row), message, urgent}, n)
}

// pairs is Pairing.holds for a pair that is added n times. One that becomes an error row does not match.
func (c *Context) pairs(p *Pairing, pair value.Row, n int64) (holds bool) {
	if p.Condition == nil || c.node.Tolerance == nil {
		return p.holds(pair)
	}
	if err := value.Catch(func() { holds = p.holds(pair) }); err != nil {
		c.changeError(ofPair, pair, n, err.Error())
	}
	return holds
}

// errorKey identifies an error row. Edits that keep the state keep it: they only add or move nodes without state, and unread columns.
func (f *Flow) errorKey(change value.Row) string {
	_, values := f.errorColumns(change)
	return rowKey(append(values, int64(f.nodes[change[errorNode].(int64)].statefulBefore), change[errorOrigin]))
}

// errorRowKey returns the values that are equal in the versions of an error row, as far as they are known.
func (f *Flow) errorRowKey(change value.Row) value.Row {
	switch change[errorOrigin].(int64) {
	case 0:
		return arranged(change[errorRow], f.nodes[change[errorNode].(int64)].Tolerance.Key)
	case ofGroup:
		return change[errorRow].([]any)
	}
	return nil
}

// ApplyErrors applies the changes of error rows in one step, which can't be undone any more. An update that still fails keeps its age.
func (f *Flow) ApplyErrors(changes []Change) {
	if len(changes) == 0 {
		return
	}
	changes = consolidate(changes)
	slices.SortStableFunc(changes, func(a, b Change) int { return a.Sign - b.Sign })
	retracted := map[string][]errorAge{}
	for _, change := range changes {
		key, identity := f.errorKey(change.Row), rowKey(change.Row[:errorRow])+rowKey(f.errorRowKey(change.Row))
		e := slices.Clone(f.errors.rows.Get(key))
		if change.Sign > 0 {
			age := errorAge{due: unstamped}
			if before := retracted[identity]; len(before) > 0 {
				age, retracted[identity] = before[0], before[1:]
			}
			e = f.addError(e, change.Row, age)
		} else if e != nil { // otherwise it has expired
			retracted[identity] = append(retracted[identity], errorAge{e[standingDue].(int64), unreported(e) == 0})
			e[standingCount] = e[standingCount].(int64) - 1
			e[standingReported] = min(e[standingReported].(int64), e[standingCount].(int64))
			f.settle(e, f.context.Now)
		}
		f.errors.put(key, e)
	}
	f.store.Commit()
}

// errorAge is what a version of an error row takes over from the one before.
type errorAge struct {
	due      int64
	reported bool
}

func unreported(e value.Row) int64 { return e[standingCount].(int64) - e[standingReported].(int64) }

// addError returns an entry with one more error row. e is nil for the first.
func (f *Flow) addError(e, change value.Row, age errorAge) value.Row {
	if e == nil {
		e = f.newError(change)
	}
	if unreported(e) == 0 {
		e[standingDue] = age.due
	}
	e[standingCount] = e[standingCount].(int64) + 1
	if age.reported {
		e[standingReported] = e[standingReported].(int64) + 1
	} else if change[errorUrgent] == true {
		f.report(e, f.context.Now)
	}
	return e
}

// newError returns the entry for the change of an error row, with the count 0.
func (f *Flow) newError(change value.Row) value.Row {
	fields, values := f.errorColumns(change)
	return value.Row{int64(0), int64(unstamped), int64(0), f.nodes[change[errorNode].(int64)].isLast(), f.errorText(change), fields, values}
}

// errorText returns the message of an error row, with its key if it has one.
func (f *Flow) errorText(change value.Row) string {
	if key := f.errorRowKey(change); len(key) > 0 {
		return fmt.Sprintf("the row with the key %.200s: %s", value.JSON(key), change[errorMessage])
	}
	return change[errorMessage].(string)
}

// errorColumns returns the names and values of the columns of an error row that the query reads.
func (f *Flow) errorColumns(change value.Row) (fields, values value.Row) {
	n, row := f.nodes[change[errorNode].(int64)], change[errorRow].([]any)
	var names []string
	switch origin := change[errorOrigin].(int64); origin {
	case ofPair:
		names = slices.Concat(n.Inputs[0].Columns(), n.Inputs[1].Columns())
	case ofGroup:
		names = n.Columns()
	default:
		names = n.Inputs[origin].Columns()
	}
	for i, name := range names[:min(len(names), len(row))] {
		if name != "" {
			fields, values = append(fields, name), append(values, row[i])
		}
	}
	return fields, values
}

// isLast reports whether no state depends on the node's result.
func (n *Node) isLast() bool { return n == nil || !n.Kind().Stateful() && n.parent.isLast() }

// put replaces the entry of a key. nil and the count 0 delete it.
func (r errorRows) put(key string, e value.Row) {
	if old := r.rows.Get(key); old != nil {
		r.due.Put(timeKey(old[standingDue].(int64))+key, nil)
	}
	if e == nil || e[standingCount] == int64(0) {
		r.rows.Put(key, nil)
		return
	}
	r.rows.Put(key, e)
	if due := e[standingDue].(int64); due != math.MaxInt64 {
		r.due.Put(timeKey(due)+key, value.Row{})
	}
}

// report gives an error row to Rejected, and notes that in its entry.
func (f *Flow) report(e value.Row, now int64) {
	derived := &badtuple.Derived{Fields: []string{}, Values: value.Export(e[standingValues]).([]any), Err: errors.New(e[standingMessage].(string))}
	for _, name := range e[standingFields].([]any) {
		derived.Fields = append(derived.Fields, name.(string))
	}
	for range unreported(e) {
		f.rejected = append(f.rejected, derived)
	}
	e[standingReported] = e[standingCount]
	f.settle(e, now)
}

// settle has an entry whose rows are all reported wait for the end of its time to live.
func (f *Flow) settle(e value.Row, now int64) {
	if unreported(e) > 0 {
		return
	}
	e[standingDue] = int64(math.MaxInt64)
	for _, n := range f.nodes {
		if ttl := n.TTL(); ttl != nil { // an expired key retracts nothing
			e[standingDue] = now + ttl.Micros
		}
	}
}

// ErrorsWait reports whether ReportErrors has something to do, now or later.
func (f *Flow) ErrorsWait() bool { return f.errors.due.Len() > 0 }

// UnreportedErrors returns how many error rows are too young for a report, and the message of one.
func (f *Flow) UnreportedErrors() (rows int64, message string) {
	f.errors.rows.Scan("", "", func(_ string, e value.Row) bool {
		if n := unreported(e); n > 0 {
			rows, message = rows+n, e[standingMessage].(string)
		}
		return true
	})
	return rows, message
}

// ReportErrors gives Rejected the error rows that have stood since an earlier call at least Patience ago. Advance to End reports all.
func (f *Flow) ReportErrors(now int64) { f.reportErrors(now, now) }

func (f *Flow) reportErrors(now, upTo int64) {
	var keys []string
	f.errors.due.Scan("", "", func(key string, _ value.Row) bool {
		due := value.IntAt(key) <= upTo
		if due {
			keys = append(keys, key[timeBytes:])
		}
		return due
	})
	for _, key := range keys {
		e := slices.Clone(f.errors.rows.Get(key))
		switch due := e[standingDue].(int64); {
		case due == unstamped && upTo < End:
			e[standingDue] = now + Patience
		case unreported(e) > 0:
			f.report(e, now)
		case due <= now:
			e = nil
		}
		f.errors.put(key, e)
	}
	f.store.Commit()
}

// ErrorRows returns how many error rows the result lacks, and the error of one that an operator with state lacks, or nil. The flow must
// not have spilled.
func (f *Flow) ErrorRows() (last int, beforeState error) {
	f.errors.rows.Each(func(_ string, e value.Row) {
		if e[standingLast] == true {
			last += int(e[standingCount].(int64))
		} else {
			beforeState = errors.New(e[standingMessage].(string))
		}
	})
	return last, beforeState
}

// relistErrors replaces the error rows after the last operators with state by those that Flow.list has found, and returns their errors.
func (f *Flow) relistErrors() (all []error) {
	f.errors.rows.Each(func(key string, e value.Row) {
		if e[standingLast] == true {
			f.errors.put(key, nil)
		}
	})
	found := slices.DeleteFunc(f.context.errors, func(c Change) bool { return !f.nodes[c.Row[errorNode].(int64)].isLast() })
	f.context.errors = nil
	for _, c := range found {
		all = append(all, errors.New(f.errorText(c.Row)))
	}
	f.ApplyErrors(found)
	return all
}

// ReportAllErrors is ReportErrors without Patience.
func (f *Flow) ReportAllErrors(now int64) { f.reportErrors(now, End) }
