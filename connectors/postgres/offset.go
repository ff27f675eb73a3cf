package postgres

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/jackc/pglogrepl"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/internal/capture"
	"github.com/gstorm/gstorm/connectors/postgres/internal/slots"
)

// offsetFormat is the format of new offsets. Format 1 has no number and lacks Committed, Read and Source: the spout adopts what it first sees.
// Format 2 lacks source.From, source.Reloads, source.Unpadded and attribute.Former.
const offsetFormat = 3

// offset is how a change is stored.
type offset struct {
	Format    int           `json:"format,omitempty"`
	At        pglogrepl.LSN `json:"at,omitempty"`
	Number    int           `json:"number,omitempty"`
	Half      bool          `json:"half,omitempty"`
	Snapshot  []segment     `json:"snapshot,omitempty"`
	Committed int64         `json:"committed,omitempty"`
	Read      pglogrepl.LSN `json:"read,omitempty"`
	Source    *source       `json:"source,omitempty"`
	Holder    slots.Holder  `json:"holder,omitzero"` // zero: the offset is from 0.4 or earlier

	Former *offset `json:"former,omitempty"` // see history.ResetFrom
}

// source is what the emitted changes assume about the server. Changes share it, so it is replaced instead of changed.
type source struct {
	System      string   `json:"system"`
	Timeline    int32    `json:"timeline"`
	Publication uint32   `json:"publication"` // its OID
	Tables      []shape  `json:"tables"`
	Requests    []string `json:"requests,omitempty"`  // see capture.Request.Record
	Truncates   []string `json:"truncates,omitempty"` // tables whose new snapshot still needs its truncate
	Unpadded    bool     `json:"unpadded,omitempty"`  // see dropPadding

	From    pglogrepl.LSN   `json:"from,omitempty"` // the spout has joined the slot of a sibling there, and emits no earlier commits
	Scope   capture.Scope   `json:"scope,omitzero"`
	Reloads capture.Reloads `json:"reloads,omitempty"`
	// Parents has the tables that each one has ever been seen to reference, by relation.name. See keepReferences.
	Parents map[string][]string `json:"parents,omitempty"`
}

// shape returns the shape of a table; nil: the table is new to the spout.
func (s *source) shape(table *relation) *shape {
	for i := range s.Tables {
		if s.Tables[i].Name == table.name {
			return &s.Tables[i]
		}
	}
	return nil
}

// with returns the source with a new shape of one of its tables.
func (s *source) with(table shape) *source {
	next := *s
	next.Tables = slices.Clone(s.Tables)
	next.Tables[slices.IndexFunc(s.Tables, func(other shape) bool { return other.Name == table.Name })] = table
	return &next
}

// Position implements broker.Log.
func (c *changes) Position(place fmt.Stringer) any {
	at := place.(change)
	var holder slots.Holder
	if share := c.assigned.Load(); share != nil {
		holder = share.Holder()
	}
	return offset{offsetFormat, at.at, at.number, at.half, at.segments.all(), at.committed, at.read, at.source, holder, nil}
}

// Seek implements broker.Log.
func (c *changes) Seek(positions map[string]json.RawMessage) (err error) {
	var at offset
	c.known, err = broker.ReadPosition(positions, changesPart, &at)
	if at.Format > offsetFormat {
		return broker.Permanent(fmt.Errorf("the offset has the format %d of a newer gstorm: run that version", at.Format))
	}
	if c.known {
		c.evidence = new(at.evidence())
	}
	c.known = c.known && at.Former == nil
	c.source = at.Source
	c.sent = change{at: at.At, number: at.Number, half: at.Half, segments: &segments{at.Snapshot}, committed: at.Committed, read: at.Read}
	return err
}

// evidence returns what an offset says about the slot that its state has read, also before a reset.
func (o *offset) evidence() slots.Evidence {
	if o.Former != nil {
		return o.Former.evidence()
	}
	e := slots.Evidence{Holder: o.Holder, Reached: max(o.At, o.Read)}
	if o.Source != nil {
		e.System = o.Source.System
	}
	return e
}

// groupText returns the offset for the table gstorm_positions. It has no position, because the slot has that.
func (c change) groupText() string {
	text, _ := json.Marshal(offset{Format: offsetFormat, Snapshot: c.segments.all(), Source: c.source}) // it has only strings and numbers
	return string(text)
}
