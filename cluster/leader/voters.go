package leader

import (
	"cmp"
	"slices"
)

// Candidate is an agent that may be a member of the log.
type Candidate struct {
	ID      string
	Address string
	Alive   bool
	Leader  bool
	// Broken reports whether the agent can't write its log, for example because its disk is full. With a vote it would delay
	// every change.
	Broken  bool
	Applied uint64 // index of the last log entry that it has applied
	// NoVote keeps the agent from becoming a member. If it is one already, it stays.
	NoVote bool
}

// Member is a member of the log.
type Member struct {
	ID      string
	Address string
	Voter   bool
}

// Change is a change of one member. Changes are made one at a time.
type Change struct {
	Member Member
	Remove bool
}

// Voters returns the next change towards the wanted number of members of the log, or nil if there is nothing to change.
// candidates are all agents of the cluster, including those that do not report at the moment. settled is the index that the
// leader had applied some seconds ago: a member that has applied it too keeps up with the log, and may get a vote.
//
// The number of votes is odd, because one more voter than that would not let the cluster survive the loss of more voters. Of two
// agents, for example, one votes and the other only keeps a copy. A voter that is not alive is replaced if another agent can take
// its place; otherwise it stays, because it may come back. A new member first gets the log, and its vote after that. An agent
// that can't write its log is treated as not alive.
//
// An agent that does not report may be running all the same. So Voters never returns a change after which a majority of the
// voters would not be alive: that change might never be committed, and yet prevent the election of another leader.
func Voters(want int, settled uint64, members []Member, candidates []Candidate) *Change {
	w := newMembership(members, candidates)
	if c := w.step(want, settled, candidates); c != nil && w.leads(c) {
		return c
	}
	return nil
}

// leads reports whether a majority of the voters is alive after a change.
func (w *membership) leads(c *Change) bool {
	alive, all := len(w.voters), len(w.voters)+len(w.dead)
	for _, m := range w.voters {
		if m.ID == c.Member.ID {
			alive, all = alive-1, all-1
		}
	}
	for _, m := range w.dead {
		if m.ID == c.Member.ID {
			all--
		}
	}
	if !c.Remove && c.Member.Voter {
		alive, all = alive+1, all+1 // an agent that gets a vote, or another address, is alive
	}
	return 2*alive > all
}

func (w *membership) step(want int, settled uint64, candidates []Candidate) *Change {
	votes := min(want, len(candidates))
	if votes%2 == 0 {
		votes--
	}
	votes = max(votes, 1)
	alive := len(w.voters)
	switch {
	case w.moved != nil:
		return &Change{Member: *w.moved}
	case len(w.gone) > 0:
		return &Change{Member: w.gone[0], Remove: true}
	case alive < votes && len(w.waiting) > 0:
		for _, m := range w.waiting {
			if applied := w.of(m).Applied; applied > 0 && applied >= settled {
				return &Change{Member: Member{m.ID, m.Address, true}}
			}
		}
		return nil // they have not caught up with the log yet
	case alive >= votes && len(w.dead) > 0:
		return &Change{Member: w.dead[0], Remove: true} // there are enough other voters
	case alive > votes:
		for _, m := range slices.Backward(w.voters) {
			if !w.of(m).Leader {
				return &Change{Member: Member{m.ID, m.Address, false}}
			}
		}
		return nil
	case alive+len(w.waiting) < want && len(w.spare) > 0:
		return &Change{Member: w.spare[0]}
	case alive+len(w.waiting) > want && len(w.waiting) > 0:
		return &Change{Member: w.waiting[len(w.waiting)-1], Remove: true}
	}
	return nil
}

// membership has the members and candidates by their state. Each list is sorted by id.
type membership struct {
	byID    map[string]*Candidate
	voters  []Member // voters that are alive
	dead    []Member // voters that are not alive
	waiting []Member // members without a vote that are alive
	gone    []Member // members without a vote that are not alive
	spare   []Member // candidates that are alive, and not members
	moved   *Member  // a member whose address has changed
}

func newMembership(members []Member, candidates []Candidate) *membership {
	w := &membership{byID: map[string]*Candidate{}}
	for i := range candidates {
		w.byID[candidates[i].ID] = &candidates[i]
	}
	known := map[string]bool{}
	for _, m := range members {
		known[m.ID] = true
		c := w.byID[m.ID]
		alive := c != nil && c.Alive && !c.Broken
		switch {
		case alive && c.Address != m.Address:
			w.moved = &Member{m.ID, c.Address, m.Voter}
		case m.Voter && alive:
			w.voters = append(w.voters, m)
		case m.Voter:
			w.dead = append(w.dead, m)
		case alive:
			w.waiting = append(w.waiting, m)
		default:
			w.gone = append(w.gone, m)
		}
	}
	for _, c := range candidates {
		if c.Alive && !c.Broken && !c.NoVote && !known[c.ID] {
			w.spare = append(w.spare, Member{c.ID, c.Address, false})
		}
	}
	for _, list := range [][]Member{w.voters, w.dead, w.waiting, w.gone, w.spare} {
		slices.SortFunc(list, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	}
	return w
}

func (w *membership) of(m Member) *Candidate { return w.byID[m.ID] }
