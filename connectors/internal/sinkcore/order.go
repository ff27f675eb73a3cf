package sinkcore

import (
	"errors"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/internal/model/sinkorder"
)

// Send applies changes to a target, in order. After a *Refusal none of them has had an effect. gstorm.TupleErrors, by index, say that all
// others have; only a target on which a change can be repeated may return them.
type Send func(changes []*Change) error

const (
	// retriesPerRow and spareRetries limit the attempts for conflicts in a batch. The next batch continues with what is left.
	retriesPerRow, spareRetries = 4, 200
	// mostSkipped is how many of the oldest deferred conflicts are left out, one after the other, so that they do not hold up newer ones.
	mostSkipped = 32
)

// errSplit has Isolate halve rows that were not sent.
var errSplit = &Refusal{Err: errors.New("the rows depend on a refused one")}

// chain is the refused changes of a row, or of rows that key changes connect.
type chain struct {
	table   *Table
	rows    []int     // positions in the batch; nil: they are written, or belong to another chain now
	net     []*Change // have the effect of all of them
	refusal *Refusal  // of the last attempt
	tried   int       // ordering.writes at that attempt
}

// ordering writes one batch by the rules in the package comment.
type ordering struct {
	changes []*Change // by position
	failed  gstorm.TupleErrors
	send    Send

	chains   []*chain // oldest first
	byKey    map[string]*chain
	open     map[string]int  // the number of unwritten chains, by the ID of the table
	barriers []*chain        // those with a refused barrier
	waiting  map[string]bool // keys, and IDs of tables, that have a change which this batch can't write
	halted   bool            // a barrier is not written, so all later changes wait
	writes   int             // successful calls of send
	retries  int             // that are left
	replaced []error         // refusals of changes that a later one has made obsolete
	patience int             // refusals by deferred constraints that are left before the search ends
}

// apply writes the changes that are not in failed, and adds those that it has not written. earlier are unwritten changes of former batches.
// After patience refusals by deferred constraints, it has the rest wait: such a batch usually ends inside a large source transaction, of which no
// part is valid alone.
func apply(changes, earlier []*Change, failed gstorm.TupleErrors, send Send, patience int) (outcome, error) {
	o := &ordering{
		changes: changes, failed: failed, send: send, retries: retriesPerRow*len(changes) + spareRetries, patience: patience,
		byKey: map[string]*chain{}, open: map[string]int{}, waiting: map[string]bool{},
	}
	for _, c := range earlier {
		o.block(c)
	}
	rows := slices.DeleteFunc(Remaining(len(changes), failed), func(row int) bool { return changes[row] == nil || changes[row].isSweep() })
	if err := Isolate(rows, failed, o.write); err != nil {
		return outcome{}, err
	}
	if o.patience < 0 {
		o.postponeDeferred()
		return outcome{replaced: o.replaced, postponed: true}, nil
	}
	err := o.resolveConflicts()
	return outcome{replaced: o.replaced}, err
}

// outcome is what apply reports besides the errors of changes.
type outcome struct {
	replaced  []error // see ordering
	postponed bool    // its patience has run out
}

// postponeDeferred withdraws the refusals by deferred constraints, so that they do not count as failures.
func (o *ordering) postponeDeferred() {
	for _, c := range o.chains {
		for _, row := range c.rows {
			if c.refusal.Cause == Deferred {
				o.failed[row] = sinkorder.ErrWaits
			}
		}
	}
}

// block has the changes wait that depend on c.
func (o *ordering) block(c *Change) {
	o.halted = o.halted || c.isBarrier()
	o.waiting[c.Table.ID] = true
	for _, key := range c.rowKeys() {
		o.waiting[key] = true
	}
}

// write sends rows together if no unwritten change concerns them.
func (o *ordering) write(rows []int) error {
	if o.patience < 0 {
		for _, row := range rows {
			o.failed[row] = sinkorder.ErrWaits
		}
		return nil
	}
	if len(rows) == 1 {
		return o.writeOne(rows[0])
	}
	beginsMarks := slices.ContainsFunc(rows, func(row int) bool { return o.changes[row].beginsMarks() })
	if beginsMarks || len(o.chains)+len(o.waiting) > 0 && slices.ContainsFunc(rows, o.isDependent) {
		return errSplit
	}
	changes := make([]*Change, len(rows))
	for i, row := range rows {
		changes[i] = o.changes[row]
		changes[i].InOrder = changes[i].Table.related && len(o.chains)+len(o.waiting) == 0
	}
	err := o.send(changes)
	if refusal, is := errors.AsType[*Refusal](err); is && refusal.Cause == Deferred {
		o.patience--
	}
	if some, ok := errors.AsType[gstorm.TupleErrors](err); ok {
		return o.repair(rows, some)
	}
	if err == nil {
		o.writes++
	}
	return err
}

func (o *ordering) isDependent(row int) bool {
	c := o.changes[row]
	return o.halted || len(o.barriers) > 0 || c.isBarrier() ||
		slices.ContainsFunc(c.rowKeys(), func(key string) bool { return o.waiting[key] || o.chainOf(key) != nil })
}

