package sink

import (
	"maps"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/timerange"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// NoteTimesOf has the outbox keep a timerange.FirstWritten of some fields. It is called before anything is restored.
func (o *Outbox) NoteTimesOf(fields []string) {
	if o.timeFields = fields; len(fields) > 0 {
		o.firstWritten = timerange.FirstWritten{}
	}
}

// NoteTimes is called with the tuples that the sink is about to get, by one goroutine. The checkpoint after Written has their times.
func (o *Outbox) NoteTimes(tuples []*gstorm.Tuple) {
	if len(o.timeFields) == 0 {
		return
	}
	o.mu.Lock()
	first := maps.Clone(o.firstWritten) // a checkpoint may be encoding it
	o.mu.Unlock()
	for _, field := range o.timeFields {
		for _, t := range tuples {
			value, _ := t.Value(field) // without the field it has no time
			first.Add(field, packed.Portable(value))
		}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.firstWritten = first
}
