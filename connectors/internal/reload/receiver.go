package reload

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/badrecord"
)

// receiver takes what the reader of a spout emits. It implements gstorm.SpoutSink and gstorm.LossSink.
type receiver struct{ *spout }

// EmitID implements gstorm.SpoutSink. The reader is acked at once, because the spout repeats failed tuples itself.
func (r receiver) EmitID(id any, stream string, values gstorm.Values) {
	r.Emit(stream, 0, values)
	r.load.acks = append(r.load.acks, id)
}

// Emit implements gstorm.Sink.
func (r receiver) Emit(stream string, _ int, values gstorm.Values) {
	r.load.records++
	if lines, tells := r.reader.(interface{ Line() (string, int64) }); tells {
		r.file, r.line = lines.Line()
	}
	if stream != gstorm.DefaultStream {
		if r.noteBad(r.file, fmt.Sprint(values...)) {
			r.emit(stream, values)
		}
		return
	}
	for i, place := range r.key {
		if values[place] != nil {
			r.load.keyParts |= 1 << i
		}
	}
	r.load.lastBadIn = ""
	if r.tracks {
		row, err := r.encoder.encode(r.table, values)
		if err != nil {
			r.err = cmp.Or(r.err, err)
			return
		}
		if r.phase == comparing {
			r.load.hasFormerEnd = r.stored.Last.has(r.load.last.add(row.key)) || r.load.hasFormerEnd
			r.difference.add(row, r.file, r.line)
			return
		}
		r.digests.note(row)
		if r.phase == passing {
			r.stored.Last.add(row.key)
		}
	}
	if r.phase == passing {
		r.emitRow(values, r.insertion())
	}
}

// Lost implements gstorm.LossSink.
func (r receiver) Lost(err error) {
	r.load.records++
	if r.phase == comparing && r.IsDamage != nil && r.IsDamage(err) {
		r.load.damage = cmp.Or(r.load.damage, err)
		return
	}
	file, text := "", err.Error()
	if bad, is := errors.AsType[*badrecord.Error](err); is {
		file, text = bad.File, bad.Data
	}
	if r.noteBad(file, text) {
		r.out.Lost(err)
	}
}

// noteBad notes an invalid record, and reports whether it has to be reported to the host. One that an earlier load has had is reported only once.
func (r receiver) noteBad(file, text string) (isNew bool) {
	r.load.lastBadIn = file
	if !r.tracks {
		return true
	}
	key := badKey(text)
	isKnown := r.digests.bad.Find(key) != nil
	if !isKnown {
		putInt(r.digests.bad, key, 0)
	}
	if r.phase == comparing {
		r.difference.addBad(text)
	}
	isReportedLoad := r.phase == comparing && !r.isBlind && r.replay == nil
	return r.phase == passing || isReportedLoad && !isKnown
}
