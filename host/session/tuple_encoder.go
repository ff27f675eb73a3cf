package session

import (
	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/multilang"
)

// batchTuples limits the tuples of one frame. A child answers while it works on a frame, but reads the whole frame first.
const batchTuples = 400

// TupleEncoder encodes tuples for a bolt's child. If the child supports batches, successive tuples of one source share a frame.
// The IDs of tuples that are added without a call of End between them must be consecutive. One goroutine at a time uses it.
type TupleEncoder struct {
	Batches bool           // the child supports batches (multilang.FeatureBatch)
	Packed  bool           // the batches hold packed values (multilang.FeaturePacked)
	source  *gstorm.Source // source of the open frame; nil: none is open
	start   int            // position of the open frame
	tuples  int            // number of tuples in the open frame

	// LargeBlocks lets the frames of AddRows have more rows, which is cheaper. It is not for a child that handles all rows in one call.
	LargeBlocks bool

	block       BlockValues // of the open frame of AddRows, which End appends as a whole
	blockSource *gstorm.Source
	first       uint64
}

// Add appends a tuple to dst; End must follow the last one. If a value cannot be encoded it returns an error and appends nothing.
func (e *TupleEncoder) Add(dst []byte, id uint64, t *gstorm.Tuple) ([]byte, error) {
	src := t.Source
	if !e.Batches {
		return multilang.AppendTuple(e.End(dst), id, src.Component, src.Stream, src.Task, t.JSON), nil
	}
	if src != e.source || e.tuples >= batchTuples {
		dst = e.begin(e.End(dst), id, src)
	}
	var err error
	switch {
	case !e.Packed:
		dst = multilang.AppendBatched(dst, e.tuples, t.JSON)
	case t.Packed != nil:
		dst = packed.AppendRow(dst, t.Packed)
	case t.Values == nil && t.JSON != nil:
		dst = packed.AppendText(dst, t.JSON)
	default:
		dst, err = packed.AppendValues(dst, t.Values)
	}
	if err == nil {
		e.tuples++
	}
	return dst, err
}

// begin appends the start of a frame.
func (e *TupleEncoder) begin(dst []byte, id uint64, src *gstorm.Source) []byte {
	e.source, e.start = src, len(dst)
	if e.Packed {
		return multilang.BeginPackedTuples(dst, id, src.Component, src.Stream, src.Task)
	}
	return multilang.AppendBatch(dst, id, src.Component, src.Stream, src.Task)
}

// End appends the end of the open frame, if there is one.
func (e *TupleEncoder) End(dst []byte) []byte {
	if e.block.Rows > 0 {
		return e.endBlock(dst)
	}
	if e.source == nil {
		return dst
	}
	e.source, e.tuples = nil, 0
	if e.Packed {
		return multilang.EndPacked(dst, e.start)
	}
	return multilang.AppendBatchEnd(dst)
}
