package lsm

import (
	"hash/maphash"
	"sync/atomic"
)

// filter is a Bloom filter of all keys that were ever written, with the bits of a key in one word. It answers most reads of new keys, which
// cost Pebble as much as others. Its size is fixed, so it answers fewer as keys are added. Several goroutines may use it at a time.
type filter struct {
	seed  maphash.Seed
	words []atomic.Uint64
}

func newFilter(bytes int64) *filter {
	return &filter{maphash.MakeSeed(), make([]atomic.Uint64, min(bytes/8+1, 1<<30))}
}

func (f *filter) place(key []byte) (word *atomic.Uint64, bits uint64) {
	h := maphash.Bytes(f.seed, key)
	return &f.words[h>>32*uint64(len(f.words))>>32], 1<<(h&63) | 1<<(h>>6&63) | 1<<(h>>12&63)
}

func (f *filter) add(key []byte) {
	word, bits := f.place(key)
	word.Or(bits)
}

// mayHave returns false only if the key was never added.
func (f *filter) mayHave(key []byte) bool {
	word, bits := f.place(key)
	return word.Load()&bits == bits
}
