package broker

import (
	"context"
	"errors"
	"fmt"

	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/value/badrecord"
)

// fileRow is the place of a message that is a row of a file.
type fileRow interface{ LineNumber() int64 }

// undecodedError is an error of the decoder in Message.Err, which otherwise has those of the client.
type undecodedError struct{ error }

func (e undecodedError) Unwrap() error { return e.error }

// rejection returns the error from which the host makes the dead letter of an invalid message.
func (s *Spout) rejection(m *Message, why error) error {
	bad := &badrecord.Error{Record: badrecord.Record{Data: string(m.Data)}, Place: m.Place.String(), Err: why}
	if row, is := m.Place.(fileRow); is {
		l := line.Line{Text: bad.Data, Number: row.LineNumber(), Err: why}
		bad = l.Rejection(bad.Place, why)
	} else if m.Err != nil && !errors.As(m.Err, new(undecodedError)) {
		bad.Refusal = "the error is not about the format of its value"
	}
	if bad.Refusal == "" && len(m.Extra) == len(s.additional) {
		bad.Metadata = map[string]any{}
		for i, field := range s.additional {
			bad.Metadata[field] = m.Extra[i]
		}
	}
	return bad
}

// DecodeAgain is called by the host to replay the dead letter of an invalid message.
func (s *Spout) DecodeAgain(ctx context.Context, r badrecord.Record) ([][]any, error) {
	rows, err := s.decoder.DecodeAgain(ctx, r)
	if err != nil {
		return nil, err
	}
	for _, field := range s.additional {
		v, kept := r.Metadata[field]
		if !kept {
			return nil, fmt.Errorf("it was read without the metadata %s", field)
		}
		for i := range rows {
			rows[i] = append(rows[i], v)
		}
	}
	return rows, nil
}
