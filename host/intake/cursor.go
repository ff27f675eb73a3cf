package intake

import (
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/trace"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// Cursor hands a batch to a bolt's component, tuple by tuple, and counts and traces the tuples:
//
//	c.Begin(batch)
//	for c.NextPart(pid) {
//		for c.Next(&tuple) {
//			// handle tuple, of which c.Lineage and c.Input are known
//		}
//	}
//	inputs.PublishExecuted()
//	c.Release()
//
// A batch may be handed over in several steps, to successive processes of the task. One goroutine at a time uses a cursor. The
// caller only reads the exported fields.
type Cursor struct {
	inputs    *Inputs
	traces    *trace.Recorder // nil: nothing is traced
	task      int
	component string // ID of the task's component

	Sample func(*transfer.Batch) // gets each batch at Begin; nil: none. It is the only field that the caller sets

	Batch  *transfer.Batch // nil: there is none
	Handed int             // number of the batch's tuples that were handed over

	Part    int            // index of the current part; the fields below are about it
	Lineage *acker.Lineage // of each of its tuples; see Stamped
	Input   *Input         // by which it came
	Tuples  int            // number of its tuples
	Left    int            // number of its tuples that were not handed over yet

	rest  gstorm.Values // values of those, if the last one had Go values
	arity int

	stamps  []acker.Stamp // of the current part; the fields below are only used with them
	source  *gstorm.Source
	rows    packed.Rows // that were not handed over yet
	stamped acker.Lineage
}

// NewCursor returns a cursor without a batch for a task of a component. inputs are those of the task; traces is nil if nothing is
// traced.
func NewCursor(inputs *Inputs, component string, task int, traces *trace.Recorder) Cursor {
	return Cursor{inputs: inputs, traces: traces, task: task, component: component}
}

// Begin starts a batch, which belongs to the cursor until Release.
func (c *Cursor) Begin(b *transfer.Batch) {
	c.Batch, c.Handed, c.Part, c.Tuples, c.Left, c.rest = b, 0, -1, 0, 0, nil
	if c.Sample != nil {
		c.Sample(b)
	}
}

// Finished reports whether every tuple of the batch was handed over.
func (c *Cursor) Finished() bool { return c.Handed == c.Batch.Len() }

// NextPart goes on to the next part of the batch, whose tuples share a lineage. It returns false if there is none. pid is the
// process that gets the tuples; 0: this one.
func (c *Cursor) NextPart(pid int) bool {
	if c.Part+1 == c.Batch.Parts() {
		return false
	}
	c.Part++
	source, lineage, tuples := c.Batch.Part(c.Part)
	c.Lineage, c.Input, c.Tuples, c.Left, c.rest = lineage, c.inputs.Of(source), tuples, tuples, nil
	c.source, c.rows = source, c.Batch.Rows(c.Part)
	if c.stamps = c.Batch.Stamps(c.Part); c.stamps != nil {
		c.stamped, c.Lineage = *lineage, &c.stamped
	}
	if lineage.Traced() {
		c.traces.Handed(time.Now(), lineage, c.component, c.task, pid)
	}
	return true
}

// Next sets t to the next tuple of the current part, which counts as handed over from then on. It returns false if there is none.
// t is zero, or as the last call has set it.
func (c *Cursor) Next(t *gstorm.Tuple) bool {
	if c.Left == 0 {
		return false
	}
	if arity := c.arity; len(c.rest) > 0 && t.Source != nil { // only the values differ from the last tuple
		t.Values, c.rest = c.rest[:arity:arity], c.rest[arity:]
	} else if c.rows.JSON {
		t.Source, t.Values, t.JSON, t.Packed = c.source, nil, c.rows.Next(), nil
	} else if c.rows.More() {
		t.Source, t.Values, t.JSON, t.Packed = c.source, nil, nil, c.rows.Next()
		if c.stamps != nil {
			c.stamped.Restamp(c.stamps[c.Tuples-c.Left])
		}
	} else {
		c.rest = c.Batch.Tuple(c.Part, c.Tuples-c.Left, t)
		c.arity = len(t.Values)
	}
	c.Input.newExecuted++
	c.Left--
	c.Handed++
	return true
}

// TakePart counts the rest of the current part as handed over.
func (c *Cursor) TakePart() {
	c.Input.newExecuted += uint64(c.Left)
	c.Handed += c.Left
	c.Left = 0
}

// PackedRows returns the tuples of the current part that were not handed over yet, if they are packed rows; otherwise no rows.
func (c *Cursor) PackedRows() (*gstorm.Source, packed.Rows) {
	if c.rows.JSON || c.Left == 0 {
		return c.source, packed.Rows{}
	}
	return c.source, c.rows
}

// TakeRows counts the first n rows of PackedRows as handed over, and appends their stamps to a list. rest are the rows behind them.
func (c *Cursor) TakeRows(n int, rest packed.Rows, stamps []acker.Stamp) []acker.Stamp {
	if c.stamps != nil {
		stamps = append(stamps, c.stamps[c.Tuples-c.Left:][:n]...)
	} else {
		for range n {
			stamps = append(stamps, c.Lineage.Stamp())
		}
	}
	c.rows = rest
	c.Input.newExecuted += uint64(n)
	c.Left -= n
	c.Handed += n
	return stamps
}

// Stamped reports whether each call of Next changes the stamp of Lineage, up to the next part.
func (c *Cursor) Stamped() bool { return c.stamps != nil }

// Uncount takes back that the last tuple of Next counts as executed, because the component gets it later.
func (c *Cursor) Uncount() { c.Input.newExecuted-- }

// Rest returns the lineages of the tuples that were not handed over, one for each tuple. Ticks are left out, because they carry
// nothing that could be lost.
func (c *Cursor) Rest() []acker.Lineage {
	if c.Batch == nil || c.Finished() {
		return nil
	}
	if source, _, _ := c.Batch.Part(0); c.inputs.Of(source).Tick {
		return nil
	}
	return c.Batch.Lineages()[c.Handed:]
}

// Release returns the batch for reuse.
func (c *Cursor) Release() {
	c.Batch.Release()
	c.Batch, c.Lineage, c.Input, c.rest, c.stamps = nil, nil, nil, nil, nil
}
