package protobuf

import (
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/gstorm/gstorm/connectors/internal/schema"
)

// BenchmarkOrder compares decoding with the library alone, which has the schema at run time too.
func BenchmarkOrder(b *testing.B) {
	check := func(_ any, err error) {
		if err != nil {
			b.Fatal(err)
		}
	}
	s, err := Language{}.Given(`syntax = "proto3"; import "google/protobuf/timestamp.proto";
		message Order { int64 id = 1; string user = 2; double amount = 3; bool gift = 4; google.protobuf.Timestamp at = 5; repeated Line lines = 6;
		message Line { string item = 1; int32 count = 2; } }`, schema.Choice{})
	check(s, err)
	item := map[string]any{"item": "green tea", "count": int64(3)}
	order := map[string]any{"id": int64(123456), "user": "ann@example.com", "amount": 12.5, "gift": true, "at": "2026-03-02T10:00:00.123Z", "lines": []any{item, item}}
	message, err := s.Append(nil, order)
	check(message, err)
	of, two := s.(single).of, []string{"user", "amount"}
	for _, c := range []struct {
		name string
		run  func() (any, error)
	}{
		{"decode/library", func() (any, error) { return nil, proto.Unmarshal(message, dynamicpb.NewMessage(of)) }},
		{"decode/all", func() (any, error) { return s.Decode(message, nil) }},
		{"decode/two", func() (any, error) { return s.Decode(message, two) }},
		{"encode", func() (any, error) { return s.Append(nil, order) }},
	} {
		b.Run(c.name, func(b *testing.B) {
			for b.Loop() {
				check(c.run())
			}
		})
	}
}
