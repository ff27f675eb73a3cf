package acker

// Update is the combined result of successive acks and fails for one root. The root's task passes it to Ledger.Apply.
type Update struct {
	Root   Root
	Xor    uint64
	Failed bool   // the root has failed, and Xor is not used
	Cause  *Cause // of the first failure, may be nil
}

// Updates collects updates for one ledger. Successive answers for the same root become one Update. Others are not merged, because
// finding their root here would cost as much as the ledger's work for them. The zero value is empty and ready. One goroutine at a
// time uses it. Its memory is reused after Reset.
type Updates struct {
	list []Update
}

// Add XORs v into the update of a root.
func (u *Updates) Add(r Root, v uint64) { u.at(r).Xor ^= v }

// Fail records that a root has failed. The cause of the first failure is kept.
func (u *Updates) Fail(r Root, cause *Cause) {
	if up := u.at(r); !up.Failed {
		up.Failed, up.Cause = true, cause
	}
}

// All returns the updates in order. The slice is valid until the next call of Add, Fail or Reset.
func (u *Updates) All() []Update { return u.list }

// Len returns the number of updates.
func (u *Updates) Len() int { return len(u.list) }

// Reset empties the batch and keeps its memory.
func (u *Updates) Reset() {
	clear(u.list) // do not keep the causes alive
	u.list = u.list[:0]
}

// at returns the last update if it is that of the root, otherwise a new one.
func (u *Updates) at(r Root) *Update {
	if n := len(u.list); n == 0 || u.list[n-1].Root != r {
		u.list = append(u.list, Update{Root: r})
	}
	return &u.list[len(u.list)-1]
}
