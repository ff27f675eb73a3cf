package codec

import (
	"context"
	"slices"

	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// Packer decodes messages into blocks. One goroutine at a time uses it.
type Packer struct {
	decoder *Decoder
	objects *packed.Objects // nil: the messages are no plain objects in JSON
	rows    [][]any
	joined  []any
	alone   packed.Block   // an object without its extra values
	viewer  *packed.Viewer // of that
}

// NewPacker returns a Packer. It may only be used once Absent is no longer active.
func (d *Decoder) NewPacker() *Packer {
	p := &Packer{decoder: d}
	if d.format == "json" && d.envelope == nil && len(d.object) > 0 && !d.options.Has("encoding") {
		p.objects = packed.NewObjects(d.object, line.Deepest)
		p.viewer = packed.NewViewer(slices.Repeat([]bool{true}, len(d.object)))
	}
	return p
}

// Add adds the rows that Decode returns for a message to a block, each followed by the extra values. It adds none if the block would
// have more than most rows, if a value can't be packed, or if Decode returns an error. The block must have room for one row.
func (p *Packer) Add(ctx context.Context, to *packed.Block, most int, message []byte, extra []any) (added bool, err error) {
	if p.objects != nil && p.addObject(to, message, extra) {
		return true, nil
	}
	p.rows, err = p.decoder.Decode(ctx, p.rows[:0], message)
	defer clear(p.rows)
	if err != nil || to.Len()+len(p.rows) > most {
		return false, err
	}
	before := *to
	for _, row := range p.rows {
		if !p.AddValues(to, row, extra) {
			*to = before
			return false, nil
		}
	}
	return true, nil
}

// addObject is Add for a message that is one valid object in JSON.
func (p *Packer) addObject(to *packed.Block, message []byte, extra []any) bool {
	if len(extra) == 0 {
		return p.objects.Add(to, message)
	}
	p.alone.Reset()
	if !p.objects.Add(&p.alone, message) {
		return false
	}
	rows := p.alone.Rows()
	values, ok := p.viewer.Values(rows.Next())
	return ok && p.AddValues(to, values, extra)
}

// AddValues is Add for a row that is decoded already.
func (p *Packer) AddValues(to *packed.Block, values, extra []any) bool {
	if len(extra) > 0 {
		p.joined = append(append(p.joined[:0], values...), extra...)
		values = p.joined
	}
	return to.Add(values) == nil
}
