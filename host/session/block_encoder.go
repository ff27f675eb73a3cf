package session

import (
	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/jsontext"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/multilang"
)

// blockRows is the number of rows from which on a frame takes no more, and largeBlockRows the same for TupleEncoder.LargeBlocks.
const blockRows, largeBlockRows = 1024, 4096

// BlockValues are the values of rows as multilang.AppendBlock takes them.
type BlockValues struct {
	Text  []byte
	Rows  int
	Width int // the number of values of each row
	// Binary says that Text is as multilang.AppendIntegerBlock takes it.
	Binary bool
}

// AddRows adds rows to the open frame of a block, or begins one with their ID. It appends the frames before it to dst.
func (e *TupleEncoder) AddRows(dst []byte, id uint64, source *gstorm.Source, values BlockValues) []byte {
	b := &e.block
	if !e.fitsOpenBlock(source, values) {
		dst = e.End(dst)
		e.first, e.blockSource, b.Width, b.Binary = id, source, values.Width, values.Binary
	}
	b.Text = append(b.Text, values.Text...)
	b.Rows += values.Rows
	return dst
}

// fitsOpenBlock reports whether a frame of a block is open, has room, and has rows of the same sender and encoding.
func (e *TupleEncoder) fitsOpenBlock(source *gstorm.Source, values BlockValues) bool {
	b, limit := &e.block, blockRows
	if e.LargeBlocks {
		limit = largeBlockRows
	}
	isOpenWithRoom := b.Rows > 0 && b.Rows < limit
	hasSameEncoding := b.Width == values.Width && b.Binary == values.Binary
	return isOpenWithRoom && hasSameEncoding && sameSender(source, e.blockSource)
}

// AddArrays is Add for the rows of a RowEncoder with Arrays, which get consecutive IDs. The child must take batches of JSON.
func (e *TupleEncoder) AddArrays(dst []byte, id uint64, source *gstorm.Source, rows BlockValues) []byte {
	if source != e.source || e.tuples >= batchTuples {
		dst = e.begin(e.End(dst), id, source)
	}
	dst = multilang.AppendBatched(dst, e.tuples, rows.Text[len(","):])
	e.tuples += rows.Rows
	return dst
}

func sameSender(a, b *gstorm.Source) bool {
	return a == b || a.Task == b.Task && a.Stream == b.Stream && a.Component == b.Component
}

// Buffered returns about how many bytes End would append.
func (e *TupleEncoder) Buffered() int { return len(e.block.Text) + e.block.Rows }

func (e *TupleEncoder) endBlock(dst []byte) []byte {
	from, appendBlock := e.blockSource, multilang.AppendBlock
	if e.block.Binary {
		appendBlock = multilang.AppendIntegerBlock
	}
	dst = appendBlock(dst, e.first, from.Component, from.Stream, from.Task, e.block.Rows, e.block.Text)
	e.block = BlockValues{Text: e.block.Text[:0]}
	return dst
}

// RowEncoder makes BlockValues. One goroutine at a time uses it.
type RowEncoder struct {
	// Calls says that the tuples are calls of a function of SQL, of which only the arguments are encoded.
	Calls bool
	// Arrays says that each row is an array of its own, as TupleEncoder.AddArrays takes them.
	Arrays bool

	text   []byte // of one tuple
	fields []packed.Field
}

// Packed appends a packed row to values. types may be nil. It returns false, and leaves values invalid, if the row can't be in a block
// with the others.
func (e *RowEncoder) Packed(values *BlockValues, row []byte, types *typed.Converter) bool {
	if e.Calls && types == nil {
		if text, arguments, ok := packed.AppendArguments(values.Text, row); ok {
			values.Text = text
			return values.count(arguments)
		}
	}
	elements, err := packed.ElementsOf(row)
	if err != nil {
		return false
	}
	if types != nil {
		e.text, err = appendArray(e.text[:0], elements)
		t := gstorm.Tuple{JSON: e.text}
		return err == nil && types.Tuple(&t) == nil && e.JSON(values, t.JSON, elements.Left)
	}
	if e.Arrays {
		values.Text, err = appendArray(append(values.Text, ','), elements)
		return err == nil && values.count(elements.Left)
	}
	if e.Calls && !elements.Enter() {
		return false
	}
	values.Text, err = multilang.AppendElements(values.Text, elements)
	return err == nil && values.count(elements.Left)
}

// JSON is Packed for the text of a tuple with so many values.
func (e *RowEncoder) JSON(values *BlockValues, array []byte, width int) bool {
	if len(array) < len("[]") || array[0] != '[' || array[len(array)-1] != ']' {
		return false
	}
	if e.Arrays {
		values.Text = append(append(values.Text, ','), array...)
		return values.count(width)
	}
	if e.Calls {
		array, width = arguments(array)
	}
	if width > 0 {
		values.Text = append(append(values.Text, ','), array[1:len(array)-1]...)
	}
	return array != nil && values.count(width)
}

// arguments returns the first value of a call and its number of elements; nil: it is no array.
func arguments(call []byte) (array []byte, n int) {
	if call[1] != '[' {
		return nil, 0
	}
	end := 2
	for ; end < len(call)-1 && call[end] != ']'; n++ {
		end = jsontext.ElementEnd(box.View(call), end+min(n, 1))
	}
	return call[1:min(end+1, len(call))], n
}

func (v *BlockValues) count(width int) bool {
	if v.Rows == 0 {
		v.Width = width
	}
	v.Rows++
	return v.Width == width
}

func appendArray(dst []byte, elements packed.Elements) ([]byte, error) {
	if elements.Left == 0 {
		return append(dst, "[]"...), nil
	}
	text, err := multilang.AppendElements(dst, elements)
	if err != nil {
		return dst, err
	}
	text[len(dst)] = '['
	return append(text, ']'), nil
}

// WithJSON gives a tuple its JSON text, with its typed fields converted. types may be nil.
func WithJSON(t *gstorm.Tuple, types *typed.Converter) error {
	if t.JSON == nil {
		values, err := t.Decode()
		if err != nil {
			return err
		}
		t.JSON, err = multilang.AppendValues(nil, values)
		if err != nil {
			return err
		}
	}
	if types == nil {
		return nil
	}
	return types.Tuple(t)
}
