package once

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/stream/saved"
)

// The formats of a key with held tuples, and of one with earlier passes. All other keys have format 1, which is only the time of the last pass.
const (
	heldFormat    = 2
	earlierFormat = 3
)

// savedPeriod is a period in heldFormat or earlierFormat.
type savedPeriod struct {
	Format  int         `json:"format"`
	Last    int64       `json:"last"`
	Arrived int64       `json:"arrived"`
	Held    []savedHeld `json:"held"`
	Earlier []int64     `json:"earlier,omitempty"`
}

type savedHeld struct {
	At     int64           `json:"at"`
	Due    int64           `json:"due"`
	Values json.RawMessage `json:"values,omitempty"`
}

// encode returns what a checkpoint stores of a key.
func (k *period) encode() (_ json.RawMessage, err error) {
	if len(k.held) == 0 && len(k.earlier) == 0 {
		return strconv.AppendInt(nil, k.last, 10), nil
	}
	s := savedPeriod{Format: heldFormat, Last: k.last, Arrived: k.arrived, Held: make([]savedHeld, len(k.held))}
	if len(k.earlier) > 0 {
		s.Format, s.Earlier = earlierFormat, k.earlier
	}
	for i, h := range k.held {
		s.Held[i] = savedHeld{At: h.at, Due: h.due}
		if h.values == nil {
			continue
		}
		if s.Held[i].Values, err = saved.AppendValue(nil, h.values); err != nil {
			return nil, err
		}
	}
	return json.Marshal(s)
}

// decodePeriod reads all formats.
func decodePeriod(text json.RawMessage) (*period, error) {
	var s savedPeriod
	if json.Unmarshal(text, &s.Last) == nil {
		return &period{last: s.Last, arrived: s.Last}, nil
	}
	if err := json.Unmarshal(text, &s); err != nil {
		return nil, err
	}
	if s.Format != heldFormat && s.Format != earlierFormat {
		return nil, fmt.Errorf("format %d: %w", s.Format, saved.ErrMalformed)
	}
	k := &period{last: s.Last, arrived: s.Arrived, earlier: s.Earlier}
	for _, h := range s.Held {
		values, err := decodeValues(h.Values)
		if err != nil {
			return nil, err
		}
		k.held = append(k.held, held{h.At, h.Due, values})
	}
	return k, nil
}

func decodeValues(text json.RawMessage) ([]any, error) {
	if text == nil {
		return nil, nil
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var decoded any
	if err := d.Decode(&decoded); err != nil {
		return nil, err
	}
	value, err := saved.ValueOf(decoded)
	values, isList := value.([]any)
	if err == nil && !isList {
		err = saved.ErrMalformed
	}
	return values, err
}

// periodCodec is the form in which keys spill.
var periodCodec = keyed.Codec[period]{
	Write: func(k *period, w *keyed.Writer) {
		w.Int64(k.last)
		w.Int64(k.arrived)
		w.Int(len(k.held))
		for _, h := range k.held {
			w.Int64(h.at)
			w.Int64(h.due)
			w.Values(h.values)
		}
		w.Int(len(k.earlier))
		for _, at := range k.earlier {
			w.Int64(at)
		}
	},
	Read: func(k *period, r *keyed.Reader) {
		k.last, k.arrived = r.Int64(), r.Int64()
		for range r.Int() {
			k.held = append(k.held, held{r.Int64(), r.Int64(), r.Values()})
		}
		for range r.Int() {
			k.earlier = append(k.earlier, r.Int64())
		}
	},
	Size: func(k *period) int {
		const heldBytes, timeBytes = 48, 8
		size := len(k.earlier) * timeBytes
		if len(k.held) == 0 {
			return size
		}
		return size + len(k.held)*(heldBytes+saved.ListSize(k.held[0].values))
	},
}
