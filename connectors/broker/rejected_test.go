package broker

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/value/badrecord"
)

func TestRejectedMessagesAreDecodedAgain(t *testing.T) {
	s := spout(t, &listClient{}, catalog.Values{"encoding": "windows-1252"}).(*Spout)
	s.additional = []string{"key"}
	stored := func(m Message) badrecord.Record {
		m.Place, m.Extra = number(1), []any{"k"}
		bad, _ := errors.AsType[*badrecord.Error](s.rejection(&m, errors.New("invalid")))
		r, err := badrecord.FromTuple(bad.Tuple())
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	r := stored(Message{Data: []byte("[{\"n\": \"\xfc\"}, {\"n\": 2}]")})
	if rows, err := s.DecodeAgain(t.Context(), r); fmt.Sprint(rows) != "[[ü k] [2 k]]" {
		t.Errorf("got %v, %v", rows, err)
	}
	if long := stored(Message{Data: []byte(strings.Repeat("1", 1<<20))}); long.Refusal == "" || len(long.Data) != badrecord.MostBytes {
		t.Errorf("a long message keeps %d bytes, with the refusal %q", len(long.Data), long.Refusal)
	}
	if stored(Message{Data: []byte("{}"), Err: errors.New("bad key")}).Refusal == "" {
		t.Error("a message with a bad key can be replayed")
	}
	s.additional = []string{"topic"}
	if rows, err := s.DecodeAgain(t.Context(), r); err == nil {
		t.Errorf("with other metadata: %v", rows)
	}
}
