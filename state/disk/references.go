package disk

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"runtime"
	"slices"
)

// This file sorts the changes that a sorter has in memory. Reading a name is a cache miss, so each reference has a part of it.

// blocks have changes: the length of the name (uvarint), the name, its hash (2 bytes), the length of the value (uvarint) and the value.
type blocks [][]byte

// reference is the place of a change in blocks.
type reference struct {
	fragment  fragment
	block, at uint32
}

// fragment has a part of a name, filled up with zeros.
type fragment [16]byte

const (
	referenceBytes = 24
	// fewReferences is the length up to which a list is sorted by comparisons.
	fewReferences = 48
	fetchedAtOnce = 32
)

func fragmentOf(name []byte) (w fragment) {
	copy(w[:], name)
	return w
}

// read returns the name and the hash of a change, and the text that begins with the length of its value.
func (b blocks) read(r reference) (name []byte, hash uint16, rest []byte) {
	text := b[r.block][r.at:]
	length, size := binary.Uvarint(text)
	name, text = text[size:][:length], text[size:][length:]
	return name, binary.LittleEndian.Uint16(text), text[2:]
}

// fetch brings the beginnings of some changes into the processor's cache. In a short loop these misses overlap.
func (b blocks) fetch(list []reference) {
	var sum byte
	for _, r := range list {
		text := b[r.block][r.at:]
		sum += text[0] + text[min(64, len(text)-1)]
	}
	runtime.KeepAlive(sum)
}

// compare is the function compare for two changes whose names are the same before their fragments. For others, only a result of 0 has a meaning.
func (b blocks) compare(x, y reference) int {
	if x.fragment != y.fragment {
		return bytes.Compare(x.fragment[:], y.fragment[:])
	}
	first, firstHash, _ := b.read(x)
	second, secondHash, _ := b.read(y)
	return cmp.Or(bytes.Compare(first, second), cmp.Compare(secondHash, firstHash))
}

// sort sorts references whose names have the same first bytes, up to their fragments at an offset. Those of one key keep their order.
// scratch has the same length.
func (b blocks) sort(list, scratch []reference, offset int) {
	if len(list) <= fewReferences {
		slices.SortStableFunc(list, b.compare)
		return
	}
	sortFragments(list, scratch)
	for len(list) > 0 {
		n := 1
		for n < len(list) && list[n].fragment == list[0].fragment {
			n++
		}
		if n > 1 {
			b.sortTied(list[:n], scratch[:n], offset+len(fragment{}))
		}
		list = list[n:]
	}
}

// sortTied is sort for references whose fragments are still those before the offset.
func (b blocks) sortTied(list, scratch []reference, offset int) {
	longest := 0
	for i := range list {
		name, _, _ := b.read(list[i])
		list[i].fragment, longest = fragmentOf(name[min(offset, len(name)):]), max(longest, len(name))
	}
	if longest > offset {
		b.sort(list, scratch, offset)
	} else { // they differ at most in their hashes, or in zeros at their ends
		slices.SortStableFunc(list, b.compare)
	}
}

// sortFragments is a stable radix sort by the fragments, which skips the bytes that all have in common.
func sortFragments(list, scratch []reference) {
	var differing fragment
	for i := range list {
		for j := 0; j < len(differing); j += 8 {
			word := binary.NativeEndian.Uint64(list[i].fragment[j:]) ^ binary.NativeEndian.Uint64(list[0].fragment[j:])
			binary.NativeEndian.PutUint64(differing[j:], binary.NativeEndian.Uint64(differing[j:])|word)
		}
	}
	from, to := list, scratch
	for digit, bits := range slices.Backward(differing[:]) {
		if bits == 0 {
			continue
		}
		var next [256]int
		for i := range from {
			next[from[i].fragment[digit]]++
		}
		before := 0
		for value, count := range next {
			next[value], before = before, before+count
		}
		for i := range from {
			place := &next[from[i].fragment[digit]]
			to[*place] = from[i]
			*place++
		}
		from, to = to, from
	}
	if &from[0] != &list[0] {
		copy(list, from)
	}
}
