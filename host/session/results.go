package session

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"

	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/multilang"
)

// failedRow is the count of a row whose call has failed.
const failedRow = -1

// Results reads a message of the command multilang.Results. One goroutine at a time uses it.
type Results struct {
	counts  []int // for each row that is left, the number of its results
	memory  []int
	scratch []byte
	given   []packed.Field // for each field of a result; nil: the message has its value
	fields  []packed.Field
	text    []byte // from the bracket or comma before the next value

	integers []byte // the rest of binary; empty: the values are in text
	binary   []byte // see beginIntegers
}

// Begin begins to read a message whose results have width values each. After an error, Results is not Left.
func (r *Results) Begin(m *multilang.Message, width int) error {
	r.counts, r.memory, r.text, r.integers = nil, r.memory[:0], m.Tuple, nil
	r.given = append(r.given[:0], make([]packed.Field, width)...)
	if m.Invalid != nil {
		return m.Invalid
	}
	values, err := m.Arity, error(nil)
	if m.Packed != nil {
		if values, err = r.beginIntegers(m.Packed); err != nil {
			return err
		}
	}
	results, err := strconv.Atoi(box.View(m.Params))
	if err == nil {
		for range min(results, values) {
			r.memory = append(r.memory, 1)
		}
	} else if results, err = r.readCounts(m.Params); err != nil {
		return err
	}
	if results < 0 || results > values || results*width != values {
		return fmt.Errorf("they have %d values, not %d times %d", values, results, width)
	}
	r.counts = r.memory
	return nil
}

func (r *Results) readCounts(list []byte) (results int, err error) {
	for text := range bytes.SplitSeq(bytes.Trim(list, "[]"), []byte(",")) {
		n, err := strconv.ParseInt(box.View(bytes.TrimSpace(text)), 10, 32)
		if err != nil || n < failedRow {
			return 0, errors.New(`"rows" is neither a number nor a list of counts`)
		}
		r.memory = append(r.memory, int(n))
		results += max(int(n), 0)
	}
	return results, nil
}

// Left reports whether there are rows that Rows has not returned.
func (r *Results) Left() bool { return len(r.counts) > 0 }

// Rows returns the numbers of results of the next rows, which are at most so many. The caller has to read these results by Pack or JSON. If
// the next row has failed, it only moves past that, and returns nil.
func (r *Results) Rows(most int) (counts []int) {
	n := 0
	for n < min(most, len(r.counts)) && r.counts[n] != failedRow {
		n++
	}
	if n > 0 {
		counts = r.counts[:n]
	}
	r.counts = r.counts[max(n, 1):]
	return counts
}

// Pack adds the next result to a block, with the string last as one more value unless that is nil. If it returns false, the caller has to use JSON.
func (r *Results) Pack(to *packed.Block, last []byte) bool {
	if len(r.integers) > 0 {
		if last != nil {
			to.AddAnswer(r.nextInteger(), last)
		}
		return last != nil
	}
	if isAnswer := last != nil && len(r.given) == 1; isAnswer {
		if n, size := shortInteger(r.text[1:]); size > 0 {
			to.AddAnswer(n, last)
			r.text = r.text[1+size:]
			return true
		}
	}
	rest, ok := to.AddScalars(r.text, r.given, last)
	if ok {
		r.text = rest
	}
	return ok
}

// JSON returns the next result as the text of a tuple. last is as in Pack.
func (r *Results) JSON(last []byte) []byte {
	text := r.appendValues(r.scratch[:0])
	text[0] = '['
	if last != nil {
		text = multilang.AppendString(append(text, ','), box.View(last))
	}
	r.scratch = append(text, ']')
	return bytes.Clone(r.scratch)
}
