package sinkcore

import "slices"

// resolveConflicts tries the chains again that other rows may have made valid.
func (o *ordering) resolveConflicts() error {
	isDone := func(c *chain) bool { return c.rows == nil }
	for pass, before := 0, -1; before != o.writes; pass++ {
		before = o.writes
		o.chains = slices.DeleteFunc(o.chains, isDone)
		conflicts := slices.DeleteFunc(slices.Clone(o.chains), func(c *chain) bool { return c.refusal.Cause == Content })
		if err := o.retryTogether(conflicts); err != nil {
			return err
		}
		if pass%2 == 0 { // a row usually waits for a later one
			slices.Reverse(conflicts)
		}
		for _, c := range conflicts {
			if isDone(c) || c.tried == o.writes || o.retries <= 0 {
				continue
			}
			o.retries--
			if _, err := o.attempt(c); err != nil {
				return err
			}
		}
	}
	o.barriers = slices.DeleteFunc(o.barriers, isDone)
	return nil
}

// retryTogether looks for chains that satisfy deferred constraints together. The newest may lack the rest of their source transaction, which
// the next batch brings.
func (o *ordering) retryTogether(conflicts []*chain) error {
	deferred := slices.DeleteFunc(slices.Clone(conflicts), func(c *chain) bool { return c.refusal.Cause != Deferred })
	var candidates [][]*chain
	if len(deferred) > 0 && len(deferred) < len(conflicts) {
		candidates = append(candidates, conflicts)
	}
	for skipped := range min(len(deferred)-1, mostSkipped) {
		candidates = append(candidates, deferred[skipped:])
	}
	for i, chains := range candidates {
		if i > 1 && len(chains) > o.retries/2 {
			break
		}
		if i > 1 {
			o.retries -= len(chains)
		}
		written, err := o.attempt(chains...)
		if written || err != nil {
			return err
		}
	}
	return nil
}
