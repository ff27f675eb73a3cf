package queries

import (
	"encoding/binary"
	"encoding/json"
	"hash/maphash"
	"math"
	"reflect"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/query/needs"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// input is a stream with the queries that read it.
type input struct {
	gstorm.Source
	all    []*running // they need every tuple
	tables []*table
}

// table finds queries by the constants with which their conditions compare some fields. It is a hash table with open addressing, because each memory
// access counts when there are ten thousand queries. It has two hashes with random seeds in place of the constants, which are as good as these: that
// others have both in common is as likely as an error of the memory.
type table struct {
	fields []compared
	slots  []slot
	used   int // at most half of the slots

	queries []*running // all of them
	failed  uint64     // number of the last tuple that could not be compared with the constants
	passed  bool       // another one has come since
}

// compared is a field that conditions compare with constants.
type compared struct {
	position int // in the tuple
	needs.Comparison
}

// conditions returns the comparisons with constants of one of the Needs.
func (p *Plan) conditions(need int) []needs.Equal {
	all := make([]needs.Equal, len(p.Needs[need].Equal))
	for i, e := range p.Needs[need].Equal {
		if all[i] = (needs.Equal{Field: e.Field, Values: e.Values}); p.comparisons != nil {
			all[i].Comparison = p.comparisons[need][i]
		} else if _, is := e.Values[0].(float64); is {
			all[i].Comparison = needs.WithNumerals
		}
	}
	return all
}

type slot struct {
	hash  hash
	first *running   // nil: the slot is free
	more  []*running // others with the same constants
}

type hash [2]uint64

var seeds = [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}

func hashOf(key []byte) hash {
	return hash{maphash.Bytes(seeds[0], key), maphash.Bytes(seeds[1], key)}
}

// slot returns the slot of a hash, or the free one where it belongs.
func (t *table) slot(h hash) *slot {
	for i := h[0]; ; i++ {
		s := &t.slots[i%uint64(len(t.slots))]
		if s.first == nil || s.hash == h {
			return s
		}
	}
}

// put adds a query with a hash.
func (t *table) put(h hash, r *running) {
	if 2*t.used >= len(t.slots) {
		old := t.slots
		t.slots = make([]slot, max(8, 2*len(old)))
		for i := range old {
			if old[i].first != nil {
				*t.slot(old[i].hash) = old[i]
			}
		}
	}
	s := t.slot(h)
	if s.first != nil {
		s.more = append(s.more, r)
		return
	}
	s.hash, s.first = h, r
	t.used++
}

// add adds a query that needs tuples of the stream.
func (in *input) add(r *running, equal []needs.Equal) {
	slices.SortFunc(equal, func(a, b needs.Equal) int { return in.Fields.Index(a.Field) - in.Fields.Index(b.Field) })
	if len(equal) == 0 {
		in.all = append(in.all, r)
		return
	}
	fields := make([]compared, len(equal))
	for i, e := range equal {
		fields[i] = compared{in.Fields.Index(e.Field), e.Comparison}
	}
	at := slices.IndexFunc(in.tables, func(t *table) bool { return slices.Equal(t.fields, fields) })
	if at < 0 {
		at, in.tables = len(in.tables), append(in.tables, &table{fields: fields})
	}
	in.tables[at].queries = append(in.tables[at].queries, r)
	in.tables[at].add(nil, equal, r)
}

// add adds a query below all combinations of values. key has those of the fields before. The query may be there already: bolt.give skips it then.
func (t *table) add(key []byte, equal []needs.Equal, r *running) {
	if len(equal) == 0 {
		t.put(hashOf(key), r)
		return
	}
	for _, v := range equal[0].Values {
		if longer, ok := appendConstant(slices.Clone(key), v); ok {
			t.add(longer, equal[1:], r)
		}
	}
}

// find returns the slot with the queries whose constants the values of a tuple are; nil: there are none. comparable is false if the table
// can't tell, because a comparison may fail. key is scratch memory.
func (t *table) find(key []byte, values gstorm.Values) (_ *slot, comparable bool, _ []byte) {
	key = key[:0]
	for _, field := range t.fields {
		if field.position >= len(values) {
			return nil, true, key
		}
		value, ok := field.Key(values[field.position])
		if !ok {
			return nil, false, key
		}
		if key, ok = appendConstant(key, value); !ok {
			return nil, true, key
		}
	}
	if s := t.slot(hashOf(key)); s.first != nil {
		return s, true, key
	}
	return nil, true, key
}

// appendConstant appends a value so that those which are equal in a condition are the same text. It returns false for a value that no constant
// equals. Large numbers may be the same text as others, but none that a constant equals (sql.Equal).
func appendConstant(key []byte, value any) ([]byte, bool) {
	var f float64
	switch v := value.(type) {
	case string:
		key = binary.AppendUvarint(append(key, 's'), uint64(len(v)))
		return append(key, v...), true
	case bool:
		if v {
			return append(key, 't'), true
		}
		return append(key, 'f'), true
	case float64:
		f = v
	case int:
		f = float64(v)
	case json.Number:
		n, err := v.Float64()
		if err != nil {
			return key, false
		}
		f = n
	default:
		if converted, changed := packed.Convert(value); changed {
			return appendConstant(key, converted)
		}
		switch of := reflect.ValueOf(value); {
		case of.CanInt():
			f = float64(of.Int())
		case of.CanUint():
			f = float64(of.Uint())
		case of.CanFloat():
			f = of.Float()
		default:
			return key, false
		}
	}
	if f == 0 {
		f = 0 // not -0
	}
	return binary.LittleEndian.AppendUint64(append(key, 'n'), math.Float64bits(f)), true
}
