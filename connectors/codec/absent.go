package codec

import (
	"context"
	"maps"

	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/absent"
)

// watchFields prepares the warning about fields that no record has, unless a schema was checked for them before the start.
func (d *Decoder) watchFields(v catalog.Values) {
	if len(d.object) > 0 && d.schemas != nil && d.envelope == nil && d.schemas.reader == nil && (d.format == formatAvro || v.Has("registry")) {
		d.absent = absent.New(d.object)
	}
	if len(d.object) == 0 || d.format != "json" && d.format != "msgpack" {
		return
	}
	v = maps.Clone(v)
	delete(v, "fields")
	if whole, err := NewDecoder(v); err == nil {
		d.absent, d.whole = absent.New(d.object), whole
	}
}

// Absent returns what warns of fields that the first messages lack; nil: there is nothing to warn of. Each task opens and closes it.
func (d *Decoder) Absent() *absent.Watch { return d.absent }

// noteKeys adds a message to the sample.
func (d *Decoder) noteKeys(ctx context.Context, message []byte) {
	rows, _ := d.whole.Decode(ctx, nil, message) // the caller reports an invalid message
	for _, row := range rows {
		d.absent.Note(row[0])
	}
}
