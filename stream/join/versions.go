package join

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// A finite table, such as a price list, keeps the versions that later ones have replaced, so that a late row finds that of its time.
// They are saved as other rows are. Few rows read them, so they spill first and stay on disk.

// KeepVersions implements eventtime.VersionedBolt.
func (b *bolt) KeepVersions(inputs []bool) { b.join.keepsVersions = inputs }

func (j *Join) keepsVersionsOf(side int) bool { return j.keepsVersions != nil && j.keepsVersions[side] }

// supersede is called with a row of a table that is not its current one, and at no place.
func (j *Join) supersede(r *Row) {
	if j.keepsVersionsOf(r.side) {
		r.group.former = append(r.group.former, r)
	} else {
		j.remove(r)
	}
}

// versionAt returns the row that a table has for a key at a time. isKnown is false if the table has only later ones, so that it may have been removed.
func (j *Join) versionAt(g *group, side int, at int64) (version *Row, isKnown bool) {
	if version = j.current(g, side); version == nil || version.due() <= at {
		return version, true
	}
	candidates := slices.DeleteFunc(append(j.spilled.formerUpTo(g, side, at), g.former...), func(r *Row) bool { return r.side != side || r.due() > at })
	if len(candidates) == 0 {
		return nil, false
	}
	return slices.MaxFunc(candidates, func(a, b *Row) int { return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.number, b.number)) }), true
}

// hasVersion reports whether the table of a row already has its values for its time, as when a file is read again.
func (j *Join) hasVersion(r *Row) bool {
	stored, _ := j.versionAt(r.group, r.side, r.At)
	isSame := func(a, b any) bool { return fmt.Sprint(packed.Portable(a)) == fmt.Sprint(packed.Portable(b)) } // a restored value has come through JSON
	return stored != nil && slices.EqualFunc(stored.Values, r.Values, isSame)
}

// evictFormer moves the former versions of a key to disk, as far as they are saved.
func (j *Join) evictFormer(g *group) {
	s := j.spilled
	g.former = slices.DeleteFunc(g.former, func(r *Row) bool {
		if r.saved != j.saving || !s.encode(r, r.delay) {
			return false
		}
		spill.Check(s.rows.Set(s.rowKey(r.name()), s.value))
		s.written, s.former = true, s.former+1
		j.release(r)
		return true
	})
}

// formerUpTo returns copies of the former versions on disk whose time is not after another. s may be nil.
func (s *spilled) formerUpTo(g *group, side int, at int64) (rows []*Row) {
	if s == nil || s.former == 0 {
		return nil
	}
	prefix := string(s.sideKey(g.key, side))
	spill.Check(s.rows.Scan(spill.AppendInt([]byte(prefix), math.MinInt64), spill.AppendInt([]byte(prefix), at+1), func(key, value []byte) bool {
		key = key[len(prefix):]
		rows = append(rows, &Row{At: spill.Int(key), number: binary.BigEndian.Uint64(key[8:]), delay: spill.Int(value), Values: s.decode(slices.Clone(value[8:])), side: side, group: g})
		return true
	}))
	return rows
}
