package rebuild

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// A record is a tuple as relays store it: its event time and its watermark as varints, then a row of package packed with its length first.

var errDamaged = errors.New("a stored tuple of the rebuild is damaged")

func appendRecord(dst []byte, t *gstorm.Tuple, l *acker.Lineage) ([]byte, error) {
	dst = binary.AppendVarint(binary.AppendVarint(dst, l.Time()), l.Watermark())
	switch {
	case t.Packed != nil:
		return packed.AppendRow(dst, t.Packed), nil
	case t.JSON != nil:
		return packed.AppendText(dst, t.JSON), nil
	}
	dst, err := packed.AppendValues(dst, t.Values)
	if err != nil {
		return nil, fmt.Errorf("a tuple of %q can't be stored during the rebuild: %w", t.Source.Component, err)
	}
	return dst, nil
}

// readRecord returns the first of some records. The tuple shares their memory, and has no source.
func readRecord(records []byte) (t gstorm.Tuple, stamp acker.Stamp, rest []byte, err error) {
	for _, to := range []*int64{&stamp.Time, &stamp.Watermark} {
		value, n := binary.Varint(records)
		if n <= 0 {
			return t, stamp, nil, errDamaged
		}
		*to, records = value, records[n:]
	}
	size, n := binary.Uvarint(records)
	if n <= 0 || size > uint64(len(records)-n) {
		return t, stamp, nil, errDamaged
	}
	row := records[n:][:size:size]
	if text, isJSON := packed.Text(row); isJSON {
		t.JSON = text
	} else {
		t.Packed = row
	}
	return t, stamp, records[n:][size:], nil
}
