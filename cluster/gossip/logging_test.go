package gossip

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/observe/loglimit"
)

// A broken connection is not taken for an agent of another cluster, and it is no error if the other agent has ended.
func TestLinesOfMemberlist(t *testing.T) {
	for line, want := range map[string][]string{
		"2026/01/02 15:04:05 [ERR] memberlist: failed to receive and remove the stream label header: read tcp 127.0.0.1:1->127.0.0.1:2: read: connection reset by peer from=127.0.0.1:2": {"level=WARN", "by peer from=127.0.0.1:2\""},
		"2026/01/02 15:04:05 [ERR] memberlist: failed to receive and remove the stream label header: i/o timeout from=127.0.0.1:2":                                                       {"level=ERROR", "timeout from=127.0.0.1:2\""},
		"2026/01/02 15:04:05 [ERR] memberlist: discarding incoming stream with unacceptable label \"other\" from=127.0.0.1:2":                                                            {"level=ERROR", "(an agent of another cluster)"},
	} {
		var text bytes.Buffer
		if _, err := (logWriter{slog.New(slog.NewTextHandler(&text, nil)), &loglimit.Limiter{}}).Write([]byte(line)); err != nil {
			t.Fatal(err)
		}
		for _, part := range want {
			if !strings.Contains(text.String(), part) {
				t.Errorf("%s has no %s", text.String(), part)
			}
		}
	}
}
