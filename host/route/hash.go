package route

import "github.com/gstorm/gstorm/internal/value/jsontext"

// The hash is FNV-1a over the bytes of a scalar, with a different start value for each kind of value. The result is
// mixed, because the low bits of FNV are poor. Lists and maps combine the hashes of their elements. Changing any of
// these numbers moves every key to another task; see TestHashIsStable.
const (
	fnvPrime = 0x100000001b3

	seedString = 0xcbf29ce484222325
	seedNumber = 0x9e3779b97f4a7c15
	seedList   = 0xc2b2ae3d27d4eb4f
	seedMap    = 0x165667b19e3779f9

	hashNull  = 0xd6e8feb86659fd93
	hashTrue  = 0xa0761d6478bd642f
	hashFalse = 0xe7037ed1a0b428db
)

// maxDepth limits the nesting of lists and maps, and with it the size of the stack. encoding/json has the same limit.
const maxDepth = 10_000

// Hash returns the canonical hash of a JSON text. It returns an error if the text is not exactly one JSON value, or
// is nested deeper than 10,000 levels. It allocates no memory.
func Hash(json []byte) (uint64, error) {
	s := scanner{jsontext.Scanner{Text: json}}
	h, err := s.hash(0)
	if err != nil {
		return 0, err
	}
	s.Space()
	if s.At < len(s.Text) {
		return 0, s.Unexpected()
	}
	return h, nil
}

// mix is a bijection in which every bit of the result depends on every bit of h (the finalizer of MurmurHash3).
func mix(h uint64) uint64 {
	h ^= h >> 33
	h *= 0xff51afd7ed558ccd
	h ^= h >> 33
	h *= 0xc4ceb9fe1a85ec53
	return h ^ h>>33
}

func addByte(h uint64, b byte) uint64 { return (h ^ uint64(b)) * fnvPrime }

// addElement adds the next element to the hash of a list, which starts with seedList.
func addElement(h, element uint64) uint64 { return mix(h*fnvPrime ^ element) }

// entry returns the hash of one entry of a map. The hash of a map is seedMap plus the sum of its entries, so their
// order does not matter.
func entry(key, value uint64) uint64 { return mix(addElement(key, value) ^ seedMap) }

func hashBool(b bool) uint64 {
	if b {
		return hashTrue
	}
	return hashFalse
}
