package kafka

import (
	"bytes"
	"cmp"
	"fmt"
	"log/slog"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"
)

// headers returns headers by their names, also with an error. Of several with one name, the last one counts.
func (d *recordDecoder) headers(headers []kgo.RecordHeader) (all map[string]any, err error) {
	all = make(map[string]any, len(headers))
	for _, h := range headers {
		value, invalid := d.headerValue(h)
		err = cmp.Or(invalid, err)
		if utf8.ValidString(h.Key) {
			all[h.Key] = value
		}
	}
	return all, err
}

// headerList returns all headers in their order, also with an error.
func (d *recordDecoder) headerList(headers []kgo.RecordHeader) (all []any, err error) {
	all = make([]any, 0, len(headers))
	for _, h := range headers {
		value, invalid := d.headerValue(h)
		err = cmp.Or(invalid, err)
		if h.Value == nil {
			value = nil
		}
		if utf8.ValidString(h.Key) {
			all = append(all, map[string]any{"key": h.Key, "value": value})
		}
	}
	return all, err
}

func (d *recordDecoder) headerValue(h kgo.RecordHeader) (any, error) {
	switch {
	case !utf8.ValidString(h.Key):
		return nil, fmt.Errorf("the name of the header %q is not UTF-8: remove headers from the option metadata", h.Key)
	case d.binaryHeaders && h.Value == nil:
		return nil, nil
	case d.binaryHeaders:
		return bytes.Clone(h.Value), nil
	case utf8.Valid(h.Value):
		return string(h.Value), nil
	}
	return bytes.Clone(h.Value), fmt.Errorf("the header %q is not UTF-8: set the option header_format to bytes", h.Key)
}

// warnOfHiddenHeader logs the first record of which the field headers lacks a value.
func (d *recordDecoder) warnOfHiddenHeader(log *slog.Logger, r *kgo.Record) {
	if len(r.Headers) < 2 || !d.hidesHeaders.Load() {
		return
	}
	seen := map[string][]byte{}
	for _, h := range r.Headers {
		earlier, repeated := seen[h.Key]
		if repeated && !bytes.Equal(earlier, h.Value) && d.hidesHeaders.Swap(false) {
			log.Warn("a message repeats a header, and the field headers has only its last value: add header_list to the option metadata for all of them",
				slog.String("header", h.Key), slog.String("topic", r.Topic), slog.Int("partition", int(r.Partition)), slog.Int64("offset", r.Offset))
		}
		seen[h.Key] = h.Value
	}
}
