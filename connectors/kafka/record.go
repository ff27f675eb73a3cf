package kafka

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// recordDecoder turns records into messages. All tasks of a spout share it.
type recordDecoder struct {
	metadata       []string
	key            keyDecoder
	binaryHeaders  bool
	tombstone      []any       // the values of a tombstone's tuple; nil: it is read as an empty message
	skipTombstones bool        // an empty message would be a row of default values
	hidesHeaders   atomic.Bool // repeated headers would be lost, and that has not been logged
}

func newRecordDecoder(v catalog.Values) (*recordDecoder, error) {
	key, err := newKeyDecoder(v)
	d := &recordDecoder{metadata: v.Texts("metadata"), key: key, binaryHeaders: v.Text("header_format") == asBytes}
	d.hidesHeaders.Store(slices.Contains(d.metadata, "headers") && !slices.Contains(d.metadata, "header_list"))
	d.skipTombstones = !v.Has("envelope") && v.Text("format") == asProtobuf
	if slices.Contains(d.metadata, "tombstone") {
		d.tombstone, d.skipTombstones = make([]any, max(1, len(v.Texts("fields")))), false
		if v.Has("envelope") {
			err = errors.Join(err, errors.New("option metadata: with an envelope tombstones are skipped, because a delete comes before each: remove tombstone"))
		}
	}
	return d, err
}

// decode sets the content of a message. A key or header that is invalid makes the message invalid, and is among its fields as bytes.
func (d *recordDecoder) decode(ctx context.Context, r *kgo.Record, m *broker.Message) {
	if r.Value == nil && d.skipTombstones {
		m.Empty = true
		return
	}
	m.Data = r.Value
	if len(d.metadata) == 0 {
		return
	}
	m.Extra = make([]any, len(d.metadata))
	for i, name := range d.metadata {
		var err error
		switch name {
		case "key":
			if m.Extra[i], err = d.key.decode(ctx, r.Key); err != nil {
				m.Extra[i], err = bytes.Clone(r.Key), fmt.Errorf("the key can't be read as %s, which the option key_format says: %w", d.key.format, err)
			}
		case "topic":
			m.Extra[i] = r.Topic
		case "partition":
			m.Extra[i] = int64(r.Partition)
		case "offset":
			m.Extra[i] = r.Offset
		case "timestamp":
			m.Extra[i] = r.Timestamp.UnixMilli()
		case "headers":
			m.Extra[i], err = d.headers(r.Headers)
		case "header_list":
			m.Extra[i], err = d.headerList(r.Headers)
		case "tombstone":
			m.Extra[i] = r.Value == nil
		}
		if err != nil {
			m.Err = errors.Join(m.Err, err)
		}
	}
	switch {
	case r.Value != nil:
	case m.Err != nil:
		m.Data = []byte{} // nil would mean that the message is lost
	default:
		m.Values = d.tombstone
	}
}

// recordEncoder turns tuples into records. All tasks of a bolt share it.
type recordEncoder struct {
	topic                           string
	topicField, keyField, tombstone string // names of fields; "": there is none
	headers                         []string
	value                           *codec.Encoder
	key, header                     keyEncoder
}

func newRecordEncoder(v catalog.Values, inputs []gstorm.Fields) (*recordEncoder, error) {
	value, err := codec.NewEncoder(v, inputs)
	key, ofKey := newKeyEncoder(v)
	header, ofHeader := newKeyEncoder(catalog.Values{"key_format": v["header_format"]})
	err = errors.Join(err, ofKey, ofHeader, catalog.CheckFields("headers", v.Texts("headers"), inputs))
	for _, option := range []string{"topic_field", "key", "tombstone"} {
		if v.Has(option) {
			err = errors.Join(err, catalog.CheckFields(option, []string{v.Text(option)}, inputs))
		}
	}
	if !v.Has("key") && (v.Has("tombstone") || key.format != asText) {
		err = errors.Join(err, errors.New("the options key_format and tombstone need the option key"))
	}
	return &recordEncoder{v.Text("topic"), v.Text("topic_field"), v.Text("key"), v.Text("tombstone"), v.Texts("headers"), value, key, header}, err
}

// encode sets r to the record for a tuple. It appends its value to values.
func (e *recordEncoder) encode(ctx context.Context, t *gstorm.Tuple, r *kgo.Record, values *[]byte) error {
	*r = kgo.Record{Topic: e.topic}
	if e.topicField != "" {
		topic, err := broker.FieldText(t, e.topicField)
		if err != nil {
			return fmt.Errorf("option topic_field: %w", err)
		}
		r.Topic = cmp.Or(strings.Clone(topic), e.topic)
	}
	tombstone, err := e.isTombstone(t)
	if err != nil {
		return fmt.Errorf("option tombstone: %w", err)
	}
	if !tombstone {
		from := len(*values)
		value, err := e.value.Append(ctx, (*values)[from:], t)
		if err != nil {
			return err
		}
		*values = append(*values, value...) // it is there already, unless it had no room
		r.Value = slices.Clip((*values)[from:])
	}
	if e.keyField != "" {
		if r.Key, err = e.key.encode(ctx, t, e.keyField); err != nil {
			return fmt.Errorf("the key can't be written as %s, which the option key_format says: %w", e.key.format, err)
		}
	}
	for _, name := range e.headers {
		value, err := e.header.encode(ctx, t, name)
		if err != nil {
			return fmt.Errorf("the header %q can't be written as %s, which the option header_format says: %w", name, e.header.format, err)
		}
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: name, Value: value})
	}
	return nil
}

// isTombstone reports whether the field of the option tombstone is true.
func (e *recordEncoder) isTombstone(t *gstorm.Tuple) (bool, error) {
	name := e.tombstone
	if name == "" {
		return false, nil
	}
	if value, err := t.Value(name); err != nil || packed.Portable(value) == nil {
		return false, err
	}
	return t.Bool(name)
}