// repair records the rows that a target has refused while it wrote the others, and writes again what has overtaken them.
func (o *ordering) repair(rows []int, refused gstorm.TupleErrors) error {
	affected := map[string]bool{}
	for i, row := range rows {
		keys := o.changes[row].rowKeys()
		switch {
		case slices.ContainsFunc(keys, func(key string) bool { return affected[key] }):
			if err := o.writeOne(row); err != nil {
				return err
			}
		case refused[i] != nil:
			o.link(row).refusal = &Refusal{Err: refused[i]}
			o.failed[row] = refused[i]
		default:
			continue
		}
		for _, key := range keys {
			affected[key] = true
		}
	}
	return nil
}

// writeOne writes a change together with the refused ones of its row, or has it wait.
func (o *ordering) writeOne(row int) error {
	c := o.changes[row]
	if !o.halted && o.meetsBarrier(c) {
		if err := o.resolveConflicts(); err != nil {
			return err
		}
		o.halted = o.meetsBarrier(c)
	}
	if o.halted || slices.ContainsFunc(c.rowKeys(), func(key string) bool { return o.waiting[key] }) {
		o.block(c)
		o.failed[row] = sinkorder.ErrWaits
		return nil
	}
	c.InOrder = c.Table.related && len(o.chains)+len(o.waiting) == 0
	own := o.link(row)
	before := own.refusal
	written, err := o.attempt(own)
	switch {
	case err != nil:
		return err
	case !written:
		o.failed[row] = own.refusal.Err
		if c.isBarrier() {
			o.barriers = append(o.barriers, own)
		}
	case before != nil && before.Cause == Content:
		o.replaced = append(o.replaced, before.Err)
	}
	return nil
}

// meetsBarrier reports whether a change would overtake a barrier, or is a barrier that would overtake a change.
func (o *ordering) meetsBarrier(c *Change) bool {
	if len(o.barriers) > 0 {
		// Removals commute, and that of a parent may need those of its children, which follow it.
		last := o.barriers[len(o.barriers)-1]
		if !c.Removes() || slices.ContainsFunc(last.net, func(c *Change) bool { return !c.Removes() }) {
			return true
		}
	}
	if !c.isBarrier() {
		return false
	}
	truncates := c.Operation == broker.Truncate
	if truncates && o.waiting[c.Table.ID] {
		return true
	}
	return slices.ContainsFunc(slices.Concat(c.Table.Cascades, c.reached), func(table string) bool {
		others := o.open[table]
		if table == c.Table.ID && truncates {
			others = 0
		} else if table == c.Table.ID && slices.ContainsFunc(c.rowKeys(), func(key string) bool { return o.chainOf(key) != nil }) {
			others--
		}
		return others > 0 || o.waiting[table]
	})
}

// chainOf returns the unwritten chain of a key; nil: it has none.
func (o *ordering) chainOf(key string) *chain {
	if found := o.byKey[key]; found != nil && found.rows != nil {
		return found
	}
	return nil
}

// link adds a change to the chain of its row, and returns the chain.
func (o *ordering) link(row int) *chain {
	c := o.changes[row]
	var own *chain
	for _, key := range c.rowKeys() {
		other := o.chainOf(key)
		if own == nil {
			own = other
		} else if other != nil && other != own {
			o.adopt(own, other.rows...)
			own.net = append(own.net, other.net...)
			o.close(other)
		}
	}
	if own == nil {
		own = &chain{table: c.Table}
		o.chains = append(o.chains, own)
		o.open[c.Table.ID]++
	}
	o.adopt(own, row)
	own.net = fold(own.net, c)
	return own
}

func (o *ordering) adopt(own *chain, rows ...int) {
	own.rows = append(own.rows, rows...)
	for _, row := range rows {
		for _, key := range o.changes[row].rowKeys() {
			o.byKey[key] = own
		}
	}
}

func (o *ordering) close(c *chain) {
	c.rows = nil
	o.open[c.table.ID]--
}

// attempt sends chains together. The error is about the target.
func (o *ordering) attempt(chains ...*chain) (written bool, err error) {
	var changes []*Change
	for _, c := range chains {
		changes = append(changes, c.net...)
	}
	err = o.send(changes)
	refusal, refused := errors.AsType[*Refusal](err)
	if some, ok := errors.AsType[gstorm.TupleErrors](err); ok {
		refusal, refused = &Refusal{Err: firstOf(some)}, true
	}
	if refused {
		if len(chains) == 1 {
			chains[0].refusal, chains[0].tried = refusal, o.writes
		}
		return false, nil
	}
	if err != nil {
		return false, err
	}
	o.writes++
	for _, c := range chains {
		o.finish(c)
	}
	return true, nil
}

func firstOf(errs gstorm.TupleErrors) error {
	for i := 0; ; i++ {
		if errs[i] != nil {
			return errs[i]
		}
	}
}

// finish records that a chain is written. A truncate makes the other chains of its table obsolete: only removals can have followed it.
func (o *ordering) finish(written *chain) {
	done := []*chain{written}
	if written.net[0].Operation == broker.Truncate {
		done = o.chains
	}
	for _, c := range done {
		if c.rows == nil || c.table.ID != written.table.ID {
			continue
		}
		for _, row := range c.rows {
			delete(o.failed, row)
		}
		o.close(c)
	}
}
