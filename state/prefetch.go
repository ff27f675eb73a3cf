package state

// prefetchedAtOnce is how many lookups Prefetch overlaps.
const prefetchedAtOnce = 32

// lookup is the progress of Prefetch with one key.
type lookup struct {
	values *Values
	hash   uint32
	first  uint32 // entry of its bucket
	entry  *entry // that probably has the key; nil: none
}

// Prefetch brings the entries of keys into the CPU's cache. A lookup in a large table waits for memory three times in a row; here the waits of
// many keys overlap. key returns the state and the key for each number below n. Prefetch changes no value, but needs the same lock as a write.
func (t *Table) Prefetch(n int, key func(i int) (state string, key []byte)) {
	var lookups [prefetchedAtOnce]lookup
	for from := 0; from < n; from += prefetchedAtOnce {
		some := lookups[:0]
		for i := from; i < min(n, from+prefetchedAtOnce); i++ {
			state, key := key(i)
			if v := t.State(state); v != nil {
				some = append(some, lookup{values: v, hash: v.hashOf(key)})
			}
		}
		for i := range some {
			l := &some[i]
			l.first = l.values.heads[l.hash&uint32(len(l.values.heads)-1)]
		}
		for i := range some {
			if l := &some[i]; l.first != none {
				l.entry = l.values.at(l.first)
				t.prefetched += l.entry.hash
			}
		}
		for i := range some {
			l := &some[i]
			if l.entry != nil && l.entry.hash != l.hash && l.entry.next != none {
				l.entry = l.values.at(l.entry.next)
			}
			if l.entry != nil && len(l.entry.text) > 0 {
				t.prefetched += uint32(l.entry.text[0])
			}
		}
	}
}
