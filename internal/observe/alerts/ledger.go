package alerts

import (
	"maps"
	"slices"
)

// MostPending is how many notices a Ledger keeps for webhooks that are down. Beyond that it drops the oldest.
const MostPending = 5000

// Ledger has the alerts that fire, and the notices that a webhook has not got yet. The zero value is empty. A Ledger is never modified: With
// returns a new one.
type Ledger struct {
	Firing  []Alert   `json:"firing,omitempty"`  // the oldest first
	Last    uint64    `json:"last,omitempty"`    // the number of the newest notice
	Pending []*Notice `json:"pending,omitempty"` // the oldest first
	// Delivered has the number of the last notice that each webhook has got, by its ID.
	Delivered map[string]uint64 `json:"delivered,omitempty"`
}

// Change is a change of a Ledger.
type Change struct {
	// Webhooks are the IDs of all webhooks. A new one gets the notices from this change on, and others are forgotten.
	Webhooks  []string          `json:"webhooks,omitempty"`
	Notices   []Notice          `json:"notices,omitempty"`
	Delivered map[string]uint64 `json:"delivered,omitempty"` // as in Ledger
}

// With returns the ledger after a change, and the notices that it has accepted. It ignores the beginning of an alert that fires, and the end
// of one that does not, so a change may be repeated.
func (l Ledger) With(c *Change) (_ Ledger, accepted []Notice) {
	delivered := make(map[string]uint64, len(c.Webhooks))
	for _, id := range c.Webhooks {
		last, known := l.Delivered[id]
		if !known {
			last = l.Last
		}
		delivered[id] = max(last, min(c.Delivered[id], l.Last))
	}
	l.Delivered, l.Firing, l.Pending = delivered, slices.Clone(l.Firing), slices.Clone(l.Pending)
	for _, n := range c.Notices {
		switch at := l.find(n.Subject); {
		case at < 0 && !n.Resolved():
			l.Firing = append(l.Firing, n.Alert)
		case at >= 0 && n.Resolved():
			l.Firing = slices.Delete(l.Firing, at, at+1)
		default:
			continue
		}
		l.Last++
		n.Number = l.Last
		l.Pending, accepted = append(l.Pending, &n), append(accepted, n)
	}
	all := slices.Min(append(slices.Collect(maps.Values(delivered)), l.Last))
	l.Pending = slices.DeleteFunc(l.Pending, func(n *Notice) bool { return n.Number <= all || n.Number+MostPending <= l.Last })
	return l, accepted
}

func (l *Ledger) find(s Subject) int {
	return slices.IndexFunc(l.Firing, func(a Alert) bool { return a.Subject == s })
}

// After returns the first pending notice whose number is above last, or nil.
func (l *Ledger) After(last uint64) *Notice {
	if at := slices.IndexFunc(l.Pending, func(n *Notice) bool { return n.Number > last }); at >= 0 {
		return l.Pending[at]
	}
	return nil
}
