package spill

import (
	"hash/maphash"
	"sync/atomic"
)

// Filter is a Bloom filter, with the bits of a key in one word. It answers most reads of keys that a Store does not have, which
// cost as much as others. Its size is fixed, so it answers fewer as keys are added. Several goroutines may use it at a time.
type Filter struct {
	seed  maphash.Seed
	words []atomic.Uint64
}

// NewFilter returns an empty filter of about so many bytes.
func NewFilter(bytes int64) *Filter {
	return &Filter{maphash.MakeSeed(), make([]atomic.Uint64, min(bytes/8+1, 1<<30))}
}

func (f *Filter) place(key []byte) (word *atomic.Uint64, bits uint64) {
	h := maphash.Bytes(f.seed, key)
	return &f.words[h>>32*uint64(len(f.words))>>32], 1<<(h&63) | 1<<(h>>6&63) | 1<<(h>>12&63)
}

// Add adds a key.
func (f *Filter) Add(key []byte) {
	word, bits := f.place(key)
	word.Or(bits)
}

// MayHave returns false only if the key was never added.
func (f *Filter) MayHave(key []byte) bool {
	word, bits := f.place(key)
	return word.Load()&bits == bits
}
