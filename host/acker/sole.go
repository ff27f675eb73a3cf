package acker

import "math/rand/v2"

// A tuple is the sole tuple of its tree if no other branch derives from the tree's message. Its spout can then replay the message without
// repeating an effect. The ID of the edge shows this: its upper bits are a hash of the root, and the lower ones count the tuples before it.
// So the mark needs no room in a tuple or on a link, and every emit with a random ID ends it.

// soleBits is the number of those lower bits.
const soleBits = 20

// SoleEdge returns the ID for the first edge of a tree that has only one.
func SoleEdge(r Root) uint64 { return (uint64(r)*0x9e3779b97f4a7c15 | 1<<63) >> soleBits << soleBits }

func isSole(r Root, id uint64) bool { return id>>soleBits == SoleEdge(r)>>soleBits }

// Sole reports whether the tuple has the edge SoleEdge, or one of its successors.
func (l *Lineage) Sole() bool { return l.more == nil && isSole(l.first.Root, l.first.ID) }

// Sole reports whether all that is left of an open root is its sole tuple.
func (l *Ledger[O]) Sole(r Root) bool { return isSole(r, l.entries[l.find(r)].xor) }

// Successor returns the source of the ID for one tuple that takes the anchor's place. That is random, unless the anchor is a sole
// tuple from which nothing was emitted.
func (a Anchor) Successor(random rand.Source) rand.Source {
	if *a.Acc == 0 && a.Lineage.Sole() {
		return fixedID(a.Lineage.first.ID + 1)
	}
	return random
}

type fixedID uint64

func (id fixedID) Uint64() uint64 { return uint64(id) }
