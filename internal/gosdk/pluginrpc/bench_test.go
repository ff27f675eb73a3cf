package pluginrpc

import (
	"context"
	"io"
	"testing"
)

// BenchmarkRoundTrip sends 6 KB, about a hundred sentences, to a task and back.
func BenchmarkRoundTrip(b *testing.B) {
	b.Run("socket", func(b *testing.B) { roundTrips(b, dialer(b, echo).Dial) })
	b.Run("gRPC", func(b *testing.B) { roundTrips(b, dialer(b, echo).dialStream) })
}

func roundTrips(b *testing.B, dial func(context.Context) (Conn, error)) {
	s, err := dial(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	text := make([]byte, 6000)
	for b.Loop() {
		if _, err := s.Write(text); err != nil {
			b.Fatal(err)
		}
		if _, err := io.ReadFull(s, text); err != nil {
			b.Fatal(err)
		}
	}
}
