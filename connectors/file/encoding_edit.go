package file

import (
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/connectors/line"
)

// An offset counts the bytes of the decoded text, so it depends on the option encoding. The number of records before it does not.

// recoded returns a place in a file as it is with the encoding of some limits.
func (p place) recoded(file io.ReaderAt, l line.Limits) (place, error) {
	if p.Offset == 0 || p.Encoding == "" || p.Encoding == l.Encoding() {
		return p, nil
	}
	former, err := l.InEncoding(p.Encoding)
	if err != nil {
		return p, err
	}
	records, _, err := skipRecords(file, former, math.MaxInt, p.Offset)
	if errors.Is(err, io.EOF) { // the caller finds the file too short
		return p, nil
	}
	if err == nil {
		_, p.Offset, err = skipRecords(file, l, records, math.MaxInt64)
	}
	if errors.Is(err, io.EOF) {
		err = fmt.Errorf("%d records of a file were read in the encoding %s, and it has fewer in %s: undo the edit, or reset the spout with --reset-state", records, p.Encoding, l.Encoding())
	}
	p.Encoding = l.Encoding()
	return p, err
}

// skipRecords reads the beginning of a file up to a number of records or an offset, and returns both.
func skipRecords(file io.ReaderAt, l line.Limits, most int, offset int64) (records int, end int64, err error) {
	text, _, err := codec.Decompress(io.NewSectionReader(file, 0, math.MaxInt64))
	if err != nil {
		return 0, 0, err
	}
	t := &tail{Cutter: line.Cut("", text, l)}
	for ; err == nil && records < most && t.behind.End < offset; records++ {
		_, err = t.last()
	}
	return records, t.behind.End, err
}
